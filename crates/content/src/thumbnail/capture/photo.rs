//! The EXIF date of JPEG, HEIF, AVIF, TIFF, PNG and WebP files.

use std::io::BufRead;
use std::io::Read as _;
use std::io::Seek;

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
        reader.read_from_container(file)
    };
    let fields = read.or_else(|error| error.distill_partial_result(drop)).ok()?;
    let time = [Tag::DateTimeOriginal, Tag::DateTimeDigitized]
        .into_iter()
        .find_map(|tag| seconds(&fields.get_field(tag, In::PRIMARY)?.value));
    Some(Capture { time, is_local: true, duration: None })
}

fn seconds(value: &Value) -> Option<i64> {
    let Value::Ascii(texts) = value else { return None };
    let at = exif::DateTime::from_ascii(texts.first()?).ok()?;
    let day = Date::from_calendar_date(at.year.into(), at.month.try_into().ok()?, at.day).ok()?;
    Some(day.with_hms(at.hour, at.minute, at.second).ok()?.assume_utc().unix_timestamp())
}
