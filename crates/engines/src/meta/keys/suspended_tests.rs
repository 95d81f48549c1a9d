#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::base::Timestamp;
use crate::meta::keys::files;
use crate::meta::keys::trash::TrashFlags;
use crate::meta::keys::trash::TrashKind;
use crate::s3::name::ObjectKey;

#[test]
fn the_key_of_a_suspended_grant_names_its_entry_and_no_object() {
    let at = Timestamp::from_millis(1_800_000_000_000);
    let id = TrashId { at, number: 7, flags: TrashFlags::CHARGED, kind: TrashKind::Deleted };
    for earlier in ["a", "folder/", "-/-", "ä/", &"x".repeat(KEY_BYTES_MAX)] {
        let suspended = key(earlier, id);
        assert!(ObjectKey::new(suspended.as_str()).is_err() && !suspended.ends_with('/'));
        assert_eq!((parse(&suspended), parse(earlier)), (Some((earlier, id)), None));
        let entry = TrashKey { bucket: BucketId(9), key: earlier.to_owned(), id };
        assert_eq!(entry_in(&files::shared_path(BucketId(9), &suspended)), Some(entry));
    }
}
