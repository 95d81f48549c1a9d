//! The steps of clients: changes of objects, buckets and members.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use holdall::s3::date;
use md5::Digest as _;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::BucketSettings;
use crate::model::EXPIRING;
use crate::model::Piece;
use crate::plan::Link;
use crate::plan::Write;
use crate::world::Played;
use crate::world::World;
use crate::world::elements;

const VERSIONING: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

/// Sends a document of a sub-resource.
fn configure(client: &Client, target: &str, document: &str) -> Reply {
    let digest = BASE64.encode(md5::Md5::digest(document));
    client.request("PUT", target).header("content-md5", &digest).body(document).send()
}

impl World<'_> {
    pub fn write(&mut self, slot: usize, write: Write) -> Played {
        let token = self.new_name("token");
        let Some(bucket) = &self.model.buckets[slot] else { return Ok(None) };
        let Some(objects) = bucket.after(write) else { return Ok(None) };
        let (name, reply) = self.send_write(bucket, write, &token)?;
        let key = write.only_key();
        if let Some(key) = key.filter(|_| bucket.settings.notifies) {
            let request = reply.header("x-amz-request-id").unwrap().to_owned();
            self.model.notified.entry((bucket.name.clone(), key)).or_default().push(request);
        }
        let bucket = self.model.buckets[slot].as_mut().unwrap();
        let before = std::mem::replace(&mut bucket.objects, objects);
        bucket.last_version =
            key.zip(reply.header("x-amz-version-id")).map(|(key, id)| (key, id.to_owned(), before));
        self.note_state(slot);
        Ok(Some(name))
    }

    pub fn delete_version(&mut self, slot: usize) -> Played {
        let Some(bucket) = &mut self.model.buckets[slot] else { return Ok(None) };
        let Some((key, id, before)) = bucket.last_version.take() else { return Ok(None) };
        bucket.objects = before;
        self.model.has_deleted_version |= bucket.copy.is_some();
        let version = format!("/{}/{key}?versionId={id}", bucket.name);
        self.send(|root| root.delete(&version))?;
        self.note_state(slot);
        Ok(Some("delete version"))
    }

    fn send_write(
        &self,
        bucket: &Bucket,
        write: Write,
        token: &str,
    ) -> Result<(&'static str, Reply), String> {
        let path = |key: &str| format!("/{}/{key}", bucket.name);
        Ok(match write {
            Write::Put(key, piece) => ("put", self.send(|root| root.put(&path(key), piece.bytes()))?),
            Write::Upload(key, piece) => ("upload", self.upload(&path(key), piece)?),
            Write::Append(key, piece) => {
                let offset = bucket.objects.get(key).map_or(0, |object| object.bytes().len()).to_string();
                let append = |root: &Client| {
                    root.request("PUT", &path(key))
                        .header("x-amz-write-offset-bytes", &offset)
                        .body(piece.bytes())
                        .send()
                };
                ("append", self.send(append)?)
            }
            Write::Copy { from, to } => (
                "copy",
                self.send(|root| {
                    root.request("PUT", &path(to)).header("x-amz-copy-source", &path(from)).send()
                })?,
            ),
            Write::Rename { from, to } => {
                let rename = |root: &Client| {
                    let request = root.request("PUT", &(path(to) + "?renameObject"));
                    request.header("x-amz-rename-source", from).header("x-amz-client-token", token).send()
                };
                ("rename", self.send(rename)?)
            }
            Write::Tag(key, tag) => {
                let tags = format!(
                    "<Tagging><TagSet><Tag><Key>tag</Key><Value>{tag}</Value></Tag></TagSet></Tagging>"
                );
                ("tag", self.send(|root| configure(root, &(path(key) + "?tagging"), &tags))?)
            }
            Write::Delete(key) => ("delete", self.send(|root| root.delete(&path(key)))?),
        })
    }

    /// Writes an object with a multipart upload.
    fn upload(&self, path: &str, piece: Piece) -> Result<Reply, String> {
        let created = self.send(|root| root.request("POST", &format!("{path}?uploads")).send())?;
        let upload = format!("{path}?uploadId={}", elements(&created, "UploadId")[0]);
        let part = self.send(|root| root.put(&format!("{upload}&partNumber=1"), piece.bytes()))?;
        let part =
            format!("<Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>", part.header("etag").unwrap());
        let parts = format!("<CompleteMultipartUpload>{part}</CompleteMultipartUpload>");
        self.send(|root| root.request("POST", &upload).body(parts.as_str()).send())
    }

    /// Adds the present objects of a bucket to its history.
    pub fn note_state(&mut self, slot: usize) {
        if let Some(bucket) = &mut self.model.buckets[slot] {
            bucket.history.push((date::iso(self.time.moment()), bucket.objects.clone()));
        }
    }

    pub fn create_bucket(&mut self, slot: usize, settings: BucketSettings) -> Played {
        if self.model.buckets[slot].is_some() {
            return Ok(None);
        }
        let name = if settings.kind == BucketKind::Team {
            let team = json!({ "name": self.new_name("Team") });
            self.console("PUT", "files/teams", &team)?["bucket"].as_str().unwrap().to_owned()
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
        self.note_state(slot);
        Ok(Some("create bucket"))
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
            (settings.expires, "lifecycle", &lifecycle),
            (settings.notifies, "notification", &notification),
        ];
        // The server sends a test message to the receiver of a new notification.
        self.cable(Link::Receiver).unwrap().mend();
        for (_, resource, document) in documents.into_iter().filter(|(is_wanted, ..)| *is_wanted) {
            self.send(|root| configure(root, &format!("/{name}?{resource}"), document))?;
        }
        if settings.has_trash {
            self.command(0, "PUT", &format!("buckets/{name}/trash"), &json!({ "keep": "3650d" }))?;
        }
        Ok(())
    }

    /// Copies a bucket to a new one at the replication target, and returns the name of that.
    fn replicate(&mut self, name: &str) -> Result<String, String> {
        let copy = self.new_name("copy");
        let target = self.target.as_ref().unwrap();
        target.cable.mend();
        self.repeat(|| target.server.client().put(&format!("/{copy}"), ""))?;
        self.repeat(|| configure(&target.server.client(), &format!("/{copy}?versioning"), VERSIONING))?;
        let url = format!("{}/{copy}", target.cable.url());
        let document = json!({ "bucket": name, "url": url, "access_key": ACCESS_KEY, "secret_key": SECRET_KEY, "deletes": true });
        self.command(0, "POST", "replication-targets", &document).map(|_| copy)
    }

    /// Deletes all versions of a bucket, and then the bucket.
    pub fn delete_bucket(&mut self, slot: usize) -> Played {
        let Some(Bucket { name, .. }) = self.model.buckets[slot].take() else { return Ok(None) };
        let versions = self.send(|root| root.get(&format!("/{name}?versions")))?;
        for (key, version) in elements(&versions, "Key").iter().zip(elements(&versions, "VersionId")) {
            self.send(|root| root.delete(&format!("/{name}/{key}?versionId={version}")))?;
        }
        self.send(|root| root.delete(&format!("/{name}"))).map(|_| Some("delete bucket"))
    }

    pub fn set_member(&mut self, slot: usize, user: &'static str, access: Access) -> Played {
        let is_changed =
            |bucket: &&Bucket| bucket.settings.kind == BucketKind::Team && bucket.access_of(user) != access;
        let Some(Bucket { name, .. }) = self.model.buckets[slot].as_ref().filter(is_changed) else {
            return Ok(None);
        };
        if access == Access::None {
            let shares = self.console("POST", "files/shares", &json!({ "bucket": name, "key": "" }))?;
            let share = shares["shares"].as_array().unwrap().iter().find(|share| share["name"] == user);
            let id = &share.ok_or("the member is not listed")?["id"];
            self.console("DELETE", "files/shares", &json!({ "bucket": name, "key": "", "id": id }))?;
        } else {
            let access = if access == Access::Read { "read" } else { "change" };
            self.console(
                "PUT",
                "files/shares",
                &json!({ "bucket": name, "key": "", "name": user, "access": access }),
            )?;
        }
        self.model.buckets[slot].as_mut().unwrap().members.insert(user, access);
        Ok(Some("set member"))
    }
}
