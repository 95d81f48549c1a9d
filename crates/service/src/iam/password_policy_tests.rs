#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn violation(policy: Option<&PasswordPolicy>, password: &str) -> Option<String> {
    let result = check(policy, &Secret::new(password.to_owned()), "Alice.B1");
    result.err().map(|error| error.message.into_owned())
}

#[test]
fn without_a_policy_the_rules_are_those_of_aws() {
    for good in ["Passw0rd", "pass-w0rd", "PASS WORD 1", "Пароль-7"] {
        assert_eq!(violation(None, good), None, "{good}");
    }
    assert_eq!(violation(None, "Sh0rt!!").unwrap(), "Password should have a minimum length of 8");
    assert!(violation(None, "password1").unwrap().contains("three of these"));
    assert!(violation(None, "alice.b1").unwrap().contains("name of the user"));
    assert!(violation(None, &"aB1".repeat(43)).unwrap().contains("maximum"));
}

#[test]
fn a_policy_names_what_is_missing() {
    let policy = PasswordPolicy {
        minimum_length: 6,
        require_uppercase: true,
        require_lowercase: true,
        require_numbers: true,
        require_symbols: true,
        ..PasswordPolicy::default()
    };
    for (password, missing) in [
        ("aB1!", "length of 6"),
        ("abc12!", "uppercase"),
        ("ABC12!", "lowercase"),
        ("ABCde!", "number"),
        ("ABCde1", "symbol"),
    ] {
        assert!(violation(Some(&policy), password).unwrap().contains(missing), "{password}");
    }
    assert_eq!(violation(Some(&policy), "ABcd1!"), None);
    let plain = PasswordPolicy { minimum_length: 6, ..PasswordPolicy::default() };
    assert_eq!(violation(Some(&plain), "simple"), None);
}
