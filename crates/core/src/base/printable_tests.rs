use super::*;

#[test]
fn characters_that_control_a_terminal_are_escaped_once() {
    let escaped = printable("a\x1b[2J\r\n\t\0\x7f\u{9b}\u{85}\u{202e}\u{2066}\u{2028}z");
    assert_eq!(escaped, r"a\u{1b}[2J\r\n\t\u{0}\u{7f}\u{9b}\u{85}\u{202e}\u{2066}\u{2028}z");
    assert_eq!(printable(&escaped), escaped);
}

#[test]
fn ordinary_text_stays() {
    for text in ["", "C:\\Ann's \"files\"", "Gru\u{308}ße 日本語 שלום", "👩\u{200d}💻"] {
        assert_eq!(printable(text), text);
    }
}
