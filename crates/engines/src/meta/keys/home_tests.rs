use super::*;
use crate::base::BlobId;
use crate::base::UploadId;
use crate::meta::keys;
use crate::meta::keys::system;
use crate::meta::keys::trash;

const BUCKET: BucketId = BucketId(0xfedc_ba98_7654_3210);

#[test]
fn a_move_finds_every_row_that_is_routed_by_its_bucket() {
    let upload = UploadId::from_bytes([7; 16]);
    let rows = [
        keys::current(BUCKET, "key"),
        keys::delete_marker(BUCKET, "key"),
        keys::open_upload(BUCKET, "key", &upload),
        keys::ended_upload(BUCKET, "key", &upload),
        keys::upload_charge(BUCKET, &upload),
        keys::files::locks(BUCKET),
        keys::files::shared_path(BUCKET, "key"),
        trash::entries_of(BUCKET, "key"),
        trash::by_time(BUCKET),
        trash::horizon(BUCKET),
    ];
    for row in rows {
        assert_eq!(home_of(&row), RowHome::Bucket(BUCKET), "{}", row.describe());
        let covers = |prefix: &RowKey| prefix.family == row.family && row.bytes.starts_with(&prefix.bytes);
        assert_eq!(prefixes_of(BUCKET).filter(covers).count(), 1, "{}", row.describe());
    }
}

#[test]
fn a_prefix_of_many_buckets_is_read_in_all_databases() {
    let blob = BlobId::from_bytes([1; 16]);
    for prefix in
        [keys::all_open_uploads(), trash::all_by_time(), keys::blobrefs(blob), system(""), system("charge/")]
    {
        assert_eq!(home_of(&prefix), RowHome::SomeBucket, "{}", prefix.describe());
    }
    assert_eq!(home_of(&keys::event_queue(5)), RowHome::Task(None));
    assert_eq!(home_of(&trash::buckets(None)), RowHome::Database(0));
}

#[test]
fn the_key_of_an_event_names_its_database() {
    let mut event = keys::event(5, 6, 7);
    assert_eq!(home_of(&event), RowHome::Database(0));
    event.bytes.push(2);
    assert_eq!((home_of(&event), event.parse()), (RowHome::Database(2), Some(ParsedKey::Event(5, 6, 7))));
}
