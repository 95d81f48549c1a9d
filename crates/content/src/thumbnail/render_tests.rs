#![allow(clippy::unwrap_used, reason = "tests")]

use image::ImageEncoder as _;
use image::RgbImage;
use image::RgbaImage;

use super::*;

fn encoded(picture: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    picture.into().write_to(&mut file, format).unwrap();
    file.into_inner()
}

fn small(file: &[u8]) -> RgbImage {
    image::load_from_memory(&render(file, ThumbnailSize::Small).unwrap()).unwrap().into_rgb8()
}

#[test]
fn thumbnails_keep_their_proportions_and_never_grow() {
    assert_eq!(scaled((4000, 3000), ThumbnailSize::Small), (427, 320));
    assert_eq!(scaled((3000, 4000), ThumbnailSize::Large), (1536, 2048));
    assert_eq!(scaled((60_000, 1), ThumbnailSize::Small), (960, 1));
    assert_eq!(scaled((20, 10), ThumbnailSize::Large), (20, 10));
}

#[test]
fn each_format_keeps_its_colour() {
    use ImageFormat as F;
    for format in [F::Jpeg, F::Png, F::Gif, F::WebP, F::Bmp] {
        let thumbnail = small(&encoded(RgbImage::from_pixel(16, 8, [200, 0, 0].into()), format));
        let [red, green, _] = thumbnail.get_pixel(4, 4).0;
        assert!(thumbnail.dimensions() == (16, 8) && red > 180 && green < 20, "{format:?}");
    }
}

#[test]
fn transparent_parts_become_white() {
    assert!(small(&encoded(RgbaImage::new(8, 8), ImageFormat::Png)).get_pixel(4, 4).0[0] > 250);
}

#[test]
fn a_photo_is_turned_and_loses_its_metadata() {
    let exif = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0secret place";
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new(&mut file);
    encoder.set_exif_metadata(exif.to_vec()).unwrap();
    encoder.encode_image(&RgbImage::new(16, 8)).unwrap();
    assert_eq!(small(&file).dimensions(), (8, 16));
    assert!(memchr::memmem::find(&render(&file, ThumbnailSize::Small).unwrap(), b"secret").is_none());
}

#[test]
fn damaged_and_huge_pictures_have_no_thumbnail() {
    let png = encoded(RgbImage::new(16, 8), ImageFormat::Png);
    let mut huge = encoded(RgbImage::new(16, 8), ImageFormat::Gif);
    huge[6..10].copy_from_slice(&[0x28, 0x23, 0x28, 0x23]);
    for file in [&b""[..], b"<svg/>", &png[..png.len() / 2], &huge] {
        assert_eq!(render(file, ThumbnailSize::Small), None);
    }
}

/// Returns the colours in the thumbnails of a JPEG and a PNG of one pixel.
fn colours_with(profile: &[u8], pixel: &[u8]) -> [[u8; 3]; 2] {
    fn write(mut encoder: impl image::ImageEncoder, profile: &[u8], pixel: &[u8]) {
        let kind = if pixel.len() == 1 { image::ColorType::L8 } else { image::ColorType::Rgb8 };
        encoder.set_icc_profile(profile.to_vec()).unwrap();
        encoder.write_image(pixel, 1, 1, kind.into()).unwrap();
    }
    let (mut jpeg, mut png) = (Vec::new(), Vec::new());
    write(JpegEncoder::new_with_quality(&mut jpeg, 100), profile, pixel);
    write(image::codecs::png::PngEncoder::new(&mut png), profile, pixel);
    [jpeg, png].map(|file| small(&file).get_pixel(0, 0).0)
}

#[test]
fn profiles_are_applied_unless_they_are_damaged_or_do_not_fit() {
    let wide = ColorProfile::new_display_p3().encode().unwrap();
    let linear = ColorProfile::new_gray_with_gamma(1.0).encode().unwrap();
    for (profile, pixel, expected) in [
        (&wide[..], &[200, 100, 50][..], [215, 93, 31]),
        (&linear, &[128], [188; 3]),
        (&wide[..100], &[200, 100, 50], [200, 100, 50]),
        (&linear, &[200, 100, 50], [200, 100, 50]),
    ] {
        for colour in colours_with(profile, pixel) {
            let is_near = colour.iter().zip(expected).all(|(got, wanted)| got.abs_diff(wanted) <= 4);
            assert!(is_near, "{colour:?} instead of {expected:?}");
        }
    }
}
