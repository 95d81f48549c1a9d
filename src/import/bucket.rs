//! Creates the buckets of the source at the target, with their settings.

use std::collections::BTreeSet;

use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::persist;
use super::setting_documents;
use super::setting_documents::UNCOPIED;
use super::setting_documents::is_in_use;
use super::source::SourceBucket;
use super::sources::Source;
use holdall_core::policy::PolicyDocument;
use holdall_core::policy::PolicyType;
use holdall_core::s3::cors;
use holdall_core::s3::document::tagging;
use holdall_core::s3::encryption::BucketEncryption;
use holdall_core::s3::lifecycle;
use holdall_core::s3::name::BucketName;
use holdall_core::s3::xml::read::Element;
use holdall_core::s3::xml::read::parse;
use holdall_core::s3::xml::write::Writer;

/// Settings that a bucket gets before its objects.
const FIRST: [&str; 5] = ["versioning", "policy", "tagging", "encryption", "cors"];

/// Settings that act on objects, so they wait until all are there.
const LAST: [&str; 3] = ["object-lock", "lifecycle", "notification"];

/// Settings that a later import can remove. Versioning and Object Lock cannot be turned off.
const REMOVABLE: [&str; 5] = ["tagging", "encryption", "cors", "lifecycle", "notification"];

/// Reason in the sentence about a setting in [`UNCOPIED`].
const NOT_COPIED: &str = "is not copied; set it here with an S3 client";

/// Object Lock without a default retention.
const LOCK_ONLY: &str =
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>";

/// Returns whether two documents of a setting have the same effect.
fn is_same_setting(setting: &str, one: &[u8], other: &[u8]) -> bool {
    let rules = |document| {
        let mut ids = 0..;
        let mut rules = lifecycle::read(document, || format!("rule-{}", ids.next().unwrap_or(0))).ok()?.rules;
        rules.iter_mut().for_each(|rule| rule.id.clear());
        Some(rules)
    };
    let texts = |document| {
        let root = parse(document).ok()?;
        let default = root.child("Rule").and_then(|rule| rule.child("DefaultRetention")).unwrap_or(&root);
        Some(["Status", "Mode", "Days", "Years"].map(|name| default.text_of(name).map(str::to_owned)))
    };
    let tags = |document| tagging(document).ok().map(BTreeSet::from_iter);
    let algorithm = |document| Some(BucketEncryption::read(document).ok()?.default?.algorithm());
    match setting {
        "tagging" => tags(one) == tags(other),
        "encryption" => algorithm(one) == algorithm(other),
        "lifecycle" => rules(one) == rules(other),
        "cors" => cors::read(one).ok() == cors::read(other).ok(),
        "versioning" | "object-lock" => texts(one) == texts(other),
        _ => true,
    }
}

impl SourceBucket {
    /// Returns whether this server accepts the name of the bucket.
    pub fn has_valid_name(&self) -> bool {
        BucketName::new(&self.name).is_ok()
    }

    /// Returns whether objects of the bucket can have retention.
    pub fn has_locks(&self) -> bool {
        self.setting("object-lock").is_some()
    }

    fn setting(&self, name: &str) -> Option<&[u8]> {
        let found = self.settings.iter().find(|(other, _)| other == name);
        // Some servers answer with an empty document if there is no such setting.
        found.map(|(_, document)| document.as_slice()).filter(|document| !is_empty(document))
    }

    /// Returns what of the bucket does not fit, one sentence each.
    pub fn problems(&self) -> Vec<String> {
        let name = &self.name;
        if !self.has_valid_name() {
            return vec![format!("{name}: the name is not valid here, so the bucket is left out")];
        }
        let reason = |setting: &str| {
            let document = self.setting(setting)?;
            let mut rules = 0..;
            match setting {
                "lifecycle" => lifecycle::read(document, || format!("rule-{}", rules.next().unwrap_or(0)))
                    .err()
                    .map(|error| error.to_string()),
                "encryption" => BucketEncryption::read(document).err().map(|error| error.to_string()),
                "cors" => cors::read(document).err().map(|error| error.to_string()),
                "versioning" => parse(document)
                    .is_ok_and(|state| excludes_keys(&state))
                    .then(|| "prefixes without versions get versions here".to_owned()),
                "notification" => {
                    Some("needs the same event targets here (docs/guides/events.md)".to_owned())
                }
                "replication" => Some("is not copied; use holdall replication add".to_owned()),
                _ => UNCOPIED.contains(&setting).then(|| NOT_COPIED.to_owned()),
            }
        };
        let problem = |setting| reason(setting).map(|reason| format!("{name}: {setting}: {reason}"));
        ["versioning", "lifecycle", "encryption", "cors", "notification", "replication"]
            .into_iter()
            .chain(UNCOPIED)
            .filter_map(problem)
            .collect()
    }

    /// Takes out of the settings what this server would refuse, so that the rest arrives. Returns a sentence for each such part.
    pub(crate) fn reduce_settings(&mut self, is_minio: bool) -> Vec<String> {
        let mut left_out = Vec::new();
        for (setting, document) in &mut self.settings {
            let (reduced, reasons) = match setting.as_str() {
                "lifecycle" => setting_documents::lifecycle_rules(document, is_minio),
                "tagging" => setting_documents::bucket_tags(document),
                _ => continue,
            };
            *document = reduced;
            left_out.extend(reasons.iter().map(|reason| format!("{}: {setting}: {reason}", self.name)));
        }
        left_out
    }

    /// Returns what the target still lacks after an import, although it has refused nothing.
    pub(crate) async fn not_copied(
        &self,
        source: &Source,
        target: &Server,
    ) -> Result<Vec<String>, RequestError> {
        let (name, mut missing) = (&self.name, Vec::new());
        let versioning = self.setting("versioning").and_then(|document| parse(document).ok());
        if versioning.as_ref().is_some_and(excludes_keys) {
            missing.push(format!("{name}: versioning: prefixes without versions get versions here"));
        }
        if versioning.is_some() && !source.lists_versions(name) {
            missing.push(format!("{name}: the source lists no versions, so only the latest were copied"));
        }
        if self.setting("replication").is_some() && target.setting(name, "replication").await?.is_none() {
            missing.push(format!("{name}: replication: is not copied; use holdall replication add"));
        }
        for setting in UNCOPIED.into_iter().filter(|setting| self.setting(setting).is_some()) {
            if !target.setting(name, setting).await?.is_some_and(|document| is_in_use(&document)) {
                missing.push(format!("{name}: {setting}: {NOT_COPIED}"));
            }
        }
        Ok(missing)
    }

    /// Returns the settings that the bucket has at the target, and is known not to have at the source.
    pub(crate) async fn only_here(
        &self,
        source: &Source,
        target: &Server,
    ) -> Result<Vec<&'static str>, RequestError> {
        let mut found = Vec::new();
        for setting in REMOVABLE.into_iter().chain(["versioning", "object-lock"]) {
            if self.setting(setting).is_none()
                && source.proves_absence(&self.name, setting)
                && target.setting(&self.name, setting).await?.is_some_and(|document| !is_empty(&document))
            {
                found.push(setting);
            }
        }
        Ok(found)
    }

    /// Returns the settings that the bucket lacks at the target, or has in another form. Of notifications, whose targets
    /// servers name in their own ways, only the presence is compared.
    pub(crate) async fn different_settings(
        &self,
        target: &Server,
    ) -> Result<Vec<&'static str>, RequestError> {
        let mut found = Vec::new();
        for setting in REMOVABLE.into_iter().chain(["versioning", "object-lock"]) {
            let Some(ours) = self.setting(setting) else { continue };
            let theirs = target.setting(&self.name, setting).await?.filter(|document| !is_empty(document));
            if !theirs.is_some_and(|theirs| is_same_setting(setting, ours, &theirs)) {
                found.push(setting);
            }
        }
        Ok(found)
    }

    /// Returns the settings of the source that a later import can remove.
    pub(crate) fn removable_settings(&self) -> Vec<&'static str> {
        REMOVABLE.into_iter().filter(|setting| self.setting(setting).is_some()).collect()
    }

    /// Returns whether a setting can be removed.
    pub(crate) fn is_removable(setting: &str) -> bool {
        REMOVABLE.contains(&setting)
    }

    /// Removes a setting of a bucket at the target.
    pub(crate) async fn remove(
        bucket: &str,
        setting: &'static str,
        target: &Server,
    ) -> Result<(), RequestError> {
        let request = || match setting {
            "notification" => {
                Request::new("PUT", bucket, "").with_document(b"<NotificationConfiguration/>".to_vec())
            }
            _ => Request::new("DELETE", bucket, ""),
        };
        persist(async || target.send(request().with(setting, "")).await).await.map(drop)
    }

    /// Turns on Object Lock for a bucket that an earlier import has created without it. Locked versions would be refused.
    pub(crate) async fn enable_locks(&self, target: &Server) -> Result<(), RequestError> {
        if self.has_locks() && target.setting(&self.name, "object-lock").await?.is_none() {
            let request = || {
                Request::new("PUT", &self.name, "").with("object-lock", "").with_document(LOCK_ONLY.into())
            };
            persist(async || target.send(request()).await).await?;
        }
        Ok(())
    }

    /// Creates the bucket and the settings that do not act on objects. Returns those that the target refuses, with the reason.
    ///
    /// # Errors
    /// The target cannot be reached, or refuses the bucket.
    pub async fn create(&self, target: &Server) -> Result<Vec<String>, RequestError> {
        let has_locks = self.has_locks();
        let lock = || has_locks.then(|| ("x-amz-bucket-object-lock-enabled".to_owned(), b"true".to_vec()));
        let create = async || target.send(Request::new("PUT", &self.name, "").with_headers(lock())).await;
        match persist(create).await {
            Err(RequestError::Refused { code, .. }) if code == "BucketAlreadyOwnedByYou" => {}
            result => drop(result?),
        }
        if self.is_public() {
            // Other servers have no such setting, and the policy would be refused.
            let unblock = async || {
                target.send(Request::new("DELETE", &self.name, "").with("publicAccessBlock", "")).await
            };
            persist(unblock).await?;
        }
        self.configure(target, &FIRST).await
    }

    /// Returns whether the policy of the bucket lets everyone in.
    fn is_public(&self) -> bool {
        let policy = self.setting("policy").and_then(|policy| std::str::from_utf8(policy).ok());
        let bucket = BucketName::new(&self.name).ok();
        let policy = policy
            .zip(bucket.as_ref())
            .map(|(text, bucket)| PolicyDocument::parse(text, PolicyType::Bucket(bucket)));
        policy.is_some_and(|policy| policy.is_ok_and(|policy| policy.is_public()))
    }

    /// Adds the settings that act on objects: default retention, lifecycle rules and notifications. Returns those that the target
    /// refuses, with the reason.
    ///
    /// # Errors
    /// The target cannot be reached.
    pub async fn finish(&self, target: &Server) -> Result<Vec<String>, RequestError> {
        self.configure(target, &LAST).await
    }

    async fn configure(
        &self,
        target: &Server,
        settings: &[&'static str],
    ) -> Result<Vec<String>, RequestError> {
        let mut refused = Vec::new();
        for (setting, document) in settings.iter().filter_map(|name| Some((*name, self.setting(name)?))) {
            let document = accepted(setting, document);
            let request =
                || Request::new("PUT", &self.name, "").with(setting, "").with_document(document.clone());
            let put = async || target.send(request()).await;
            match persist(put).await {
                Err(RequestError::Refused { code, message, .. }) => {
                    refused.push(format!("{}: {setting}: {code}: {message}", self.name));
                }
                result => drop(result?),
            }
        }
        Ok(refused)
    }
}

/// Returns a setting as the target accepts it. Other servers add elements of their own to the state of the versioning.
fn accepted(setting: &str, document: &[u8]) -> Vec<u8> {
    match parse(document) {
        Ok(state) if setting == "versioning" => {
            let mut writer = Writer::document("VersioningConfiguration", 128);
            writer.optional("Status", state.text_of("Status").map(str::trim));
            writer.finish("VersioningConfiguration")
        }
        _ => document.to_vec(),
    }
}

/// Returns whether MinIO keeps no versions of some keys of a bucket with this versioning.
fn excludes_keys(versioning: &Element) -> bool {
    versioning.child("ExcludedPrefixes").is_some() || versioning.text_of("ExcludeFolders") == Some("true")
}

/// Returns whether a document has no content. Policies are JSON, and never empty.
fn is_empty(document: &[u8]) -> bool {
    parse(document).is_ok_and(|document| document.children.is_empty())
}

#[cfg(test)]
#[path = "bucket_tests.rs"]
mod tests;
