//! Characters that web pages and word processors write instead of plain ones, and that are hard to see.

/// Returns an addition to the message of a syntax error, if its line has such a character.
pub(super) fn hint(text: &str, error_start: usize) -> String {
    let line_start = text.get(..error_start).and_then(|before| before.rfind('\n')).map_or(0, |end| end + 1);
    let line = text[line_start..].lines().next().unwrap_or_default();
    match line.chars().find(|char| is_typographic(*char)) {
        Some(char) => format!(
            "; the line contains the character U+{:04X}, as in texts from web pages and word processors: replace it with a \
             plain quotation mark, space or hyphen",
            u32::from(char)
        ),
        None => String::new(),
    }
}

/// Returns whether this is a typographic space, hyphen, dash or quotation mark, or an invisible character.
fn is_typographic(char: char) -> bool {
    matches!(char, '\u{a0}' | '\u{2000}'..='\u{201f}' | '\u{202f}' | '\u{2060}' | '\u{feff}')
}
