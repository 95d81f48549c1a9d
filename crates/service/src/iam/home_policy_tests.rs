use super::*;

#[test]
fn the_compiled_policy_equals_the_parsed_one() {
    let policy = text("home-a-b-0123456789");
    let parsed = PolicyDocument::parse(&policy, PolicyType::Identity).unwrap();
    assert_eq!(format!("{:?}", compiled(&policy).unwrap()), format!("{parsed:?}"));
}

#[test]
fn a_policy_that_was_edited_needs_the_parser() {
    let policy = text("home-a");
    for edited in [
        policy.replacen("Allow", "Deny", 1),
        policy.replacen("home-a", "home-b", 1),
        policy.replace("iam:GetUser", "iam:GetRole"),
        policy.replace("home-a", r"home-\u0061"),
        text("home-*"),
        text("home-${aws:username}"),
        text("home-a/folder"),
    ] {
        assert!(compiled(&edited).is_none(), "{edited}");
    }
}
