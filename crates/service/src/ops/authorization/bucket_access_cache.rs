//! Cache of the access settings of buckets. They are parsed once for each revision of the bucket row.

use std::sync::Arc;

use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::base::BucketId;
use crate::ops::Error;
use crate::ops::bucket::configured;
use crate::policy::InvalidPolicy;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::s3::acl::Grant;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::ownership::ObjectOwnership;
use crate::s3::public_access::PublicAccessBlock;
use crate::store::Bucket;
use crate::store::records::BucketAcl;
use crate::store::records::BucketOwnership;
use crate::store::records::BucketPolicy;
use crate::store::records::BucketPublicAccess;
use crate::store::records::Configuration as _;
use crate::store::records::PrincipalIds;

/// Weight of the cache until the server sets its memory: bytes of policy text.
const CACHE_BYTES_MAX: u64 = 4 << 20;

/// Factor between the text of a policy and the memory of its parsed form.
const MEMORY_FACTOR: u64 = 3;

/// The documents with access settings.
const DOCUMENTS: [&str; 4] = [
    BucketOwnership::SUB_RESOURCE,
    BucketPublicAccess::SUB_RESOURCE,
    BucketAcl::SUB_RESOURCE,
    BucketPolicy::SUB_RESOURCE,
];

/// Size that the cache counts for a bucket without a policy.
const ENTRY_BYTES: u64 = 512;

/// Parsed access settings of one bucket.
#[derive(Default)]
pub(in crate::ops) struct BucketAccessSettings {
    revision: u64,
    pub policy: Option<CompiledPolicy>,
    pub ownership: ObjectOwnership,
    pub block: PublicAccessBlock,
    /// Grants of the bucket ACL; empty for a private bucket.
    pub acl: Vec<Grant>,
}

/// Parsed bucket policy.
pub(in crate::ops) struct CompiledPolicy {
    text_bytes: u64,
    pub document: PolicyDocument,
    /// Only the deny statements, which also apply to objects of other owners.
    pub deny_statements: Option<PolicyDocument>,
}

/// Access settings of the most recently used buckets.
pub(in crate::ops) struct BucketAccessCache {
    entries: Cache<BucketId, Arc<BucketAccessSettings>, SettingsWeighter>,
    /// Settings of all buckets without such documents.
    default_settings: Arc<BucketAccessSettings>,
}

#[derive(Clone)]
struct SettingsWeighter;

impl Weighter<BucketId, Arc<BucketAccessSettings>> for SettingsWeighter {
    fn weight(&self, _: &BucketId, settings: &Arc<BucketAccessSettings>) -> u64 {
        ENTRY_BYTES + settings.policy.as_ref().map_or(0, |policy| policy.text_bytes)
    }
}

impl BucketAccessCache {
    pub(in crate::ops) fn new() -> Self {
        let estimated = usize::try_from(CACHE_BYTES_MAX / ENTRY_BYTES).unwrap_or(usize::MAX);
        let default_settings = Arc::new(BucketAccessSettings {
            block: PublicAccessBlock::ALL,
            ..BucketAccessSettings::default()
        });
        Self { entries: Cache::with_weighter(estimated, CACHE_BYTES_MAX, SettingsWeighter), default_settings }
    }

    pub(in crate::ops) fn set_memory(&self, bytes: u64) {
        self.entries.set_capacity(bytes / MEMORY_FACTOR);
    }

    pub(in crate::ops) fn get(&self, bucket: &Bucket) -> Result<Arc<BucketAccessSettings>, Error> {
        if !bucket.record.documents.keys().any(|name| DOCUMENTS.contains(&name.as_str())) {
            return Ok(Arc::clone(&self.default_settings));
        }
        let id = bucket.record.id;
        if let Some(settings) = self.entries.get(&id).filter(|settings| settings.revision == bucket.revision)
        {
            return Ok(settings);
        }
        let settings = Arc::new(BucketAccessSettings::read(bucket)?);
        self.entries.insert(id, Arc::clone(&settings));
        Ok(settings)
    }
}

impl BucketAccessSettings {
    fn read(bucket: &Bucket) -> Result<Self, Error> {
        let row = &bucket.record;
        let ownership = configured::<BucketOwnership>(row)?;
        let block = configured::<BucketPublicAccess>(row)?;
        let acl = configured::<BucketAcl>(row)?;
        let policy = configured::<BucketPolicy>(row)?;
        let ids = configured::<PrincipalIds>(row)?.unwrap_or_default();
        let policy = policy.map(|policy| CompiledPolicy::read(&policy.0, &row.name)).transpose()?;
        Ok(Self {
            revision: bucket.revision,
            policy: policy.map(|policy| policy.bound(&ids)),
            // Without a document, the default for new buckets applies. A document without a value means that
            // the setting was removed: then the rules from before S3 had the setting apply.
            ownership: ownership
                .map_or(ObjectOwnership::default(), |set| set.0.unwrap_or(ObjectOwnership::ObjectWriter)),
            block: block.map_or(PublicAccessBlock::ALL, |set| set.0.unwrap_or_default()),
            acl: acl.map(|acl| acl.0).unwrap_or_default(),
        })
    }
}

impl CompiledPolicy {
    /// Parses a stored policy. It was valid when it was stored. If it cannot be parsed any more, it could
    /// contain deny statements, so all access is denied. The bucket owner can still replace the policy.
    fn read(text: &str, bucket: &str) -> Result<Self, Error> {
        let name = BucketName::new(bucket).map_err(|_| Error::no_such_bucket(bucket))?;
        let compiled = Self::compile(text, &name).or_else(|error| {
            tracing::error!(bucket, %error, "the policy of a bucket cannot be parsed: all access is denied until it is replaced");
            Self::compile(&deny_all_policy(bucket), &name)
        });
        compiled.map_err(|error| Error::with(ErrorCode::InternalError, error.message))
    }

    fn bound(self, PrincipalIds(ids): &PrincipalIds) -> Self {
        let deny_statements = self.deny_statements.map(|document| document.bound(ids));
        Self { document: self.document.bound(ids), deny_statements, ..self }
    }

    fn compile(text: &str, bucket: &BucketName) -> Result<Self, InvalidPolicy> {
        let document = PolicyDocument::parse(text, PolicyType::Bucket(bucket))?;
        let deny_statements = deny_statements(text)
            .map(|text| PolicyDocument::parse(&text, PolicyType::Bucket(bucket)))
            .transpose()?;
        Ok(Self { text_bytes: text.len() as u64, document, deny_statements })
    }
}

/// Returns a policy that denies all access.
fn deny_all_policy(bucket: &str) -> String {
    format!(
        r#"{{"Version":"2012-10-17","Statement":{{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":["arn:aws:s3:::{bucket}","arn:aws:s3:::{bucket}/*"]}}}}"#
    )
}

/// Returns the policy without its allow statements; `None` if no statement is left.
fn deny_statements(text: &str) -> Option<String> {
    let mut policy: serde_json::Value = serde_json::from_str(text).ok()?;
    let is_deny = |statement: &serde_json::Value| statement["Effect"] == "Deny";
    let has_statements = match policy.get_mut("Statement")? {
        serde_json::Value::Array(statements) => {
            statements.retain(is_deny);
            !statements.is_empty()
        }
        statement => is_deny(statement),
    };
    has_statements.then(|| policy.to_string())
}

#[cfg(test)]
#[path = "bucket_access_cache_tests.rs"]
mod tests;
