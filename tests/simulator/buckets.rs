//! The steps that create, configure and delete buckets.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use md5::Digest as _;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::BucketSettings;
use crate::model::EXPIRING;
use crate::model::Objects;
use crate::step::Link;
use crate::world::Played;
use crate::world::World;
use crate::world::elements;
use crate::world::json_of;
use crate::world::success;

const VERSIONING: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

const ENCRYPTION: &str = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>\
    <SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>";

/// Time for which a trash keeps its entries. No run is as long.
const TRASH_KEEP: &str = "100d";

/// Sub-resources with a document that has no effect on the steps. `WORD` stands for a word with a number.
pub const DOCUMENTS: [(&str, &str); 7] = [
    ("tagging", "<Tagging><TagSet><Tag><Key>WORD</Key><Value>1</Value></Tag></TagSet></Tagging>"),
    (
        "cors",
        "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://WORD.example</AllowedOrigin></CORSRule></CORSConfiguration>",
    ),
    (
        "website",
        "<WebsiteConfiguration><IndexDocument><Suffix>WORD</Suffix></IndexDocument></WebsiteConfiguration>",
    ),
    (
        "policy",
        r#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::BUCKET/WORD"}]}"#,
    ),
    (
        "metrics&id=one",
        "<MetricsConfiguration><Id>one</Id><Filter><Prefix>WORD</Prefix></Filter></MetricsConfiguration>",
    ),
    (
        "analytics&id=one",
        "<AnalyticsConfiguration><Id>one</Id><Filter><Prefix>WORD</Prefix></Filter><StorageClassAnalysis/></AnalyticsConfiguration>",
    ),
    (
        "intelligent-tiering&id=one",
        "<IntelligentTieringConfiguration><Id>one</Id><Filter><Prefix>WORD</Prefix></Filter><Status>Disabled</Status>\
         <Tiering><Days>90</Days><AccessTier>ARCHIVE_ACCESS</AccessTier></Tiering></IntelligentTieringConfiguration>",
    ),
];

/// Sends a document with its digest.
pub fn send_document(client: &Client, method: &str, target: &str, document: &str) -> Reply {
    let digest = BASE64.encode(md5::Md5::digest(document));
    client.request(method, target).header("content-md5", &digest).body(document).send()
}

fn put_document(client: &Client, target: &str, document: &str) -> Reply {
    send_document(client, "PUT", target, document)
}

impl World<'_> {
    pub fn create_bucket(&mut self, slot: usize, settings: BucketSettings) -> Played {
        if self.model.buckets[slot].is_some() {
            return Ok(false);
        }
        let name = if settings.kind == BucketKind::Team {
            let team = json!({ "name": self.new_name("Team") });
            json_of(&self.console("PUT", "files/teams", &team)?)["bucket"].as_str().unwrap().to_owned()
        } else {
            let name = self.model.names[slot].clone().unwrap_or_else(|| format!("bucket-{slot}"));
            self.send(|root| root.put(&format!("/{name}"), ""))?;
            name
        };
        self.apply_settings(&name, settings)?;
        let mut bucket = Bucket::new(name.clone(), settings);
        if settings.kind == BucketKind::Replicated {
            bucket.copy = Some(self.replicate(&name)?);
        }
        (self.model.buckets[slot], self.model.names[slot]) = (Some(bucket), Some(name));
        self.model.deleted[slot] = None;
        self.note_state(slot);
        Ok(true)
    }

    fn apply_settings(&self, name: &str, settings: BucketSettings) -> Result<(), String> {
        let has_versions = matches!(settings.kind, BucketKind::Versioned | BucketKind::Replicated);
        let rule = format!(
            "<Filter><Prefix>{EXPIRING}</Prefix></Filter><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
        );
        let lifecycle = format!("<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>");
        let queue = format!(
            "<Queue>{}</Queue><Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event>",
            self.receiver_arn
        );
        let notification = format!(
            "<NotificationConfiguration><QueueConfiguration>{queue}</QueueConfiguration></NotificationConfiguration>"
        );
        let documents = [
            (has_versions, "versioning", VERSIONING),
            (settings.encrypts, "encryption", ENCRYPTION),
            (settings.expires, "lifecycle", &lifecycle),
            (settings.notifies, "notification", &notification),
        ];
        // The server sends a test message to the receiver of a new notification.
        self.mend(Link::Receiver);
        for (_, resource, document) in documents.into_iter().filter(|(is_wanted, ..)| *is_wanted) {
            self.send(|root| put_document(root, &format!("/{name}?{resource}"), document))?;
        }
        if settings.has_quota {
            self.set_quota(name)?;
        }
        if settings.has_trash {
            self.command(0, "PUT", &format!("buckets/{name}/trash"), &json!({ "keep": TRASH_KEEP }))?;
        }
        Ok(())
    }

    /// Copies a bucket to a new one at the replication target, and returns the name of that.
    fn replicate(&mut self, name: &str) -> Result<String, String> {
        let copy = self.new_name("copy");
        let target = self.target.as_ref().unwrap();
        target.cable.mend();
        success(self.repeat(|| target.server.client().put(&format!("/{copy}"), "")))?;
        success(
            self.repeat(|| put_document(&target.server.client(), &format!("/{copy}?versioning"), VERSIONING)),
        )?;
        let url = format!("{}/{copy}", target.cable.url());
        let document = json!({ "bucket": name, "url": url, "access_key": ACCESS_KEY, "secret_key": SECRET_KEY, "deletes": true });
        self.command(0, "POST", "replication-targets", &document).map(|_| copy)
    }

    /// Deletes all versions of a bucket, and then the bucket.
    pub fn delete_bucket(&mut self, slot: usize) -> Played {
        let Some(name) = self.model.buckets[slot].as_ref().map(|bucket| bucket.name.clone()) else {
            return Ok(false);
        };
        self.note_state(slot);
        self.model.deleted[slot] = self.model.buckets[slot].clone();
        self.model.replace_objects(slot, Objects::new(), None);
        self.model.buckets[slot] = None;
        self.remove_bucket(&name).map(|()| true)
    }

    pub fn remove_bucket(&self, name: &str) -> Result<(), String> {
        loop {
            let versions = self.send(|root| root.get(&format!("/{name}?versions")))?;
            let keys = elements(&versions, "Key");
            if keys.is_empty() {
                let delete = || self.repeat(|| self.sites[0].client().delete(&format!("/{name}")));
                let reply = delete();
                // A paused job or a cut cable keeps deletions from the replication target. The refusal names the way out.
                let text = reply.text();
                let advice =
                    text.split_once("replication remove ").and_then(|(_, rest)| rest.split_once(' '));
                let Some((id, _)) = advice else { return success(reply).map(drop) };
                let path = format!("/admin/v1/replication-targets/{id}?force=true");
                success(self.repeat(|| self.sites[0].admin_client().delete(&path)))?;
                return success(delete()).map(drop);
            }
            for (key, version) in keys.iter().zip(elements(&versions, "VersionId")) {
                self.send(|root| root.delete(&format!("/{name}/{key}?versionId={version}")))?;
            }
        }
    }

    pub fn configure(&mut self, slot: usize, index: usize, number: Option<usize>) -> Played {
        let (Some(bucket), (resource, document)) = (&mut self.model.buckets[slot], DOCUMENTS[index]) else {
            return Ok(false);
        };
        let (target, document) =
            (format!("/{}?{resource}", bucket.name), document.replace("BUCKET", &bucket.name));
        match number {
            Some(number) => {
                bucket.documents.insert(resource, number);
                self.send(|root| {
                    put_document(root, &target, &document.replace("WORD", &format!("word{number}")))
                })?;
            }
            None if bucket.documents.remove(resource).is_none() => return Ok(false),
            None => drop(self.send(|root| root.delete(&target))?),
        }
        Ok(true)
    }

    fn set_quota(&self, name: &str) -> Result<(), String> {
        self.command(
            0,
            "PUT",
            &format!("buckets/{name}/quota"),
            &json!({ "objects": null, "bytes": 1_u64 << 40 }),
        )
        .map(drop)
    }

    pub fn tune(&self, slot: usize, compresses: bool) -> Played {
        let Some(Bucket { name, .. }) = &self.model.buckets[slot] else { return Ok(false) };
        self.set_quota(name)?;
        let compression = json!({ "compression": if compresses { "zstd" } else { "off" } });
        self.command(0, "PUT", &format!("buckets/{name}/compression"), &compression).map(|_| true)
    }
}
