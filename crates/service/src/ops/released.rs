//! Released items that name the released event target. The server uses none of this.

use std::sync::Arc;

use super::RootCredentials;
use super::Service;
use super::encryption;
use crate::config::released::EventTarget;
use crate::s3::ownership::ObjectOwnership;
use crate::store;
use crate::store::Machine;
use crate::store::Store;

/// Checks that there is a client for a target, without a connection. The error says what is wrong with the URL.
pub type CheckEventTarget = Box<dyn Fn(&EventTarget) -> Result<(), String> + Send + Sync>;

/// Settings of the operations.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Region of this server.
    pub region: String,
    /// Accept every location constraint for new buckets. Clients can then use any region name.
    pub any_region: bool,
    /// Default object ownership of new buckets.
    pub object_ownership: ObjectOwnership,
    /// Block public access to new buckets.
    pub block_public_access: bool,
    /// Encryption of objects.
    pub encryption: encryption::Settings,
    /// Targets of event notifications that the settings define.
    pub event_targets: Vec<EventTarget>,
}

impl Service {
    /// Creates the service. It contacts no other servers until it gets a [fetcher](Self::fetching).
    pub fn new(store: Arc<Store>, machine: &Machine, root: RootCredentials, settings: Settings) -> Self {
        let Settings { region, any_region, object_ownership, block_public_access, encryption, event_targets } =
            settings;
        let event_targets = event_targets.iter().map(EventTarget::internal).collect();
        let settings = super::Settings {
            region,
            any_region,
            object_ownership,
            block_public_access,
            encryption,
            event_targets,
        };
        Self::with_settings(store, machine, root, settings)
    }

    /// Sets the check of the URLs of new event targets.
    #[must_use]
    pub fn checking_event_targets(self, check: CheckEventTarget) -> Self {
        self.with_event_target_check(Box::new(move |target| check(&target.clone().into())))
    }

    /// Returns the event targets that administrators have added. An error in the list is the reason why this server cannot use one
    /// of them.
    ///
    /// # Errors
    /// The store failed.
    pub async fn added_event_targets(&self) -> Result<Vec<Result<EventTarget, String>>, store::Error> {
        let targets = self.event_targets_of_administrators().await?;
        Ok(targets.into_iter().map(|target| target.map(Into::into)).collect())
    }
}
