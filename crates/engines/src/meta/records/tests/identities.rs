//! Accounts, users, groups, roles, policies, access keys and identity providers.

use std::collections::BTreeMap;

use super::*;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::s3::public_access::PublicAccessBlock;

const CREATED: Timestamp = Timestamp::from_millis(9);

fn account() -> AccountId {
    AccountId::new(300).unwrap()
}

fn policies() -> EntityPolicies {
    let inline = BTreeMap::from([pair("p1", "d1"), pair("p2", "d2")]);
    EntityPolicies { inline, attached: vec!["arn".to_owned()] }
}

#[test]
fn accounts() {
    let account = Account {
        id: account(),
        name: "nm".to_owned(),
        email: some("e@x"),
        canonical_id: "cid".to_owned(),
        created: CREATED,
    };
    assert_row(&account, 1, "ac 02 02 'nm' 01 03 'e@x' 03 'cid' 09");
    assert_row(&Account { email: None, ..account }, 1, "ac 02 02 'nm' 00 03 'cid' 09");
}

#[test]
fn account_names() {
    assert_row(&AccountName { account: account() }, 1, "ac 02");
}

#[test]
fn access_keys() {
    let key = AccessKey {
        secret: vec![0xd1, 0xd2],
        account: account(),
        holder: AccessKeyOwner::User("al".to_owned()),
        is_active: true,
        created: CREATED,
        expires: Some(Timestamp::from_millis(10)),
        description: "txt".to_owned(),
        policies: vec!["p1".to_owned(), "p2".to_owned()],
        name: "nm".to_owned(),
    };
    assert_row(&key, 2, "02 d1 d2 ac 02 01 02 'al' 01 09 01 0a 03 'txt' 02 02 'p1' 02 'p2' 02 'nm'");
    let bare = AccessKey {
        holder: AccessKeyOwner::Root,
        is_active: false,
        expires: None,
        description: String::new(),
        policies: Vec::new(),
        name: String::new(),
        ..key
    };
    assert_row(&bare, 2, "02 d1 d2 ac 02 00 00 09 00 00 00 00");
    assert_variants(&[(AccessKeyOwner::Root, "00"), (AccessKeyOwner::User("al".to_owned()), "01 02 'al'")]);
}

#[test]
fn uses_of_access_keys() {
    let last = AccessKeyUse { at: CREATED, service: "s3".to_owned(), region: "eu".to_owned() };
    assert_row(&last, 1, "09 02 's3' 02 'eu'");
}

#[test]
fn users() {
    let user = User {
        id: "AIDA".to_owned(),
        name: "nm".to_owned(),
        path: "/p/".to_owned(),
        created: CREATED,
        tags: vec![pair("t", "u")],
        policies: policies(),
        boundary: some("bnd"),
        groups: vec!["g1".to_owned(), "g2".to_owned()],
        is_disabled: true,
    };
    let expected = "
        04 'AIDA' 02 'nm' 03 '/p/' 09                            ; id, name, path, created
        01 01 't' 01 'u'                                         ; tags
        02 02 'p1' 02 'd1' 02 'p2' 02 'd2' 01 03 'arn'           ; policies: inline, attached
        01 03 'bnd'                                              ; boundary
        02 02 'g1' 02 'g2' 01                                    ; groups, is_disabled
    ";
    assert_row(&user, 2, expected);
    let (tags, policies) = (Vec::new(), EntityPolicies::default());
    let bare = User { tags, policies, boundary: None, groups: Vec::new(), is_disabled: false, ..user };
    assert_row(&bare, 2, "04 'AIDA' 02 'nm' 03 '/p/' 09 00 00 00 00 00 00");
}

#[test]
fn logins() {
    let password = Password {
        hash: b"$a".to_vec(),
        created: CREATED,
        changed: Timestamp::from_millis(10),
        must_change: true,
        previous: vec![b"$b".to_vec()],
    };
    let home = HomeFolder { bucket: "home".to_owned(), quota: Some(300), is_created: true };
    let login = Login { ended_sessions: 5, password: Some(password), home: Some(home) };
    let expected = "
        05                             ; ended_sessions
        01 02 '$a' 09 0a 01 01 02 '$b' ; password: hash, created, changed, must_change, previous
        01 04 'home' 01 ac 02 01       ; home: bucket, quota, is_created
    ";
    assert_row(&login, 1, expected);
    assert_row(&Login::default(), 1, "00 00 00");
}

#[test]
fn password_policies() {
    let policy = PasswordPolicy {
        minimum_length: 7,
        require_symbols: true,
        require_numbers: false,
        require_uppercase: true,
        require_lowercase: false,
        allow_users_to_change: true,
        max_age_days: Some(8),
        reuse_prevention: Some(9),
        hard_expiry: Some(true),
    };
    assert_row(&policy, 1, "07 01 00 01 00 01 01 08 01 09 01 01");
    assert_row(&PasswordPolicy::default(), 1, "00 00 00 00 00 00 00 00 00");
}

#[test]
fn invitations() {
    let invitation = Invitation {
        name: some("al"),
        created: CREATED,
        expires: Timestamp::from_millis(10),
        creator: "arn".to_owned(),
        groups: vec!["g1".to_owned()],
        policies: vec!["p1".to_owned()],
        has_home: true,
        quota: Some(300),
    };
    assert_row(&invitation, 1, "01 02 'al' 09 0a 03 'arn' 01 02 'g1' 01 02 'p1' 01 01 ac 02");
    let (groups, policies) = (Vec::new(), Vec::new());
    let bare = Invitation { name: None, groups, policies, has_home: false, quota: None, ..invitation };
    assert_row(&bare, 1, "00 09 0a 03 'arn' 00 00 00 00");
}

#[test]
fn groups() {
    let group = Group {
        id: "AGPA".to_owned(),
        name: "nm".to_owned(),
        path: "/p/".to_owned(),
        created: CREATED,
        policies: policies(),
        is_disabled: true,
    };
    let expected = "04 'AGPA' 02 'nm' 03 '/p/' 09 02 02 'p1' 02 'd1' 02 'p2' 02 'd2' 01 03 'arn' 01";
    assert_row(&group, 2, expected);
    let bare = Group { policies: EntityPolicies::default(), is_disabled: false, ..group };
    assert_row(&bare, 2, "04 'AGPA' 02 'nm' 03 '/p/' 09 00 00 00");
}

#[test]
fn roles() {
    let role = Role {
        id: "AROA".to_owned(),
        name: "nm".to_owned(),
        path: "/p/".to_owned(),
        created: CREATED,
        description: "txt".to_owned(),
        trust: "{}".to_owned(),
        session_seconds_max: 3600,
        tags: vec![pair("t", "u")],
        policies: policies(),
        boundary: some("bnd"),
    };
    let expected = "
        04 'AROA' 02 'nm' 03 '/p/' 09                  ; id, name, path, created
        03 'txt' 02 '{}' 90 1c                         ; description, trust, session_seconds_max
        01 01 't' 01 'u'                               ; tags
        02 02 'p1' 02 'd1' 02 'p2' 02 'd2' 01 03 'arn' ; policies
        01 03 'bnd'                                    ; boundary
    ";
    assert_row(&role, 1, expected);
    let (tags, policies) = (Vec::new(), EntityPolicies::default());
    let bare = Role { tags, policies, boundary: None, ..role };
    assert_row(&bare, 1, "04 'AROA' 02 'nm' 03 '/p/' 09 03 'txt' 02 '{}' 90 1c 00 00 00 00");
}

#[test]
fn managed_policies() {
    let version =
        PolicyVersion { number: 4, document: "doc".to_owned(), created: Timestamp::from_millis(11) };
    let policy = ManagedPolicy {
        id: "ANPA".to_owned(),
        name: "nm".to_owned(),
        path: "/p/".to_owned(),
        created: CREATED,
        updated: Timestamp::from_millis(10),
        description: "txt".to_owned(),
        tags: vec![pair("t", "u")],
        versions: vec![version],
        default_version: 5,
        newest_version: 6,
    };
    let expected = "
        04 'ANPA' 02 'nm' 03 '/p/' 09 0a ; id, name, path, created, updated
        03 'txt' 01 01 't' 01 'u'        ; description, tags
        01 04 03 'doc' 0b                ; versions: number, document, created
        05 06                            ; default_version, newest_version
    ";
    assert_row(&policy, 1, expected);
    let bare = ManagedPolicy { tags: Vec::new(), versions: Vec::new(), ..policy };
    assert_row(&bare, 1, "04 'ANPA' 02 'nm' 03 '/p/' 09 0a 03 'txt' 00 00 05 06");
}

#[test]
fn oidc_providers() {
    let provider = OidcProvider {
        url: "host".to_owned(),
        is_plain: true,
        client_ids: vec!["c1".to_owned(), "c2".to_owned()],
        thumbprints: vec!["th".to_owned()],
        created: CREATED,
        tags: vec![pair("t", "u")],
    };
    assert_row(&provider, 1, "04 'host' 01 02 02 'c1' 02 'c2' 01 02 'th' 09 01 01 't' 01 'u'");
    let (client_ids, thumbprints) = (Vec::new(), Vec::new());
    let bare = OidcProvider { is_plain: false, client_ids, thumbprints, tags: Vec::new(), ..provider };
    assert_row(&bare, 1, "04 'host' 00 00 00 09 00");
}

#[test]
fn public_access_of_accounts() {
    let block = PublicAccessBlock { ignore_acls: true, ..PublicAccessBlock::default() };
    assert_row(&AccountPublicAccess(block), 1, "00 01 00 00");
}

#[test]
fn share_links() {
    let link = ShareLink {
        token: vec![0xd1, 0xd2],
        account: account(),
        owner: ShareLinkOwner::User { name: "al".to_owned(), id: "AIDA".to_owned() },
        bucket: "bkt".to_owned(),
        key: "k/".to_owned(),
        access: SharedAccess::Read,
        created: CREATED,
        expires: Some(Timestamp::from_millis(10)),
        password: some("pwd"),
        downloads_max: Some(3),
    };
    let expected = "
        02 d1 d2 ac 02 01 02 'al' 04 'AIDA' ; token, account, owner
        03 'bkt' 02 'k/' 00 09              ; bucket, key, access, created
        01 0a 01 03 'pwd' 01 03             ; expires, password, downloads_max
    ";
    assert_row(&link, 1, expected);
    let owner = ShareLinkOwner::Root;
    let access = SharedAccess::Upload;
    let bare = ShareLink { owner, access, expires: None, password: None, downloads_max: None, ..link };
    assert_row(&bare, 1, "02 d1 d2 ac 02 00 03 'bkt' 02 'k/' 01 09 00 00 00");
    let role = ShareLinkOwner::Role {
        name: "rl".to_owned(),
        id: "AROA".to_owned(),
        session: "bo".to_owned(),
        tags: vec![pair("t", "u")],
        claims: vec![pair("c", "d")],
    };
    let user = ShareLinkOwner::User { name: "al".to_owned(), id: "AIDA".to_owned() };
    assert_variants(&[
        (ShareLinkOwner::Root, "00"),
        (user, "01 02 'al' 04 'AIDA'"),
        (role, "02 02 'rl' 04 'AROA' 02 'bo' 01 01 't' 01 'u' 01 01 'c' 01 'd'"),
    ]);
    assert_variants(&[(SharedAccess::Read, "00"), (SharedAccess::Upload, "01")]);
}

#[test]
fn uses_of_share_links() {
    let used = ShareLinkUse { count: 2, last: CREATED, recent: vec![([7; 8], Timestamp::from_millis(8))] };
    assert_row(&used, 1, "02 09 01 07*8 08");
    assert_row(&ShareLinkUse::default(), 1, "00 00 00");
}

#[test]
fn credential_states() {
    assert_row(&CredentialState { generation: 3, ..CredentialState::default() }, 2, "00 00 03 00 00");
}

#[test]
fn external_users() {
    let row = crate::meta::records::ExternalUser {
        user: "al".to_owned(),
        user_id: "AIDA".to_owned(),
        source: "idp".to_owned(),
        claims: vec![pair("c", "d")],
        policies: vec!["p".to_owned()],
        is_gone: true,
    };
    assert_row(&row, 1, "02 'al' 04 'AIDA' 03 'idp' 01 01 'c' 01 'd' 01 01 'p' 01");
}

#[test]
fn profiles() {
    let profile = UserProfile { language: "zh".to_owned(), has_chosen_name: true, ..UserProfile::default() };
    assert_row(&profile, 3, "00 00 00 02 'zh' 00 00 01 00 00");
    let profile =
        UserProfile { asks_first: true, blocked: vec![("bo".to_owned(), "ID".to_owned())], ..profile };
    assert_row(&profile, 3, "00 00 00 02 'zh' 00 00 01 01 01 02 'bo' 02 'ID'");
}
