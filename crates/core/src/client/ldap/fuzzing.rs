//! The fuzz target `ldap`: messages of a directory, distinguished names, and search filters.

use super::ber;
use super::ber::BerReader;
use super::connection::LdapMessage;
use super::connection::check_result;
use super::connection::decode;
use crate::base::Timestamp;
use crate::config::Dn;
use crate::config::SearchFilter;

/// Reads the input as each of the three. Returns whether it is one of them.
pub fn run(input: &[u8]) -> bool {
    let text = std::str::from_utf8(input).unwrap_or_default().trim_end();
    message(input) | name(text) | filter(text)
}

fn message(input: &[u8]) -> bool {
    match decode(input, 1) {
        Ok(LdapMessage::Entry(entry)) => {
            name(&entry.dn);
            super::person(&entry, Vec::new(), Timestamp::from_secs(1_800_000_000)).is_ok()
        }
        Ok(LdapMessage::Other(_, content)) => {
            let result = check_result("a request", content);
            let code = BerReader(content).take(ber::ENUMERATED);
            let is_success = code.is_some_and(|code| !code.is_empty() && code.iter().all(|byte| *byte == 0));
            assert_eq!(result.is_ok(), is_success, "only the code 0 accepts a password");
            assert!(result.err().is_none_or(|error| !error.to_string().contains(char::is_control)));
            code.is_some()
        }
        Err(_) => false,
    }
}

/// A name stands for the same entry after it was written.
fn name(text: &str) -> bool {
    let Some(name) = Dn::parse(text) else { return false };
    for written in [name.to_string(), name.ascii()] {
        assert_eq!(Dn::parse(&written).map(|again| again.key()), Some(name.key()), "{written}");
    }
    true
}

/// A filter is one element of BER, whatever a person has typed as the login.
fn filter(text: &str) -> bool {
    let Some(filter) = SearchFilter::parse(text) else { return false };
    for filled in [filter.filled("*)(uid=*", text), filter.for_any_login()] {
        let encoded = ber::filter(&filled);
        let mut reader = BerReader(&encoded);
        assert!(reader.any().is_some() && reader.0.is_empty());
    }
    true
}
