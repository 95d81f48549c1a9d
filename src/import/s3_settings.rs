//! Reads the buckets of a running server with their settings. A setting that cannot be read is a loss, and never counts as absent.

use super::s3_source::S3Source;
use super::s3_source::ServerKind;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::retry;
use super::setting_documents::UNCOPIED;
use super::setting_documents::is_in_use;
use super::source::SourceBucket;
use holdall_core::s3::xml::read::parse;

/// Settings of buckets, by the parameters that read them.
const SETTINGS: [&str; 9] = [
    "versioning",
    "object-lock",
    "policy",
    "tagging",
    "encryption",
    "cors",
    "lifecycle",
    "notification",
    "replication",
];

/// Codes with which other servers refuse a parameter that they do not know, with the status 400.
const UNKNOWN_PARAMETER: [&str; 4] =
    ["NotImplemented", "InvalidRequest", "InvalidArgument", "MethodNotAllowed"];

impl Server {
    /// Returns the names of all buckets.
    pub(crate) async fn bucket_names(&self) -> Result<Vec<String>, RequestError> {
        let list = retry(async || self.document(Request::new("GET", "", "")).await).await?;
        if !list.name.starts_with("List") {
            return Err(RequestError::Disk(format!("{}: the answer is no list of buckets", self.endpoint())));
        }
        let buckets = list.child("Buckets").into_iter().flat_map(|buckets| buckets.all("Bucket"));
        Ok(buckets.filter_map(|bucket| bucket.text_of("Name")).map(str::to_owned).collect())
    }

    /// Returns whether a bucket exists.
    pub(crate) async fn has_bucket(&self, name: &str) -> Result<bool, RequestError> {
        match retry(async || self.send(Request::new("HEAD", name, "")).await).await {
            Err(error) if error.has_status(404) => Ok(false),
            // A key may be allowed to read versions, and not to list objects.
            Err(error) if error.has_status(403) => Ok(true),
            result => result.map(|_| true),
        }
    }

    /// Returns a setting of a bucket; `None` if the bucket has none.
    pub(super) async fn setting(
        &self,
        bucket: &str,
        setting: &'static str,
    ) -> Result<Option<Vec<u8>>, RequestError> {
        match retry(async || self.read(Request::new("GET", bucket, "").with(setting, "")).await).await {
            Err(error) if error.has_status(404) && !error.has_code("NoSuchBucket") => Ok(None),
            result => Ok(Some(result?.to_vec())),
        }
    }
}

impl S3Source {
    /// Returns all buckets with their settings.
    ///
    /// # Errors
    /// The server cannot be reached, or refuses the request.
    pub async fn buckets(&self) -> Result<Vec<SourceBucket>, RequestError> {
        let mut buckets = Vec::new();
        for name in self.server.bucket_names().await? {
            buckets.push(self.bucket(name).await?);
        }
        Ok(buckets)
    }

    /// Returns these buckets with their settings, as far as they exist. No request is about another bucket.
    pub(super) async fn named_buckets(&self, names: &[String]) -> Result<Vec<SourceBucket>, RequestError> {
        let mut buckets: Vec<SourceBucket> = Vec::new();
        for name in names {
            if buckets.iter().all(|bucket| bucket.name != *name) && self.server.has_bucket(name).await? {
                buckets.push(self.bucket(name.clone()).await?);
            }
        }
        Ok(buckets)
    }

    async fn bucket(&self, name: String) -> Result<SourceBucket, RequestError> {
        let mut settings = Vec::new();
        for setting in SETTINGS {
            match self.server.setting(&name, setting).await {
                Ok(None) => {}
                Ok(Some(document)) if !is_listing(&document) => settings.push((setting.to_owned(), document)),
                Err(error) if !self.lacks_feature(&error) => {
                    self.lose_setting(&name, setting, &error).await?
                }
                _ => self.note_unknown(&name, setting),
            }
        }
        let quota = match self.quota(&name).await {
            Ok(quota) => quota,
            Err(error) => {
                self.note_unknown(&name, "quota");
                match error.has_status(403) {
                    true => self.warn("quotas are not copied: the key needs admin:GetBucketQuota".to_owned()),
                    false => self.lose_setting(&name, "quota", &error).await?,
                }
                None
            }
        };
        if self.kind() != ServerKind::Minio {
            self.note_unknown(&name, "quota");
            settings.extend(self.uncopied_settings(&name).await);
        }
        Ok(SourceBucket { name, settings, quota })
    }

    /// Returns the settings in [`UNCOPIED`] that a bucket uses. Many servers lack them and answer with any error, so a request is
    /// not repeated, and its failure is only a warning.
    async fn uncopied_settings(&self, bucket: &str) -> Vec<(String, Vec<u8>)> {
        let mut used = Vec::new();
        for setting in UNCOPIED {
            match self.server.read(Request::new("GET", bucket, "").with(setting, "")).await {
                Ok(document) if is_in_use(&document) => used.push((setting.to_owned(), document.to_vec())),
                Err(error) if !error.has_status(404) && !self.lacks_feature(&error) => {
                    self.warn(format!("{bucket}: {setting} is not copied, and cannot be read: {error}"));
                }
                _ => {}
            }
        }
        used
    }

    /// Records a setting that cannot be read. It returns an error only if the server does not answer at all.
    async fn lose_setting(
        &self,
        bucket: &str,
        setting: &'static str,
        error: &RequestError,
    ) -> Result<(), RequestError> {
        if matches!(error, RequestError::Broken(_)) {
            self.answer().await?;
        }
        self.note_unknown(bucket, setting);
        self.lose(bucket, format!("{bucket}: {setting} cannot be read: {error}"));
        Ok(())
    }

    /// Returns whether an error says that the server does not have such settings.
    fn lacks_feature(&self, error: &RequestError) -> bool {
        let is_unknown = error.has_status(400) && UNKNOWN_PARAMETER.iter().any(|code| error.has_code(code));
        error.has_status(405) || error.has_status(501) || is_unknown && self.kind() == ServerKind::Other
    }

    async fn quota(&self, bucket: &str) -> Result<Option<u64>, RequestError> {
        if self.kind() != ServerKind::Minio {
            return Ok(None);
        }
        let request = || Request::new("GET", "", "minio/admin/v3/get-bucket-quota").with("bucket", bucket);
        let document = match retry(async || self.server.read(request()).await).await {
            Err(error) if error.has_code("XMinioAdminNoSuchQuotaConfiguration") => return Ok(None),
            result => result?,
        };
        let quota: serde_json::Value =
            serde_json::from_slice(&document).map_err(|error| RequestError::Disk(error.to_string()))?;
        // The field has had both names.
        let bytes = ["quota", "size"].iter().filter_map(|name| quota.get(name)?.as_u64()).max();
        Ok(bytes.filter(|bytes| *bytes > 0))
    }
}

/// Returns whether the server has ignored the parameter, and has listed the bucket.
fn is_listing(document: &[u8]) -> bool {
    parse(document).is_ok_and(|document| document.name == "ListBucketResult")
}
