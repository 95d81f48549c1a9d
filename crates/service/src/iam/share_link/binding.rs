//! Binds a link to its file or folder, so that it follows a rename and a deletion.

use std::sync::Arc;

use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::document::limit_exceeded;
use crate::s3::name::BucketName;
use crate::store::Bucket;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::ShareLink;
use crate::store::records::SharedPath;
use crate::store::sharing::BINDINGS_MAX;

impl IamService {
    async fn bucket_of(&self, link: &ShareLink) -> Result<Option<Arc<Bucket>>, Error> {
        let Ok(name) = BucketName::new(&link.bucket) else { return Ok(None) };
        Ok(self.store.buckets().get(&name).await?)
    }

    /// Adds the binding of a link to a transaction. Returns whether the object of the link exists.
    pub(super) async fn bind_link(
        &self,
        transaction: &mut Transaction,
        id: &str,
        link: &ShareLink,
    ) -> Result<bool, Error> {
        let Some(bucket) = self.bucket_of(link).await? else { return Ok(false) };
        let (sharing, path) = (self.store.sharing(), (bucket.record.id, link.key.as_str()));
        sharing.enable(&bucket).await.map_err(crate::store::UpdateError::into_store_error)?;
        let add = |path: &mut SharedPath| {
            path.links.retain(|known| known != id);
            path.links.push(id.to_owned());
        };
        if !sharing.edit(transaction, path, add).await? {
            return Err(limit_exceeded("ShareLinksPerFile", BINDINGS_MAX));
        }
        Ok(sharing.expect_object(transaction, path.0, path.1).await?)
    }

    /// Removes a deleted link from the list of its file or folder. After a conflict, its id stays there and has no effect.
    pub(super) async fn unbind_link(&self, id: &str, link: &ShareLink) -> Result<(), Error> {
        let Some(bucket) = self.bucket_of(link).await? else { return Ok(()) };
        let mut transaction = Transaction::new();
        let remove = |path: &mut SharedPath| path.links.retain(|known| known != id);
        self.store.sharing().edit(&mut transaction, (bucket.record.id, &link.key), remove).await?;
        Ok(self.store.identities().commit(transaction).await.map(drop)?)
    }

    /// Binds the links of earlier formats. With `ends_missing`, a link whose file is gone expires now.
    pub(crate) async fn bind_old_links(&self, ends_missing: bool) -> Result<(), Error> {
        let mut rows = Vec::new();
        let all = identity_keys::all_of(identity_keys::Kind::ShareLink);
        self.for_each_row(all, |row, _: ShareLink| rows.push(row.clone())).await?;
        for row in rows {
            while let Some(stored) = self.store.identities().get::<ShareLink>(&row).await? {
                let (mut transaction, link, now) = (Transaction::new(), stored.record, self.clock.now());
                transaction.expect_unchanged(row.clone(), Some(stored.revision));
                let exists = self.bind_link(&mut transaction, &identity_keys::id_in(&row), &link).await?;
                if ends_missing
                    && !exists
                    && !link.is_folder()
                    && link.expires.is_none_or(|expires| expires > now)
                {
                    transaction.put(row.clone(), &ShareLink { expires: Some(now), ..link });
                }
                if self.store.identities().commit(transaction).await? {
                    break;
                }
            }
        }
        Ok(())
    }
}
