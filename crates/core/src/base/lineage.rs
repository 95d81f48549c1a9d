//! The credentials that a session, access key, share link or invitation derives from.

use serde::Deserialize;
use serde::Serialize;

use super::AccountId;
use super::BucketId;
use super::Timestamp;

/// Everything that a credential derives from, directly or through other credentials. The credential is valid while
/// all of its sources are unchanged.
///
/// Session tokens contain the names of the fields and variants, and rows contain their order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    #[doc(hidden)]
    pub sources: Vec<CredentialSource>,
    /// Time of the sign-in to the console that the credential derives from.
    #[doc(hidden)]
    pub signed_in: Option<Timestamp>,
}

/// One source of a credential. A fingerprint is a digest that changes with the secret and does not reveal it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CredentialSource {
    /// An access key. Sessions also have its `generation`, which increases when the key or its user is disabled.
    AccessKey { id: String, fingerprint: u64, generation: Option<u32> },
    /// The password of the user with this unique id.
    Password { account: AccountId, user: String, fingerprint: u64 },
    /// A sign-in to the console. `user` is a unique id, or empty for the root user.
    SignIn { account: AccountId, user: String, ended_sessions: u32 },
    /// An entity of IAM. A later entity with the same name has another id.
    Entity { account: AccountId, kind: EntityKind, name: String, id: String },
    /// The password of a share link.
    LinkPassword { link: String, fingerprint: u64 },
    /// The bucket of a share link.
    Bucket { name: String, id: BucketId },
    /// The shares that allowed a recipient or member to create a link. One of `ids` must still exist. `others` would have allowed
    /// it elsewhere in the bucket, and do so if its file moves there.
    Shares { ids: Vec<String>, others: Vec<String> },
    /// The lasting form of a [`Self::SignIn`] through a directory or provider. Only a revocation of the user ends it.
    ExternalSignIn { user: String, ended_sessions: u32 },
}

/// Kind of an entity in a [`CredentialSource`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntityKind {
    User,
    Group,
    Role,
    Policy,
    Provider,
}

impl Lineage {
    /// Adds a source.
    #[must_use]
    #[doc(hidden)]
    pub fn with(mut self, source: CredentialSource) -> Self {
        if !self.sources.contains(&source) {
            self.sources.push(source);
        }
        self
    }

    /// Removes an access key from the sources.
    #[must_use]
    #[doc(hidden)]
    pub fn without_key(mut self, key: &str) -> Self {
        self.sources.retain(|source| !matches!(source, CredentialSource::AccessKey { id, .. } if id == key));
        self
    }

    /// Removes the sign-in from the sources.
    #[must_use]
    #[doc(hidden)]
    pub fn without_sign_in(mut self) -> Self {
        self.sources.retain(|source| !matches!(source, CredentialSource::SignIn { .. }));
        self
    }

    /// Returns the ids of the access keys among the sources.
    #[doc(hidden)]
    pub fn access_keys(&self) -> impl Iterator<Item = &str> {
        self.sources.iter().filter_map(|source| match source {
            CredentialSource::AccessKey { id, .. } => Some(id.as_str()),
            _ => None,
        })
    }

    /// Returns the lineage for an access key, a link or an invitation. These outlive a sign-out, and work again when
    /// a disabled user or key is enabled.
    #[must_use]
    #[doc(hidden)]
    pub fn lasting(self) -> Self {
        let has_secret = self.sources.iter().any(|source| {
            matches!(source, CredentialSource::Password { .. } | CredentialSource::AccessKey { .. })
        });
        let lasting = self.sources.into_iter().filter_map(|source| match source {
            CredentialSource::SignIn { user, ended_sessions, .. } if !has_secret => {
                Some(CredentialSource::ExternalSignIn { user, ended_sessions })
            }
            CredentialSource::SignIn { .. } => None,
            CredentialSource::AccessKey { id, fingerprint, .. } => {
                Some(CredentialSource::AccessKey { id, fingerprint, generation: None })
            }
            other => Some(other),
        });
        lasting.fold(Self { sources: Vec::new(), signed_in: self.signed_in }, Self::with)
    }
}
