use super::*;

#[test]
fn only_long_films_lose_their_middle() {
    let input_bytes = |converter, file_bytes| {
        let program = Some((converter, PathBuf::new()));
        ThumbnailTask { size: ThumbnailSize::Small, file_bytes, memory_bytes: 0, program, scratch: None }
            .input_bytes()
    };
    assert_eq!(input_bytes(Converter::Ffmpeg, 1 << 40), 32 << 20);
    assert_eq!(input_bytes(Converter::Ffmpeg, 20 << 20), 20 << 20);
    assert_eq!(input_bytes(Converter::Vips, 1 << 40), 1 << 40);
}

#[test]
fn the_end_of_a_film_keeps_its_offset() {
    let file = filled(io::Cursor::new(Vec::new()), &b"abyz"[..], 2..5).unwrap();
    assert_eq!(io::read_to_string(file).unwrap(), "ab\0\0\0yz");
}
