//! Rows that no API shows, such as work for background jobs, and the kinds of rows that the fixtures have.
//!
//! Jobs of a running server delete these rows, so the database is read while no server runs.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use holdall::meta::ColumnFamily;
use holdall::meta::Durability;
use holdall::meta::MetadataStore;
use holdall::meta::OfflineDatabase;
use holdall::meta::Options;
use holdall::meta::ParsedKey;
use holdall::meta::ReadLevel;
use holdall::meta::ReplicaPlace;
use holdall::meta::Row;
use holdall::meta::Transaction;
use holdall::meta::keys;
use holdall::meta::keys::identity::Kind;
use holdall::meta::records;
use holdall::meta::records::ArchiveDeleteTask;
use holdall::meta::records::ArchiveTask;
use holdall::meta::records::EndedUpload;
use holdall::meta::records::Event;
use holdall::meta::records::LifecycleTask;
use holdall::meta::records::ReclaimTask;
use holdall::meta::records::Record;
use holdall::meta::records::UploadOutcome;
use holdall::sys::clock::SystemClock;
use holdall::sys::metrics::Metrics;

use super::data::Deployment;

/// Events that `tests/fixtures/released/contents.py` causes: type, key, and id of the rule.
const EVENTS: [(&str, &str, &str); 10] = [
    ("s3:ObjectCreated:Put", "in/a.txt", "topic"),
    ("s3:ObjectCreated:Copy", "in/b.txt", "topic"),
    ("s3:ObjectCreated:CompleteMultipartUpload", "in/c.txt", "topic"),
    ("s3:ObjectCreated:Post", "in/d.txt", "topic"),
    ("s3:ObjectTagging:Put", "in/a.txt", "queue"),
    ("s3:ObjectTagging:Delete", "in/a.txt", "queue"),
    ("s3:ObjectAcl:Put", "in/a.txt", "function"),
    ("s3:ObjectRemoved:DeleteMarkerCreated", "in/b.txt", "queue"),
    ("s3:ObjectRemoved:Delete", "in/b.txt", "queue"),
    ("s3:ObjectRestore:Post", "restored", "function"),
];

#[test]
fn hidden_rows_of_644ea6e_are_read() {
    for name in ["one", "three", "killed"] {
        let deployment = Deployment::unpack("644ea6e", name);
        let database = OfflineDatabase::open(&deployment.volume(0).join("meta"), 8 << 20).unwrap();
        let (mut events, mut counts) = (Vec::new(), BTreeMap::new());
        for family in [
            keys::unqueued_events(),
            keys::reclaims(),
            keys::archive_tasks(),
            keys::archive_delete_tasks(),
            keys::ended_uploads(),
            keys::all(ColumnFamily::Due),
        ] {
            let mut rows = database.rows(&family).unwrap();
            while let Some(row) = rows.next_row().unwrap() {
                let kind = match row.parse() {
                    Some(ParsedKey::UnqueuedEvent(..)) => {
                        let event = row.decode::<Event>().unwrap().record;
                        events.push((event.kind.name(), event.key, event.rule));
                        "event"
                    }
                    Some(ParsedKey::EndedUpload(..)) => {
                        match row.decode::<EndedUpload>().unwrap().record.outcome {
                            UploadOutcome::Completed { .. } => "completed upload",
                            UploadOutcome::Aborted => "aborted upload",
                        }
                    }
                    Some(ParsedKey::Reclaim(_)) => row.decode::<ReclaimTask>().map(|_| "reclaim").unwrap(),
                    Some(ParsedKey::Move(..)) => row.decode::<ArchiveTask>().map(|_| "move").unwrap(),
                    Some(ParsedKey::Discard(_)) => {
                        row.decode::<ArchiveDeleteTask>().map(|_| "discard").unwrap()
                    }
                    Some(ParsedKey::Due(..)) => row.decode::<LifecycleTask>().map(|_| "due").unwrap(),
                    other => panic!("{name}: {other:?}"),
                };
                *counts.entry(kind).or_insert(0) += 1;
            }
        }
        let events: Vec<_> =
            events.iter().map(|(kind, key, rule)| (*kind, key.as_str(), rule.as_str())).collect();
        // Only `three` has an archive.
        let expected = if name == "three" { &EVENTS[..] } else { &EVENTS[..EVENTS.len() - 1] };
        assert_eq!(events, expected, "{name}");
        println!("{name}: {counts:?}");
    }
}

/// Kinds of rows outside the column family `identity` that the fixtures of ebf53def on volumes have. Jobs delete
/// the tasks to reclaim, repair and discard at once; `tests/format/main.rs` reads the first two.
const KINDS: [&str; 24] = [
    "Bucket",
    "Current",
    "DeleteMarker",
    "Version",
    "OpenUpload",
    "EndedUpload",
    "Part",
    "Inline",
    "BlobRef",
    "Event",
    "Move",
    "Due",
    "Usage",
    "commit",
    "deployment",
    "epoch",
    "event-target",
    "format",
    "job",
    "master-key",
    "replication-scan",
    "replication-target",
    "roster",
    "usage-history",
];

/// Kinds in the column family `identity` that later versions have added. The fixtures of the next release need them.
const LATER_KINDS: [Kind; 0] = [];

#[test]
fn every_kind_of_row_of_ebf53def_is_read() {
    let mut found = BTreeSet::<String>::new();
    for name in ["one", "three", "killed"] {
        found.extend(all(&Deployment::unpack("ebf53def", name).volume(0)).iter().map(read));
    }
    let identities =
        Kind::ALL.iter().filter(|kind| !LATER_KINDS.contains(kind)).map(|kind| format!("{kind:?}"));
    assert_eq!(found, identities.chain(KINDS.map(str::to_owned)).collect());
}

/// Returns all rows on a volume that no server uses.
pub fn all(volume: &Path) -> Vec<Row> {
    let (database, mut found) = (OfflineDatabase::open(&volume.join("meta"), 8 << 20).unwrap(), Vec::new());
    for family in ColumnFamily::ALL.iter() {
        let mut rows = database.rows(&keys::all(*family)).unwrap();
        found.extend(std::iter::from_fn(|| rows.next_row().unwrap()));
    }
    found
}

/// Changes a system row on volumes that no server uses.
pub fn edit<R: Record>(deployment: &Deployment, name: &str, change: impl FnOnce(&mut R)) {
    let place = |(number, volume): (usize, std::path::PathBuf)| {
        ReplicaPlace::new(number.to_string(), volume.join("meta"))
    };
    let places: Vec<ReplicaPlace> = deployment.volumes().enumerate().map(place).collect();
    let options = Options {
        durability: Durability::Strict,
        cache_bytes: 4 << 20,
        write_buffer_bytes: 4 << 20,
        voters: places.len(),
        open_files: None,
    };
    let meta =
        MetadataStore::open(&places, &options, Arc::new(Metrics::new().unwrap()), &SystemClock).unwrap();
    let row = meta.get::<R>(&keys::system(name), ReadLevel::Any).unwrap();
    let mut record = row.into_option().unwrap().record;
    change(&mut record);
    let mut transaction = Transaction::new();
    transaction.put(keys::system(name), &record);
    meta.commit(transaction).unwrap();
}

fn decode<R: Record>(row: &Row) {
    row.decode::<R>().unwrap();
}

/// Decodes a row, and returns the name of its kind.
pub fn read(row: &Row) -> String {
    let key = row.parse().unwrap_or_else(|| panic!("the key of {row:?} is unknown"));
    match &key {
        ParsedKey::Identity(kind) => return read_identity(row, *kind),
        ParsedKey::System(name) => return read_system(row, name.split('/').next().unwrap()),
        ParsedKey::Bucket(_) => decode::<records::Bucket>(row),
        ParsedKey::Current(..) | ParsedKey::DeleteMarker(..) | ParsedKey::Version(..) => {
            decode::<records::Object>(row)
        }
        ParsedKey::OpenUpload(..) => decode::<records::Upload>(row),
        ParsedKey::EndedUpload(..) => decode::<EndedUpload>(row),
        ParsedKey::Part(..) => decode::<records::Part>(row),
        ParsedKey::Inline(_) => drop(row.inline().unwrap()),
        ParsedKey::BlobRef(..) => decode::<records::Empty>(row),
        ParsedKey::Reclaim(_) => decode::<ReclaimTask>(row),
        ParsedKey::Repair(_) => decode::<records::RepairTask>(row),
        ParsedKey::Event(..) | ParsedKey::UnqueuedEvent(..) => decode::<Event>(row),
        ParsedKey::Move(..) => decode::<ArchiveTask>(row),
        ParsedKey::Discard(_) => decode::<ArchiveDeleteTask>(row),
        ParsedKey::Due(..) => decode::<LifecycleTask>(row),
        ParsedKey::Usage(_) => decode::<records::Usage>(row),
    }
    format!("{key:?}").split('(').next().unwrap().to_owned()
}

fn read_identity(row: &Row, kind: Kind) -> String {
    match kind {
        Kind::Account => decode::<records::Account>(row),
        Kind::AccountName => decode::<records::AccountName>(row),
        Kind::AccessKey => decode::<records::AccessKey>(row),
        Kind::AccessKeyUse => decode::<records::AccessKeyUse>(row),
        Kind::KeyOf | Kind::Member | Kind::Attachment | Kind::ShareLinkOf => decode::<records::Empty>(row),
        Kind::User => decode::<records::User>(row),
        Kind::Group => decode::<records::Group>(row),
        Kind::Role => decode::<records::Role>(row),
        Kind::Policy => decode::<records::ManagedPolicy>(row),
        Kind::OidcProvider => decode::<records::OidcProvider>(row),
        Kind::PublicAccess => decode::<records::AccountPublicAccess>(row),
        Kind::Login => decode::<records::Login>(row),
        Kind::PasswordPolicy => decode::<records::PasswordPolicy>(row),
        Kind::Invitation => decode::<records::Invitation>(row),
        Kind::ShareLink => decode::<records::ShareLink>(row),
        Kind::ShareLinkUse => decode::<records::ShareLinkUse>(row),
    }
    format!("{kind:?}")
}

fn read_system(row: &Row, kind: &str) -> String {
    match kind {
        "commit" => decode::<records::Commit>(row),
        "epoch" => decode::<records::Epoch>(row),
        "deployment" | "format" | "master-key" | "roster" => decode::<records::Cursor>(row),
        "event-target" => decode::<records::AddedEventTarget>(row),
        "job" => decode::<records::Job>(row),
        "replication-scan" => decode::<records::ReplicationScan>(row),
        "replication-target" => decode::<records::ReplicationTarget>(row),
        "usage-history" => decode::<records::UsageHistory>(row),
        other => panic!("the row system/{other} is unknown"),
    }
    kind.to_owned()
}
