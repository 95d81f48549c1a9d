use super::*;

#[test]
fn ranges_are_sorted_and_do_not_overlap() {
    let of =
        |wanted| ranges(["photos", "ann-", "ann", "photos-old", "bob"].map(str::to_owned).into(), wanted);
    assert_eq!(of(""), ["ann", "bob", "photos"]);
    assert_eq!(of("p"), ["photos"]);
    assert_eq!(of("ann-2"), ["ann-2"]);
    assert_eq!(of("c"), [""; 0]);
}
