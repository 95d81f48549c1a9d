#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn read(variables: &[(&str, &str)]) -> Proxies {
    let find =
        |name: &str| variables.iter().find(|(other, _)| *other == name).map(|(_, text)| (*text).to_owned());
    Proxies::read(find)
}

/// Returns the error of a request that needs the proxy. Requests that do not need it must work.
fn error(variables: &[(&str, &str)]) -> String {
    let proxies = read(variables);
    assert!(proxies.choose(false, "localhost", 80).unwrap().is_none());
    assert!(proxies.choose(true, "s3.example.com", 443).unwrap().is_none());
    proxies.choose(false, "s3.example.com", 80).err().unwrap().to_string()
}

fn address(variables: &[(&str, &str)], uses_tls: bool) -> Option<String> {
    read(variables).choose(uses_tls, "s3.example.com", 443).unwrap().map(|proxy| proxy.address.clone())
}

#[test]
fn each_scheme_has_its_variable_in_both_cases() {
    assert_eq!(address(&[("HTTPS_PROXY", "a:1"), ("https_proxy", "b:2")], true).unwrap(), "a:1");
    assert_eq!(address(&[("HTTPS_PROXY", " "), ("https_proxy", "\"b:2\"")], true).unwrap(), "b:2");
    assert_eq!(address(&[("http_proxy", "b:2")], false).unwrap(), "b:2");
    assert_eq!(address(&[("HTTPS_PROXY", "a:1")], false), None);
    assert_eq!(address(&[("HTTP_PROXY", "a:1")], true), None);
    assert_eq!(address(&[("HTTPS_PROXY", "a:1"), ("no_proxy", "example.com")], true), None);
}

#[test]
fn the_url_has_address_user_and_password() {
    for (url, address, authorization) in [
        ("http://proxy:3128/", "proxy:3128", None),
        ("HTTP://proxy", "proxy:80", None),
        ("[fd00::1]:8080", "[fd00::1]:8080", None),
        ("http://ann:p%40ss@proxy:1", "proxy:1", Some("Basic YW5uOnBAc3M=")),
        ("ann:p@ss@proxy:1", "proxy:1", Some("Basic YW5uOnBAc3M=")),
        ("http://ann@proxy:1", "proxy:1", Some("Basic YW5uOg==")),
    ] {
        let proxy = Proxy::parse(url).unwrap();
        assert_eq!(
            (&*proxy.address, proxy.authorization.as_ref().map(Secret::expose)),
            (address, authorization)
        );
    }
}

#[test]
fn values_that_cannot_be_followed_are_errors() {
    for place in ["proxy:port", "proxy:70000", "proxy/path", ":3128", "", "a b"] {
        for url in [format!("http://ann:secret@{place}"), "socks5://a:1".to_owned(), "https://a:1".to_owned()]
        {
            let error = error(&[("http_proxy", &url)]);
            assert!(error.starts_with("http_proxy must") && !error.contains("secret"), "{error}");
        }
    }
    for entry in ["10.0.0.0/33", "10.*", "10.1.2.", "http://example.com", "<local>", "a*.com", "a.com:port"] {
        let error = error(&[("HTTP_PROXY", "proxy"), ("NO_PROXY", entry)]);
        assert!(error.starts_with("NO_PROXY: ") && error.contains(entry), "{error}");
        assert_eq!(address(&[("NO_PROXY", entry)], false), None, "without a proxy, the list has no meaning");
    }
}

#[test]
fn exceptions_and_this_machine_are_reached_directly() {
    for (list, direct, through_proxy) in [
        ("", &["localhost", "127.0.0.2", "[::1]", "0.0.0.0"][..], &["localhost.example.com", "10.0.0.1"][..]),
        ("*", &["example.com", "10.0.0.1"], &[]),
        (
            "Example.com",
            &["example.com", "a.b.EXAMPLE.com", "example.com."],
            &["myexample.com", "example.com.au"],
        ),
        (".example.com", &["a.example.com"], &["example.com"]),
        ("*.example.com", &["a.example.com"], &["example.com", "myexample.com"]),
        ("a.com:443, b.com:9000,", &["a.com"], &["b.com"]),
        ("10.1.2.3,10.1.2.4:9000", &["10.1.2.3"], &["10.1.2.4", "110.1.2.3"]),
        ("10.0.0.0/8,fd00::/8", &["10.9.9.9", "[fd00::5]"], &["11.0.0.1", "[fe00::5]", "example.com"]),
        ("fd00::1,[fd00::2]:443,[fd00::3]:9000", &["[fd00::1]", "[fd00::2]"], &["[fd00::3]"]),
    ] {
        let proxies = read(&[("HTTPS_PROXY", "proxy"), ("NO_PROXY", list)]);
        for host in direct.iter().chain(through_proxy) {
            assert_eq!(
                proxies.choose(true, host, 443).unwrap().is_none(),
                direct.contains(host),
                "{list}: {host}"
            );
        }
    }
}
