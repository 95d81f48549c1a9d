//! Lists the open uploads of a bucket, by key and then by upload id.

use super::Error;
use super::ReplicaReader;
use super::codec;
use super::cursor::RowCursor;
use super::keys;
use super::list::common_prefix;
use super::records::Upload;
use crate::base::BucketId;
use crate::base::UploadId;

/// Parameters of a listing of uploads.
#[derive(Debug, Clone, Default)]
pub struct UploadQuery {
    /// Only keys that begin with this prefix are listed.
    pub prefix: String,
    /// Keys that contain the delimiter after the prefix are grouped into common prefixes.
    pub delimiter: Option<String>,
    /// The listing begins after all uploads of this key, …
    pub key_marker: Option<String>,
    /// … or after this upload of the key.
    pub upload_marker: Option<UploadId>,
    /// Maximum number of uploads and common prefixes together.
    pub limit: usize,
}

/// A page of uploads.
#[derive(Debug, Clone, Default)]
pub struct UploadPage {
    /// Uploads, by key and then by upload id.
    pub uploads: Vec<Upload>,
    /// Common prefixes, in order.
    pub common_prefixes: Vec<String>,
    /// Last key or common prefix of the page, with the upload id if it is an upload.
    pub last: Option<(String, Option<UploadId>)>,
    /// `true` if more items follow.
    pub truncated: bool,
}

impl ReplicaReader {
    /// Returns a page of the bucket's open uploads.
    pub fn list_uploads(&self, bucket: BucketId, query: &UploadQuery) -> Result<UploadPage, Error> {
        list(self.cursor(&keys::open_uploads_from(bucket, &query.prefix))?, bucket, query)
    }
}

/// Size of rows after which a page ends early, in bytes. A thousand uploads with the longest keys fit.
const PAGE_BYTES_MAX: usize = 3 << 19;

/// Returns a page of the bucket's open uploads. The cursor covers all keys with the prefix of the query.
pub(super) fn list(
    mut cursor: impl RowCursor,
    bucket: BucketId,
    query: &UploadQuery,
) -> Result<UploadPage, Error> {
    let start = keys::open_uploads_from(bucket, &query.prefix);
    cursor.seek(&first(bucket, query, start.bytes()));
    let (mut page, mut row_bytes) = (UploadPage::default(), 0);
    while let Some((bytes, row)) = cursor.item() {
        if page.uploads.len() + page.common_prefixes.len() == query.limit || row_bytes > PAGE_BYTES_MAX {
            page.truncated = true;
            break;
        }
        let key = keys::RowKey::from_parts(keys::ColumnFamily::Upload, bytes.to_vec());
        let upload = codec::decode::<Upload>(&key, row)?.record;
        if let Some(prefix) = common_prefix(&upload.key, &query.prefix, query.delimiter.as_deref()) {
            page.last = Some((prefix.to_owned(), None));
            page.common_prefixes.push(prefix.to_owned());
            match keys::successor(keys::open_uploads_from(bucket, prefix).bytes()) {
                Some(next) => cursor.seek(&next),
                None => break,
            }
        } else {
            page.last = Some((upload.key.clone(), Some(upload.id)));
            row_bytes += row.len();
            page.uploads.push(upload);
            cursor.next();
        }
    }
    cursor.status(&start)?;
    Ok(page)
}

fn first(bucket: BucketId, query: &UploadQuery, start: &[u8]) -> Vec<u8> {
    let Some(marker) = query.key_marker.as_deref() else {
        return start.to_vec();
    };
    let rolled_up = common_prefix(marker, &query.prefix, query.delimiter.as_deref()) == Some(marker);
    let behind = match (query.upload_marker, rolled_up) {
        (Some(id), _) => [keys::open_upload(bucket, marker, &id).bytes(), &[0]].concat(),
        (None, true) => keys::successor(keys::open_uploads_from(bucket, marker).bytes()).unwrap_or_default(),
        (None, false) => keys::open_uploads_behind(bucket, marker).bytes().to_vec(),
    };
    behind.max(start.to_vec())
}
