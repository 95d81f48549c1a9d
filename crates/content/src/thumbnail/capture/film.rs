//! Date and duration in the headers of films: MP4 and QuickTime (ISO/IEC 14496-12), Matroska and WebM (RFC 9559).
//!
//! Both are trees of elements with a type and a length. Half of the files from an iPhone are the films of Live Photos, so starting
//! ffprobe for each would take hours.

use std::io::Read;
use std::io::Seek;
use std::io::SeekFrom;
use std::ops::Range;

use time::PrimitiveDateTime;
use time::macros::datetime;
use time::macros::format_description;

use super::Capture;

/// The first bytes of a Matroska file.
pub(super) const MATROSKA: &[u8] = b"\x1a\x45\xdf\xa3";

/// Elements that are examined on one level. Headers are among the first few.
const SIBLINGS_MAX: usize = 64;

const QUICKTIME_EPOCH: i64 = datetime!(1904-01-01 0:00 UTC).unix_timestamp();
const MATROSKA_EPOCH: i64 = datetime!(2001-01-01 0:00 UTC).unix_timestamp();

/// The key of the local time of a recording. The date in the movie header of an iPhone is that of the export.
const APPLE_DATE: &[u8; 32] = b"com.apple.quicktime.creationdate";

/// Types of Matroska's elements, without the bit that marks their length.
const SEGMENT: u64 = 0x0853_8067;
const INFO: u64 = 0x0549_a966;
const TIMESTAMP_SCALE: u64 = 0x0a_d7b1;
const DURATION: u64 = 0x0489;
const DATE_UTC: u64 = 0x0461;

/// The type of an element, and the place of its content.
type FilmElement = (u64, Range<u64>);

/// A film with the function that reads the element at an offset.
struct FilmTree<'a, F> {
    file: &'a mut F,
    element_at: fn(&mut Self, u64) -> Option<FilmElement>,
}

impl<F: Read + Seek> FilmTree<'_, F> {
    fn read(&mut self, offset: u64, buffer: &mut [u8]) -> Option<()> {
        self.file.seek(SeekFrom::Start(offset)).and_then(|_| self.file.read_exact(buffer)).ok()
    }

    /// Reads a big-endian integer of up to 8 bytes.
    fn number(&mut self, offset: u64, length: u64) -> Option<u64> {
        let mut bytes = [0; 8];
        self.read(offset, &mut bytes[8u64.checked_sub(length)? as usize..])?;
        Some(u64::from_be_bytes(bytes))
    }

    /// Returns the content of the first element of a type.
    fn find(&mut self, mut within: Range<u64>, wanted: u64) -> Option<Range<u64>> {
        for _ in 0..SIBLINGS_MAX {
            let (kind, content) = (self.element_at)(self, within.start).filter(|_| !within.is_empty())?;
            if kind == wanted {
                return Some(content);
            }
            within.start = content.end;
        }
        None
    }

    fn find_box(&mut self, within: Range<u64>, name: [u8; 4]) -> Option<Range<u64>> {
        self.find(within, u32::from_be_bytes(name).into())
    }

    fn box_at(&mut self, offset: u64) -> Option<FilmElement> {
        let (head, length) = match self.number(offset, 4)? {
            0 => (8, u64::MAX),
            1 => (16, self.number(offset + 8, 8)?),
            length => (8, length),
        };
        (length >= head)
            .then_some((self.number(offset + 4, 4)?, offset + head..offset.saturating_add(length)))
    }

    /// Returns an integer whose leading zeros give its length, and the offset after it.
    fn variable_number(&mut self, offset: u64) -> Option<(u64, u64)> {
        let length = u64::from((self.number(offset, 1)? as u8).leading_zeros()) + 1;
        Some((self.number(offset, length)? ^ (1 << (7 * length)), offset + length))
    }

    fn matroska_element_at(&mut self, offset: u64) -> Option<FilmElement> {
        let (kind, offset) = self.variable_number(offset)?;
        let (length, start) = self.variable_number(offset)?;
        Some((kind, start..start + length))
    }

    fn apple_date(&mut self, movie: Range<u64>) -> Option<i64> {
        let metadata = self.find_box(movie, *b"meta")?;
        // The names follow a version and their number. The type of a value is the position of its name.
        let (mut offset, mut name) = (self.find_box(metadata.clone(), *b"keys")?.start + 8, [0; 32]);
        let position = (1..=SIBLINGS_MAX as u64).find_map(|position| {
            let (_, content) = self.box_at(offset)?;
            offset = content.end;
            self.read(content.start, &mut name)?;
            (name == *APPLE_DATE).then_some(position)
        })?;
        let values = self.find_box(metadata, *b"ilst")?;
        let value = self.find(values, position)?;
        // The text follows its type and its locale.
        let (start, mut text) = (self.find_box(value, *b"data")?.start + 8, [0; 19]);
        self.read(start, &mut text)?;
        let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second]");
        Some(
            PrimitiveDateTime::parse(str::from_utf8(&text).ok()?, format).ok()?.assume_utc().unix_timestamp(),
        )
    }
}

/// Returns `None` for 0 and for huge values, which recorders write if they do not know the duration.
fn milliseconds(seconds: f64) -> Option<u32> {
    u32::try_from((seconds * 1000.0).round() as u64).ok().filter(|duration| (1..u32::MAX).contains(duration))
}

pub(super) fn quicktime(file: &mut (impl Read + Seek)) -> Option<Capture> {
    let mut tree = FilmTree { file, element_at: FilmTree::box_at };
    let movie = tree.find_box(0..u64::MAX, *b"moov")?;
    // Version and flags, the dates of creation and of modification, ticks per second, ticks.
    let header = tree.find_box(movie.clone(), *b"mvhd")?.start;
    let width = if tree.number(header, 1)? == 1 { 8 } else { 4 };
    let created = (tree.number(header + 4, width)? as i64).saturating_add(QUICKTIME_EPOCH);
    let (rate, ticks) =
        (tree.number(header + 4 + 2 * width, 4)?, tree.number(header + 8 + 2 * width, width)?);
    let local = tree.apple_date(movie);
    Some(Capture {
        // A recorder without a clock writes the start of 1904 or of 1970.
        time: local.or((created > 0).then_some(created)),
        is_local: local.is_some(),
        duration: milliseconds(ticks as f64 / rate as f64),
    })
}

pub(super) fn matroska(file: &mut (impl Read + Seek)) -> Option<Capture> {
    let mut tree = FilmTree { file, element_at: FilmTree::matroska_element_at };
    let segment = tree.find(0..u64::MAX, SEGMENT)?;
    let info = tree.find(segment, INFO)?;
    let mut field = |kind| {
        let Range { start, end } = tree.find(info.clone(), kind)?;
        Some((tree.number(start, end - start)?, end - start))
    };
    let tick_nanoseconds = field(TIMESTAMP_SCALE).map_or(1e6, |(scale, _)| scale as f64);
    let ticks = field(DURATION).map(|(bits, width)| {
        if width == 4 { f32::from_bits(bits as u32).into() } else { f64::from_bits(bits) }
    });
    let created = field(DATE_UTC).map(|(nanoseconds, _)| nanoseconds as i64 / 1_000_000_000 + MATROSKA_EPOCH);
    Some(Capture {
        time: created.filter(|time| *time > 0 && *time != MATROSKA_EPOCH),
        is_local: false,
        duration: ticks.and_then(|ticks| milliseconds(ticks * tick_nanoseconds / 1e9)),
    })
}
