//! The steps that change objects through S3.

use holdall::s3::date;

use crate::buckets::send_document;
use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::KEYS;
use crate::model::Object;
use crate::model::OpenUpload;
use crate::model::Piece;
use crate::model::Validity;
use crate::step::Link;
use crate::step::Sender;
use crate::step::Write;
use crate::world::Played;
use crate::world::World;
use crate::world::elements;
use crate::world::ensure;
use crate::world::success;

/// Length of metadata that counts against a quota.
pub const LARGE_METADATA: usize = 1500;

/// Sends a PUT. A third of them have so much metadata that it counts against a quota.
pub fn put(client: &Client, path: &str, piece: Piece, headers: &[(&str, &str)]) -> Reply {
    let note = "n".repeat(if piece.number.is_multiple_of(3) { LARGE_METADATA } else { 1 });
    let request = client.request("PUT", path).header("x-amz-meta-note", &note).body(piece.bytes());
    headers.iter().fold(request, |request, (name, value)| request.header(name, value)).send()
}

impl World<'_> {
    pub fn write(&mut self, slot: usize, sender: Sender, write: Write) -> Played {
        let token = self.new_name("token");
        let Some(bucket) = &self.model.buckets[slot] else { return Ok(false) };
        let Some(objects) = bucket.after(write) else { return Ok(false) };
        let traces = self.traces_of(bucket, write)?;
        let ids = self.ids_before(bucket, write);
        let reply = match self.write_to_drive(bucket, sender, write)? {
            Some(reply) => reply,
            None => self.write_to_s3(bucket, &self.client_for(bucket, sender, write), write, &token)?,
        };
        traces.check(&self.traces_of(bucket, write)?, &bucket.objects, &objects)?;
        self.check_id(bucket, ids)?;
        let key = write.only_key();
        if let Some(key) = key.filter(|_| bucket.settings.notifies) {
            let request = reply.header("x-amz-request-id").unwrap().to_owned();
            self.model.notified.entry((bucket.name.clone(), key)).or_default().push(request);
        }
        let renamed = if let Write::Rename { from, to } = write { Some((from, to)) } else { None };
        let before = self.model.replace_objects(slot, objects, renamed);
        self.model.buckets[slot].as_mut().unwrap().last_version =
            key.zip(reply.header("x-amz-version-id")).map(|(key, id)| (key, id.to_owned(), before));
        self.note_state(slot);
        Ok(true)
    }

    /// Returns the client of a member who may send a write, or else that of the root user.
    fn client_for(&self, bucket: &Bucket, sender: Sender, write: Write) -> Client {
        let is_for_members = matches!(write, Write::Put(..) | Write::Upload(..) | Write::Delete(_));
        let members = self.model.credentials.iter().filter(|_| sender == Sender::Member && is_for_members);
        let mut members = members
            .filter(|key| key.validity == Validity::Active && bucket.access_of(key.user) == Access::Change);
        members.next_back().map_or_else(|| self.sites[0].client(), |key| self.client_of(&self.sites[0], key))
    }

    fn write_to_s3(
        &self,
        bucket: &Bucket,
        client: &Client,
        write: Write,
        token: &str,
    ) -> Result<Reply, String> {
        let path = |key: &str| format!("/{}/{key}", bucket.name);
        let send = |request: &dyn Fn() -> Reply| success(self.repeat(request));
        if let Write::Copy { from, .. } | Write::CopyParts { from, .. } = write
            && bucket.objects[from].is_cold
        {
            self.mend(Link::Archive);
        }
        match write {
            Write::Put(key, piece) => send(&|| put(client, &path(key), piece, &[])),
            Write::PutCold(key, piece) => {
                send(&|| put(client, &path(key), piece, &[("x-amz-storage-class", "GLACIER_IR")]))
            }
            Write::Upload(key, piece) => {
                self.upload(client, &path(key), |part| client.put(part, piece.bytes()), true)
            }
            Write::Abandon(key, piece) => {
                self.upload(client, &path(key), |part| client.put(part, piece.bytes()), false)
            }
            Write::CopyParts { from, to } => self.upload(
                client,
                &path(to),
                |part| client.request("PUT", part).header("x-amz-copy-source", &path(from)).send(),
                true,
            ),
            Write::Append(key, piece) => {
                let offset = bucket.objects.get(key).map_or(0, |object| object.bytes().len()).to_string();
                send(&|| {
                    client
                        .request("PUT", &path(key))
                        .header("x-amz-write-offset-bytes", &offset)
                        .body(piece.bytes())
                        .send()
                })
            }
            Write::Copy { from, to } => {
                send(&|| client.request("PUT", &path(to)).header("x-amz-copy-source", &path(from)).send())
            }
            Write::Rename { from, to } => send(&|| {
                let request = client.request("PUT", &(path(to) + "?renameObject"));
                request.header("x-amz-rename-source", from).header("x-amz-client-token", token).send()
            }),
            Write::Tag(key, None) => send(&|| client.delete(&(path(key) + "?tagging"))),
            Write::Tag(key, Some(tag)) => {
                let tags = format!(
                    "<Tagging><TagSet><Tag><Key>tag</Key><Value>{tag}</Value></Tag></TagSet></Tagging>"
                );
                send(&|| send_document(client, "PUT", &(path(key) + "?tagging"), &tags))
            }
            Write::Thaw(key) => self.thaw(client, &path(key)),
            Write::Delete(key) => send(&|| client.delete(&path(key))),
            Write::DeleteAll => {
                let keys = KEYS.map(|key| format!("<Object><Key>{key}</Key></Object>")).concat();
                let reply = send(&|| {
                    send_document(
                        client,
                        "POST",
                        &format!("/{}?delete", bucket.name),
                        &format!("<Delete>{keys}</Delete>"),
                    )
                })?;
                ensure(elements(&reply, "Error").is_empty(), || reply.text()).map(|()| reply)
            }
        }
    }

    fn thaw(&self, client: &Client, path: &str) -> Result<Reply, String> {
        let request = "<RestoreRequest><Days>1</Days></RestoreRequest>";
        let reply = self.repeat(|| send_document(client, "POST", &format!("{path}?restore"), request));
        // The object may still be on its way to the archive, or back from it.
        if reply.status >= 400
            && ["InvalidObjectState", "RestoreAlreadyInProgress"].contains(&reply.code().as_str())
        {
            Ok(reply)
        } else {
            success(reply)
        }
    }

    /// Sends a multipart upload with one part, and completes or aborts it.
    fn upload(
        &self,
        client: &Client,
        path: &str,
        part: impl Fn(&str) -> Reply,
        completes: bool,
    ) -> Result<Reply, String> {
        let (upload, parts) = self.begin_upload(client, path, part)?;
        success(self.repeat(|| match completes {
            true => client.request("POST", &upload).body(parts.as_str()).send(),
            false => client.delete(&upload),
        }))
    }

    /// Creates a multipart upload with one part. Returns the target and the body of its completion.
    fn begin_upload(
        &self,
        client: &Client,
        path: &str,
        part: impl Fn(&str) -> Reply,
    ) -> Result<(String, String), String> {
        let created = success(self.repeat(|| client.request("POST", &format!("{path}?uploads")).send()))?;
        let upload = format!("{path}?uploadId={}", elements(&created, "UploadId")[0]);
        let part = success(self.repeat(|| part(&format!("{upload}&partNumber=1"))))?;
        let etag = part.header("etag").map_or_else(|| elements(&part, "ETag").concat(), str::to_owned);
        let parts = format!(
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        );
        Ok((upload, parts))
    }

    /// Completes the open upload of a bucket, or begins one that stays open during the next steps.
    pub fn continue_upload(&mut self, slot: usize, key: &'static str, piece: Piece) -> Played {
        let Some(bucket) = &mut self.model.buckets[slot] else { return Ok(false) };
        let (path, client) = (format!("/{}/{key}", bucket.name), self.sites[0].client());
        if let Some(OpenUpload { key, piece, completion: (target, parts) }) = bucket.upload.take() {
            self.send(|root| root.request("POST", &target).body(parts.as_str()).send())?;
            self.set_object(slot, key, piece);
        } else {
            let completion = self.begin_upload(&client, &path, |part| client.put(part, piece.bytes()))?;
            self.model.buckets[slot].as_mut().unwrap().upload = Some(OpenUpload { key, piece, completion });
        }
        Ok(true)
    }

    /// Sends PUTs at the same time. The key gets the body of one that succeeded, and only one of them can create it.
    pub fn race(&mut self, slot: usize, key: &'static str, pieces: [Piece; 3], only_creates: bool) -> Played {
        let Some(bucket) = &self.model.buckets[slot] else { return Ok(false) };
        let (client, path) = (self.sites[0].client(), format!("/{}/{key}", bucket.name));
        let condition = &[("if-none-match", "*")][..usize::from(only_creates)];
        // The server must take writes before the race, because a 503 would leave its result open.
        self.send(|root| root.delete(&format!("/{}/absent?versionId=null", bucket.name)))?;
        let statuses = std::thread::scope(|scope| {
            let (client, path) = (&client, &path);
            pieces
                .map(|piece| scope.spawn(move || put(client, path, piece, condition).status))
                .map(|thread| thread.join().unwrap())
        });
        let winners: Vec<Piece> = pieces
            .into_iter()
            .zip(statuses)
            .filter(|(_, status)| *status == 200)
            .map(|(piece, _)| piece)
            .collect();
        let expected =
            if only_creates { usize::from(!bucket.objects.contains_key(key)) } else { pieces.len() };
        let is_expected =
            winners.len() == expected && statuses.iter().all(|status| [200, 409, 412].contains(status));
        ensure(is_expected, || format!("the statuses are {statuses:?}"))?;
        if !winners.is_empty() {
            let body = self.send(|root| root.get(&path))?.body;
            let winner = winners
                .into_iter()
                .find(|piece| piece.bytes() == body)
                .ok_or("no PUT that succeeded has this body")?;
            self.set_object(slot, key, winner);
        }
        Ok(true)
    }

    /// Gives a key of the model a new object, whose version id is unknown.
    pub fn set_object(&mut self, slot: usize, key: &'static str, piece: Piece) {
        let mut objects = self.model.buckets[slot].as_ref().unwrap().objects.clone();
        objects.insert(key, Object::of(piece));
        self.model.replace_objects(slot, objects, None);
        self.note_state(slot);
    }

    pub fn delete_version(&mut self, slot: usize) -> Played {
        let Some(bucket) = &mut self.model.buckets[slot] else { return Ok(false) };
        let Some((key, id, before)) = bucket.last_version.take() else { return Ok(false) };
        self.model.has_deleted_version |= bucket.copy.is_some();
        bucket.deleted_versions.push(id.clone());
        let (version, mut without) = (format!("/{}/{key}?versionId={id}", bucket.name), before.clone());
        // The links of the deleted object end, although an older version takes its place.
        without.remove(key);
        self.model.replace_objects(slot, without, None);
        self.model.replace_objects(slot, before, None);
        self.send(|root| root.delete(&version))?;
        self.note_state(slot);
        Ok(true)
    }

    /// Adds the present objects of a bucket to its history.
    pub fn note_state(&mut self, slot: usize) {
        if let Some(bucket) = self.model.buckets[slot].as_mut().filter(|bucket| bucket.settings.has_trash) {
            bucket.history.push((date::iso(self.time.moment()), bucket.objects.clone()));
        }
    }
}
