use proptest::prelude::*;

use super::*;

fn follow(framing: &Framing, bytes: &[u8]) -> (usize, Result<(), InvalidFraming>, Framing) {
    let mut framing = framing.clone();
    let (taken, result) = framing.follow(bytes);
    (taken, result, framing)
}

#[test]
fn a_body_ends_at_its_content_length() {
    let (taken, result, after) = follow(&Framing::Length(3), b"abcdef");
    assert_eq!((taken, result, after), (3, Ok(()), Framing::Complete));
    let (taken, _, after) = follow(&Framing::Length(10), b"abcdef");
    assert_eq!((taken, after.left()), (6, Some(4)));
    assert_eq!(follow(&Framing::Complete, b"GET").0, 0);
}

#[test]
fn a_chunked_body_ends_after_its_last_chunk() {
    for body in [
        "0\r\n\r\n",
        "3\r\nabc\r\n0\r\n\r\n",
        "A;name=\"value\"\r\n0123456789\r\n000\r\n\r\n",
        "1\r\na\r\n0\r\nx: 1\r\ny: 2\r\n\r\n",
    ] {
        let bytes = [body.as_bytes(), b"GET / HTTP/1.1"].concat();
        assert_eq!(follow(&Framing::chunked(), &bytes), (body.len(), Ok(()), Framing::Complete), "{body:?}");
    }
}

#[test]
fn invalid_chunks_are_detected_at_the_first_invalid_byte() {
    for (body, good) in [
        ("\r\n", 0),
        ("x\r\n", 0),
        (" 1\r\n", 0),
        ("+1\r\n", 0),
        ("0x1\r\n", 1),
        ("1\n", 1),
        ("1 \r\n", 1),
        ("1\r\nab", 4),
        ("1\r\na\n", 4),
        ("1\r\na\r\r", 5),
        ("0\r\n\n", 3),
        ("1;a\nb\r\n", 3),
        ("fffffffffffffffff\r\n", 15),
    ] {
        let (taken, result, _) = follow(&Framing::chunked(), body.as_bytes());
        assert_eq!((taken, result), (good, Err(InvalidFraming)), "{body:?}");
    }
}

#[test]
fn long_extensions_and_trailers_are_invalid() {
    let extension = format!("1;{}", "x".repeat(5000));
    assert_eq!(follow(&Framing::chunked(), extension.as_bytes()).1, Err(InvalidFraming));
    let trailer = format!("0\r\n{}", "a: b\r\n".repeat(1000));
    assert_eq!(follow(&Framing::chunked(), trailer.as_bytes()).1, Err(InvalidFraming));
}

proptest! {
    /// The end of a body does not depend on how the bytes are split into reads.
    #[test]
    fn the_end_does_not_depend_on_the_pieces(
        chunks in prop::collection::vec(prop::collection::vec(any::<u8>(), 1..40), 0..5),
        next_request in prop::collection::vec(any::<u8>(), 0..20),
        piece in 1_usize..30,
    ) {
        let mut body = Vec::new();
        for chunk in &chunks {
            body.extend(format!("{:x}\r\n", chunk.len()).into_bytes());
            body.extend(chunk);
            body.extend(b"\r\n");
        }
        body.extend(b"0\r\n\r\n");
        let bytes = [body.clone(), next_request].concat();
        let mut framing = Framing::chunked();
        let mut taken = 0;
        for piece in bytes.chunks(piece) {
            let (count, result) = framing.follow(piece);
            prop_assert_eq!(result, Ok(()));
            taken += count;
        }
        prop_assert_eq!(taken, body.len());
        prop_assert_eq!(framing, Framing::Complete);
    }

    /// Invalid input causes no panic and is never followed beyond its end.
    #[test]
    fn invalid_input_causes_no_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let (taken, _, _) = follow(&Framing::chunked(), &bytes);
        prop_assert!(taken <= bytes.len());
    }
}
