//! A drain without room on the other volumes, and a removal that is interrupted.

use super::*;
use crate::store::KEY_FILE;
use crate::store::METADATA;

#[tokio::test]
async fn a_drain_needs_room_for_the_part_files_but_not_for_other_files_on_the_disk() {
    let ward = Ward::new(3, 2).await;
    let (volumes, id) = (ward.fixture.store.volumes(), ward.fixture.volumes[2].id());
    let fill_others = || (0..2).for_each(|number| ward.break_volume(number, On::Everything, Fault::Room(0)));
    fill_others();
    assert_eq!(volumes.drain_shortage(id).await.unwrap(), None, "it has no part file");
    ward.faults.repair();
    volumes.check_now().await.unwrap();
    for number in 0..30 {
        ward.put(&number.to_string(), &body(number, 40_000)).await;
    }
    assert_eq!(volumes.drain_shortage(id).await.unwrap(), None);

    fill_others();
    let bytes: u64 = ward.fixture.files_of(2).iter().map(|path| path.metadata().unwrap().len()).sum();
    let reason = volumes.drain_shortage(id).await.unwrap().unwrap();
    let [needed, free] = [bytes, 0].map(crate::config::about_size);
    assert!(reason.contains(&format!("move about {needed},")), "{reason}");
    assert!(reason.contains(&format!("have {free} free")), "{reason}");
    volumes.drain(id, true).await.unwrap();
    assert_eq!(volumes.drain_shortage(id).await.unwrap(), None, "the command can wait for its drain again");
}

#[tokio::test]
async fn a_volume_loses_its_secrets_while_its_removal_can_still_be_repeated() {
    let ward = Ward::new(3, 2).await;
    let (volumes, removed) = (ward.fixture.store.volumes(), &ward.fixture.volumes[2]);
    let key = crate::store::PrivateFile { name: KEY_FILE, text: "00".to_owned().into() };
    crate::sys::disk::create_private_file(&removed.root().join(KEY_FILE), key.text.as_bytes()).unwrap();
    std::fs::create_dir(removed.root().join(METADATA)).unwrap();
    volumes.give_to_new_voters(key);
    volumes.drain(removed.id(), false).await.unwrap();

    // The roster cannot be written, so the removal stops before its last step.
    ward.break_volume(1, On::Changes, Fault::Errno(EIO));
    volumes.remove(removed.id(), false).await.unwrap_err();
    assert_eq!(volumes.list().len(), 3);
    for name in [KEY_FILE, METADATA] {
        assert!(
            !removed.root().join(name).exists() && ward.fixture.volumes[0].root().join(name).exists(),
            "{name}"
        );
    }
    ward.faults.repair();
    volumes.remove(removed.id(), false).await.unwrap();
    assert_eq!(volumes.list().len(), 2);
}
