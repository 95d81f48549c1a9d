//! Text for terminals and text logs. Keys, names and messages come from users and other servers, and a terminal
//! takes some characters as commands.

use std::fmt;
use std::fmt::Write as _;

/// Formats a value as one line, with escapes such as `\n` and `\u{1b}` for the characters that control a terminal.
/// All other characters stay, also backslashes, so a second use changes nothing.
pub fn printable(value: impl fmt::Display) -> String {
    let mut text = String::new();
    // Writing to a string cannot fail.
    let _ = write!(Escaping(&mut text), "{value}");
    text
}

/// Writer that passes on the [`printable`] form of all text.
pub struct Escaping<W>(pub W);

impl<W: fmt::Write> fmt::Write for Escaping<W> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let mut begin = 0;
        for (at, control) in text.match_indices(controls_terminal) {
            write!(self.0, "{}{}", &text[begin..at], control.escape_default())?;
            begin = at + control.len();
        }
        self.0.write_str(&text[begin..])
    }
}

/// Returns whether a character is a control character, ends a line, or changes the direction of text.
fn controls_terminal(symbol: char) -> bool {
    symbol.is_control()
        || matches!(symbol, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
#[path = "printable_tests.rs"]
mod tests;
