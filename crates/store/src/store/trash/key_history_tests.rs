#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::BucketId;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKey;
use crate::store::Object;
use crate::store::fixture::Fixture;

/// Builds a history from words such as `removed:1`, `added:a.tmp`, `purged` and `current:2`. A number names a content and is its
/// size. The entries are one second apart, and `later` adds an hour.
fn history(words: &str) -> KeyHistory {
    let fixture = Fixture::new(1, 1);
    let content = |size: &str| {
        let mut object = fixture.store.objects().new_delete_marker("");
        (object.head.size, object.head.is_delete_marker) = (size.parse().unwrap(), false);
        object.head.modified = Timestamp::default();
        object
    };
    let (mut entries, mut current, mut at) = (Vec::new(), None, Timestamp::default());
    for word in words.split(' ') {
        let (word, value) = word.split_once(':').unwrap_or((word, ""));
        let mut record = fixture.store.objects().new_delete_marker("");
        record.body.user_metadata.extend((!value.is_empty()).then(|| ("from".to_owned(), value.to_owned())));
        let (kind, record) = match word {
            "removed" => (TrashKind::Removed, content(value)),
            "deleted" => (TrashKind::Deleted, content(value)),
            "renamed" => (TrashKind::Renamed, content(value)),
            "added" => (TrashKind::Added, record),
            "purged" => (TrashKind::Purged, record),
            _ => {
                current = (word == "current").then(|| content(value));
                at = at.plus(Duration::from_secs(3600));
                continue;
            }
        };
        at = at.plus(Duration::from_secs(u64::from(kind != TrashKind::Purged)));
        let name = TrashKey {
            bucket: BucketId(1),
            key: "a".to_owned(),
            id: TrashId { at, number: 0, flags: TrashFlags::empty(), kind },
        };
        entries.push(TrashEntry { version: Object { row: name.entry(), revision: 1, record }, name });
    }
    KeyHistory::new(entries, current)
}

/// Returns the contents in the bin, and the earlier versions of the current file.
fn lists(words: &str) -> (Vec<u64>, Vec<u64>) {
    let (history, size) = (history(words), |entry: &TrashEntry| entry.version.record.head.size);
    let versions = history.entries_of(FileAt::Now).into_iter().filter(|entry| entry.is_removal());
    (history.deleted_files().map(size).collect(), versions.filter(|_| history.is_taken()).map(size).collect())
}

#[test]
fn a_file_that_gets_an_old_name_inherits_nothing() {
    assert_eq!(lists("removed:1 deleted:2 removed:3 current:4"), (vec![2], vec![3]));
    assert_eq!(lists("removed:1 deleted:2 added:draft current:3"), (vec![2], vec![]));
    assert_eq!(lists("removed:1 renamed:2 current:3"), (vec![], vec![]));
    assert_eq!(lists("deleted:1 deleted:2"), (vec![2, 1], vec![]));
}

#[test]
fn a_temporary_file_that_takes_a_name_at_once_is_a_save() {
    assert_eq!(lists("removed:1 deleted:2 added:a.tmp current:3"), (vec![], vec![1, 2]));
    assert_eq!(lists("removed:1 deleted:2 later added:a.tmp current:3"), (vec![2], vec![]));
}

#[test]
fn a_restored_file_has_its_versions_again() {
    assert_eq!(lists("removed:1 deleted:2 added current:2"), (vec![], vec![1, 2]));
    assert_eq!(lists("removed:1 deleted:2 removed:3 deleted:4 added current:2"), (vec![4], vec![1, 2]));
}

#[test]
fn a_purge_takes_one_file() {
    assert_eq!(lists("deleted:1 removed:2 deleted:3 purged removed:4 current:5"), (vec![1], vec![4]));
    assert_eq!(lists("removed:1 purged removed:2 current:3"), (vec![], vec![2]));
    assert_eq!(history("removed:1 deleted:2 purged").stages, [TrashStage::Purged; 3]);
    assert_eq!(history("deleted:1 deleted:2 purged removed:3 current:4").last_of_each_file().len(), 2);
}

#[test]
fn a_deletion_of_an_earlier_format_is_in_the_bin() {
    assert_eq!(lists("removed:1 removed:2"), (vec![2], vec![]));
    assert_eq!(lists("removed:1 removed:2 purged"), (vec![], vec![]));
}

#[test]
fn temporary_names_are_those_of_known_programs() {
    for key in
        ["~WRL0002.tmp", "d/lu1a2b.TMP", "notes.txt~", "d/9F3A0C00", ".goutputstream-X1", "a.sb-1f-x/a"]
    {
        assert!(is_temporary(key), "{key}");
    }
    for key in ["Report.docx", "tmp/a", "20260101/a", "~old/a", "a.tmpl", "Contract"] {
        assert!(!is_temporary(key), "{key}");
    }
    for other in ["d/.a.txt.q1w2e3", "d/a.txt.qWerty", "d/sedq1W2e3", "b.tmp"] {
        assert!(is_save(other, "d/a.txt", SAVE_TIME), "{other}");
        assert!(!is_save(other, "d/a.txt", SAVE_TIME * 2), "{other}");
    }
    for other in
        ["d/a.txt.backup", "d/a.txt.Draft1", "d/sediments", "d/b.txt.qWerty", "a.txt.qWerty", "d/.a.txt.ääa1"]
    {
        assert!(!is_save(other, "d/a.txt", SAVE_TIME), "{other}");
    }
}
