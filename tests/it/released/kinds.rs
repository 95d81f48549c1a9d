//! The fixtures of a release have every kind of row that its `docs/internals/format.md` describes.
//!
//! The keys and the public records are decoded here. The other tests let a server use the rows.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use holdall::meta::ColumnFamily;
use holdall::meta::ParsedKey;
use holdall::meta::Row;
use holdall::meta::keys;
use holdall::meta::records::Event;
use holdall::meta::records::Object;

use super::data::fixtures;
use super::rows;

/// System rows of 803f7a82. `*` stands for any text without a slash, and at the end for any text.
const SYSTEM_ROWS: &str = "
    app-grant/* awaited/* backup/plan/* backup/unfinished bucket-index/owner/* bucket-index/configurations/*
    bucket-index/notifications/* bucket-index-complete bucket-map changed/* charge/* commit credential/invitation/*
    credential/key/* credential/link/* credential/root daily-totals decision/* deployment epoch event-delivery/*
    event-lost/* event-refused/* event-target/* external/* file-locks/* file-task/* files-upgraded format imported/*
    job/* job-request/* lease/*/* lease/* listeners/* location/* mark-request master-key migration/incoming
    migration/moved migration/moving move-log/* part-store people/*/app-passwords/* people/*/email/*
    people/*/profile/* people/*/sessions/* principals/* recode/* replication-scan/* replication-state/*
    replication-target/* restore/* roster sequencer server/* share/* shared-path/* site/progress site/request site/role
    sync/history sync/mark/* sync/moved/* sync/restored/* sync/told/* trash/bucket/* trash/default trash/horizon/*
    trash/total usage-history/account/* usage-history/all usage-history/bucket/* volume-labels";

/// Rows of 803f7a82 in the other column families. It reads events without a queue, but writes none; 644ea6e has them.
const OTHER_ROWS: &str = "
    Bucket Current DeleteMarker Version OpenUpload EndedUpload Part Inline BlobRef Reclaim Repair Event Move Discard Due
    Usage StandbyChange TrashEntry TrashExpiry TrashUsage
    Account AccountName AccessKey AccessKeyUse KeyOf User Group Member Role Policy Attachment OidcProvider PublicAccess
    Login PasswordPolicy Invitation ShareLink ShareLinkUse ShareLinkOf";

/// Returns the first of [`SYSTEM_ROWS`] that matches the name of a row.
fn system_kind(name: &str) -> String {
    let matches = |kind: &&str| {
        let mut parts = name.splitn(kind.split('/').count(), '/');
        kind.split('/').all(|wanted| parts.next().is_some_and(|part| wanted == "*" || wanted == part))
    };
    let kind = SYSTEM_ROWS.split_whitespace().find(matches);
    kind.unwrap_or_else(|| panic!("the row system/{name} is of no known kind")).to_owned()
}

/// Returns the kind of a row on a volume.
fn kind_of(row: &Row) -> String {
    let kind = match (row.key.family(), row.parse()) {
        (_, Some(ParsedKey::System(name))) => return system_kind(&name),
        // The library does not parse the keys of the trash.
        (ColumnFamily::Version, None) => row.decode::<Object>().map(|_| "TrashEntry").unwrap(),
        (ColumnFamily::Outbox, None) => "TrashExpiry",
        (_, Some(ParsedKey::Event(queue, ..))) if queue == keys::event_queue_of("holdall:standby") => {
            row.decode::<Event>().map(|_| "StandbyChange").unwrap()
        }
        _ => return rows::read(row),
    };
    kind.to_owned()
}

/// Returns the kinds of the rows on a volume.
fn kinds_on(volume: &Path) -> BTreeSet<String> {
    let rows = rows::all(volume);
    let mut kinds: BTreeSet<String> = rows.iter().map(kind_of).collect();
    let counters = rows.iter().filter_map(|row| match row.parse() {
        Some(ParsedKey::Usage(bucket)) => Some(bucket.0),
        _ => None,
    });
    // The counters of a trash have the inverted id of their bucket.
    let counters: BTreeSet<u64> = counters.collect();
    kinds.extend(counters.iter().any(|id| counters.contains(&!id)).then(|| "TrashUsage".to_owned()));
    kinds
}

/// Returns the kinds of the system rows in a dump of PostgreSQL, which has a line for each row.
fn kinds_in(dump: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(dump).unwrap();
    let inserts = text.split(";\n").filter_map(|sql| sql.split_once("INSERT INTO holdall.system VALUES"));
    let keys = inserts.flat_map(|(_, rows)| rows.split("('\\x").skip(1));
    let name = |row: &str| String::from_utf8(hex::decode(row.split_once('\'').unwrap().0).unwrap()).unwrap();
    keys.map(|row| system_kind(&name(row))).collect()
}

#[test]
fn every_kind_of_row_of_803f7a82_is_in_a_fixture() {
    let mut found = BTreeSet::<String>::new();
    let files = std::fs::read_dir(fixtures().join("803f7a82")).unwrap().map(|file| file.unwrap().path());
    for archive in files.filter(|file| file.extension().is_some_and(|extension| extension == "gz")) {
        let directory = tempfile::tempdir().unwrap();
        let status = Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(directory.path()).status();
        assert!(status.unwrap().success(), "tar does not unpack {}", archive.display());
        for file in std::fs::read_dir(directory.path()).unwrap().map(|file| file.unwrap().path()) {
            if file.ends_with("0") {
                found.extend(kinds_on(&file));
            } else if file.extension().is_some_and(|extension| extension == "sql") {
                found.extend(kinds_in(&file));
            }
        }
    }
    let kinds = SYSTEM_ROWS.split_whitespace().chain(OTHER_ROWS.split_whitespace());
    let kinds: BTreeSet<String> = kinds.map(str::to_owned).collect();
    let (missing, unknown) =
        (Vec::from_iter(kinds.difference(&found)), Vec::from_iter(found.difference(&kinds)));
    assert!(missing.is_empty() && unknown.is_empty(), "in no fixture: {missing:?}; not listed: {unknown:?}");
}
