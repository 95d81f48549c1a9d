//! The EXIF date of JPEG, HEIF, AVIF, TIFF, PNG and WebP files.

use std::io;
use std::io::BufRead;
use std::io::BufReader;
use std::io::Read;
use std::io::Seek;
use std::io::SeekFrom;

use exif::In;
use exif::Tag;
use exif::Value;
use image::ImageDecoder as _;
use image::codecs::webp::WebPDecoder;
use time::Date;

use super::Capture;

/// Bytes of a JPEG that are searched. The EXIF data precedes the pixels, but the library would search those too.
const JPEG_HEAD_BYTES: u64 = 256 << 10;

pub(super) fn capture(file: &mut (impl BufRead + Seek)) -> Option<Capture> {
    let mut reader = exif::Reader::new();
    reader.continue_on_error(true);
    let read = if file.fill_buf().ok()?.starts_with(&[0xff, 0xd8]) {
        reader.read_raw(exif::get_exif_attr_from_jpeg(&mut file.take(JPEG_HEAD_BYTES)).ok()?)
    } else if file.fill_buf().ok()?.starts_with(b"RIFF") {
        // libvips writes the prefix of a JPEG segment into the chunk, and the library of EXIF refuses that.
        let chunk = WebPDecoder::new(file).ok()?.exif_metadata().ok()??;
        reader.read_raw(chunk.strip_prefix(b"Exif\0\0").unwrap_or(&chunk).to_vec())
    } else {
        read_container(&reader, file)
    };
    let fields = read.or_else(|error| error.distill_partial_result(drop)).ok()?;
    // Some phones write only the last of these.
    let time = [Tag::DateTimeOriginal, Tag::DateTimeDigitized, Tag::DateTime]
        .into_iter()
        .find_map(|tag| seconds(&fields.get_field(tag, In::PRIMARY)?.value));
    Some(Capture { time, is_local: true, duration: None })
}

/// The library finds the EXIF item of a HEIF, but refuses it above 128 KiB. Xiaomi's phones write such items.
fn read_container(reader: &exif::Reader, file: impl Read + Seek) -> Result<exif::Exif, exif::Error> {
    let mut file = SeekRecorder { file, last: 0 };
    match reader.read_from_container(&mut BufReader::new(&mut file)) {
        Err(exif::Error::InvalidFormat("Exif data too large")) => {}
        read => return read,
    }
    // The item begins with the length of a prefix.
    let (mut prefix, mut data) = ([0; 4], Vec::new());
    file.seek(SeekFrom::Start(file.last))?;
    file.read_exact(&mut prefix)?;
    file.seek_relative(u32::from_be_bytes(prefix).into())?;
    file.take(JPEG_HEAD_BYTES).read_to_end(&mut data)?;
    reader.read_raw(data)
}

/// A file that remembers the target of its last seek.
struct SeekRecorder<F> {
    file: F,
    last: u64,
}

impl<F: Read> Read for SeekRecorder<F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.file.read(buffer)
    }
}

impl<F: Seek> Seek for SeekRecorder<F> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to).inspect(|position| self.last = *position)
    }
}

fn seconds(value: &Value) -> Option<i64> {
    let Value::Ascii(texts) = value else { return None };
    let at = exif::DateTime::from_ascii(texts.first()?).ok()?;
    let day = Date::from_calendar_date(at.year.into(), at.month.try_into().ok()?, at.day).ok()?;
    Some(day.with_hms(at.hour, at.minute, at.second).ok()?.assume_utc().unix_timestamp())
}
