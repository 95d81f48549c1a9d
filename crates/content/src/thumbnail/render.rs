//! Decodes a picture, scales it down and encodes it as JPEG.

use std::io::Cursor;

use image::DynamicImage;
use image::ImageDecoder as _;
use image::ImageFormat;
use image::ImageReader;
use image::codecs::jpeg::JpegEncoder;
use image::imageops::FilterType;
use image::metadata::Orientation;
use moxcms::ColorProfile;

use super::ThumbnailSize;
use super::colour;
use super::jpeg;

/// Pixels of the largest picture that is decoded at its full size. A sensor with "64 megapixels" has more than 64 million.
const PIXELS_MAX: u64 = 80_000_000;

/// Pixels in the buffer of an interpolation, at 16 bytes each: half of the smallest memory of a child.
const INTERPOLATED_PIXELS_MAX: u64 = 4 << 20;

/// A picture as its decoder returns it.
pub(super) struct DecodedPicture {
    /// With a profile for CMYK, the four channels are inks.
    pub(super) pixels: DynamicImage,
    /// Width and height of the thumbnail before it is turned.
    pub(super) target: (u32, u32),
    pub(super) orientation: Option<Orientation>,
    pub(super) profile: Option<ColorProfile>,
}

/// Returns the thumbnail, or `None` if the file is no picture that can be decoded within the limits. The thumbnail has none
/// of the file's metadata, such as the place of a photo.
pub(super) fn render(file: &[u8], size: ThumbnailSize) -> Option<Vec<u8>> {
    let decoded = match image::guess_format(file).ok()? {
        ImageFormat::Jpeg => jpeg::decode(file, size)?,
        format => decode_whole(file, format, size)?,
    };
    let mut picture = resized(decoded.pixels, decoded.target);
    picture.apply_orientation(decoded.orientation.unwrap_or(Orientation::NoTransforms));
    let picture = colour::in_srgb(picture, decoded.profile.as_ref())?;
    let (mut jpeg, quality) = (Vec::new(), if size == ThumbnailSize::Small { 70 } else { 85 });
    JpegEncoder::new_with_quality(&mut jpeg, quality).encode_image(&picture).ok()?;
    Some(jpeg)
}

fn decode_whole(file: &[u8], format: ImageFormat, size: ThumbnailSize) -> Option<DecodedPicture> {
    let mut head = ImageReader::with_format(Cursor::new(file), format).into_decoder().ok()?;
    let (width, height) = head.dimensions();
    if !(1..=PIXELS_MAX).contains(&(u64::from(width) * u64::from(height))) {
        return None;
    }
    let channels = if head.color_type().has_color() { 3 } else { 1 };
    let profile = head.icc_profile().ok().flatten().and_then(|bytes| colour::profile(&bytes, channels));
    let orientation = head.orientation().ok();
    drop(head);
    let pixels = image::load_from_memory(file).ok()?;
    Some(DecodedPicture { pixels, target: scaled((width, height), size), orientation, profile })
}

/// Averages whole pixels, which is fast. Below a factor of two that leaves steps in edges, so it interpolates if the memory allows.
fn resized(picture: DynamicImage, (width, height): (u32, u32)) -> DynamicImage {
    let buffered = u64::from(picture.width()) * u64::from(height);
    if (picture.width(), picture.height()) == (width, height) {
        picture
    } else if picture.width() < 2 * width && buffered <= INTERPOLATED_PIXELS_MAX {
        picture.resize_exact(width, height, FilterType::Triangle)
    } else {
        picture.thumbnail_exact(width, height)
    }
}

/// Returns width and height of the thumbnail. It is never larger than the picture.
pub(super) fn scaled((width, height): (u32, u32), size: ThumbnailSize) -> (u32, u32) {
    let (short_max, long_max) = (f64::from(size.sides().0), f64::from(size.sides().1));
    let scale =
        (short_max / f64::from(width.min(height))).min(long_max / f64::from(width.max(height))).min(1.0);
    let side = |pixels: u32| ((f64::from(pixels) * scale).round() as u32).max(1);
    (side(width), side(height))
}

#[cfg(test)]
#[path = "render_tests.rs"]
mod tests;
