use super::*;

#[test]
fn a_name_is_one_word_of_few_marks() {
    for name in ["a", "Alice.B+c=d,e@f-g_1", &"x".repeat(64)] {
        assert!(Name::new(name, Name::SHORT).is_some(), "{name}");
    }
    for name in ["", "a b", "a/b", "a\0b", "a*", "é", "$a", &"x".repeat(65)] {
        assert_eq!(Name::new(name, Name::SHORT), None, "{name:?}");
    }
}

#[test]
fn a_path_begins_and_ends_with_a_slash() {
    for path in ["/", "/a/", "/a/b.c/"] {
        assert!(Path::new(path).is_some(), "{path}");
    }
    for path in ["", "a", "/a", "a/", "//", "/a b/", "/\0/", "/é/", &format!("/{}/", "x".repeat(511))] {
        assert_eq!(Path::new(path), None, "{path:?}");
    }
}
