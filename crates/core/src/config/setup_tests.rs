#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "the tests write files like an operator")]

use super::*;

fn read(text: &str) -> Result<Setup, String> {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("secret"), "wonderful-1\n").unwrap();
    std::fs::write(directory.path().join("empty"), "\r\n").unwrap();
    std::fs::write(directory.path().join("url"), "http://:wonderful-1@hooks/b\n").unwrap();
    std::fs::write(directory.path().join("reader.json"), "{}").unwrap();
    let path = directory.path().join("setup.toml");
    std::fs::write(&path, text).unwrap();
    read_setup(&path).map_err(|error| error.to_string())
}

#[test]
fn secrets_and_documents_are_read_from_separate_files() {
    let text = "[[policy]]\nname = 'reader'\ndocument_file = 'reader.json'\n\
                [[user]]\nname = 'backup'\npolicies = ['reader']\n\
                [[key]]\naccess_key = 'BACKUP'\nuser = 'backup'\nsecret_key_file = 'secret'\n";
    let setup = read(text).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(setup.policies[0].document, "{}");
    assert_eq!(setup.keys[0].secret_key.as_str(), "wonderful-1");
    assert_eq!((setup.users[0].account.as_str(), setup.clone().pieces().count()), ("main", 3));
    // The command line sends the setup as JSON, and the server must read the same values.
    let sent = serde_json::to_string(&setup).unwrap();
    let received: Setup = serde_json::from_str(&sent).unwrap();
    assert_eq!(received.keys[0].secret_key, setup.keys[0].secret_key);
}

#[test]
fn files_can_have_the_encoding_and_line_ends_of_windows() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("setup.toml");
    let secret: Vec<u8> = "\u{feff}wonderful-1 \r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(directory.path().join("secret"), secret).unwrap();
    std::fs::write(directory.path().join("reader.json"), "\u{feff}{}").unwrap();
    let text = "\u{feff}[[policy]]\r\nname = 'reader'\r\ndocument_file = 'reader.json'\r\n\
                [[key]]\r\naccess_key = 'BACKUP'\r\nsecret_key_file = 'secret'\r\n";
    std::fs::write(&path, text).unwrap();
    let setup = read_setup(&path).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!(setup.policies[0].document, "{}");
    assert_eq!(setup.keys[0].secret_key.as_str(), "wonderful-1");
    std::fs::write(directory.path().join("secret"), b"l\xf6ffel-1").unwrap();
    let error = read_setup(&path).err().unwrap().to_string();
    assert!(error.contains("secret cannot be read: it is not UTF-8"), "{error}");
}

#[test]
fn the_url_of_an_event_target_can_be_in_a_file() {
    let text = "[[event_target]]\nid = 'a'\nurl = 'http://hooks/a'\n\
                [[event_target]]\nid = 'b'\nurl_file = 'url'\n";
    let setup = read(text).unwrap_or_else(|error| panic!("{error}"));
    let urls: Vec<&str> = setup.event_targets.iter().map(|target| target.url.as_str()).collect();
    assert_eq!(urls, ["http://hooks/a", "http://:wonderful-1@hooks/b"]);
    let sent: Vec<String> = setup.pieces().map(|piece| serde_json::to_string(&piece).unwrap()).collect();
    assert!(
        sent[1].contains(r#""event_target":[{"id":"b","url":"http://:wonderful-1@hooks/b"}]"#),
        "{sent:?}"
    );
    // Servers of earlier releases refuse the field.
    assert!(!serde_json::to_string(&Setup::default()).unwrap().contains("event_target"));
}

#[test]
fn errors_contain_the_invalid_name() {
    for (text, word) in [
        ("[[user]]\nname = 'a'\nquota = 1\n", "quota"),
        ("[[users]]\nname = 'a'\n", "users"),
        ("[[key]]\naccess_key = 'K'\nsecret_key = 'in-the-open'\n", "secret_key_file"),
        ("[[key]]\naccess_key = 'K'\n", "secret_key_file"),
        ("[[key]]\naccess_key = 'K'\nsecret_key_env = 'HOLDALL_NO_SUCH'\n", "HOLDALL_NO_SUCH"),
        ("[[policy]]\nname = 'p'\ndocument_file = 'nowhere.json'\n", "nowhere.json"),
        ("[[key]]\naccess_key = 'K'\nsecret_key_file = 'empty'\n", "the secret of K is empty"),
        ("[[user]]\nname = “a”\n", "U+201C"),
        ("[[event_target]]\nid = 'hook'\n", "hook needs either url, url_file or url_env"),
        ("[[event_target]]\nid = 'a b'\nurl = 'http://h'\n", "\"a b\" is not an id"),
        ("[[event_target]]\nid = 'a'\nurl = 'ftp://h'\n", "one of http, https, kafka"),
        ("[[event_target]]\nid = 'a'\nurl = 'http://:in-the-open@h'\n", "use url_file or url_env"),
    ] {
        let error = read(text).err().expect(text);
        assert!(error.contains(word) && !error.contains("in-the-open"), "{text}: {error}");
    }
}
