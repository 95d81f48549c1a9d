//! The steps that save a file of a team folder as programs do, and bring back its earlier version.

use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::Piece;
use crate::model::USERS;
use crate::step::Program;
use crate::world::Played;
use crate::world::World;
use crate::world::call;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::success;

impl World<'_> {
    /// Replaces a file through temporary names. It keeps its links, and its content becomes the newest earlier version.
    pub fn save(&mut self, slot: usize, key: &'static str, piece: Piece, program: Program) -> Played {
        let keeps_versions = |it: &&Bucket| it.settings.kind == BucketKind::Team && it.settings.has_trash;
        let Some(bucket) = self.model.buckets[slot].as_ref().filter(keeps_versions) else { return Ok(false) };
        let Some(old) = bucket.objects.get(key).filter(|old| !old.is_cold).cloned() else { return Ok(false) };
        let (folder, name) = key.split_at(key.rfind('/').map_or(0, |slash| slash + 1));
        let (new, backup) = match program {
            Program::Word => (Some(format!("{folder}~WRD0001.tmp")), Some(format!("{folder}~WRL0002.tmp"))),
            Program::Rsync => (Some(format!("{folder}.{name}.aB3xYz")), None),
            Program::Deleting => (Some(format!("{key}.part")), None),
            Program::Vim => (None, Some(format!("{key}~"))),
        };
        let send = |method, key, to, body: &[u8]| {
            success(self.webdav(method, &bucket.name, key, to, body)).map(drop)
        };
        new.iter().try_for_each(|new| send("PUT", new, None, &piece.bytes()))?;
        backup.iter().try_for_each(|backup| send("MOVE", key, Some(backup), &[]))?;
        if matches!(program, Program::Deleting) {
            send("DELETE", key, None, &[])?;
        }
        match &new {
            Some(new) => send("MOVE", new, Some(key), &[])?,
            None => send("PUT", key, None, &piece.bytes())?,
        }
        backup.iter().try_for_each(|backup| send("DELETE", backup, None, &[]))?;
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
