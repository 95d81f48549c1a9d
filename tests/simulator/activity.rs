//! Checks that the activity of a team folder shows each caller what it may read, and nothing else.

use std::collections::BTreeSet;

use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::USERS;
use crate::model::Validity;
use crate::site::Site;
use crate::world::World;
use crate::world::call;
use crate::world::ensure;
use crate::world::json_of;

/// Changes that a reply has at most.
const SHOWN_MAX: usize = 100;

/// Returns the changes that a client sees for a file or folder. A refusal has none.
fn activity(site: &Site, client: &Client, bucket: &str, key: &str) -> Result<Vec<Value>, String> {
    let console = client.at(site.running().console_address.unwrap());
    let reply = call(&console, "POST", "/-/api/files/details", &json!({ "bucket": bucket, "key": key }));
    ensure(matches!(reply.status, 200 | 403), || {
        format!("the details of /{bucket}/{key} are {}", reply.text())
    })?;
    Ok(json_of(&reply)["activity"].as_array().cloned().unwrap_or_default())
}

impl World<'_> {
    pub fn check_activity(&self, site: &Site, bucket: &Bucket) -> Result<(), String> {
        let (name, is_team) = (&bucket.name, bucket.settings.kind == BucketKind::Team);
        for credential in
            self.model.credentials.iter().filter(|it| is_team && it.validity == Validity::Active)
        {
            let (client, user) = (self.client_of(site, credential), credential.user);
            let is_denied = |key: &str| user == USERS[0] && key.starts_with("other/");
            let may_read = |key: &str| bucket.access_of(user) != Access::None && !is_denied(key);
            for path in [""].into_iter().chain(bucket.objects.keys().copied()) {
                let changes = activity(site, &client, name, path)?;
                let named = changes.iter().flat_map(|change| [&change["key"], &change["from"]]);
                let named: BTreeSet<&str> = named.filter_map(Value::as_str).collect();
                // The model has no markers of folders.
                let is_present = |key: &str| key.ends_with('/') || bucket.objects.contains_key(key);
                let has_history = bucket.access_of(user) == Access::Change;
                let is_discreet = named.iter().all(|key| may_read(key) && (has_history || is_present(key)));
                let mut readable = bucket.objects.keys().filter(|key| key.starts_with(path) && may_read(key));
                let is_complete = changes.len() == SHOWN_MAX || readable.all(|key| named.contains(key));
                let has_authors = changes.iter().all(|it| it["kind"] != "saved" || it["author"].is_object());
                ensure(is_discreet && is_complete && has_authors, || {
                    format!("{user} sees {} in /{name}/{path}", json!(changes))
                })?;
            }
        }
        Ok(())
    }
}
