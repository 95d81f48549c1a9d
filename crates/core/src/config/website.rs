//! Settings of bucket websites.

use std::net::SocketAddr;

use super::Config;
use super::given::Given;
use super::wire::domains;

/// Address and domains of bucket websites.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Website {
    /// Address of the website listener. `None`: there is no such listener.
    pub address: Option<SocketAddr>,
    /// Domains whose subdomains are bucket names; `localhost`. For any other host, the complete host name is
    /// the bucket name. Lower case, without a port.
    pub domains: Vec<String>,
}

impl Default for Website {
    fn default() -> Self {
        Self { address: None, domains: vec!["localhost".to_owned()] }
    }
}

pub(super) fn apply_address(config: &mut Config, given: &Given) -> Option<()> {
    config.website.address = if given.text()?.trim() == "off" { None } else { Some(given.address()?) };
    Some(())
}

pub(super) fn apply_domains(config: &mut Config, given: &Given) -> Option<()> {
    domains(given).map(|domains| config.website.domains = domains)
}
