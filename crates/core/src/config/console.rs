//! Settings of the console.

use std::net::Ipv4Addr;
use std::net::SocketAddr;

use super::Config;
use super::given::Given;

/// Listener of the console, the page for people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Console {
    /// Address of the listener; 127.0.0.1:9002. `None`: there is no console.
    pub address: Option<SocketAddr>,
    /// `true` if people can create a user without an invitation; `false`.
    pub registration: bool,
    /// Quota of new home folders in bytes; 10 GiB. `None`: no quota.
    pub home_quota: Option<u64>,
    /// Identity provider of company accounts. Its texts are empty if they are not set.
    pub provider: Option<Provider>,
}

/// An identity provider whose users can sign in. All texts are public.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Provider {
    /// URL of the issuer.
    pub issuer: String,
    /// Id of the console at the provider.
    pub client_id: String,
    /// ARN of the role that its users get.
    pub role: String,
    /// Text of the button.
    pub label: String,
}

impl Provider {
    /// Returns the settings that are missing.
    pub(super) fn missing(&self) -> impl Iterator<Item = &'static str> {
        let settings = [
            ("console.issuer", &self.issuer),
            ("console.client_id", &self.client_id),
            ("console.role", &self.role),
        ];
        settings.into_iter().filter(|(_, text)| text.is_empty()).map(|(name, _)| name)
    }
}

impl Console {
    /// The default address. Other listeners may have it in the settings of older deployments.
    pub const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 9002);
}

impl Default for Console {
    fn default() -> Self {
        Self {
            address: Some(Self::DEFAULT_ADDRESS),
            registration: false,
            home_quota: Some(10 << 30),
            provider: None,
        }
    }
}

pub(super) fn apply_address(config: &mut Config, given: &Given) -> Option<()> {
    config.console.address = if given.text()?.trim() == "off" { None } else { Some(given.address()?) };
    Some(())
}

pub(super) fn apply_home_quota(config: &mut Config, given: &Given) -> Option<()> {
    config.console.home_quota = given.limit(|given| given.size(1..=u64::MAX))?;
    Some(())
}

pub(super) fn apply_issuer(config: &mut Config, given: &Given) -> Option<()> {
    let issuer = given.text().filter(|text| text.starts_with("https://") || text.starts_with("http://"))?;
    issuer.clone_into(&mut provider(config).issuer);
    Some(())
}

pub(super) fn apply_client_id(config: &mut Config, given: &Given) -> Option<()> {
    given.text()?.clone_into(&mut provider(config).client_id);
    Some(())
}

pub(super) fn apply_role(config: &mut Config, given: &Given) -> Option<()> {
    let role = given.text().filter(|text| text.starts_with("arn:aws:iam::") && text.contains(":role/"))?;
    role.clone_into(&mut provider(config).role);
    Some(())
}

pub(super) fn apply_label(config: &mut Config, given: &Given) -> Option<()> {
    given.text()?.clone_into(&mut provider(config).label);
    Some(())
}

fn provider(config: &mut Config) -> &mut Provider {
    config.console.provider.get_or_insert_default()
}
