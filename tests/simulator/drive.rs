//! The steps that change files through WebDAV and the console, and share links.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::Credential;
use crate::model::FOLDERS;
use crate::model::ShareLink;
use crate::model::USERS;
use crate::model::Validity;
use crate::step::Sender;
use crate::step::Write;
use crate::world::Played;
use crate::world::World;
use crate::world::call;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::success;

/// Returns the folder of a key with its slash, and the name in it.
fn split(key: &str) -> (&str, &str) {
    key.split_at(key.rfind('/').map_or(0, |slash| slash + 1))
}

impl World<'_> {
    /// Sends a write through the file layer. Returns `None` if the sender is another one, or has no such request.
    pub fn write_to_drive(
        &self,
        bucket: &Bucket,
        sender: Sender,
        write: Write,
    ) -> Result<Option<Reply>, String> {
        let (name, none) = (bucket.name.as_str(), &[][..]);
        let reply = match (sender, write) {
            (_, Write::Copy { from, .. }) if bucket.objects[from].is_cold => return Ok(None),
            (Sender::WebDav, Write::Put(key, piece)) => {
                self.make_folder(name, key)?;
                success(self.webdav("PUT", name, key, None, &piece.bytes()))
            }
            (Sender::WebDav, Write::Delete(key)) => success(self.webdav("DELETE", name, key, None, none)),
            (Sender::WebDav, Write::Copy { from, to } | Write::Rename { from, to }) => {
                self.make_folder(name, to)?;
                let method = if matches!(write, Write::Copy { .. }) { "COPY" } else { "MOVE" };
                success(self.webdav(method, name, from, Some(to), none))
            }
            (Sender::Console, Write::Delete(key)) => {
                self.file_task("delete", json!({ "bucket": name, "keys": [key] }))
            }
            (Sender::Console, Write::Copy { from, to } | Write::Rename { from, to }) => {
                let (kind, (folder, file)) =
                    (if matches!(write, Write::Copy { .. }) { "copy" } else { "move" }, split(to));
                let to = json!({ "bucket": name, "folder": folder });
                self.file_task(
                    kind,
                    json!({ "bucket": name, "keys": [from], "to": to, "name": file, "replace": [file] }),
                )
            }
            _ => return Ok(None),
        };
        reply.map(Some)
    }

    pub fn webdav(&self, method: &str, bucket: &str, key: &str, to: Option<&str>, body: &[u8]) -> Reply {
        self.webdav_as((ACCESS_KEY, SECRET_KEY), method, &format!("/dav/{bucket}/"), key, to, body)
    }

    /// Sends a request with a login and a password. `key` and `to` are below the path `top`.
    pub fn webdav_as(
        &self,
        (login, secret): (&str, &str),
        method: &str,
        top: &str,
        key: &str,
        to: Option<&str>,
        body: &[u8],
    ) -> Reply {
        let client = self.sites[0].client().at(self.sites[0].running().webdav_address.unwrap());
        let password = format!("Basic {}", BASE64.encode(format!("{login}:{secret}")));
        self.repeat(|| {
            let request =
                client.request(method, &format!("{top}{key}")).anonymous().header("authorization", &password);
            let request = if method == "PROPFIND" { request.header("depth", "0") } else { request };
            to.into_iter()
                .fold(request, |request, to| request.header("destination", &format!("{top}{to}")))
                .body(body)
                .send()
        })
    }

    /// Creates the folder of a key, unless it exists.
    fn make_folder(&self, bucket: &str, key: &str) -> Result<(), String> {
        let reply = Some(split(key).0)
            .filter(|folder| !folder.is_empty())
            .map(|folder| self.webdav("MKCOL", bucket, folder, None, &[]));
        reply.filter(|reply| reply.status != 405).map(success).transpose().map(drop)
    }

    /// Runs a task of the console. It is small, so it ends within its request.
    fn file_task(&self, kind: &str, document: Value) -> Result<Reply, String> {
        let reply = self.console("POST", &format!("files/{kind}"), &document)?;
        let task = json_of(&reply);
        ensure(task["done"] == task["total"] && task["failed"] == 0, || format!("the task is {task}"))
            .map(|()| reply)
    }

    /// Replaces one folder by the other.
    pub fn move_folder(&mut self, slot: usize, sender: Sender, index: usize) -> Played {
        let (from, to) = (FOLDERS[index], FOLDERS[1 - index]);
        let Some(bucket) =
            self.model.buckets[slot].as_ref().filter(|bucket| !bucket.objects.contains_key(to))
        else {
            return Ok(false);
        };
        let Some(objects) = bucket.after(Write::Rename { from, to }) else {
            return Ok(false);
        };
        let (name, old, new) = (bucket.name.as_str(), split(from).0, split(to).0);
        if sender == Sender::WebDav {
            success(self.webdav("MOVE", name, old, Some(new), &[]))?;
        } else {
            self.send(|root| root.delete(&format!("/{name}/{new}")))?;
            let top = json!({ "bucket": name, "folder": "" });
            self.file_task(
                "move",
                json!({ "bucket": name, "keys": [old], "to": top, "name": new.trim_end_matches('/') }),
            )?;
        }
        self.model.replace_objects(slot, objects, Some((from, to)));
        self.note_state(slot);
        Ok(true)
    }

    pub fn create_link(&mut self, slot: usize, key: &'static str) -> Played {
        let Some(bucket) =
            self.model.buckets[slot].as_ref().filter(|bucket| bucket.objects.contains_key(key))
        else {
            return Ok(false);
        };
        let new = json!({ "bucket": bucket.name, "key": key, "access": "read", "expires": null });
        let link = json_of(&self.console("POST", "share-links", &new)?);
        let [id, token] = ["id", "token"].map(|field| link[field].as_str().unwrap().to_owned());
        self.model.links.push(ShareLink {
            id,
            token,
            bucket: bucket.name.clone(),
            key: Some(key),
            suspended: None,
        });
        Ok(true)
    }

    /// Returns the console's client of a member who may change all files of a team folder.
    pub fn member_of(&self, bucket: &Bucket) -> Option<Client> {
        let may_change = |key: &&Credential| {
            key.validity == Validity::Active
                && key.user == USERS[1]
                && bucket.access_of(key.user) == Access::Change
        };
        let member = self.model.credentials.iter().rfind(may_change)?;
        Some(self.client_of(&self.sites[0], member).at(self.sites[0].running().console_address.unwrap()))
    }

    /// Restores a file from the bin of a team folder. Returns `false` if no member can do that.
    pub fn restore_from_bin(&self, bucket: &Bucket, key: &str) -> Played {
        let Some(console) = self.member_of(bucket) else { return Ok(false) };
        let restore = json!({ "bucket": bucket.name, "keys": [key] });
        let task =
            json_of(&success(self.repeat(|| call(&console, "POST", "/-/api/files/restore", &restore)))?);
        ensure(task["done"] == 1, || format!("the task is {task}")).map(|()| true)
    }

    /// Revokes the oldest link of a bucket that has not ended.
    pub fn revoke_link(&mut self, slot: usize) -> Played {
        let name = self.model.names[slot].as_ref();
        let Some(link) =
            self.model.links.iter_mut().find(|link| Some(&link.bucket) == name && link.key.is_some())
        else {
            return Ok(false);
        };
        link.key = None;
        let call = format!("share-links/{}", link.id);
        self.console("DELETE", &call, &Value::Null).map(|_| true)
    }
}
