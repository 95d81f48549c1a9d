#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests")]

use std::sync::Arc;

use super::*;
use crate::base::DATA_FORMAT;
use crate::recovery::backup::target::BackupTarget;
use crate::recovery::backup::tests::open;
use crate::sys::clock::SystemClock;

#[tokio::test]
async fn no_changed_bit_in_one_file_changes_the_description() {
    let folder = tempfile::tempdir().unwrap();
    let target =
        BackupTarget { location: folder.path().to_str().unwrap().to_owned(), ..BackupTarget::default() };
    let files = TargetFiles::new(&target, Arc::new(SystemClock)).unwrap();
    let written =
        RepositoryDescription { format: 14, salt: "0f".repeat(16), key_check: Some("e1".repeat(8)) };
    files.put_description(written.clone()).await.unwrap();
    for name in [DESCRIPTION, SPARE] {
        let path = folder.path().join(name);
        let sound = std::fs::read(&path).unwrap();
        for bit in 0..sound.len() * 8 {
            let mut bytes = sound.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            std::fs::write(&path, &bytes).unwrap();
            let stored = files.description().await.unwrap().unwrap();
            assert_eq!(stored.description.checksum(), written.checksum(), "bit {bit} of {name}");
            // Without the name of that field, the file is one of an earlier release.
            let has_checksum = String::from_utf8_lossy(&bytes).contains("checksum");
            assert!(stored.bad_file == Some(name) || !has_checksum, "bit {bit} of {name}");
        }
        std::fs::write(&path, sound).unwrap();
    }
}

#[tokio::test]
async fn an_encrypted_repository_survives_the_loss_of_either_file() {
    let folder = tempfile::tempdir().unwrap();
    let reopen = async || open(&folder, Some("passphrase")).await;
    reopen().await.unwrap().put("file", "text".to_owned()).await.unwrap();
    for name in [DESCRIPTION, SPARE] {
        std::fs::remove_file(folder.path().join(name)).unwrap();
        let repository = reopen().await.unwrap();
        assert_eq!(repository.bad_description, Some(name));
        assert_eq!(repository.get::<String>("file").await.unwrap(), "text");
        repository.renew_description().await.unwrap();
        assert_eq!(repository.files.description().await.unwrap().unwrap().bad_file, None);
    }
    for name in [DESCRIPTION, SPARE] {
        std::fs::write(folder.path().join(name), "damage").unwrap();
    }
    assert!(matches!(reopen().await, Err(RecoveryError::Damaged { name, .. }) if name == DESCRIPTION));
}

#[tokio::test]
async fn the_format_of_a_target_is_raised_and_a_higher_one_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let (main, spare) = (folder.path().join(DESCRIPTION), folder.path().join(SPARE));
    let files = open(&folder, Some("passphrase")).await.unwrap().files;
    let current = std::fs::read(&main).unwrap();
    let description = files.description().await.unwrap().unwrap().description;

    let released = serde_json::to_vec(&RepositoryDescription { format: 1, ..description.clone() }).unwrap();
    std::fs::write(&main, &released).unwrap();
    std::fs::remove_file(&spare).unwrap();
    let repository = open(&folder, Some("passphrase")).await.unwrap();
    assert_eq!(repository.bad_description, None);
    assert_eq!((std::fs::read(&main).unwrap(), spare.exists()), (released, false), "a restore only reads");
    repository.renew_description().await.unwrap();
    assert_eq!([main, spare].map(|path| std::fs::read(path).unwrap()), [current.clone(), current]);

    files.put_description(RepositoryDescription { format: DATA_FORMAT + 1, ..description }).await.unwrap();
    assert!(matches!(open(&folder, Some("passphrase")).await, Err(RecoveryError::Refused(_))));
}

#[tokio::test]
async fn the_description_of_another_repository_replaces_no_spare() {
    let folder = tempfile::tempdir().unwrap();
    let (files, spare) = (open(&folder, None).await.unwrap().files, folder.path().join(SPARE));
    let own = std::fs::read(&spare).unwrap();
    files
        .put_description(RepositoryDescription { format: 14, salt: "0f".repeat(16), key_check: None })
        .await
        .unwrap();
    std::fs::write(&spare, own).unwrap();
    assert!(matches!(open(&folder, None).await, Err(RecoveryError::Refused(_))));
    std::fs::remove_file(folder.path().join(DESCRIPTION)).unwrap();
    assert_eq!(open(&folder, None).await.unwrap().bad_description, Some(DESCRIPTION));
}
