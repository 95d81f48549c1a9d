use super::*;

#[test]
fn names_sort_as_people_sort_them() {
    let sorted = ["1.txt", "a/", "a b", "IMG_2.jpg", "img_010.jpg", "IMG_11.jpg", "z", "会议"];
    assert!(sorted.map(natural).is_sorted(), "{:?}", sorted.map(natural));
}

#[test]
fn a_search_knows_one_form_of_each_name() {
    assert_eq!(fold("CAFE\u{301} ＡＢ"), fold("café ab"));
    assert_eq!(fold("Café 한글"), "cafe 한글");
}

#[test]
fn a_number_goes_before_the_extension() {
    let names = ["a.tar.gz", ".profile", "v1.2/", "plain"].map(|name| numbered(name, 2));
    assert_eq!(names, ["a.tar (2).gz", ".profile (2)", "v1.2 (2)/", "plain (2)"]);
    assert_eq!(["a/b/", "a/b", "a/"].map(split), [("a/", "b/"), ("a/", "b"), ("", "a/")]);
}
