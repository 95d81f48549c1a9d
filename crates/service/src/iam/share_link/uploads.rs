//! Binds the multipart uploads of visitors to their link. No other link can use them, and they are aborted with it.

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

impl IamService {
    /// Aborts the uploads that the visitors of a link have left open. They would take the quota of its bucket.
    pub(super) async fn abort_uploads_of(&self, id: &str, link: &ShareLink) -> Result<(), Error> {
        let bucket = self.store.buckets().get_by_name(&link.bucket).await?;
        let Some(bucket) = bucket.filter(|_| link.access == SharedAccess::Upload) else { return Ok(()) };
        let (bucket, uploads, header) =
            (bucket.record.id, self.store.uploads(), (VISITOR_KEY.to_owned(), id.to_owned()));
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
                    .is_some_and(|all| all.contains(&header))
                {
                    uploads.abort(bucket, &key, &upload.id).await?;
                }
            }
            let Some((key, upload)) = page.last.filter(|_| page.truncated) else { return Ok(()) };
            (key_marker, upload_marker) = (Some(key), upload);
        }
    }
}
