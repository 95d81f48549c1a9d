#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

#[test]
fn a_credentials_file_can_be_read_back() {
    let text = write_credentials_file("ROOTROOTROOT", "wonderful-secret");
    let (access_key, secret_key) = read_credentials_file(Path::new("/d/credentials.toml"), &text).unwrap();
    assert_eq!((access_key.as_str(), secret_key.as_str()), ("ROOTROOTROOT", "wonderful-secret"));
}

#[test]
fn an_incomplete_credentials_file_is_an_error_without_the_secret() {
    for text in [
        "",
        "[credentials]\naccess_key = \"ROOT\"\n",
        "[credentials]\nsecret_key = \"wonderful-secret\"\n",
        "[credentials]\naccess_key = \"ROOT\"\nsecret_key = \"wonderful",
        "[credentials]\naccess_key = \"ROOT\"\nsecret_key = \"wonderful secret \"\n",
    ] {
        let error = read_credentials_file(Path::new("/d/credentials.toml"), text).unwrap_err().to_string();
        assert!(error.contains("/d/credentials.toml"), "{error}");
        assert!(!error.contains("wonderful"), "{error}");
    }
}
