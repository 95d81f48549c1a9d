#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const DAYS: &str = "<Expiration><Days>3</Days></Expiration>";
const TIER: &str = "<Transition><Days>1</Days><StorageClass>GLACIER</StorageClass></Transition>";

fn reduced(rules: &[(&str, String)], is_minio: bool) -> (Vec<lifecycle::LifecycleRule>, Vec<String>) {
    let rule =
        |(id, rest): &(&str, String)| format!("<Rule><ID>{id}</ID><Status>Enabled</Status>{rest}</Rule>");
    let text = rules.iter().map(rule).collect::<Vec<_>>().concat();
    let text = format!("<LifecycleConfiguration>{text}</LifecycleConfiguration>");
    let (document, left_out) = lifecycle_rules(text.as_bytes(), is_minio);
    (lifecycle::read(&document, String::new).unwrap().rules, left_out)
}

#[test]
fn one_rule_that_does_not_fit_leaves_the_others() {
    let rules = [
        ("both", format!("<Filter/>{DAYS}{TIER}")),
        ("tier", format!("<Filter/>{TIER}")),
        ("odd", format!("<Filter><Colour>red</Colour></Filter>{DAYS}")),
    ];
    let (kept, left_out) = reduced(&rules, true);
    assert_eq!((kept.len(), kept[0].transitions.len(), left_out.len()), (1, 0, 3), "{left_out:?}");
    assert!(left_out[0].contains("tier GLACIER") && left_out[2].contains("\"odd\" is left out"));
    let (kept, left_out) = reduced(&rules, false);
    assert_eq!((kept.len(), kept[0].transitions.len(), left_out.len()), (2, 1, 1));
}

#[test]
fn loose_forms_of_minio_keep_their_meaning() {
    let marker = "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>";
    let rules = [
        ("none", DAYS.to_owned()),
        ("old", format!("<Filter><Prefix></Prefix></Filter><Prefix>a/</Prefix>{DAYS}")),
        ("new", format!("<Filter><Prefix>b/</Prefix></Filter><Prefix></Prefix>{DAYS}")),
        ("never", format!("<Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>{marker}")),
    ];
    let (kept, left_out) = reduced(&rules, true);
    let prefixes: Vec<_> = kept.iter().map(|rule| rule.filter.prefix.as_deref()).collect();
    assert_eq!((prefixes, left_out.len()), (vec![None, Some("a/"), Some("b/")], 0));
}

#[test]
fn a_reserved_tag_leaves_the_others() {
    let tags = [("aws:x".to_owned(), "1".to_owned()), ("team".to_owned(), "blue".to_owned())];
    let (kept, left_out) = bucket_tags(&s3_documents::tagging(&tags));
    assert_eq!(document::tagging(&kept).unwrap(), tags[1..]);
    assert!(left_out[0].contains("aws:x"), "{left_out:?}");
}
