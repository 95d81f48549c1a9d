//! Binds the multipart uploads of visitors to their link. No other link can use them, and they are aborted with it.

use std::collections::BTreeSet;

use super::VISITOR_KEY;
use crate::base::Caller;
use crate::iam::Error;
use crate::iam::IamService;
use crate::s3::name::ObjectKey;
use crate::store::UploadQuery;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::ShareLink;
use crate::store::records::SharedAccess;

/// Uploads that are read at once.
const PAGE: usize = 1000;

/// Returns the pair that the creation headers of a visitor's upload have. `None` for other callers.
pub(crate) fn link_header(caller: Option<&Caller>) -> Option<&(String, String)> {
    caller?.session.as_ref()?.claims.iter().find(|(name, _)| name == VISITOR_KEY)
}

/// The names of the buckets that have lost upload links.
#[must_use = "the open uploads of their visitors take the quota of the buckets"]
#[derive(Default)]
pub(in crate::iam) struct DeletedLinks(BTreeSet<String>);

impl DeletedLinks {
    pub(super) fn with(self, link: &ShareLink) -> Self {
        if link.access == SharedAccess::Upload { self.with_bucket(&link.bucket) } else { self }
    }

    pub(in crate::iam) fn with_bucket(mut self, bucket: &str) -> Self {
        self.0.insert(bucket.to_owned());
        self
    }

    /// Aborts all uploads in these buckets whose link no longer exists, also those that an interrupted call has left.
    pub(in crate::iam) async fn abort_uploads(self, service: &IamService) -> Result<(), Error> {
        let mut outcome = Ok(());
        for bucket in &self.0 {
            outcome = outcome.and(Box::pin(service.abort_uploads_without_link(bucket)).await);
        }
        outcome
    }
}

impl IamService {
    async fn abort_uploads_without_link(&self, bucket: &str) -> Result<(), Error> {
        let Some(bucket) = self.store.buckets().get_by_name(bucket).await? else { return Ok(()) };
        let (bucket, uploads) = (bucket.record.id, self.store.uploads());
        let (mut key_marker, mut upload_marker) = (None, None);
        loop {
            // The folder may have been renamed since an upload began, so no prefix selects them.
            let query = UploadQuery { key_marker, upload_marker, limit: PAGE, ..UploadQuery::default() };
            let page = uploads.list(bucket, query).await?;
            for upload in page.uploads {
                let Ok(key) = ObjectKey::new(upload.key) else { continue };
                let headers = uploads.creation_headers(bucket, &key, &upload.id).await?;
                if let Some((_, link)) = headers.iter().flatten().find(|(name, _)| name == VISITOR_KEY)
                    && self.record::<Empty>(&identity_keys::share_link(link)).await?.is_none()
                {
                    uploads.abort(bucket, &key, &upload.id).await?;
                }
            }
            let Some((key, upload)) = page.last.filter(|_| page.truncated) else { return Ok(()) };
            (key_marker, upload_marker) = (Some(key), upload);
        }
    }
}
