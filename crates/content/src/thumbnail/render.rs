//! Decodes a picture, scales it down and encodes it as JPEG.

use std::io::Cursor;

use image::DynamicImage;
use image::ImageDecoder as _;
use image::ImageEncoder as _;
use image::ImageReader;
use image::RgbImage;
use image::codecs::jpeg::JpegEncoder;
use image::metadata::Orientation;

use super::ThumbnailSize;

/// Pixels of the largest picture that is decoded.
const PIXELS_MAX: u64 = 64_000_000;

/// Largest colour profile that a thumbnail keeps, in bytes. Those of phones and cameras are smaller.
const PROFILE_BYTES_MAX: usize = 4096;

/// Returns the thumbnail, or `None` if the file is no picture that can be decoded within the limits. The thumbnail has none
/// of the file's metadata, such as the place of a photo.
pub(super) fn render(file: &[u8], size: ThumbnailSize) -> Option<Vec<u8>> {
    let mut head = ImageReader::new(Cursor::new(file)).with_guessed_format().ok()?.into_decoder().ok()?;
    let (width, height) = head.dimensions();
    if !(1..=PIXELS_MAX).contains(&(u64::from(width) * u64::from(height))) {
        return None;
    }
    let orientation = head.orientation().unwrap_or(Orientation::NoTransforms);
    let is_usable =
        |profile: &Vec<u8>| profile.len() <= PROFILE_BYTES_MAX && profile.get(16..20) == Some(b"RGB ");
    let profile = head.icc_profile().ok().flatten().filter(is_usable);
    drop(head);

    let (width, height) = scaled((width, height), size);
    let mut picture = image::load_from_memory(file).ok()?.thumbnail_exact(width, height);
    picture.apply_orientation(orientation);
    let mut jpeg = Vec::new();
    let mut encoder =
        JpegEncoder::new_with_quality(&mut jpeg, if size == ThumbnailSize::Small { 70 } else { 85 });
    if let Some(profile) = profile {
        encoder.set_icc_profile(profile).ok()?;
    }
    encoder.encode_image(&on_white(picture)).ok()?;
    Some(jpeg)
}

/// Returns width and height of the thumbnail. It is never larger than the picture.
fn scaled((width, height): (u32, u32), size: ThumbnailSize) -> (u32, u32) {
    let (short_max, long_max) = if size == ThumbnailSize::Small { (320.0, 960.0) } else { (2048.0, 2048.0) };
    let scale =
        (short_max / f64::from(width.min(height))).min(long_max / f64::from(width.max(height))).min(1.0);
    let side = |pixels: u32| ((f64::from(pixels) * scale).round() as u32).max(1);
    (side(width), side(height))
}

/// Fills transparent parts with white, because JPEG has no transparency.
fn on_white(picture: DynamicImage) -> RgbImage {
    if !picture.color().has_alpha() {
        return picture.into_rgb8();
    }
    let picture = picture.into_rgba8();
    RgbImage::from_fn(picture.width(), picture.height(), |x, y| {
        let [red, green, blue, alpha] = picture.get_pixel(x, y).0;
        let blend = |value: u8| 255 - (u16::from(255 - value) * u16::from(alpha) / 255) as u8;
        [red, green, blue].map(blend).into()
    })
}

#[cfg(test)]
#[path = "render_tests.rs"]
mod tests;
