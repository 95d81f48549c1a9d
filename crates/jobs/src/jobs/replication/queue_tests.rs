#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::meta::keys;

fn window(changes: &[(&str, u64, EventType)]) -> Window {
    let waiting = |(number, (key, version, kind)): (usize, &(&str, u64, EventType))| {
        let event = Event {
            kind: *kind,
            at: Timestamp::default(),
            bucket: "bucket".to_owned(),
            bucket_owner: String::new(),
            region: String::new(),
            key: (*key).to_owned(),
            content: None,
            version: Some(VersionId::new(*version, 0)),
            principal: None,
            address: None,
            request_id: None,
            rule: String::new(),
            receiver: String::new(),
            content_type: None,
            user_metadata: Vec::new(),
            copy: None,
        };
        (keys::event(1, number as u64, 0), event)
    };
    Window { waiting: changes.iter().enumerate().map(waiting).collect() }
}

/// Returns key, version and number of changes that are copied together, and whether the content is copied.
fn taken(window: &mut Window, busy: &mut HashSet<String>) -> Option<(String, u64, usize, bool)> {
    let change = window.next(busy, false, false)?;
    busy.insert(change.event.key.clone());
    let version = change.event.version.unwrap().number();
    Some((change.event.key, version, change.rows.len(), change.has_content))
}

#[test]
fn changes_of_one_version_are_copied_together_and_those_of_a_key_in_order() {
    use EventType::Delete;
    use EventType::Put;
    use EventType::PutTagging;
    let mut window = window(&[
        ("a", 1, Put),
        ("b", 1, PutTagging),
        ("a", 1, PutTagging),
        ("a", 2, Put),
        ("a", 1, PutTagging),
        ("a", 2, Delete),
    ]);
    let mut busy = HashSet::new();
    assert_eq!(taken(&mut window, &mut busy), Some(("a".to_owned(), 1, 2, true)));
    assert_eq!(taken(&mut window, &mut busy), Some(("b".to_owned(), 1, 1, false)));
    assert_eq!(taken(&mut window, &mut busy), None);
    for expected in [(2, 1, true), (1, 1, false), (2, 1, false)] {
        busy.remove("a");
        assert_eq!(taken(&mut window, &mut busy), Some(("a".to_owned(), expected.0, expected.1, expected.2)));
    }
    assert!(window.waiting.is_empty());
}

#[test]
fn changes_with_different_uploads_are_not_joined() {
    let mut window = window(&[("a", 1, EventType::Put); 2]);
    for ((_, event), upload) in window.waiting.iter_mut().zip(["one", "two"]) {
        *event =
            ChangeNotes { upload: Some(upload.to_owned()), ..ChangeNotes::default() }.attach(event.clone());
    }
    for upload in ["one", "two"] {
        assert_eq!(window.next(&HashSet::new(), false, true).unwrap().upload.take().unwrap(), upload);
    }
}
