use super::*;

#[test]
fn only_known_headers_keep_their_values() {
    let hidden = [
        "authorization",
        "cookie",
        "location",
        "referer",
        "set-cookie",
        "x-amz-copy-source-server-side-encryption-customer-key",
        "x-amz-s3session-token",
        "x-amz-security-token",
        "x-amz-server-side-encryption-customer-key",
        "x-amz-server-side-encryption-customer-key-md5",
        "x-api-key",
        "x-forwarded-access-token",
        "x-forwarded-uri",
    ];
    let shown = ["content-type", "host", "range", "user-agent", "x-amz-meta-color", "x-amz-request-id"];
    let all = headers(hidden.iter().chain(&shown).map(|name| (*name, &b"value"[..])));
    hidden.iter().for_each(|name| assert_eq!(all[*name], HIDDEN, "{name}"));
    shown.iter().for_each(|name| assert_eq!(all[*name], "value", "{name}"));
}

#[test]
fn only_known_parameters_keep_their_values() {
    let text = query("acl&tagging=&versionId=7&X-Amz-Signature=s&X-Amz-%53ignature=s&Password=s&code=s");
    let expected = "acl&tagging=&versionId=7&X-Amz-Signature=*&X-Amz-%53ignature=*&Password=*&code=*";
    assert_eq!(text.replace(HIDDEN, "*"), expected);
    assert_eq!(
        query("versionId=7%26X-Amz-Signature%3Dabc"),
        format!("versionId=7%26X-Amz-Signature%3D{HIDDEN}")
    );
    assert_eq!(bounded("/b/k%3FSignature%3Dabc"), format!("/b/k%3FSignature%3D{HIDDEN}"));
}

#[test]
fn long_texts_are_cut() {
    let long = "é".repeat(10_000);
    assert_eq!(bounded(&long).chars().count(), URL_CHARS_MAX + 1);
    let names: Vec<String> = (0..100).map(|number| format!("x-amz-meta-{number}")).collect();
    let all = headers(names.iter().map(|name| (name.as_str(), long.as_bytes())));
    assert_eq!((all.len(), all["x-amz-meta-0"].chars().count()), (HEADERS_MAX, HEADER_CHARS_MAX + 1));
}
