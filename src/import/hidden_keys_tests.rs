use super::*;

fn starts(before: Option<&str>, keys: &[&str], after: Option<&str>) -> Vec<String> {
    let keys: Vec<String> = keys.iter().map(|key| (*key).to_owned()).collect();
    patterns(before, &keys, after).iter().map(|pattern| pattern.replace("/*?**/xl.meta", "")).collect()
}

#[test]
fn keys_of_one_depth_need_one_request() {
    assert_eq!(starts(None, &["a", "b", "c/"], None), ["*"]);
    assert_eq!(starts(None, &["1/x/photo", "2/y/photo"], None), ["*/*/*"]);
}

#[test]
fn no_pattern_matches_a_deeper_key_or_leaves_its_batch() {
    assert_eq!(starts(None, &["a", "ab/x", "ac", "b"], None), ["*/*", "a", "ac*", "b*"]);
    assert_eq!(
        starts(Some("d/10"), &["d/11", "d/20", "d/21", "d/30"], Some("d/31")),
        ["d/11*", "d/2*", "d/30*"]
    );
}

#[test]
fn special_characters_stand_for_themselves() {
    assert_eq!(starts(Some("ü[?\\)"), &["ü[?\\*"], None), [r"ü\[[?]\\[*]*"]);
}

#[test]
fn hidden_versions_join_the_page_that_has_their_neighbours() {
    let versions = |keys: &[&str], size| -> Vec<SourceVersion> {
        keys.iter()
            .map(|key| SourceVersion { key: (*key).to_owned(), size, ..SourceVersion::default() })
            .collect()
    };
    let mut hidden = VecDeque::from(versions(&["a/1", "b", "b/1", "z/1"], 1));
    let mut page = |keys, next| {
        let merged = merge((versions(keys, 0), next), &mut hidden).0;
        merged.iter().map(|version| format!("{}={}", version.key, version.size)).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(page(&["a", "a.txt"], Some(Marker::default())), "a=0 a.txt=0");
    assert_eq!(page(&["b", "c"], Some(Marker::default())), "a/1=1 b=0 b/1=1 c=0");
    assert_eq!(page(&["z"], None), "z=0 z/1=1");
}
