#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::UploadId;
use crate::base::VersionId;
use crate::meta::records::ObjectHead;
use crate::s3::etag::ETag;

fn head() -> ObjectHead {
    ObjectHead {
        size: 5,
        etag: ETag::plain([1; 16]),
        modified: Timestamp::from_secs(1),
        version: VersionId::NULL,
        is_delete_marker: false,
        storage_class: String::new(),
        checksum: None,
        owner: "owner".to_owned(),
    }
}

#[test]
fn every_action_is_described() {
    let noncurrent = VersionState::Noncurrent { since: Timestamp::from_secs(2), newer: 0 };
    let upload = UploadId::from_bytes([7; 16]);
    let describe = |kind: ActionKind, keeps_versions: bool| {
        let action = LifecycleAction { at: Timestamp::from_secs(9), rule: "r".to_owned(), kind };
        let described = previewed(&ObjectKey::new("k").unwrap(), action, keeps_versions);
        assert_eq!((&*described.key, &*described.rule, described.at), ("k", "r", Timestamp::from_secs(9)));
        (described.action, described.version, described.bytes, described.storage_class)
    };
    let null = VersionId::NULL.to_string();
    let expire = |state| ActionKind::Expire(head(), state);
    assert_eq!(describe(expire(VersionState::Current), false), ("expire", null.clone(), 5, None));
    assert_eq!(describe(expire(VersionState::Current), true), ("delete-marker", null.clone(), 0, None));
    assert_eq!(describe(expire(noncurrent), true), ("expire", null.clone(), 5, None));
    let transition = ActionKind::Transition(head(), "GLACIER".to_owned());
    assert_eq!(describe(transition, true), ("transition", null, 5, Some("GLACIER".to_owned())));
    assert_eq!(describe(ActionKind::Abort(upload), false), ("abort", upload.to_string(), 0, None));
}

#[test]
fn keys_after_a_full_page_are_left_to_the_next_one() {
    let keys = |range: std::ops::Range<usize>| range.map(|n| format!("{n:05}")).collect::<Vec<_>>();
    let both = vec!["a".to_owned(), "b".to_owned()];
    assert_eq!(merge_keys(both.clone(), vec!["b".to_owned()]), (both, true));
    assert_eq!(merge_keys(Vec::new(), Vec::new()), (Vec::new(), true));
    assert_eq!(merge_keys(keys(0..PAGE), vec!["x".to_owned()]), (keys(0..PAGE), false));
    assert_eq!(merge_keys(vec!["x".to_owned()], keys(0..PAGE)), (keys(0..PAGE), false));
    assert_eq!(merge_keys(keys(0..PAGE), keys(5..PAGE + 5)), (keys(0..PAGE), false));
}
