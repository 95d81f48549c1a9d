#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn dn(text: &str) -> Dn {
    Dn::parse(text).unwrap()
}

#[test]
fn all_spellings_of_a_name_have_one_key() {
    let key = dn(r"cn=Müller\, Ann+uid=a,dc=example").key();
    for other in [r"UID=A + CN = MÜLLER\2C Ann , DC=Example", r"cn=M\c3\bcller\, Ann+uid=a,dc=example"] {
        assert_eq!(dn(other).key(), key, "{other}");
    }
    assert_ne!(dn(r"cn=a\,ou=b,dc=c").key(), dn("cn=a,ou=b,dc=c").key());
    assert_ne!(dn(r"cn=a\ ,dc=c").key(), dn("cn=a ,dc=c").key());
}

#[test]
fn a_name_is_written_so_that_it_is_read_again() {
    for text in [r"CN=\#1\\,dc=x", r"cn=\ a\ ,dc=x", r"cn=a\0ab\+c=d,dc=x", "cn=日本,dc=x"] {
        let name = dn(text);
        assert_eq!((dn(&name.to_string()), dn(&name.ascii())), (name.clone(), name), "{text}");
    }
    assert_eq!(dn("CN=Bü ro, DC=X").ascii(), r"cn=B\c3\bc ro,dc=X");
}

#[test]
fn other_texts_are_no_names() {
    for text in ["", "ann", "cn=a,", "=a", "c n=a", r"cn=a\", r"cn=a\zz", r"cn=\ff", &"cn=a,".repeat(500)] {
        assert_eq!(Dn::parse(text), None, "{text}");
    }
}

#[test]
fn a_base_contains_whole_components() {
    let base = dn("OU=People,dc=x");
    assert!(dn("uid=a,ou=people,dc=x").is_within(&base) && base.is_within(&base));
    assert!(!dn(r"uid=a\,ou=people,dc=x").is_within(&base) && !dn("dc=x").is_within(&base));
}
