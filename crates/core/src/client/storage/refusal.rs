//! Refusals of a storage that need another reaction than an outage.
//!
//! The errors of [`RemoteStorage`](super::RemoteStorage) are texts, so the beginning of the text contains the kind.

use std::fmt::Display;

/// Reason why a storage that answers has refused a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StorageRefusal {
    /// A write needs more space than the disks or a quota allow.
    Full,
    /// The storage asks for fewer requests.
    Busy,
}

impl StorageRefusal {
    /// Returns the refusal that an error describes, if it is one.
    pub fn of(reason: &str) -> Option<Self> {
        [Self::Full, Self::Busy].into_iter().find(|refusal| reason.starts_with(refusal.prefix()))
    }

    /// Returns the error for this refusal.
    pub fn because(self, reason: impl Display) -> String {
        format!("{}{reason}", self.prefix())
    }

    const fn prefix(self) -> &'static str {
        match self {
            Self::Full => "it is full: ",
            Self::Busy => "it is busy: ",
        }
    }
}
