//! The authors of the versions in homes and team folders.
//!
//! An author is a pair in the user metadata of its version, so it follows the version through renames, the trash, backups and to the
//! standby. The name of the pair is no valid header, so no client can write it. All metadata leaves through [`client_metadata`].

use super::ChangeOrigin;
use crate::base::AccountId;
use crate::base::Principal;
use crate::meta::records;

/// Condition key with the id of a share link. Only its visitors have it.
pub const LINK_CLAIM: &str = "holdall:ShareLink";

/// First character of the names of the pairs that only the server writes.
const RESERVED: char = ':';

/// Name of the pair in a marker that the server has added to an existing folder. Its writer has not created the folder.
pub const IMPLIED_MARKER: &str = ":implied";

/// The sender of a change. It is stored as JSON, so the names of variants and fields are part of the format.
#[derive(Debug, Clone, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub enum Author {
    /// A user. The unique id identifies it; the name that it had at the time only helps to find its row.
    User { account: AccountId, id: String, name: String },
    /// The root user of an account, or a restore of the operator.
    Root(AccountId),
    /// A visitor of a share link, or an anonymous client.
    Visitor,
    /// A session of a role, or a federated user. Clients choose the names of those.
    Session,
}

/// The part that an author has in a record.
#[derive(Debug, Clone, Copy)]
pub enum AuthorRole {
    /// It has written the version.
    Writer,
    /// It has made the deletion, rename or restore that an entry of the trash records.
    Actor,
    /// It has given a file the name of a backup file. That version names it, and so does the delete marker at the old key.
    Saver,
}

impl AuthorRole {
    const fn pair(self) -> &'static str {
        match self {
            Self::Writer => ":writer",
            Self::Actor => ":actor",
            Self::Saver => ":saver",
        }
    }

    /// Returns the author that a record names in this role.
    pub fn read(self, object: &records::Object) -> Option<Author> {
        let (_, text) = object.body.user_metadata.iter().find(|(name, _)| name == self.pair())?;
        serde_json::from_str(text).ok()
    }

    /// Replaces that author.
    pub(super) fn write(self, object: &mut records::Object, author: Option<&Author>) {
        let (pairs, text) =
            (&mut object.body.user_metadata, author.and_then(|it| serde_json::to_string(it).ok()));
        pairs.retain(|(name, _)| name != self.pair());
        pairs.extend(text.map(|text| (self.pair().to_owned(), text)));
    }
}

impl Author {
    /// Returns the author of a change. Rules of the server have none, and neither have the copies that another server sends.
    pub(super) fn of(origin: &ChangeOrigin) -> Option<Self> {
        let ChangeOrigin::Request { identity, original: None, .. } = origin else { return None };
        let Some(caller) = identity.caller() else { return Some(Self::Visitor) };
        let mut claims = caller.session.iter().flat_map(|session| &session.claims);
        Some(match &caller.principal {
            // A visitor has the principal of the owner of its link.
            _ if claims.any(|(name, _)| name == LINK_CLAIM) => Self::Visitor,
            Principal::User { name, id, .. } => {
                Self::User { account: caller.account, id: id.clone(), name: name.clone() }
            }
            Principal::Root => Self::Root(caller.account),
            Principal::AssumedRole { .. } | Principal::FederatedUser { .. } => Self::Session,
        })
    }
}

/// Returns the user metadata of a version without its authors.
pub fn client_metadata(pairs: &[(String, String)]) -> impl Iterator<Item = &(String, String)> {
    pairs.iter().filter(|(name, _)| !name.starts_with(RESERVED))
}
