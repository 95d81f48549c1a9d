use super::*;

fn names(paths: &[&str]) -> Vec<String> {
    let mut names = EntryNames::default();
    paths.iter().map(|path| names.add(path)).collect()
}

#[test]
fn ordinary_names_stay_as_they_are() {
    let paths = ["a", "a.txt", "b/", "b/c d.tar.gz", "b/.hidden", "b/..c", "图/é", "2026-12-24T10:00"];
    assert_eq!(names(&paths), paths);
}

#[test]
fn names_stay_below_the_folder() {
    let paths =
        ["../x", "a/../../x", "/etc/x", "a//x", "a\\..\\x", "C:\\x", "C:/x", "a/\u{7}\n", "a/./x", ".."];
    let expected = [
        "__/x",
        "a/__/__/x",
        "_/etc/x",
        "a/_/x",
        "a_.._x",
        "C__x",
        "C_/x",
        "a/__ (2)",
        "a/_/x (2)",
        "__ (2)",
    ];
    assert_eq!(names(&paths), expected);
}

#[test]
fn equal_names_stay_two_files() {
    let paths = ["a\\b.txt", "a_b.txt", "a\u{1}b.txt", "f", "f/x", "f/y", "f_", "f/"];
    let expected = ["a_b.txt", "a_b (2).txt", "a_b (3).txt", "f", "f_/x", "f_/y", "f_ (2)", "f_/"];
    assert_eq!(names(&paths), expected);
}
