use super::*;

#[test]
fn a_lost_file_leaves_a_policy_that_cannot_arrive() {
    let mut identities = Identities::default();
    identities.users.insert("ann".into(), User::default());
    for path in [
        "policies/deny/policy.json",
        "policydb/users/ann.json",
        "groups/team/members.json",
        "users/ben/identity.json",
    ] {
        replace_lost(&mut identities, path);
    }
    assert_eq!(identities.groups["team"].members, ["ann"]);
    for policy in ["deny", &identities.user_policies["ann"].policy, &identities.group_policies["team"].policy]
    {
        assert!(identities.policies[policy].is_null(), "{policy}");
    }
    assert_eq!((identities.policies.len(), identities.users.len()), (3, 1));
}
