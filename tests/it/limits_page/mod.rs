//! Generates `docs/reference/limits.md` from `tables.txt`, whose placeholders name the place of each value in the code:
//!
//! - `{{setting limits.keep_alive}}` is the default of a setting, with its key.
//! - `{{core/s3/name:KEY_BYTES_MAX}}` is a constant in `crates/core/src/s3/name.rs`; `holdall/` stands for `src/`. Without a
//!   file, the constant is in that of the previous placeholder.
//! - `size`, `time` or `millis` before a constant shows it with a unit.
//!
//! Constants are read from the source text, because most of them are private.

use std::path::Path;

use holdall::config::SETTINGS;
use holdall_core::sys::test_page;

/// Units from the smallest to the largest: factor, singular and plural.
const SIZES: [(u64, &str, &str); 5] = [
    (1, "byte", "bytes"),
    (1 << 10, "KiB", "KiB"),
    (1 << 20, "MiB", "MiB"),
    (1 << 30, "GiB", "GiB"),
    (1 << 40, "TiB", "TiB"),
];
const TIMES: [(u64, &str, &str); 4] =
    [(1, "s", "s"), (60, "minute", "minutes"), (3600, "hour", "hours"), (86_400, "day", "days")];

#[test]
fn the_limit_reference_page_is_current() {
    test_page::assert_current("docs/reference/limits.md", &filled(&read("tests/it/limits_page/tables.txt")));
}

#[test]
fn values_are_computed_and_shown_in_their_largest_unit() {
    let source = "const MAX_A: usize = 7;\npub const A: usize = 3 << 20;\nconst B: Duration =\n Duration::from_secs(36 * 3_600);";
    assert_eq!(constant(source, "A").map(|bytes| with_unit(bytes, &SIZES)).unwrap(), "3 MiB");
    assert_eq!(constant(source, "B").map(|seconds| with_unit(seconds, &TIMES)).unwrap(), "36 hours");
    assert_eq!([999, 1000, 1_234_567].map(grouped), ["999", "1,000", "1,234,567"]);
}

#[test]
fn a_constant_that_is_missing_ambiguous_or_no_product_has_no_value() {
    for source in ["", "const A: u8 = 1; const A: u8 = 2;", "const A: u8 = 2 + 1;", "const A: u8 = B * 2;"] {
        assert_eq!(constant(source, "A"), None, "{source}");
    }
}

fn read(path: &str) -> String {
    let text = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path));
    text.unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Replaces all placeholders.
fn filled(template: &str) -> String {
    let mut pieces = template.split("{{");
    let (mut text, mut path) = (pieces.next().unwrap().to_owned(), String::new());
    for piece in pieces {
        let (placeholder, rest) = piece.split_once("}}").unwrap();
        let value = value(placeholder, &mut path);
        text += &value.unwrap_or_else(|| panic!("tables.txt: the code has no value for {placeholder}"));
        text += rest;
    }
    text
}

/// Returns the text for a placeholder. `path` is the source file of the previous constant.
fn value(placeholder: &str, path: &mut String) -> Option<String> {
    let (kind, place) = placeholder.split_once(' ').unwrap_or(("count", placeholder));
    if kind == "setting" {
        let default = SETTINGS.iter().find(|setting| setting.key == place)?.default;
        return Some(format!("{} (`{place}`)", default.parse().map_or(default.to_owned(), grouped)));
    }
    let (file, name) = place.split_once(':')?;
    match file.split_once('/') {
        Some(("holdall", module)) => *path = format!("src/{module}.rs"),
        Some((package, module)) => *path = format!("crates/{package}/src/{module}.rs"),
        None => {}
    }
    let number = constant(&read(path), name)?;
    match kind {
        "count" => Some(grouped(number)),
        "size" => Some(with_unit(number, &SIZES)),
        "time" => Some(with_unit(number, &TIMES)),
        "millis" => Some(with_unit(number / 1000, &TIMES)),
        _ => None,
    }
}

/// Evaluates a constant that is a product, a shift, or a `Duration` of so many seconds.
fn constant(source: &str, name: &str) -> Option<u64> {
    let start = format!("const {name}: ");
    let [_, definition] = source.split(&start).collect::<Vec<_>>()[..] else { return None };
    let text = definition.split_once('=')?.1.split_once(';')?.0.trim();
    let text =
        text.strip_prefix("Duration::from_secs(").and_then(|rest| rest.strip_suffix(')')).unwrap_or(text);
    let product = |text: &str| -> Option<u64> {
        text.split('*').map(|factor| factor.trim().replace('_', "").parse::<u64>().ok()).product()
    };
    let (factors, shift) = text.split_once("<<").unwrap_or((text, "0"));
    Some(product(factors)? << product(shift)?)
}

fn with_unit(number: u64, units: &[(u64, &str, &str)]) -> String {
    let (factor, one, many) = units.iter().rfind(|(factor, ..)| number.is_multiple_of(*factor)).unwrap();
    format!("{} {}", grouped(number / factor), if number == *factor { one } else { many })
}

/// Separates thousands with commas.
fn grouped(number: u64) -> String {
    if number < 1000 {
        number.to_string()
    } else {
        format!("{},{:03}", grouped(number / 1000), number % 1000)
    }
}
