use super::*;

#[test]
fn the_content_selects_the_program() {
    for (start, expected) in [
        (&include_bytes!("samples/grey.heic")[..], Some(Converter::Vips)),
        (include_bytes!("samples/grey.mp4"), Some(Converter::Ffmpeg)),
        (b"\0\0\0\x14ftypqt  ", Some(Converter::Ffmpeg)),
        (b"\0\0\0\x08free\0\0\0\x08", Some(Converter::Ffmpeg)),
        (b"\0\0\0\x14ftypqt", None),
        (b"\xff\xd8\xff\xe0\0\x10JFIF\0\x01", None),
        (b"#EXTM3U\n#EXTINF:1,\na.mp4", None),
        (b"ffconcat version 1.0", None),
        (b"<svg width='1'/>", None),
        (include_bytes!("samples/sample.odt"), Some(Converter::Office)),
        (b"", None),
    ] {
        assert_eq!(Converter::for_file(start), expected, "{start:?}");
    }
}
