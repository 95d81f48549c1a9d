//! Audit records of permanent deletes. They are written here, because requests, lifecycle rules and restores all delete.

use crate::base::VersionId;
use crate::meta::records::TrashSize;
use crate::store::ChangeOrigin;
use crate::store::Store;
use crate::store::objects::versioned_key::VersionedKey;

/// Target of the audit records of changes in the log.
pub const CHANGES: &str = "holdall::audit::changes";

/// A version that has left its bucket.
#[derive(Clone, Copy)]
pub(super) enum AuditedRemoval {
    Deleted(VersionId),
    /// An object with the same version id has taken its place.
    Overwritten(VersionId),
}

/// The writer of audit records for permanent deletes.
#[derive(Clone, Copy)]
pub struct DeleteAudit<'a> {
    pub(crate) store: &'a Store,
}

impl Store {
    /// Returns the writer of audit records for permanent deletes.
    #[doc(hidden)]
    pub const fn audit(&self) -> DeleteAudit<'_> {
        DeleteAudit { store: self }
    }

    /// Sets whether the audit log gets a record for each permanent delete.
    #[must_use]
    #[doc(hidden)]
    pub const fn with_audited_deletes(mut self, audits_deletes: bool) -> Self {
        self.rules.audits_deletes = audits_deletes;
        self
    }
}

impl DeleteAudit<'_> {
    /// Returns whether permanent deletes get audit records.
    pub(super) const fn audits_deletes(self) -> bool {
        self.store.rules.audits_deletes
    }

    /// Records that a version was removed from its bucket.
    pub(super) fn audit_delete(
        self,
        versioned_key: &VersionedKey<'_>,
        removal: AuditedRemoval,
        cause: &ChangeOrigin,
    ) {
        let (bucket, key) = (versioned_key.bucket(), versioned_key.key.as_str());
        let (operation, caller, address, request_id) = match cause {
            ChangeOrigin::Request { operation, identity, address, id, .. } => {
                (operation.name(), identity.caller(), *address, Some(*id))
            }
            ChangeOrigin::Server => ("Lifecycle", None, None, None),
        };
        let (version, message) = match removal {
            AuditedRemoval::Deleted(version) => (version, "deleted"),
            AuditedRemoval::Overwritten(version) => (version, "overwritten"),
        };
        tracing::info!(
            target: CHANGES,
            request_id = request_id.map(tracing::field::display),
            address = address.map(tracing::field::display),
            account = caller.map(|caller| tracing::field::display(caller.account)),
            arn = caller.map(|caller| caller.arn.as_str()),
            access_key = caller.map(|caller| caller.access_key.as_str()),
            operation,
            resource = format!("arn:aws:s3:::{}/{key}", bucket.name),
            version = %version,
            in_trash = matches!(self.store.trash().keep_of(bucket), Ok(Some(_))),
            code = "OK",
            "{message}"
        );
    }

    /// Records that entries of the trash were deleted. `place` is a bucket, and may have a pattern of keys.
    pub fn audit_emptying(self, operation: &str, place: &str, TrashSize { entries, bytes }: TrashSize) {
        if self.store.rules.audits_deletes && entries > 0 {
            let resource = format!("arn:aws:s3:::{place}");
            tracing::info!(target: CHANGES, operation, resource, entries, bytes, code = "OK", "deleted");
        }
    }
}
