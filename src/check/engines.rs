//! The check in shared mode: compares the tables, reads every referenced part and counts the orphans. Servers may run meanwhile, and the database may be
//! a copy.

use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream;
use serde::Serialize;

use super::ProgressReporter;
use crate::server::Error;
use crate::server::engines;
use holdall_core::config::Loaded;
use holdall_store::store;
use holdall_store::store::DamagedPart;
use holdall_store::store::PartVerdict;
use holdall_store::store::RowFindings;
use holdall_store::store::Store;
use holdall_store::store::Throttle;

/// References read at once, and parts that are read in parallel.
const BATCH: usize = 1000;
const PARALLEL: usize = 16;

/// Result of a check of shared engines.
#[derive(Debug, Default, Serialize)]
pub(crate) struct SharedReport {
    /// Reason why a server would refuse this database together with this part store.
    pub(crate) refusal: Option<String>,
    /// `true` if that reason is a migration or a restore that has not finished.
    #[serde(skip)]
    is_unfinished: bool,
    /// Rows that contradict others.
    pub(crate) rows: RowFindings,
    /// Number of parts that are sound, and their bytes.
    pub(crate) sound_parts: u64,
    pub(crate) bytes: u64,
    /// Number of parts that are missing or damaged.
    pub(crate) damaged_parts: u64,
    /// The objects of the first of them.
    pub(crate) damaged: Vec<DamagedPart>,
    /// Number of parts for which the part store gave an error, and the first errors.
    pub(crate) unread_parts: u64,
    pub(crate) unread: Vec<String>,
    /// Number of complete parts that no row knows. `None` if the part store cannot be listed.
    pub(crate) orphans: Option<u64>,
    /// Reason why the part store cannot be listed.
    pub(crate) listing_error: Option<String>,
}

impl SharedReport {
    /// Returns whether every object can be read. Orphans only cost space.
    pub(crate) const fn is_clean(&self) -> bool {
        !self.is_unfinished && self.rows.count == 0 && self.damaged_parts == 0 && self.unread_parts == 0
    }
}

/// Passes the bytes that were read to the progress.
struct CheckProgress<'a>(&'a dyn ProgressReporter);

impl Throttle for CheckProgress<'_> {
    async fn spent(&self, bytes: u64, _took: Duration) {
        self.0.read(bytes);
    }
}

/// Checks the shared engines of the configuration. Blocks the thread.
///
/// # Errors
/// An engine does not answer, or has no data of this deployment.
pub(crate) fn run(
    loaded: &Loaded,
    examples_max: usize,
    progress: &dyn ProgressReporter,
) -> Result<SharedReport, Error> {
    let engines = engines::inspect(loaded)?;
    if !engines.has_deployment {
        return Err(Error::Other("the database is empty: is this the right database?".to_owned()));
    }
    let mut report = SharedReport {
        refusal: engines.mismatch,
        is_unfinished: engines.is_unfinished,
        ..SharedReport::default()
    };
    crate::server::runtime()?.block_on(async {
        progress.stage("rows", 1);
        // The copies of a move would look like rows without their objects.
        let at_rest = async || match engines.store.engines().several_databases() {
            Some(databases) => {
                let version = databases.check_at_rest().await?;
                databases.check_same_map().await.map(|()| version)
            }
            None => Ok(0),
        };
        let before = at_rest().await?;
        report.rows = engines.store.maintenance().check_rows(examples_max).await?;
        engines.store.maintenance().check_empty_tables(&mut report.rows).await?;
        if at_rest().await? != before {
            return Err(Error::Other("buckets have moved during the check; run it again".to_owned()));
        }
        verify_parts(&engines.store, &mut report, examples_max, progress).await?;
        progress.stage("orphans", 1);
        match count_orphans(&engines.store).await {
            Ok(orphans) => report.orphans = Some(orphans),
            Err(error) => report.listing_error = Some(error.to_string()),
        }
        Ok(report)
    })
}

async fn verify_parts(
    store: &Store,
    report: &mut SharedReport,
    examples_max: usize,
    progress: &dyn ProgressReporter,
) -> Result<(), store::Error> {
    // Ids are random, so their first byte shows the progress.
    progress.stage("parts", 256);
    let (maintenance, throttle) = (store.maintenance(), CheckProgress(progress));
    let (mut after, mut done, mut examples) = (None, 0, Vec::new());
    loop {
        let blobs = maintenance.referenced_blob_page(after, BATCH).await?;
        let Some(last) = blobs.last().copied() else { break };
        let read = async |blob| (blob, maintenance.read_part(blob, &throttle).await);
        let mut verdicts = stream::iter(blobs).map(read).buffered(PARALLEL);
        while let Some((blob, verdict)) = verdicts.next().await {
            match verdict? {
                PartVerdict::Sound(bytes) => {
                    (report.sound_parts, report.bytes) = (report.sound_parts + 1, report.bytes + bytes)
                }
                PartVerdict::Damaged(_) => {
                    report.damaged_parts += 1;
                    examples.extend((examples.len() < examples_max).then_some(blob));
                }
                PartVerdict::Unread(why) => {
                    report.unread_parts += 1;
                    report
                        .unread
                        .extend((report.unread.len() < examples_max).then(|| format!("{blob}: {why}")));
                }
                PartVerdict::Deleted => {}
            }
        }
        let reached = u64::from(last.as_bytes()[0]);
        progress.advance(reached - done);
        (after, done) = (Some(last), reached);
    }
    report.damaged = maintenance.owners_of(&examples).await?;
    Ok(())
}

async fn count_orphans(store: &Store) -> Result<u64, store::Error> {
    let Some(mut listing) = store.maintenance().list_parts() else { return Ok(0) };
    let mut count = 0;
    while let Some(names) = listing.next().await? {
        let orphans = store.maintenance().orphans_among(names).await?;
        count += orphans.iter().filter(|orphan| orphan.has_last_object()).count() as u64;
    }
    Ok(count)
}
