//! A migration meets damage, other migrations, and engines that no server would use. It ends with all data, or not at all.

use super::*;
use crate::meta::keys::recovery::unfinished_restore;
use crate::volume::BLOCK_BYTES;

/// Moves some objects to the engines, and returns them with a server there.
async fn in_shared_mode(engines: &Engines) -> (Contents, Store) {
    let old = Fixture::new(1, 1);
    let contents = fill(&old).await;
    old.store.migrate(engines.target()).await.unwrap();
    finish(&mut Migration::default(), &old, async |_| {}).await;
    let shared = engines.open();
    shared.check_shared_engines().await.unwrap();
    (contents, shared)
}

async fn move_back(engines: &Engines, volumes: &Fixture) -> Result<CopiedBack, String> {
    let MigrationTarget { metadata, parts, .. } = engines.target();
    volumes.store.copy_from_shared(metadata, parts).await.map_err(|error| error.to_string())
}

/// Runs `meanwhile` as soon as a migration to these volumes owns the change log, and then continues that migration.
async fn move_back_around(
    engines: &Engines,
    volumes: &Fixture,
    meanwhile: impl Future<Output = ()>,
) -> String {
    let (database, mut moving) = (engines.database.connect(), std::pin::pin!(move_back(engines, volumes)));
    let has_rows = async || volumes.store.buckets().get_by_name("bucket").await.unwrap().is_some();
    tokio::select! {
        moved = &mut moving => panic!("{moved:?}"),
        () = async { while !has_rows().await { tokio::task::yield_now().await } } => {}
    }
    assert!(database.outgoing().await.unwrap().is_some());
    meanwhile.await;
    moving.await.unwrap_err()
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
fn a_part_without_a_sound_copy_moves_and_is_queued_for_repair() {
    let engines = Engines::create("migration_damage");
    engines.database.run(async {
        let old = Fixture::new(2, 2);
        old.put(&*old.bucket("bucket").await, "key", &body(1, LARGE)).await;
        for (number, path) in old.files() {
            let mut bytes = std::fs::read(&path).unwrap();
            bytes[number * BLOCK_BYTES] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }
        old.store.migrate(engines.target()).await.unwrap();
        let mut queued = 0;
        finish(&mut Migration::default(), &old, async |migration| {
            if matches!(migration.phase, Phase::Compare) {
                queued = old.repairs().len();
            }
        })
        .await;
        assert_eq!(queued, 1);
        assert!(read_all(&engines.open()).await["key"] == body(1, LARGE));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_migration_does_not_end_in_an_emptied_part_store() {
    let engines = Engines::create("migration_emptied");
    engines.database.run(async {
        let (old, mut migration) = (Fixture::new(1, 1), Migration::default());
        let contents = fill(&old).await;
        old.store.migrate(engines.target()).await.unwrap();
        while !matches!(migration.phase, Phase::End) {
            migration.step(&old.store, &Unthrottled).await.unwrap();
        }
        engines.storage.0.lock().clear();
        let error = loop {
            match migration.step(&old.store, &Unthrottled).await {
                Ok(progress) => assert!(!progress.is_idle),
                Err(error) => break error.to_string(),
            }
        };
        assert!(error.contains("was emptied"), "{error}");
        assert!(read_all(&old.store).await == contents);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn of_two_migrations_to_volumes_only_the_newer_one_finishes() {
    let engines = Engines::create("migration_twice");
    engines.database.run(async {
        let (contents, shared) = in_shared_mode(&engines).await;
        let (older, newer, database) = (Fixture::new(1, 1), Fixture::new(1, 1), engines.database.connect());
        let take_over = async {
            database.begin_outgoing(b"newer").await.unwrap();
            shared.put_row(SystemRow::BackupBranch.row(), &Cursor { position: vec![1] }).await.unwrap();
            let id = older.store.engines().deployment_id().await.unwrap().unwrap();
            assert_eq!(database.take_changes_of(&id, 100).await.unwrap(), []);
        };
        assert!(move_back_around(&engines, &older, take_over).await.contains("another one has begun"));
        assert!(
            database.take_changes_of(b"newer", 100).await.unwrap().contains(&SystemRow::BackupBranch.row())
        );

        // All fixtures have the same id.
        newer.store.put_row(SystemRow::Deployment.row(), &Cursor { position: vec![0xee; 16] }).await.unwrap();
        move_back(&engines, &newer).await.unwrap();
        assert!(read_all(&newer.store).await == contents);
        assert!(move_back(&engines, &older).await.unwrap_err().contains("has moved to other volumes"));
        assert!(is_unfinished(&older.meta).unwrap());
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_cancelled_migration_to_volumes_leaves_no_change_log_and_can_begin_again() {
    let engines = Engines::create("migration_cancelled");
    engines.database.run(async {
        let (contents, shared) = in_shared_mode(&engines).await;
        let (volumes, database) = (Fixture::new(1, 1), engines.database.connect());
        let cancel = async { database.cancel_outgoing().await.unwrap() };
        assert!(move_back_around(&engines, &volumes, cancel).await.contains("was cancelled"));
        assert!(database.count_changes().await.is_err() && database.outgoing().await.unwrap().is_none());
        shared.put_row(SystemRow::BackupBranch.row(), &Cursor { position: vec![1] }).await.unwrap();
        database.cancel_outgoing().await.unwrap();
        move_back(&engines, &volumes).await.unwrap();
        assert!(read_all(&volumes.store).await == contents);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn neither_an_unfinished_restore_nor_used_volumes_take_part_in_a_migration() {
    let engines = Engines::create("migration_refused");
    engines.database.run(async {
        let (_, shared) = in_shared_mode(&engines).await;
        let (used, marker) = (Fixture::new(1, 1), Cursor { position: b"id".to_vec() });
        used.store.put_row(SystemRow::MasterKey.row(), &marker).await.unwrap();
        assert!(move_back(&engines, &used).await.unwrap_err().contains("use new directories"));

        shared.put_row(unfinished_restore(), &marker).await.unwrap();
        assert!(move_back(&engines, &Fixture::new(1, 1)).await.unwrap_err().contains("has not finished"));
        assert!(shared.engines().inspect_engines("").await.unwrap().unwrap().contains("has not finished"));
        assert!(shared.engines().is_unfinished().await.unwrap());
    });
}
