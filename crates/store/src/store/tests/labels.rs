//! Roles and classes of volumes that an earlier release has stored.

use crate::base::VolumeClass;
use crate::base::VolumeLabel;
use crate::base::VolumeRole;
use crate::local::membership::adopt_labels_of_row;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::VolumeLabels;
use crate::store::fixture::Fixture;
use crate::sys::disk::RealDisk;
use crate::volume::Roster;

#[tokio::test]
async fn the_first_start_moves_the_labels_of_the_row_into_the_roster() {
    let fixture = Fixture::new(3, 1);
    let (volume, label) =
        (fixture.volumes[2].id(), VolumeLabel { role: VolumeRole::Data, class: Some(VolumeClass::Hdd) });
    let mut transaction = Transaction::new();
    transaction.put(keys::volume_labels(), &VolumeLabels(vec![(volume, label)]));
    fixture.meta.commit(transaction).unwrap();

    let fixture = fixture.reopen();
    let newest = || {
        let copies =
            fixture.volumes.iter().filter_map(|volume| Roster::read(&RealDisk, volume.root()).unwrap());
        copies.max_by_key(|roster| roster.revision).unwrap()
    };
    assert_eq!((fixture.store.volumes().label(volume), newest().label(volume)), (label, label));

    fixture.store.volumes().set_labels(vec![(volume, VolumeLabel::default())]).await.unwrap();
    let mut roster = newest();
    assert!(
        !adopt_labels_of_row(&mut roster, &fixture.meta).unwrap(),
        "the row does not undo a later change"
    );
    assert_eq!(roster.label(volume), VolumeLabel::default());
}
