//! The steps that save a file of a team folder as programs do, and bring back its earlier version.

use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::Piece;
use crate::model::USERS;
use crate::step::Program;
use crate::step::Write;
use crate::world::Played;
use crate::world::World;
use crate::world::call;
use crate::world::elements;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::success;

/// The body of a PROPFIND for the id of a file.
pub const ID_REQUEST: &[u8] =
    br#"<propfind xmlns="DAV:"><prop><id xmlns="http://owncloud.org/ns"/></prop></propfind>"#;

impl Program {
    pub const ALL: [Self; 5] = [Self::Word, Self::Rsync, Self::Vim, Self::DelayedVim, Self::Deleting];

    /// Sends the requests of a save. `request` gets a method, a key, a destination and a body.
    pub fn save(
        self,
        key: &str,
        content: &[u8],
        request: impl Fn(&str, &str, Option<&str>, &[u8]) -> Reply,
    ) -> Result<(), String> {
        let (folder, name) = key.split_at(key.rfind('/').map_or(0, |slash| slash + 1));
        let (new, mut backup) = match self {
            Self::Word => (Some(format!("{folder}~WRD0001.tmp")), Some(format!("{folder}~WRL0002.tmp"))),
            Self::Rsync => (Some(format!("{folder}.{name}.aB3xYz")), None),
            Self::Deleting => (Some(format!("{key}.part")), None),
            Self::Vim | Self::DelayedVim => (None, Some(format!("{key}~"))),
        };
        let send = |method, key: &str, to: Option<&str>, body: &[u8]| {
            success(request(method, key, to, body)).map(drop)
        };
        new.iter().try_for_each(|new| send("PUT", new, None, content))?;
        backup.iter().try_for_each(|backup| send("MOVE", key, Some(backup), &[]))?;
        if matches!(self, Self::Deleting) {
            send("DELETE", key, None, &[])?;
        }
        if let Some(backup) = backup.take_if(|_| matches!(self, Self::DelayedVim)) {
            send("DELETE", &backup, None, &[])?;
        }
        match &new {
            Some(new) => send("MOVE", new, Some(key), &[])?,
            None => send("PUT", key, None, content)?,
        }
        backup.iter().try_for_each(|backup| send("DELETE", backup, None, &[]))
    }
}

impl World<'_> {
    /// Returns the id by which sync clients know a file.
    pub fn file_id(&self, bucket: &str, key: &str) -> Option<String> {
        elements(&self.webdav("PROPFIND", bucket, key, None, ID_REQUEST), "oc:id").pop()
    }

    /// Returns the key that a write to a team folder gives a file, with the id that the file must have or must not have.
    pub fn ids_before(&self, bucket: &Bucket, write: Write) -> Option<(&'static str, Option<String>, bool)> {
        let (Write::Put(to, _) | Write::Copy { to, .. } | Write::Rename { to, .. }) = write else {
            return None;
        };
        let (other, is_same) = match write {
            _ if bucket.settings.kind != BucketKind::Team => return None,
            _ if bucket.objects.contains_key(to) => (to, true),
            Write::Rename { from, .. } => (from, true),
            Write::Copy { from, .. } => (from, false),
            _ => return None,
        };
        Some((to, self.file_id(&bucket.name, other), is_same))
    }

    pub fn check_id(
        &self,
        bucket: &Bucket,
        before: Option<(&str, Option<String>, bool)>,
    ) -> Result<(), String> {
        let Some((key, other, is_same)) = before else { return Ok(()) };
        let id = self.file_id(&bucket.name, key);
        ensure(id.is_some() && (id == other) == is_same, || {
            format!("{key} has the id {id:?} after {other:?}")
        })
    }

    /// Replaces a file through temporary names. It keeps its links, and its content becomes the newest earlier version.
    pub fn save(&mut self, slot: usize, key: &'static str, piece: Piece, program: Program) -> Played {
        let keeps_versions = |it: &&Bucket| it.settings.kind == BucketKind::Team && it.settings.has_trash;
        let Some(bucket) = self.model.buckets[slot].as_ref().filter(keeps_versions) else { return Ok(false) };
        let Some(old) = bucket.objects.get(key).filter(|old| !old.is_cold).cloned() else { return Ok(false) };
        let id = self.file_id(&bucket.name, key);
        program.save(key, &piece.bytes(), |method, key, to, body| {
            self.webdav(method, &bucket.name, key, to, body)
        })?;
        ensure(self.file_id(&bucket.name, key) == id, || format!("{key} has lost its id {id:?}"))?;
        self.set_object(slot, key, piece);
        self.model.buckets[slot].as_mut().unwrap().earlier.insert(key, old);
        self.set_member(slot, USERS[1], Access::Change)?;
        self.newest_version(slot, key).map(|_| true)
    }

    /// Restores the version that the last save of a file has replaced.
    pub fn restore_version(&mut self, slot: usize) -> Played {
        let Some(bucket) = &self.model.buckets[slot] else { return Ok(false) };
        let Some((&key, old)) = bucket.earlier.first_key_value() else { return Ok(false) };
        let Some((member, id)) = self.newest_version(slot, key)? else { return Ok(false) };
        let version = json!({ "bucket": bucket.name, "key": key, "id": id });
        success(self.repeat(|| call(&member, "POST", "/-/api/files/restore-version", &version)))?;
        let mut objects = bucket.objects.clone();
        objects.insert(key, old.clone());
        self.model.replace_objects(slot, objects, None);
        self.note_state(slot);
        Ok(true)
    }

    /// Checks the newest earlier version of a saved file. Returns a member who can restore it, and its id.
    fn newest_version(&self, slot: usize, key: &str) -> Result<Option<(Client, Value)>, String> {
        let bucket = self.model.buckets[slot].as_ref().unwrap();
        let Some(member) = self.member_of(bucket) else { return Ok(None) };
        let file = json!({ "bucket": bucket.name, "key": key });
        let list = json_of(&success(self.repeat(|| call(&member, "POST", "/-/api/files/versions", &file)))?);
        let newest = &list["versions"][0];
        ensure(newest["size"] == bucket.earlier[key].bytes().len(), || {
            format!("the versions of {key} are {list}")
        })?;
        Ok(Some((member, newest["id"].clone())))
    }
}
