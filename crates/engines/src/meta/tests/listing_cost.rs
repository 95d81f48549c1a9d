//! Cost of a page of a listing in a large bucket, measured in key comparisons instead of time. It depends
//! neither on the position of the page nor on the number of keys under a common prefix.
//!
//! `HOLDALL_SCALE=1000000 cargo test --lib -- pages_cost --nocapture` fills each bucket with a million rows.

use rocksdb::perf::PerfContext;
use rocksdb::perf::PerfMetric;
use rocksdb::perf::PerfStatsLevel;
use rocksdb::perf::set_perf_stats;

use super::*;
use crate::meta::ListVersionsQuery;

const FLAT: BucketId = BucketId(10);
const DEEP: BucketId = BucketId(11);
const SHALLOW: BucketId = BucketId(12);
const VERSIONED: BucketId = BucketId(13);

const PAGE: usize = 1000;

fn cost(read: impl FnOnce() -> usize) -> u64 {
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut context = PerfContext::default();
    context.reset();
    let lines = read();
    let comparisons = context.metric(PerfMetric::UserKeyComparisonCount);
    set_perf_stats(PerfStatsLevel::Disable);
    assert!(lines > 0 && comparisons > 0);
    comparisons / lines as u64
}

fn fill(meta: &MetadataStore, rows: impl Iterator<Item = RowKey>) {
    let rows: Vec<RowKey> = rows.collect();
    for rows in rows.chunks(10_000) {
        let mut transaction = Transaction::new();
        rows.iter().for_each(|row| transaction.put(row.clone(), &object(1)));
        meta.commit(transaction).unwrap();
    }
}

fn name(number: usize) -> String {
    format!("key-{number:09}")
}

#[test]
fn pages_cost_the_same_everywhere() {
    let count = std::env::var("HOLDALL_SCALE").map_or(50_000, |count| count.parse().unwrap());
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let under = |bucket, keys: usize| {
        (0..PAGE * keys).map(move |number| keys::current(bucket, &format!("{:04}/{number}", number / keys)))
    };
    fill(&meta, (0..count).map(|number| keys::current(FLAT, &name(number))));
    fill(&meta, under(DEEP, count / PAGE));
    fill(&meta, under(SHALLOW, 2));
    fill(&meta, (0..count / 2).map(|number| keys::current(VERSIONED, &name(number))));
    fill(&meta, (0..count / 2).map(|number| keys::version(VERSIONED, &name(number), VersionId::NULL)));

    let flat = |at: usize| {
        let query = ListQuery { after: Some(name(at)), limit: PAGE, ..ListQuery::default() };
        cost(|| meta.list(FLAT, &query).unwrap().items.len())
    };
    let versions = |at: usize| {
        let query = ListVersionsQuery { key_marker: Some(name(at)), limit: PAGE, ..Default::default() };
        cost(|| meta.read(|reader| reader.list_versions(VERSIONED, &query)).unwrap().items.len())
    };
    let prefixes = |bucket| {
        let query = ListQuery { delimiter: Some("/".to_owned()), limit: PAGE, ..ListQuery::default() };
        cost(|| meta.list(bucket, &query).unwrap().items.len())
    };
    let flat = [0, count / 2, count - PAGE - 1].map(flat);
    let versions = [0, count / 4, count / 2 - PAGE - 1].map(versions);
    let prefixes = [SHALLOW, DEEP].map(prefixes);
    eprintln!(
        "{count} rows, comparisons a line: flat {flat:?}, versions {versions:?}, common prefixes {prefixes:?}"
    );
    for costs in [&flat[..], &versions, &prefixes] {
        assert!(costs.iter().max().unwrap() <= &(2 * costs.iter().min().unwrap() + 8), "{costs:?}");
    }
}

#[test]
fn a_range_is_only_known_to_be_empty_if_memory_proves_it() {
    let directory = tempfile::tempdir().unwrap();
    let meta = open(&directory);
    let is_empty = |prefix| meta.reader().unwrap().is_known_empty(&keys::current(FLAT, prefix));
    let rows = || (0..100).map(|number| keys::current(FLAT, &name(number)));
    fill(&meta, rows());
    assert!(is_empty("other") && !is_empty("key"));

    let mut transaction = Transaction::new();
    rows().take(99).for_each(|row| transaction.delete(row));
    meta.commit(transaction).unwrap();
    assert!(!is_empty("key"), "the last row is behind too many deleted ones");

    let database = database(&meta);
    database.db.flush_cf(database.family(keys::ColumnFamily::Current).unwrap()).unwrap();
    assert!(!is_empty("key-000000099"), "the row is on the disk");
}
