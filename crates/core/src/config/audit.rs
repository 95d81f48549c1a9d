//! Settings of the audit log.

use std::path::PathBuf;

/// The audit log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Audit {
    /// Events that are recorded. If unset, it is [`Records::All`] with a file of its own, whose size is
    /// bounded. Without a file it is [`Records::Changes`], because anonymous clients must not be able to fill
    /// the server log. Read it through [`Audit::records`].
    pub records: Option<Records>,
    /// The audit log file. `None`: events go to the server log.
    pub file: Option<PathBuf>,
    /// Size in bytes at which a new file is started, 1 MiB to 1 TiB; 100 MiB.
    pub file_size: u64,
    /// Number of files to keep, including the current one, 2 to 1,000; 10.
    pub files: usize,
}

/// Events that the audit log contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Records {
    /// Nothing.
    Off,
    /// Changes of users, keys, policies and other permissions.
    Changes,
    /// Requests that were denied because of the caller's identity or permissions.
    Refusals,
    /// Both.
    All,
}

impl Audit {
    /// Returns the events to record, with the default applied.
    pub fn records(&self) -> Records {
        Self::records_or_default(self.records, self.file.is_some())
    }

    /// Returns the events to record, if the audit log has a file of its own or not.
    pub fn records_or_default(records: Option<Records>, has_file: bool) -> Records {
        records.unwrap_or(if has_file { Records::All } else { Records::Changes })
    }
}

impl Records {
    /// Returns whether changes are recorded.
    pub fn has_changes(self) -> bool {
        matches!(self, Self::Changes | Self::All)
    }

    /// Returns whether denied requests are recorded.
    pub fn has_refusals(self) -> bool {
        matches!(self, Self::Refusals | Self::All)
    }
}

impl Default for Audit {
    fn default() -> Self {
        Self { records: None, file: None, file_size: 100 << 20, files: 10 }
    }
}
