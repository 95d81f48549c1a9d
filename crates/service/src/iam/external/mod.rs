//! People of an LDAP directory, and of the OpenID Connect providers in the settings.
//!
//! Each person becomes a user of the main account at the first sign-in, so access keys, share links and "disable" work as for
//! all users. A second row, `ExternalUser`, has what the directory or provider last said about the person.
//!
//! Invariants:
//! - The unique id of such a user contains a digest of the person's id at its source. No other user has such an id, so a
//!   person is never taken for a local user, whatever their names are.
//! - Without its row, or without its source in the settings, such a user counts as disabled.
//! - Requests read only rows. A sign-in and the job in [`directory`] contact the directory, and only a complete answer
//!   changes a row, or a week without one (`outage`).
//!
//! `api`, `console` and `server` call this module.

mod absence;
pub(super) mod claim_index;
pub mod directory;
mod lost_groups;
pub mod mapping;
pub mod openid;
mod outage;
mod provider;
mod provider_groups;
mod rights;
mod token_order;
mod user;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::IamService;
use crate::client::HttpClient;
use crate::client::ldap::LdapDirectory;
use crate::config::SignInSettings;
use crate::store::Dependencies;
use crate::tls;

use mapping::MappedGroups;
use provider::OpenIdProvider;

pub(crate) use rights::is_renewable;
pub(super) use rights::minio_key_action;
pub(super) use token_order::record_revocation;
pub use user::SessionRequest;
pub use user::display_name;
pub(crate) use user::is_external;
pub(super) use user::row_key;

/// Connections to the directory that requests have at the same time. Other sign-ins wait.
const CONNECTIONS_MAX: usize = 16;

/// The directory and the providers.
pub struct IdentitySources {
    directory: Option<LdapDirectory>,
    connections: Semaphore,
    /// The groups that stand for groups of the directory or a provider, and the rows that they were read from.
    groups: Mutex<Option<(Dependencies, Arc<MappedGroups>)>>,
    providers: Vec<OpenIdProvider>,
    /// Time without a sign-in after which a person of a provider is suspended.
    absence_limit: Option<Duration>,
    /// The provider of `console.issuer`, if its client has a secret.
    console: Option<OpenIdProvider>,
    /// Documents of the policies that a provider can name although the account does not have them.
    built_in: BTreeMap<String, String>,
}

impl Default for IdentitySources {
    fn default() -> Self {
        Self {
            directory: None,
            connections: Semaphore::new(CONNECTIONS_MAX),
            groups: Mutex::default(),
            providers: Vec::new(),
            absence_limit: None,
            console: None,
            built_in: BTreeMap::new(),
        }
    }
}

impl IdentitySources {
    /// Reads the certificate files. It contacts no other server.
    pub fn new(settings: SignInSettings, built_in: BTreeMap<String, String>) -> Result<Self, tls::Error> {
        let provider = |settings| OpenIdProvider::new(settings, HttpClient::default());
        Ok(Self {
            directory: settings.ldap.map(LdapDirectory::new).transpose()?,
            providers: settings.providers.into_iter().map(provider).collect(),
            absence_limit: settings.absence_limit,
            console: settings.console.map(provider),
            built_in,
            ..Self::default()
        })
    }
}

impl IamService {
    /// Lets the people of these sources sign in.
    #[must_use]
    pub(crate) fn with_sources(self, sources: IdentitySources) -> Self {
        Self { sources, ..self }
    }

    /// Returns whether people of a directory can sign in.
    #[doc(hidden)]
    pub const fn has_directory(&self) -> bool {
        self.sources.directory.is_some()
    }
}
