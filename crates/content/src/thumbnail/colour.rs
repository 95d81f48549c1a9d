//! Converts colours to sRGB, which every screen assumes for a picture without a profile.

use image::DynamicImage;
use image::RgbImage;
use moxcms::ColorProfile;
use moxcms::DataColorSpace;
use moxcms::Layout;
use moxcms::TransformOptions;

/// Largest ICC profile that is applied, in bytes. Those for printing have up to 3 MB.
const PROFILE_BYTES_MAX: usize = 4 << 20;

/// Returns an ICC profile, unless it is damaged, too large, or for another number of colour channels.
pub(super) fn profile(bytes: &[u8], channels: usize) -> Option<ColorProfile> {
    if bytes.len() > PROFILE_BYTES_MAX {
        return None;
    }
    ColorProfile::new_from_slice(bytes).ok().filter(|profile| {
        matches!(
            (profile.color_space, channels),
            (DataColorSpace::Gray, 1) | (DataColorSpace::Rgb, 3) | (DataColorSpace::Cmyk, 4)
        )
    })
}

/// Returns the picture in sRGB. A profile that cannot be applied is ignored, except for inks, which have no meaning without it.
pub(super) fn in_srgb(picture: DynamicImage, profile: Option<&ColorProfile>) -> Option<RgbImage> {
    let Some(profile) = profile else { return Some(on_white(picture)) };
    if profile.color_space == DataColorSpace::Cmyk {
        return converted(&picture, Layout::Rgba, profile);
    }
    let opaque = DynamicImage::from(on_white(picture));
    let srgb = match profile.color_space {
        DataColorSpace::Gray => converted(&opaque.grayscale(), Layout::Gray, profile),
        _ => converted(&opaque, Layout::Rgb, profile),
    };
    srgb.or_else(|| Some(opaque.into_rgb8()))
}

fn converted(picture: &DynamicImage, layout: Layout, profile: &ColorProfile) -> Option<RgbImage> {
    let (srgb, options) = (ColorProfile::new_srgb(), TransformOptions::default());
    let transform = profile.create_transform_8bit(layout, &srgb, Layout::Rgb, options).ok()?;
    let mut result = RgbImage::new(picture.width(), picture.height());
    transform.transform(picture.as_bytes(), &mut result).ok()?;
    Some(result)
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
