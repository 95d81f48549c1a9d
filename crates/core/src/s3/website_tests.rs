use super::*;

const INDEX: &str = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument>";

fn configured(inside: &str) -> Result<Website, InvalidWebsite> {
    read(format!("<WebsiteConfiguration>{inside}</WebsiteConfiguration>").as_bytes())
}

fn with_rule(rule: &str) -> Result<Website, InvalidWebsite> {
    configured(&format!("{INDEX}<RoutingRules><RoutingRule>{rule}</RoutingRule></RoutingRules>"))
}

fn rules(rule: &str) -> RoutingRule {
    match with_rule(rule) {
        Ok(Website::Pages { mut rules, .. }) => rules.remove(0),
        other => panic!("{other:?}"),
    }
}

#[test]
fn errors_have_the_messages_of_aws() {
    let elsewhere = "<RedirectAllRequestsTo><HostName>h</HostName></RedirectAllRequestsTo>";
    for (inside, message) in [
        (INDEX.replace("index", "/index"), "The IndexDocument Suffix is not well formed"),
        (INDEX.replace("index.html", ""), "The IndexDocument Suffix is not well formed"),
        (
            format!("{elsewhere}{INDEX}"),
            "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
        ),
        (
            "<ErrorDocument><Key>e</Key></ErrorDocument>".to_owned(),
            "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty",
        ),
        (format!("{INDEX}<RoutingRules/>"), "the document is not well-formed"),
        (elsewhere.replace("HostName", "Host"), "the document is not well-formed"),
        (elsewhere.replace(">h<", ">a b<"), "the document is not well-formed"),
    ] {
        assert_eq!(configured(&inside).unwrap_err().to_string(), message, "{inside}");
    }
    for (rule, message) in [
        ("", "the document is not well-formed"),
        ("<Redirect><Protocol>ftp</Protocol></Redirect>", "Invalid protocol,"),
        (
            "<Redirect><ReplaceKeyWith>a</ReplaceKeyWith><ReplaceKeyPrefixWith>b</ReplaceKeyPrefixWith></Redirect>",
            "You can only define ReplaceKeyPrefix or ReplaceKey but not both.",
        ),
        ("<Condition/><Redirect/>", "Condition cannot be empty."),
        (
            "<Redirect><HttpRedirectCode>300</HttpRedirectCode></Redirect>",
            "The provided HTTP redirect code (300) is not valid. Valid codes are 3XX except 300.",
        ),
        (
            "<Condition><HttpErrorCodeReturnedEquals>200</HttpErrorCodeReturnedEquals></Condition><Redirect/>",
            "The provided HTTP error code (200) is not valid. Valid codes are 4XX or 5XX.",
        ),
    ] {
        let error = with_rule(rule).unwrap_err().to_string();
        assert!(error.starts_with(message), "{rule}: {error}");
    }
}

#[test]
fn a_rule_matches_keys_or_error_codes() {
    let prefix = "<KeyPrefixEquals>docs/</KeyPrefixEquals>";
    let error = "<HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals>";
    let condition = |inside: String| rules(&format!("<Condition>{inside}</Condition><Redirect/>"));
    let both = condition(format!("{prefix}{error}"));
    let (prefix, error, always) =
        (condition(prefix.to_owned()), condition(error.to_owned()), rules("<Redirect/>"));
    for (key, status, expected) in [
        ("docs/a", None, [true, false, false, true]),
        ("docs/a", Some(404), [false, true, true, false]),
        ("other", None, [false, false, false, true]),
        ("other", Some(404), [false, true, false, false]),
        ("docs/a", Some(403), [false, false, false, false]),
    ] {
        let applies = [&prefix, &error, &both, &always].map(|rule| rule.applies(key, status));
        assert_eq!(applies, expected, "{key} {status:?}");
    }
}

#[test]
fn a_rule_replaces_the_key_or_its_prefix() {
    let condition = "<Condition><KeyPrefixEquals>docs/</KeyPrefixEquals></Condition>";
    for (redirect, expected) in [
        ("", "docs/a"),
        ("<ReplaceKeyWith>b</ReplaceKeyWith>", "b"),
        ("<ReplaceKeyPrefixWith>documents/</ReplaceKeyPrefixWith>", "documents/a"),
        ("<ReplaceKeyPrefixWith/>", "a"),
    ] {
        let rule = rules(&format!("{condition}<Redirect>{redirect}</Redirect>"));
        assert_eq!(rule.new_key("docs/a"), expected, "{redirect}");
    }
}
