//! The optional programs. libvips and ffmpeg convert a file on their standard input to a PNG of about the size of the thumbnail.

use std::path::Path;
use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;
use serde::Serialize;

use super::ThumbnailSize;

/// Bytes at the start of a file that tell its format.
pub(super) const SIGNATURE_BYTES: usize = 12;

/// A program for formats that have no decoder in the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Converter {
    Vips,
    Ffmpeg,
    Office,
}

impl Converter {
    /// Returns the program for a file that begins with these bytes. Playlists, SVG and other formats that name files have none.
    pub(super) fn for_file(start: &[u8]) -> Option<Self> {
        match (start.get(..4)?, start.get(4..8)?, start.get(8..SIGNATURE_BYTES)?) {
            (b"II*\0" | b"MM\0*" | b"II+\0" | b"MM\0+", ..)
            | (_, b"ftyp", b"heic" | b"heix" | b"heim" | b"heis" | b"hevc" | b"mif1" | b"msf1" | b"avif") => {
                Some(Self::Vips)
            }
            (b"\x1a\x45\xdf\xa3", ..)
            | (_, b"ftyp" | b"moov" | b"mdat" | b"wide" | b"free" | b"skip" | b"pnot", _) => {
                Some(Self::Ffmpeg)
            }
            (b"PK\x03\x04" | b"\xd0\xcf\x11\xe0" | b"{\\rt", ..) => Some(Self::Office),
            _ => None,
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Vips => "vips",
            Self::Ffmpeg => "ffmpeg",
            Self::Office => "soffice",
        }
    }

    /// Searches the absolute folders of `PATH`.
    pub(super) fn find(self) -> Option<PathBuf> {
        let folders = std::env::var_os("PATH")?;
        std::env::split_paths(&folders)
            .map(|folder| folder.join(self.name()))
            .find(|path| path.is_absolute() && path.is_file())
    }

    /// Returns the command, or `None` for a library. It asks for one thread, because each takes memory.
    pub(super) fn command(self, path: &Path, size: ThumbnailSize) -> Option<Command> {
        // Up to proportions of 2:1, the short side has the 320 pixels of a small thumbnail.
        let side = if size == ThumbnailSize::Small { 640 } else { size.sides().1 };
        let arguments = match self {
            Self::Office => return None,
            // The second child applies the profile and drops the metadata. `--export-profile` would tint pictures that have no profile.
            Self::Vips => format!("thumbnail_source [descriptor=0] .png[compression=0] {side} --size down"),
            // ffmpeg seeks only in a file that it has opened by a name. The pixels of a film need not be square.
            Self::Ffmpeg => format!(
                "-nostdin -v error -threads 1 -filter_threads 1 -protocol_whitelist file -format_whitelist mov,matroska \
                 -i /proc/self/fd/0 -map 0:V:0 -frames:v 1 -vf scale='min(iw*sar,{side}*min(1,dar))':'max(1,ow/dar)' \
                 -pix_fmt rgb24 -threads 1 -c:v png -compression_level 0 -f image2pipe pipe:1"
            ),
        };
        let switches = ["VIPS_BLOCK_UNTRUSTED", "VIPS_CONCURRENCY", "OMP_NUM_THREADS", "MALLOC_ARENA_MAX"];
        let mut command = Command::new(path);
        command.args(arguments.split(' ')).env_clear().envs(switches.map(|name| (name, "1")));
        Some(command)
    }
}

#[cfg(test)]
#[path = "program_tests.rs"]
mod tests;
