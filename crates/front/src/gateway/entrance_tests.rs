use super::*;

#[test]
fn reads_with_a_body_are_no_changes() {
    assert!(Entrance::S3.is_change("POST", Some(Operation::DeleteObjects)));
    assert!(Entrance::WebDav.is_change("MOVE", None));
    assert!(!Entrance::S3.is_change("POST", Some(Operation::SelectObjectContent)));
    assert!(!Entrance::WebDav.is_change("PROPFIND", None));
    assert!(!Entrance::Sts.is_change("POST", None));
}
