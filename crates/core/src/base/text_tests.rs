use super::*;

const TEXT: &str = "größe = \"8 €\"\r\n𝄞";

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

#[test]
fn every_encoding_with_a_byte_order_mark_gives_the_same_text() {
    let marked = format!("\u{feff}{TEXT}");
    let encoded = [
        TEXT.as_bytes().to_vec(),
        marked.as_bytes().to_vec(),
        utf16(&marked, u16::to_le_bytes),
        utf16(&marked, u16::to_be_bytes),
    ];
    for bytes in encoded {
        assert_eq!(decode_text(&bytes).as_deref(), Some(TEXT), "{bytes:x?}");
    }
    assert_eq!(decode_text(b"").as_deref(), Some(""));
}

#[test]
fn other_encodings_are_refused() {
    let latin1 = b"gr\xf6\xdfe";
    let half_unit = [0xff, 0xfe, b'a'];
    let half_pair = [0xff, 0xfe, 0x34, 0xd8];
    for bytes in [&latin1[..], &half_unit, &half_pair] {
        assert_eq!(decode_text(bytes), None, "{bytes:x?}");
    }
}

#[test]
fn ascii_separators_split_like_the_standard_library() {
    for text in ["", ",", "a", "a,", ",a", "a,,ö,€", "größe"] {
        assert_eq!(split_at_ascii(text, b','), text.split_once(','));
        assert!(ascii_fields(text, b',').eq(text.split(',')), "{text}");
    }
}
