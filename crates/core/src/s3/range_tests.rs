use super::*;

#[test]
fn ranges_of_an_object_with_ten_bytes() {
    let cases = [
        ("bytes=0-0", ResolvedRange::Part(0..1)),
        ("bytes=0-9", ResolvedRange::Part(0..10)),
        ("bytes=0-99", ResolvedRange::Part(0..10)),
        ("bytes=4-", ResolvedRange::Part(4..10)),
        ("bytes=-3", ResolvedRange::Part(7..10)),
        ("bytes=-30", ResolvedRange::Part(0..10)),
        ("bytes=9-99999999999999999999999", ResolvedRange::Part(9..10)),
        ("bytes=10-", ResolvedRange::Unsatisfiable),
        ("bytes=10-12", ResolvedRange::Unsatisfiable),
        ("bytes=-0", ResolvedRange::Unsatisfiable),
        ("bytes=5-4", ResolvedRange::Whole),
        ("bytes=0-1,3-4", ResolvedRange::Whole),
        ("bytes=", ResolvedRange::Whole),
        ("bytes=a-b", ResolvedRange::Whole),
        ("bytes=-", ResolvedRange::Whole),
        ("items=0-1", ResolvedRange::Whole),
        ("bytes=+1-2", ResolvedRange::Whole),
    ];
    for (header, expected) in cases {
        assert_eq!(resolve(header, 10), expected, "{header}");
    }
}

#[test]
fn only_a_suffix_range_of_an_empty_object_is_satisfiable() {
    for header in ["bytes=0-", "bytes=0-0", "bytes=-0"] {
        assert_eq!(resolve(header, 0), ResolvedRange::Unsatisfiable, "{header}");
    }
    for header in ["bytes=-1", "bytes=-65536"] {
        assert_eq!(resolve(header, 0), ResolvedRange::Whole, "{header}");
    }
}

#[test]
fn a_copy_range_has_a_first_and_a_last_byte() {
    assert_eq!(parse_exact("bytes=5-9"), Some(5..10));
    for header in ["bytes=5-", "bytes=-5", "bytes=9-5", "5-9", "bytes=a-b", "bytes=1-2,4-5", ""] {
        assert_eq!(parse_exact(header), None, "{header}");
    }
}
