#![allow(clippy::unwrap_used, reason = "tests")]

use proptest::prelude::*;

use super::*;

fn values(text: &str) -> String {
    let parsed = ConnectionString::parse(text).unwrap();
    let pair =
        |(name, value): (&&str, &Zeroizing<Vec<u8>>)| format!("{name}={}", String::from_utf8_lossy(value));
    parsed.0.iter().map(pair).collect::<Vec<_>>().join("|")
}

#[test]
fn both_syntaxes_have_the_meaning_of_libpq() {
    for (text, expected) in [
        ("postgresql://", ""),
        ("postgres://u:p%40%3A@a:1,[::1],b:2/d%2Fe", "dbname=d/e|host=a,::1,b|password=p@:|port=1,,2|user=u"),
        ("postgresql://%2Frun%2Fpg/d", "dbname=d|host=/run/pg"),
        ("postgresql://:5433", "port=5433"),
        ("postgresql://u:@a/d?host=b&port=2&port=3&", "dbname=d|host=b|port=3|user=u"),
        (
            "postgresql://a:1/d?user=me@corp&password=p@ss",
            "dbname=d|host=a|password=p@ss|port=1|user=me@corp",
        ),
        ("postgresql://a/my@db", "dbname=my@db|host=a"),
        ("postgresql://u:p@a/my@db?ssl=true", "dbname=my@db|host=a|password=p|sslmode=require|user=u"),
        (" host = a\tpassword='it\\'s \\\\ ü'user=b\\ c host=d\n", "host=d|password=it's \\ ü|user=b c"),
        ("requiressl=1 dbname=''", "dbname=|sslmode=require"),
    ] {
        assert_eq!(values(text), expected, "{text}");
    }
}

#[test]
fn urls_that_only_released_versions_accept_keep_their_meaning() {
    for (text, expected) in [
        ("postgresql://u:12/a?b=%zz@db/d", "dbname=d|host=db|password=12/a?b=%zz|user=u"),
        ("postgresql://?host=a&port=1&host=b&port=2", "host=a,b|port=1,2"),
        ("postgresql://?options=-cjit=off&keepalives_retries=2", "keepalives_count=2|options=-cjit=off"),
    ] {
        assert_eq!(values(text), expected, "{text}");
    }
    assert_eq!(*ConnectionString::parse("postgresql://u:%ff@db").unwrap().0["password"], [255]);
}

#[test]
fn mistakes_get_advice_without_any_piece_of_the_password() {
    for (text, advice) in [
        ("postgresql://u:secret@secret@db/d", "%40"),
        ("postgresql://u:secret@secret/secret@db/d", "%40"),
        ("postgresql://u:secret@secret?secret=@db", "%40"),
        ("postgresql://u:secret/d", "USER:PASSWORD@HOST"),
        ("postgresql://[::1/d", "[IPV6]"),
        ("postgresql://db/d?password=secret&secret=secret", "%26"),
        ("postgresql://db/d?password=secret&secret", "%26"),
        ("postgresql://db/d&password=secret", "dbname contains the next"),
        ("postgresql://db/d?user=u?password=secret", "user contains the next"),
        ("postgresql://u:secret@db/d?sslmdoe=require", "sslmdoe is not a keyword"),
        ("postgresql://u:secret%00@db", "password is not text"),
        ("host=db password=secret secret=secret", "single quotes"),
        ("host=db password=secret secret user=u", "single quotes"),
        ("host=db password='secret", "not closed"),
        ("host= password=secret", "host contains the next"),
        ("Host=db;Password=secret", "Host is not a keyword"),
        ("dbname=postgresql://u:secret@db", "dbname contains the next"),
        ("mysql://u:secret@db?a=b", "neither"),
        (&format!("password={}", "secret".repeat(3000)), "longer than 16384 bytes"),
    ] {
        let message = ConnectionString::parse(text).err().unwrap().to_string();
        assert!(message.contains(advice) && !message.contains("secret"), "{text}: {message}");
        assert!(!place(text).contains("secret"), "{text}: {}", place(text));
    }
}

proptest! {
    #[test]
    fn no_text_causes_a_panic(text in "(postgres://|host=)(host=|[a-cü1@:/?&=%,' \\\\\\[\\]]){0,24}") {
        let _ = (ConnectionString::parse(&text), place(&text));
    }
}
