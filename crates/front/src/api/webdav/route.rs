//! Turns the path of a request, or a URL in one of its headers, into what it names.

use percent_encoding::AsciiSet;
use percent_encoding::NON_ALPHANUMERIC;
use percent_encoding::percent_decode_str;
use percent_encoding::utf8_percent_encode;

use super::invalid;
use crate::ops::Error;
use crate::ops::files::drive::DrivePath;
use crate::s3::error_code::ErrorCode;
use crate::thumbnail::ThumbnailSize;

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Longest path in bytes, decoded. A key has up to 1,024, and its place is in front of it.
const PATH_BYTES_MAX: usize = 4096;

/// The meaning of a path.
#[derive(Clone)]
pub(super) enum DavRoute {
    /// A path in the drive, and whether it is in the tree of sync clients.
    Files(DrivePath, bool),
    /// The id of an upload, and the name of one of its chunks.
    Chunks(String, Option<String>),
    /// The thumbnail of a file.
    Preview(DrivePath, ThumbnailSize),
    /// The folder above `dav`. Windows looks at it before it connects.
    Top,
    /// A call of sync clients that needs a sign-in: its path after the version.
    Ocs(String),
    /// Any other path, without slashes at its ends.
    Public(String),
}

/// Returns a name as a part of a URL.
pub(super) fn encoded(name: &str) -> String {
    utf8_percent_encode(name, ESCAPED).to_string()
}

impl DavRoute {
    /// Returns the route, and the path as replies repeat it. Slashes in a row count as one, as in a file system.
    pub(super) fn parse(path: &str) -> Result<(Self, String), Error> {
        let decoded = path
            .split('/')
            .filter(|name| !name.is_empty())
            .map(|name| percent_decode_str(name).decode_utf8());
        let decoded: Vec<_> =
            decoded.collect::<Result<_, _>>().map_err(|_| invalid("The path is not UTF-8."))?;
        let names: Vec<&str> = decoded.iter().map(AsRef::as_ref).collect();
        if names.iter().map(|name| name.len() + 1).sum::<usize>() > PATH_BYTES_MAX {
            return Err(Error::new(ErrorCode::KeyTooLongError));
        }
        let files = |names: &[&str], is_sync| {
            DrivePath::new(names.iter().map(|name| (*name).to_owned()).collect(), is_sync)
                .map(|path| Self::Files(path, is_sync))
        };
        let route = match names.as_slice() {
            [] | ["remote.php", "dav"] => Self::Top,
            ["dav", rest @ ..] => files(rest, false)?,
            ["remote.php", "webdav", rest @ ..] | ["remote.php", "dav", "files", _, rest @ ..] => {
                files(rest, true)?
            }
            ["remote.php", "dav", "uploads", _, id] => Self::Chunks((*id).to_owned(), None),
            ["remote.php", "dav", "uploads", _, id, name] => {
                Self::Chunks((*id).to_owned(), Some((*name).to_owned()))
            }
            ["ocs", "v1.php" | "v2.php", rest @ ..] => Self::Ocs(rest.join("/")),
            other => Self::Public(other.join("/")),
        };
        Ok((route, names.iter().map(|name| format!("/{}", encoded(name))).collect()))
    }

    /// Returns the path of the drive in a URL. The host does not count, because proxies change it.
    pub(super) fn path_in(url: &str) -> Result<DrivePath, Error> {
        let path = match url.split_once("://").filter(|_| !url.starts_with('/')) {
            Some((_, rest)) => rest.find('/').map_or("", |slash| &rest[slash..]),
            None => url,
        };
        match Self::parse(path)?.0 {
            Self::Files(path, _) => Ok(path),
            _ => Err(Error::with(ErrorCode::AccessDenied, "A URL in the request is outside the drive.")),
        }
    }
}
