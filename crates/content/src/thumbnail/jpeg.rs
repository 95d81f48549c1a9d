//! Decodes a JPEG at a fraction of its size, so that its full pixels are never in memory.

use image::DynamicImage;
use image::ImageBuffer;
use image::metadata::Orientation;
use moxcms::DataColorSpace;
use zune_jpeg::JpegDecoder;
use zune_jpeg::JpegScale;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use super::ThumbnailSize;
use super::colour;
use super::render::DecodedPicture;
use super::render::scaled;

/// Pixels of the largest JPEG: those of a sensor with "200 megapixels".
const PIXELS_MAX: usize = 16_384 * 12_288;

/// Smallest width in percent of the wanted one. Photos have multiples of 2,000 to 2,040 pixels, and the next scale would take up
/// to four times the memory.
const WIDTH_PERCENT_MIN: usize = 97;

/// Returns the picture at the smallest scale that is enough for the thumbnail.
pub(super) fn decode(file: &[u8], size: ThumbnailSize) -> Option<DecodedPicture> {
    let options =
        DecoderOptions::default().set_strict_mode(false).set_max_width(usize::MAX).set_max_height(usize::MAX);
    let mut decoder = JpegDecoder::new_with_options(ZCursor::new(file), options);
    decoder.decode_headers().ok()?;
    let (width, height) = decoder.dimensions()?;
    if !(1..=PIXELS_MAX).contains(&(width * height)) {
        return None;
    }
    let target = scaled((width as u32, height as u32), size);
    // A lossless JPEG has no scales.
    let scale =
        scale_for(width, target.0 as usize).filter(|&scale| decoder.scaled_dimensions(scale).is_some());
    let orientation = decoder.exif().and_then(|exif| Orientation::from_exif_chunk(exif));
    let input = decoder.input_colorspace()?;
    let profile = decoder.icc_profile().and_then(|bytes| colour::profile(&bytes, input.num_components()));
    let output = match (input, &profile) {
        (_, Some(profile)) if profile.color_space == DataColorSpace::Cmyk => ColorSpace::CMYK,
        (ColorSpace::Luma, _) => ColorSpace::Luma,
        _ => ColorSpace::RGB,
    };
    decoder.set_options(options.jpeg_set_out_colorspace(output).jpeg_set_scale(scale));
    let pixels = pixels_of(decoder.decode().ok()?, decoder.output_dimensions()?, output)?;
    Some(DecodedPicture { pixels, target, orientation, profile })
}

fn scale_for(width: usize, wanted: usize) -> Option<JpegScale> {
    [JpegScale::Eighth, JpegScale::Quarter, JpegScale::ThreeEighths, JpegScale::Half]
        .into_iter()
        .find(|scale| 100 * width * scale.numerator() / scale.denominator() >= WIDTH_PERCENT_MIN * wanted)
}

fn pixels_of(
    mut samples: Vec<u8>,
    (width, height): (usize, usize),
    space: ColorSpace,
) -> Option<DynamicImage> {
    let (width, height) = (width as u32, height as u32);
    match space {
        ColorSpace::Luma => ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageLuma8),
        ColorSpace::CMYK => {
            // In a JPEG, 0 is full ink.
            samples.iter_mut().for_each(|sample| *sample = !*sample);
            ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageRgba8)
        }
        _ => ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageRgb8),
    }
}

#[cfg(test)]
#[path = "jpeg_tests.rs"]
mod tests;
