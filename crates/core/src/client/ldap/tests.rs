#![allow(clippy::unwrap_used, reason = "tests")]

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;

use super::*;
use crate::config::LdapTls;

fn entry(attributes: &[(&str, &str)]) -> LdapEntry {
    let attribute = |(name, value): &(&str, &str)| ((*name).to_owned(), vec![value.as_bytes().to_vec()]);
    LdapEntry { dn: "uid=ann,dc=x".to_owned(), attributes: attributes.iter().map(attribute).collect() }
}

#[test]
fn each_kind_of_directory_can_disable_an_account() {
    let now = Timestamp::from_secs(1_800_000_000);
    for (name, value, expected) in [
        ("userAccountControl", "514", true),
        ("userAccountControl", "512", false),
        ("accountExpires", "134444736000000000", true),
        ("accountExpires", "134444736010000000", false),
        ("accountExpires", "0", false),
        ("accountExpires", "9223372036854775807", false),
        ("nsaccountlock", "TRUE", true),
        ("pwdAccountLockedTime", "000001010000Z", true),
        ("pwdAccountLockedTime", "20260101000000Z", false),
        ("pwdEndTime", "20270115080000Z", true),
        ("pwdEndTime", "20270115080001.5Z", false),
        ("pwdEndTime", "2027011509+01", true),
        ("pwdEndTime", "202701150800-0030", false),
        ("pwdEndTime", "é+é", false),
        ("krbPrincipalExpiration", "20200101000000Z", true),
        ("shadowExpire", "20833", true),
        ("shadowExpire", "20834", false),
        ("shadowExpire", "-1", false),
    ] {
        assert_eq!(is_disabled(&entry(&[(name, value)]), now), expected, "{name}: {value}");
    }
}

#[test]
fn the_login_name_has_the_spelling_of_the_directory() {
    let attributes = SearchFilter::parse("(|(uid=%s)(mail=%s))").unwrap().login_attributes();
    let ann = entry(&[("uid", "Ann B"), ("mail", "ann@x")]);
    for (typed, expected) in [("ANN b", "Ann B"), ("Ann@X", "ann@x"), ("ann  b", "Ann B")] {
        let mut person = person(&ann, logins_of(&ann, &attributes), Timestamp::default()).unwrap();
        assert_eq!((person.choose_login(typed), person.login.as_str()), (!typed.contains("  "), expected));
    }
}

#[test]
fn the_primary_group_is_in_the_domain_of_the_person() {
    let ann = entry(&[("objectSid", "domain1234"), ("primaryGroupID", "513")]);
    assert_eq!(primary_group(&ann).unwrap(), b"domain\x01\x02\0\0");
    assert_eq!(primary_group(&entry(&[("objectSid", "123"), ("primaryGroupID", "513")])), None);
    assert_eq!(primary_group(&entry(&[("objectSid", "domain1234")])), None);
}

/// Returns the result of a search on a server that sends these bytes and closes the connection.
async fn search_with_reply(reply: &str) -> Result<Vec<LdapEntry>, LdapError> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let server = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        assert!(stream.read(&mut [0; 1024]).await.unwrap() > 0);
        stream.write_all(&hex::decode(reply).unwrap()).await.unwrap();
    };
    let client = async {
        let tls = Connector::new(&ClientFiles::default()).unwrap();
        let mut connection = LdapConnection::open("127.0.0.1", port, LdapTls::Off, &tls).await?;
        connection.search(("dc=x", SearchScope::Subtree), &SearchFilter::everything(), &NO_ATTRIBUTES).await
    };
    tokio::join!(server, client).1
}

#[actix_rt::test]
async fn only_a_complete_search_has_a_result() {
    let (found, done) = ("300c02010164070403613d623000", "300c02010165070a010004000400");
    assert_eq!(search_with_reply(&format!("{found}{done}")).await.unwrap()[0].dn, "a=b");
    let too_many = format!("{found}300c02010165070a010404000400");
    let other_request = "300c02010265070a010004000400";
    for reply in ["", found, &too_many, other_request, "30847fffffff", "485454502f312e31"] {
        assert!(search_with_reply(reply).await.is_err(), "{reply}");
    }
}
