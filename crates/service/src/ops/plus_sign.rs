//! Keys that a client has written with `+`, which is a space on AWS and a plus sign on MinIO.

use super::Error;
use super::Service;
use super::object::ObjectRef;
use crate::s3::name::ObjectKey;

impl Service {
    /// Returns whether a name with `+` means the key `with_spaces`. It does, unless only the `literal` key exists. The caller
    /// must authorize the key that is meant.
    ///
    /// # Errors
    /// The store failed.
    #[doc(hidden)]
    pub async fn reads_plus_as_space(
        &self,
        literal: &ObjectRef,
        with_spaces: &ObjectKey,
    ) -> Result<bool, Error> {
        if self.is_like_minio {
            return Ok(false);
        }
        let Some(bucket) = self.store.buckets().get(&literal.bucket).await? else { return Ok(true) };
        let find = |key| self.find_object(bucket.record.id, key, literal.version);
        // During an import, the literal key may be on the old server, which is not asked before authorization.
        Ok(find(with_spaces).await?.is_some()
            || !self.has_old_server() && find(&literal.key).await?.is_none())
    }
}
