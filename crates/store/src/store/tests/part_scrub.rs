//! Scrub and sweep of a part store.

use super::binding::ObservedStore;
use super::binding::bucket;
use super::binding::delete;
use super::binding::put;
use super::binding::start;
use super::shared_mode::read;
use super::shared_mode::reclaim;
use super::shared_mode::stage;
use super::*;
use crate::meta::TestDatabase;
use crate::store::ScrubResult;
use crate::store::Unthrottled;
use crate::sys::timer;

/// Length of an object with several pieces.
const PIECES: usize = 9_000_001;

/// Verifies all parts, a few at a time. Returns the number of sound and of damaged ones.
async fn scrub(store: &Store) -> (usize, usize) {
    let (mut after, mut results) = (None, Vec::new());
    while let blobs @ [.., last] = &store.maintenance().referenced_blob_page(after, 2).await.unwrap()[..] {
        for blob in blobs {
            results.push(store.maintenance().verify_part(*blob, &Unthrottled).await.unwrap().0);
        }
        after = Some(*last);
    }
    let count = |wanted| results.iter().filter(|result| **result == wanted).count();
    (count(ScrubResult::Good), count(ScrubResult::Bad))
}

/// Reads all damaged parts again, and returns the keys that are still damaged.
async fn recheck(store: &Store) -> Vec<String> {
    for row in store.maintenance().repairs(None, 100).await.unwrap() {
        store.maintenance().recheck_part(&row, true, &Unthrottled).await.unwrap();
    }
    let damaged = store.maintenance().damaged_parts(100).await.unwrap();
    assert!(damaged.iter().all(|part| part.bucket == "shared" && part.version.as_deref() == Some("null")));
    assert_eq!(store.maintenance().redundancy().await.unwrap().lost, damaged.len() as u64);
    let mut keys: Vec<String> = damaged.into_iter().map(|part| part.key).collect();
    keys.sort();
    keys
}

async fn sweep(store: &Store) {
    let mut listing = store.maintenance().list_parts().unwrap();
    while let Some(names) = listing.next().await.unwrap() {
        store.maintenance().sweep_parts(names).await.unwrap();
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_scrub_names_every_kind_of_damage_until_it_is_gone() {
    let (database, parts) = (TestDatabase::create("scrubbed"), Arc::<ObservedStore>::default());
    database.run(async {
        let store = start(&database, &parts).await.unwrap();
        let (bucket, mut last_objects) = (bucket(&store).await, Vec::new());
        for key in ["flipped", "no last object", "no piece", "short", "sound"] {
            put(&store, &bucket, key, PIECES).await;
            let is_new = |name: &String| !name.contains('.') && !last_objects.contains(name);
            last_objects.push(parts.part_names().into_iter().find(is_new).unwrap());
        }
        assert_eq!(scrub(&store).await, (5, 0));
        let names = [0, 1, 2, 3]
            .map(|number| format!("{}{}", last_objects[number], if number == 1 { "" } else { ".1" }));
        let mut saved = Vec::new();
        for name in &names {
            saved.push(parts.get(name, None).await.unwrap().unwrap());
            parts.delete(name).await.unwrap();
        }
        let mut flipped = saved[0].to_vec();
        flipped[1_000_000] ^= 1;
        parts.put(&names[0], vec![flipped.into()]).await.unwrap();
        parts.put(&names[3], vec![saved[3].slice(..1000)]).await.unwrap();
        assert_eq!(scrub(&store).await, (1, 4));
        assert_eq!(recheck(&store).await, ["flipped", "no last object", "no piece", "short"]);
        assert_eq!(store.health().engine_health().await.unwrap().problems().len(), 4);

        delete(&store, &bucket, "short").await;
        parts.put(&names[1], vec![saved[1].clone()]).await.unwrap();
        assert_eq!(recheck(&store).await, ["flipped", "no piece"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_sweep_deletes_orphans_after_the_delay_and_nothing_else() {
    let (database, parts) = (TestDatabase::create("swept"), Arc::<ObservedStore>::default());
    database.run(async {
        let store = start(&database, &parts).await.unwrap();
        let bucket = bucket(&store).await;
        put(&store, &bucket, "gone", PIECES).await;
        let backup = parts.part_names();
        let mut saved = Vec::new();
        for name in &backup {
            saved.push(parts.get(name, None).await.unwrap().unwrap());
        }
        delete(&store, &bucket, "gone").await;
        timer::sleep(DELAY * 2).await;
        assert_eq!((reclaim(&store).await, parts.part_names().len()), (0, 0));

        put(&store, &bucket, "kept", PIECES).await;
        let id = "ab".repeat(16);
        for foreign in ["notes.txt".to_owned(), id.to_uppercase(), format!("{id}.01"), format!("other/{id}")]
        {
            parts.put(&foreign, Vec::new()).await.unwrap();
        }
        let kept = parts.part_names();
        for (name, object) in backup.iter().zip(saved) {
            parts.put(name, vec![object]).await.unwrap();
        }
        parts.put(&format!("{id}.40"), Vec::new()).await.unwrap();
        let running = stage(&store, &body(2, PIECES)).await;
        let all = parts.part_names().len();
        sweep(&store).await;
        assert_eq!(parts.part_names().len(), all, "the stray piece waits too");
        drop(running);
        timer::sleep(DELAY * 2).await;
        assert_eq!(reclaim(&store).await, 0);
        sweep(&store).await;
        assert_eq!(parts.part_names(), kept);
        assert!(read(&store, &bucket, "kept").await.is_some());
    });
}
