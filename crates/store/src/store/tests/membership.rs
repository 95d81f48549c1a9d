//! Changes of membership: volumes are added, drained, replaced and removed, vanish, return or change places.

use std::path::Path;

use super::*;
use crate::local::membership::METADATA;
use crate::local::membership::secrets::CREDENTIALS_FILE;
use crate::volume::Roster;

#[expect(clippy::disallowed_methods, reason = "an operator moves disks about")]
fn rename(from: &Path, to: &Path) {
    std::fs::rename(from, to).unwrap();
}

fn lose(path: &Path) {
    std::fs::remove_dir_all(path).unwrap();
}

impl Fixture {
    fn root(&self, number: usize) -> PathBuf {
        self.directory.path().join(format!("disk{number}"))
    }

    fn status(&self, number: usize) -> VolumeStatus {
        let id = VolumeId::from_bytes([number as u8; 16]);
        self.store.volumes().list().into_iter().find(|volume| volume.id == id).unwrap()
    }

    async fn look(&self) {
        self.store.volumes().check_now().await.unwrap();
    }

    /// Returns the blobs in the directory of a volume, which can be at any path.
    fn parts_in(&self, root: &Path) -> Vec<BlobId> {
        Volume::open(Arc::new(RealDisk), root).unwrap().list(None, 10_000).unwrap()
    }

    fn roster_in(&self, root: &Path) -> Roster {
        Roster::read(&RealDisk, root).unwrap().unwrap()
    }

    async fn put_many(&self, bucket: &Bucket, prefix: &str, count: usize) {
        for number in 0..count {
            self.put(bucket, &format!("{prefix}{number}"), &body(number as u64, 40_000)).await;
        }
    }
}

#[tokio::test]
async fn a_new_volume_takes_copies_and_is_in_every_roster() {
    let fixture = Fixture::new(2, 2);
    let bucket = fixture.bucket("bucket").await;
    let path = fixture.directory.path().join("new/disk");
    let mut changes = fixture.store.volumes().changes();
    let started = fixture.store.volumes().list()[0].since;
    let id = fixture.store.volumes().add(&path).await.unwrap();
    assert!(changes.has_changed().unwrap());
    let added = fixture.store.volumes().list().into_iter().find(|volume| volume.id == id).unwrap();
    assert!(added.since > started, "it came later than the server started");
    changes.mark_unchanged();
    fixture.put_many(&bucket, "k", 12).await;
    assert!(!fixture.parts_in(&path).is_empty(), "of 12 blobs on three volumes none came to the new one");
    for number in 0..2 {
        let roster = fixture.roster_in(&fixture.root(number));
        assert_eq!(roster.revision, 2);
        assert_eq!(roster.member(id).unwrap().path, path);
    }
    assert_eq!(fixture.roster_in(&path), fixture.roster_in(&fixture.root(0)));
    let status = fixture.store.volumes().list();
    assert_eq!((status.len(), status[2].id, status[2].health), (3, id, VolumeHealth::Healthy));
    for number in 0..12 {
        assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 40_000));
    }
}

#[tokio::test]
async fn unsuitable_directories_are_refused_and_not_changed() {
    let fixture = Fixture::new(2, 2);
    let top = fixture.directory.path();
    std::fs::create_dir_all(top.join("home/thesis")).unwrap();
    let other = VolumeIdentity {
        volume_id: VolumeId::from_bytes([77; 16]),
        deployment_id: DeploymentId::from_bytes([78; 16]),
        created: Timestamp::from_secs(1),
    };
    Volume::format(Arc::new(RealDisk), &top.join("other"), other).unwrap();
    let cases = [
        (top.join("home"), "thesis"),
        (top.join("other"), "already"),
        (fixture.root(1), "is there"),
        (fixture.root(1).join("inside"), "lies within"),
        (top.to_owned(), "lies within it"),
    ];
    for (path, part) in cases {
        let refused = fixture.store.volumes().add(&path).await.unwrap_err();
        assert!(
            matches!(refused, MembershipError::Path { .. }) && refused.to_string().contains(part),
            "{refused}"
        );
    }
    assert!(!fixture.root(1).join("inside").exists());
    assert_eq!(fixture.store.volumes().list().len(), 2);
}

/// If adding a volume failed after the volume was formatted, the same volume can be added again.
#[tokio::test]
async fn an_interrupted_addition_can_be_repeated() {
    let fixture = Fixture::new(1, 1);
    let path = fixture.directory.path().join("new");
    let identity = VolumeIdentity {
        volume_id: VolumeId::from_bytes([77; 16]),
        deployment_id: DeploymentId::from_bytes([9; 16]),
        created: Timestamp::from_secs(1),
    };
    Volume::format(Arc::new(RealDisk), &path, identity).unwrap();
    assert_eq!(fixture.store.volumes().add(&path).await.unwrap(), VolumeId::from_bytes([77; 16]));
}

#[tokio::test]
async fn a_drained_volume_takes_no_copies_and_can_be_removed_when_empty() {
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put_many(&bucket, "old", 9).await;
    let (id, root) = (VolumeId::from_bytes([2; 16]), fixture.root(2));
    let held = fixture.parts_in(&root).len();
    assert!(held > 0);
    let refused = fixture.store.volumes().remove(id, false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Active(_)), "{refused}");
    let refused = fixture.store.volumes().remove(id, true).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Answers(_)), "{refused}");
    fixture.store.volumes().drain(id, false).await.unwrap();
    assert_eq!(fixture.status(2).state, VolumeState::Draining);
    fixture.put_many(&bucket, "new", 9).await;
    assert_eq!(fixture.parts_in(&root).len(), held);
    // Its copies can still be read.
    for number in 0..9 {
        assert!(fixture.get(&bucket, &format!("old{number}")).await.unwrap() == body(number, 40_000));
    }
    assert!(fixture.repairs().is_empty());
    let refused = fixture.store.volumes().remove(id, false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Needed { .. }), "{refused}");
    // Simulate that its copies were moved.
    for blob in fixture.parts_in(&root) {
        let shard = format!("blobs/{:02x}/{blob}", blob.as_bytes()[0]);
        let to = (0..2).map(|number| fixture.root(number).join(&shard)).find(|path| !path.exists()).unwrap();
        rename(&root.join(&shard), &to);
    }
    let key = crate::store::PrivateFile { name: crate::store::KEY_FILE, text: "00".to_owned().into() };
    crate::sys::disk::create_private_file(&root.join(key.name), key.text.as_bytes()).unwrap();
    fixture.store.volumes().give_to_new_voters(key);
    fixture.store.volumes().remove(id, false).await.unwrap();
    for name in [crate::store::KEY_FILE, crate::store::METADATA] {
        assert!(!root.join(name).exists() && fixture.root(0).join(name).exists(), "{name}");
    }
    assert_eq!(fixture.store.volumes().list().len(), 2);
    assert_eq!(fixture.roster_in(&fixture.root(0)).member(id).unwrap().state, VolumeState::Removed);
    let refused = fixture.store.volumes().undrain(id).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Unknown(_)));
}

#[tokio::test]
async fn a_removal_keeps_and_reports_the_only_copy_of_a_key() {
    let fixture = Fixture::new(3, 2);
    let id = VolumeId::from_bytes([2; 16]);
    let files = [0, 1, 2].map(|number| fixture.root(number).join(crate::store::KEY_FILE));
    for (file, key) in files.iter().zip(["00", "01", "02"]) {
        crate::sys::disk::create_private_file(file, key.as_bytes()).unwrap();
    }
    fixture.store.volumes().drain(id, false).await.unwrap();
    let failure = fixture.store.volumes().remove(id, false).await.unwrap_err().to_string();
    assert!(failure.contains("was removed, but") && files.iter().all(|file| file.exists()), "{failure}");
    assert_eq!(fixture.store.volumes().list().len(), 2);
}

#[tokio::test]
async fn a_drain_that_leaves_too_few_volumes_is_refused() {
    let fixture = Fixture::new(2, 2);
    let refused = fixture.store.volumes().drain(VolumeId::from_bytes([1; 16]), false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::TooFewLeft { active: 1, replicas: 2 }), "{refused}");
    assert_eq!(fixture.status(1).state, VolumeState::Active);
    let refused = fixture.store.volumes().drain(VolumeId::from_bytes([50; 16]), false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Unknown(_)));
}

/// If a disk vanishes, its volume is absent and nothing is written to the mount point. When the disk returns,
/// the volume is used again.
#[tokio::test]
async fn a_vanished_volume_is_used_again_when_it_returns() {
    let fixture = Fixture::new(3, 3);
    let bucket = fixture.bucket("bucket").await;
    fixture.put(&bucket, "before", &body(1, LARGE)).await;
    let (root, away) = (fixture.root(1), fixture.directory.path().join("away"));
    rename(&root, &away);
    std::fs::create_dir(&root).unwrap();
    fixture.look().await;
    assert_eq!(fixture.status(1).health, VolumeHealth::Absent);
    assert!(fixture.status(1).reason.unwrap().contains("mounted"));
    fixture.put(&bucket, "meanwhile", &body(2, LARGE)).await;
    assert!(fixture.get(&bucket, "before").await.unwrap() == body(1, LARGE));
    assert_eq!(fixture.repairs().len(), 1, "the copy that is missing is written down");
    fixture.look().await;
    assert_eq!(std::fs::read_dir(&root).unwrap().count(), 0, "something was written below the mount");
    std::fs::remove_dir(&root).unwrap();
    rename(&away, &root);
    let mut changes = fixture.store.volumes().changes();
    fixture.look().await;
    assert_eq!(fixture.status(1).health, VolumeHealth::Healthy);
    assert!(changes.has_changed().unwrap());
    changes.mark_unchanged();
    fixture.put(&bucket, "after", &body(3, LARGE)).await;
    assert_eq!(fixture.parts_in(&root).len(), 2);
}

/// If another directory is at the path of an absent volume, it is not changed.
#[tokio::test]
async fn foreign_and_swapped_disks_are_detected() {
    let fixture = Fixture::new(3, 3);
    let (root, away) = (fixture.root(2), fixture.directory.path().join("away"));
    rename(&root, &away);
    fixture.look().await;
    for (volume, deployment, part) in [(2, 8, "another deployment"), (40, 9, "another volume")] {
        let identity = VolumeIdentity {
            volume_id: VolumeId::from_bytes([volume; 16]),
            deployment_id: DeploymentId::from_bytes([deployment; 16]),
            created: Timestamp::from_secs(1),
        };
        Volume::format(Arc::new(RealDisk), &root, identity).unwrap();
        fixture.look().await;
        let status = fixture.status(2);
        assert_eq!(status.health, VolumeHealth::Absent);
        assert!(status.reason.as_ref().unwrap().contains(part), "{status:?}");
        assert!(!root.join("lock").exists() && !root.join("holdall-roster.json").exists());
        lose(&root);
    }
    // The same if two volumes change places while the server runs.
    rename(&away, &root);
    fixture.look().await;
    assert_eq!(fixture.status(2).health, VolumeHealth::Healthy);
    rename(&root, &away);
    rename(&fixture.root(1), &root);
    rename(&away, &fixture.root(1));
    fixture.look().await;
    assert_eq!(fixture.status(1).health, VolumeHealth::Absent);
    assert_eq!(fixture.status(2).health, VolumeHealth::Absent);
    assert!(fixture.status(2).reason.unwrap().contains("another volume"));
}

#[tokio::test]
async fn a_lost_volume_is_replaced_at_its_own_path() {
    let fixture = Fixture::new(3, 2);
    let bucket = fixture.bucket("bucket").await;
    fixture.put_many(&bucket, "k", 9).await;
    let (old, root) = (VolumeId::from_bytes([2; 16]), fixture.root(2));
    let before: Vec<BlobId> = fixture.parts_in(&root);
    lose(&root);
    fixture.look().await;
    let refused = fixture.store.volumes().remove(old, false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::Silent(_)), "{refused}");
    let new = fixture.store.volumes().replace(old, &root).await.unwrap();
    assert_ne!(new, old);
    // The blobs of the old volume belong to the new one, and no other blob moves.
    let members = fixture.store.local_volumes.members();
    for blob in before {
        assert!(members.order(blob).take(2).any(|slot| slot.id() == new));
    }
    // A majority has the new roster. The next check writes it to the other volumes.
    fixture.look().await;
    let roster = fixture.roster_in(&root);
    assert_eq!(roster.member(old).unwrap().state, VolumeState::Removed);
    assert_eq!(roster.member(new).unwrap().place, old);
    assert_eq!(fixture.store.volumes().list()[2].health, VolumeHealth::Healthy);
    for number in 0..9 {
        assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 40_000));
    }
}

#[tokio::test]
async fn an_unreachable_volume_is_not_replaced_while_a_blob_may_need_it() {
    // The second time, the dead volume has been replaced already, but has not received its copies yet.
    for replaces_dead_first in [false, true] {
        let fixture = Fixture::new(5, 2);
        let (bucket, volumes) = (fixture.bucket("bucket").await, fixture.store.volumes());
        let mut count = 0;
        while !fixture
            .parts_in(&fixture.root(1))
            .iter()
            .any(|blob| fixture.parts_in(&fixture.root(2)).contains(blob))
        {
            fixture.put(&bucket, &format!("k{count}"), &body(count, 40_000)).await;
            count += 1;
        }
        let (dead, loose) = (VolumeId::from_bytes([1; 16]), VolumeId::from_bytes([2; 16]));
        let (unplugged, spare) =
            (fixture.directory.path().join("unplugged"), fixture.directory.path().join("spare"));
        lose(&fixture.root(1));
        fixture.look().await;
        if replaces_dead_first {
            volumes.replace(dead, &fixture.root(1)).await.unwrap();
        }
        rename(&fixture.root(2), &unplugged);
        fixture.look().await;
        let refused = volumes.replace(loose, &spare).await.unwrap_err();
        assert!(refused.to_string().contains("bucket bucket, key") && !spare.exists(), "{refused}");

        rename(&unplugged, &fixture.root(2));
        fixture.look().await;
        if !replaces_dead_first {
            volumes.replace(dead, &spare).await.unwrap();
        }
        for number in 0..count {
            assert!(fixture.get(&bucket, &format!("k{number}")).await.unwrap() == body(number, 40_000));
        }
    }
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
async fn only_force_replaces_the_volume_with_the_last_sound_copy() {
    // The first kind is found by a read of the payload, the second one when the file is opened.
    let kinds: [fn(&mut Vec<u8>); 2] = [|bytes| bytes[100] ^= 1, |bytes| bytes.truncate(100)];
    for damage in kinds {
        let fixture = Fixture::new(3, 3);
        let (bucket, volumes) = (fixture.bucket("bucket").await, fixture.store.volumes());
        fixture.put(&bucket, "key", &body(1, 40_000)).await;
        let files = fixture.files();
        for (_, path) in files.iter().filter(|(volume, _)| *volume != 2) {
            let mut bytes = std::fs::read(path).unwrap();
            damage(&mut bytes);
            std::fs::write(path, bytes).unwrap();
        }
        let (id, root) = (VolumeId::from_bytes([2; 16]), fixture.root(2));
        lose(&root);
        fixture.look().await;
        // The damage is known only after a read. A restart leaves only its row in the repair queue.
        assert!(fixture.read(&fixture.object(&bucket, "key").await.unwrap(), 0..40_000).await.is_err());
        let blob = files[0].1.file_name().unwrap().to_str().unwrap().parse().unwrap();
        assert!(fixture.store.inspection.suspect_blobs.remove(blob));
        let refused = volumes.replace(id, &root).await.unwrap_err();
        assert!(refused.to_string().contains("key \"key\""), "{refused}");
        volumes.replace_by_force(id, root).await.unwrap();
        assert!(!volumes.ids().contains(&id));
    }
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "a volume of an earlier release")]
async fn a_volume_that_missed_the_upgrade_gets_the_format_when_it_returns() {
    let fixture = Fixture::new(3, 3);
    let (root, unplugged) = (fixture.root(2), fixture.root(2).with_extension("unplugged"));
    let identity = |root: &Path| -> serde_json::Value {
        serde_json::from_slice(&std::fs::read(root.join("holdall-volume.json")).unwrap()).unwrap()
    };
    let mut earlier = identity(&root);
    let format = std::mem::replace(&mut earlier["format"], 1.into());
    rename(&root, &unplugged);
    fixture.look().await;
    std::fs::write(unplugged.join("holdall-volume.json"), earlier.to_string()).unwrap();
    rename(&unplugged, &root);
    fixture.look().await;
    assert_eq!(identity(&root)["format"], format);
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "damage from outside")]
async fn a_replaced_volume_returns_with_the_last_sound_files() {
    for parity in [0, 1] {
        let fixture =
            if parity == 0 { Fixture::new(3, 3) } else { Fixture::new(3, 2).with_one_parity_shard() };
        let (bucket, volumes, content) =
            (fixture.bucket("bucket").await, fixture.store.volumes(), body(1, 2 << 20));
        fixture.put(&bucket, "key", &content).await;
        // One copy, or as many shards as a read needs, stay sound. No read has found the damage.
        for (_, _, path) in fixture.part_files().iter().filter(|(volume, ..)| *volume < 2 - parity) {
            let mut bytes = std::fs::read(path).unwrap();
            bytes[100] ^= 1;
            std::fs::write(path, bytes).unwrap();
        }
        let (id, unplugged) = (VolumeId::from_bytes([2; 16]), fixture.directory.path().join("unplugged"));
        // The fixture writes no roster at its start.
        fixture.look().await;
        rename(&fixture.root(2), &unplugged);
        volumes.replace(id, &fixture.root(2)).await.unwrap();
        let object = fixture.object(&bucket, "key").await.unwrap();
        assert!(fixture.read(&object, 0..2 << 20).await.is_err());
        fixture.put_many(&bucket, "later", 2).await;

        let refused = volumes.replace(VolumeId::from_bytes([0; 16]), &unplugged).await.unwrap_err();
        assert!(refused.to_string().contains("volume add"), "{refused}");
        std::fs::write(unplugged.join(CREDENTIALS_FILE), "outdated").unwrap();
        assert_eq!(volumes.add(&unplugged).await.unwrap(), id);
        assert!(!unplugged.join(CREDENTIALS_FILE).exists() && !unplugged.join(METADATA).exists());
        assert!(fixture.get(&bucket, "key").await.unwrap() == content, "parity {parity}");
        let roster = fixture.roster_in(&fixture.root(0));
        let member = roster.member(id).unwrap();
        assert_eq!((member.state, member.metadata, &member.path), (VolumeState::Active, false, &unplugged));
        assert!(volumes.add(&unplugged).await.is_err(), "it is a member already");
    }
}

#[tokio::test]
async fn a_volume_that_has_just_vanished_is_replaced_or_removed_at_once() {
    let fixture = Fixture::new(4, 2);
    let id = |number| VolumeId::from_bytes([number; 16]);
    lose(&fixture.root(3));
    fixture.store.volumes().replace(id(3), &fixture.directory.path().join("new")).await.unwrap();
    lose(&fixture.root(2));
    fixture.store.volumes().remove(id(2), true).await.unwrap();
    let left = fixture.store.volumes().ids();
    assert!(!left.contains(&id(2)) && !left.contains(&id(3)), "{left:?}");
}

#[tokio::test]
async fn replacing_a_present_volume_drains_it() {
    let fixture = Fixture::new(3, 2);
    let old = VolumeId::from_bytes([2; 16]);
    let refused = fixture.store.volumes().replace(old, &fixture.root(2)).await.unwrap_err();
    assert!(refused.to_string().contains("is there"), "{refused}");
    let new = fixture.store.volumes().replace(old, &fixture.directory.path().join("new")).await.unwrap();
    assert_eq!(fixture.status(2).state, VolumeState::Draining);
    assert_eq!(fixture.store.volumes().list()[3].id, new);
    fixture.store.volumes().undrain(old).await.unwrap();
    // Both volumes have points on the hash ring now.
    let members = fixture.store.local_volumes.members();
    assert_eq!(members.order(BlobId::from_bytes([1; 16])).count(), 4);
}

#[tokio::test]
async fn an_absent_volume_can_be_removed_by_force() {
    let fixture = Fixture::new(3, 2);
    let id = VolumeId::from_bytes([2; 16]);
    let away = fixture.directory.path().join("away");
    // The fixture writes no roster at its start.
    fixture.look().await;
    rename(&fixture.root(2), &away);
    fixture.look().await;
    fixture.store.volumes().remove(id, true).await.unwrap();
    rename(&away, &fixture.root(2));
    fixture.look().await;
    assert_eq!(fixture.store.volumes().ids().len(), 2, "it came back on its own");
    let newer = Roster { revision: 100, ..fixture.roster_in(&fixture.root(0)) };
    assert_eq!(fixture.store.volumes().add(&fixture.root(2)).await.unwrap(), id);

    // A disk that was used without the others does not return.
    rename(&fixture.root(2), &away);
    let refused = fixture.store.volumes().add(&away).await.unwrap_err();
    assert!(refused.to_string().contains("mount it there"), "{refused}");
    fixture.store.volumes().remove(id, true).await.unwrap();
    Volume::open(Arc::new(RealDisk), &away).unwrap().advance_roster(&newer).unwrap();
    let refused = fixture.store.volumes().add(&away).await.unwrap_err();
    assert!(refused.to_string().contains("without the others"), "{refused}");
}

/// Half of the volumes are no majority: the change is refused, and is also absent after a restart.
#[tokio::test]
async fn a_change_without_a_majority_is_refused() {
    let fixture = Fixture::new(4, 2);
    for number in 2..4 {
        rename(&fixture.root(number), &fixture.directory.path().join(format!("away{number}")));
    }
    fixture.look().await;
    let refused = fixture.store.volumes().drain(VolumeId::from_bytes([1; 16]), false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::TooFew { acks: 2, members: 4, needed: 3 }), "{refused}");
    assert_eq!(fixture.status(1).state, VolumeState::Active);
    let roster = fixture.roster_in(&fixture.root(0));
    assert!(roster.belonging().all(|member| member.state == VolumeState::Active), "{roster:?}");
    for number in 2..4 {
        rename(&fixture.directory.path().join(format!("away{number}")), &fixture.root(number));
    }
    fixture.look().await;
    fixture.store.volumes().drain(VolumeId::from_bytes([1; 16]), false).await.unwrap();
    // The change returns when a majority has it. The last volume follows.
    let revision = fixture.store.local_volumes.members().roster().revision;
    let is_everywhere = || (0..4).all(|number| fixture.roster_in(&fixture.root(number)).revision == revision);
    let written = async {
        while !is_everywhere() {
            crate::sys::timer::sleep(std::time::Duration::from_millis(1)).await;
        }
    };
    crate::sys::timer::timeout(std::time::Duration::from_secs(10), written).await.unwrap();
}

/// If the operator has not set the number of copies, it follows the number of volumes. A volume that is
/// absent for long gets no new copies until it returns.
#[tokio::test]
async fn the_number_of_copies_follows_the_number_of_volumes() {
    let Fixture { store, volumes, meta, directory, .. } = Fixture::new(1, 1);
    drop(store);
    let metrics = Arc::new(Metrics::new().unwrap());
    let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
    let out_after = std::time::Duration::ZERO;
    let found = DiscoveredVolumes { is_fixed: false, out_after, ..DiscoveredVolumes::from(volumes.clone()) };
    let store = Arc::new(Store::on_volumes(meta.clone(), found, machine, settings(3)).unwrap());
    let fixture = Fixture { store, volumes, meta, directory, replicas: 3 };
    for number in 1..5 {
        assert_eq!(fixture.store.local_volumes.members().replicas(), number.min(3));
        fixture.store.volumes().add(&fixture.root(number)).await.unwrap();
    }
    let bucket = fixture.bucket("bucket").await;
    rename(&fixture.root(4), &fixture.directory.path().join("away"));
    fixture.look().await;
    assert!(fixture.store.volumes().list()[4].is_out);
    fixture.put_many(&bucket, "k", 20).await;
    assert!(fixture.repairs().is_empty(), "the others are its home now");
    assert_eq!(fixture.store.local_volumes.members().order(BlobId::from_bytes([1; 16])).count(), 4);
    rename(&fixture.directory.path().join("away"), &fixture.root(4));
    fixture.look().await;
    assert!(!fixture.store.volumes().list()[4].is_out);
    assert_eq!(fixture.store.local_volumes.members().order(BlobId::from_bytes([1; 16])).count(), 5);
}

/// If the number of copies follows the number of volumes, a drain that would lower it needs `force`.
#[tokio::test]
async fn a_drain_that_leaves_fewer_copies_is_refused_without_force() {
    let Fixture { store, volumes, meta, directory, .. } = Fixture::new(4, 1);
    drop(store);
    let metrics = Arc::new(Metrics::new().unwrap());
    let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
    let found = DiscoveredVolumes { is_fixed: false, ..DiscoveredVolumes::from(volumes.clone()) };
    let store = Arc::new(Store::on_volumes(meta.clone(), found, machine, settings(3)).unwrap());
    let fixture = Fixture { store, volumes, meta, directory, replicas: 3 };
    let ids = fixture.store.volumes().ids();
    let copies = || fixture.store.local_volumes.members().replicas();
    fixture.store.volumes().drain(ids[3], false).await.unwrap();
    assert_eq!(copies(), 3);
    let refused = fixture.store.volumes().drain(ids[2], false).await.unwrap_err();
    assert!(matches!(refused, MembershipError::FewerCopies { active: 2, now: 3, then: 2 }), "{refused}");
    assert_eq!((fixture.status(2).state, copies()), (VolumeState::Active, 3));
    // Draining a drained volume again does not lower the number of copies, and neither does removing it.
    fixture.store.volumes().drain(ids[3], false).await.unwrap();
    fixture.store.volumes().remove(ids[3], false).await.unwrap();
    assert_eq!(copies(), 3);
    fixture.store.volumes().drain(ids[2], true).await.unwrap();
    assert_eq!(copies(), 2);
    fixture.store.volumes().undrain(ids[2]).await.unwrap();
    // With another volume, the drain needs no `force`.
    fixture.store.volumes().add(&fixture.directory.path().join("new")).await.unwrap();
    fixture.store.volumes().drain(ids[2], false).await.unwrap();
    assert_eq!(copies(), 3);
}
