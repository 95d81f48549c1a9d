//! Binds the multipart uploads of visitors to their link. No other link can use them, and they are aborted with it.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use super::VISITOR_KEY;
use crate::base::Caller;
use crate::iam::Error;
use crate::iam::IamService;
use crate::s3::name::ObjectKey;
use crate::store::UploadQuery;
use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;

/// Uploads that are read at once.
const PAGE: usize = 1000;

/// Returns the pair that the creation headers of a visitor's upload have. `None` for other callers.
pub(crate) fn link_header(caller: Option<&Caller>) -> Option<&(String, String)> {
    caller?.session.as_ref()?.claims.iter().find(|(name, _)| name == VISITOR_KEY)
}

/// The ids of the upload links that a commit deletes, by the names of their buckets.
#[must_use = "the open uploads of their visitors take the quota of the buckets"]
#[derive(Default)]
pub(in crate::iam) struct DeletedLinks(BTreeMap<String, BTreeSet<String>>);

impl DeletedLinks {
    pub(super) fn with(mut self, id: &str, link: &ShareLink) -> Self {
        if link.access == SharedAccess::Upload {
            self.0.entry(link.bucket.clone()).or_default().insert(id.to_owned());
        }
        self
    }

    /// Aborts the uploads that the visitors have left open.
    pub(in crate::iam) async fn abort_uploads(self, service: &IamService) -> Result<(), Error> {
        for (bucket, links) in &self.0 {
            Box::pin(service.abort_uploads_of(links, bucket)).await?;
        }
        Ok(())
    }
}

impl IamService {
    async fn abort_uploads_of(&self, links: &BTreeSet<String>, bucket: &str) -> Result<(), Error> {
        let Some(bucket) = self.store.buckets().get_by_name(bucket).await? else { return Ok(()) };
        let (bucket, uploads) = (bucket.record.id, self.store.uploads());
        let names_link = |(name, id): &(String, String)| name == VISITOR_KEY && links.contains(id);
        let (mut key_marker, mut upload_marker) = (None, None);
        loop {
            // The folder may have been renamed since an upload began, so no prefix selects them.
            let query = UploadQuery { key_marker, upload_marker, limit: PAGE, ..UploadQuery::default() };
            let page = uploads.list(bucket, query).await?;
            for upload in page.uploads {
                let Ok(key) = ObjectKey::new(upload.key) else { continue };
                if uploads
                    .creation_headers(bucket, &key, &upload.id)
                    .await?
                    .is_some_and(|all| all.iter().any(names_link))
                {
                    uploads.abort(bucket, &key, &upload.id).await?;
                }
            }
            let Some((key, upload)) = page.last.filter(|_| page.truncated) else { return Ok(()) };
            (key_marker, upload_marker) = (Some(key), upload);
        }
    }
}
