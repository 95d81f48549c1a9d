//! Reads the earlier versions of a file in a home or team folder.

use super::AccessValues;
use super::FileAccess;
use super::FileLayer;
use super::OpenBucket;
use super::object_key;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::ops::authorization::Authorizer;
use crate::ops::object::ObjectRef;
use crate::ops::object::get;
use crate::ops::object::readable::ReadableVersion;
use crate::policy::RequiredPermission;
use crate::s3::operation::Operation;
use crate::store::trash::entries::TrashEntry;

impl FileLayer<'_> {
    /// Opens the version with an id from [`Self::versions`].
    pub async fn read_version(
        &self,
        file: (&str, &str),
        id: &str,
        selection: &get::Selection,
    ) -> Result<get::Output, Error> {
        self.with_version(file, id, async |call, version| version.get(call, selection).await).await
    }

    /// Calls `read` with an earlier version. Only a caller who could restore it and then read it may do so.
    pub(super) async fn with_version<T>(
        &self,
        (bucket, key): (&str, &str),
        id: &str,
        read: impl AsyncFnOnce(&OperationContext<'_>, ReadableVersion) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let bucket = self.open_trash(bucket).await?;
        let (_, entry) = self.restorable_version(&bucket, key, id).await?;
        let name = ObjectRef { bucket: bucket.name.clone(), key: object_key(key)?, version: None };
        self.operate(&bucket, Operation::GetObject, key, async |call| {
            read(call, ReadableVersion::new(call, &name, (bucket.row.clone(), entry.version)).await?).await
        })
        .await
    }

    /// Requires the permission to read an earlier version of the file `key`.
    pub(super) async fn require_version(
        &self,
        bucket: &OpenBucket,
        key: &str,
        entry: &TrashEntry,
    ) -> Result<(), Error> {
        let operation = Operation::GetObject;
        let values =
            AccessValues { request: self.context.request, access: FileAccess::Object(operation, key) };
        let context = RequestContext { request: &values, operation: operation.name(), ..*self.context };
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &bucket.buckets };
        // The file may have been renamed since.
        for key in [object_key(&entry.name.key)?, object_key(key)?] {
            let permission = RequiredPermission::new(operation.action(), Some(&bucket.name), Some(&key));
            authorizer.require_for_version(&permission, &entry.version.record).await?;
        }
        Ok(())
    }
}
