use super::*;

fn configuration(rule: &str) -> String {
    format!("<CORSConfiguration><CORSRule>{rule}</CORSRule></CORSConfiguration>")
}

const ORIGIN: &str = "<AllowedOrigin>https://*.example.com</AllowedOrigin>";
const GET: &str = "<AllowedMethod>GET</AllowedMethod>";

#[test]
fn errors_have_the_messages_of_aws() {
    for (rule, message) in [
        (ORIGIN.to_owned(), "the document is not well-formed"),
        (GET.to_owned(), "the document is not well-formed"),
        (format!("{ORIGIN}{GET}<MaxAgeSeconds>soon</MaxAgeSeconds>"), "the document is not well-formed"),
        (format!("{ORIGIN}{GET}<ID>{}</ID>", "x".repeat(256)), "the document is not well-formed"),
        (
            format!("{ORIGIN}<AllowedMethod>get</AllowedMethod>"),
            "Found unsupported HTTP method in CORS config. Unsupported method is get",
        ),
        (
            format!("{GET}<AllowedOrigin>*.*</AllowedOrigin>"),
            "AllowedOrigin \"*.*\" can not have more than one wildcard.",
        ),
        (
            format!("{ORIGIN}{GET}<AllowedHeader>x-*-*</AllowedHeader>"),
            "AllowedHeader \"x-*-*\" can not have more than one wildcard.",
        ),
        (
            format!("{ORIGIN}{GET}<ExposeHeader>x-*</ExposeHeader>"),
            "ExposeHeader \"x-*\" contains wildcard. We currently do not support wildcard for ExposeHeader.",
        ),
    ] {
        assert_eq!(read(configuration(&rule).as_bytes()).unwrap_err().to_string(), message, "{rule}");
    }
    let many = format!("<CORSRule>{ORIGIN}{GET}</CORSRule>");
    let of = |number: usize| format!("<CORSConfiguration>{}</CORSConfiguration>", many.repeat(number));
    assert_eq!(read(of(100).as_bytes()).map(|rules| rules.len()), Ok(100));
    for number in [0, 101] {
        assert_eq!(read(of(number).as_bytes()), Err(Malformed.into()));
    }
}

#[test]
fn the_first_matching_rule_applies() {
    let document = format!(
        "<CORSConfiguration><CORSRule>{ORIGIN}{GET}<AllowedHeader>X-Amz-*</AllowedHeader></CORSRule>\
         <CORSRule><AllowedOrigin>*</AllowedOrigin>{GET}<AllowedMethod>PUT</AllowedMethod></CORSRule></CORSConfiguration>"
    );
    let rules = read(document.as_bytes()).unwrap();
    let (page, other) = ("https://a.example.com", "https://example.com");
    for (origin, method, headers, expected) in [
        (page, "GET", "", Some((0, false))),
        (page, "GET", "x-amz-date, X-AMZ-acl", Some((0, false))),
        (page, "GET", "x-amz-date,content-type", None),
        (page, "PUT", "", Some((1, true))),
        (other, "GET", "", Some((1, true))),
        (other, "GET", "x-amz-date", None),
        (other, "DELETE", "", None),
    ] {
        let matched = allowed(&rules, &CorsRequest { origin, method, headers });
        let matched = matched.map(|matched| (usize::from(*matched.rule == rules[1]), matched.is_any_origin));
        assert_eq!(matched, expected, "{origin} {method} {headers}");
    }
}

#[test]
fn a_wildcard_matches_any_characters_or_none() {
    for (pattern, text, expected) in [
        ("*suffix", "foo.suffix", true),
        ("*suffix", "foo.suffix.get", false),
        ("start*end", "startend", true),
        ("start*end", "0start1end", false),
        ("aba*ba", "aba", false),
        ("exact", "exact", true),
        ("exact", "Exact", false),
    ] {
        assert_eq!(matches(pattern, text), expected, "{pattern} {text}");
    }
}
