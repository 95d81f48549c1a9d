//! A bucket as a site of replication: its id, its position in the history of the metadata, and the sites that a copied
//! change has passed.
//!
//! A change never returns to a site that it has passed, so sites can copy in chains and circles. A source that compares the
//! positions of its target notices when the target was restored from a backup.

use std::fmt;
use std::str::FromStr;

use sha2::Digest as _;
use sha2::Sha256;

use super::Error;
use super::Store;
use crate::meta::adoption_of;
use crate::meta::deployment_of;
use crate::meta::keys;
use crate::meta::records;
use crate::meta::records::Cursor;
use crate::meta::records::DuePass;
use crate::meta::records::Epoch;
use crate::meta::records::SitePosition;

/// Maximum number of sites that a change passes.
const SITES_MAX: usize = 16;

/// Length of the id of a site in hexadecimal digits.
const SITE_DIGITS: usize = 16;

tokio::task_local! {
    /// Sites that the change of the current request has passed.
    static VIA: Vec<String>;
}

/// The text is no list of sites.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("A copy can pass up to {SITES_MAX} sites, whose ids have {SITE_DIGITS} hexadecimal digits")]
pub(crate) struct InvalidSites;

/// The facts about this deployment that stay the same while the server runs.
pub(super) struct SiteIdentity {
    deployment: Vec<u8>,
    run: u64,
}

/// Reads the ids of sites, with commas between them.
pub(crate) fn parse_sites(text: &str) -> Result<Vec<String>, InvalidSites> {
    let sites: Vec<String> = text.splitn(SITES_MAX + 1, ',').map(str::to_owned).collect();
    let is_valid = sites.len() <= SITES_MAX && sites.iter().all(|site| is_site(site));
    if is_valid { Ok(sites) } else { Err(InvalidSites) }
}

fn is_site(text: &str) -> bool {
    text.len() == SITE_DIGITS && text.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Runs a request whose changes have passed these sites.
pub(crate) fn coming_via<F: Future>(sites: Vec<String>, request: F) -> impl Future<Output = F::Output> {
    VIA.scope(sites, request)
}

/// Returns the sites that the change of the current request has passed.
pub(super) fn passed_sites() -> Vec<String> {
    VIA.try_with(Clone::clone).unwrap_or_default()
}

impl Store {
    /// Returns the id of a bucket among all deployments. A bucket that is created again has another one.
    pub(crate) async fn site(&self, bucket: &records::Bucket) -> Result<String, Error> {
        let digest = Sha256::new()
            .chain_update(&self.site_identity().await?.deployment)
            .chain_update(bucket.created.as_millis().to_be_bytes())
            .chain_update(&bucket.name);
        Ok(hex::encode(&digest.finalize()[..SITE_DIGITS / 2]))
    }

    /// Returns the position of a bucket. It includes all commits that have ended. There is none while the metadata takes no
    /// commits, because this start may not have begun its epoch yet.
    pub(crate) async fn site_position(
        &self,
        bucket: &records::Bucket,
    ) -> Result<Option<SitePosition>, Error> {
        let (site, run) = (self.site(bucket).await?, self.site_identity().await?.run);
        let position = SitePosition { site, run, ..SitePosition::default() };
        if self.is_shared() {
            return Ok(Some(position));
        }
        if self.metadata.has_stopped() {
            return Ok(None);
        }
        let epoch = self.metadata.get::<Epoch>(&keys::system("epoch")).await?;
        let (epoch, first_commit) = epoch.map_or((0, 0), |row| (row.record.number, row.revision));
        Ok(Some(SitePosition { epoch, first_commit, last_commit: self.metadata.newest_commit(), ..position }))
    }

    /// Returns a number that changes whenever the metadata may have gone back in time.
    pub(super) async fn run_id(&self) -> Result<u64, Error> {
        Ok(self.site_identity().await?.run)
    }

    async fn site_identity(&self) -> Result<&SiteIdentity, Error> {
        let read = || async {
            let row = self.metadata.get::<Cursor>(&keys::system("deployment")).await?;
            let mark = row.map(|row| row.record.position).unwrap_or_default();
            let mut random = [0; 8];
            self.entropy.fill(&mut random);
            // Servers refuse a shared database that has gone back in time, until an operator adopts it.
            let run = if self.is_shared() { adoption_of(&mark) } else { u64::from_be_bytes(random) };
            Ok::<_, Error>(SiteIdentity { deployment: deployment_of(&mark).to_vec(), run })
        };
        self.site_identity.get_or_try_init(read).await
    }
}

impl SitePosition {
    /// Returns the pass that a source must make when its target, which was at this position, is at `now`. Returns `None`
    /// if the target has all that it had.
    pub(crate) fn pass_after(&self, now: &Self) -> Option<DuePass> {
        let is_next_start = self.epoch.checked_add(1) == Some(now.epoch);
        // A change between volumes and a shared database keeps the data, but not the numbers of its commits.
        let has_commits = self.epoch > 0 && now.epoch > 0;
        let has_gone_back = now.epoch <= self.epoch || now.first_commit <= self.last_commit;
        match () {
            () if self.site != now.site => Some(DuePass::Repair),
            () if self.run == now.run => None,
            () if has_commits && has_gone_back => Some(DuePass::Repair),
            () if has_commits && is_next_start => None,
            // The source has not seen all starts, and one of them may have followed a restore.
            () => Some(DuePass::Compare),
        }
    }

    /// Returns the later of two positions. Responses of the same run can overtake each other.
    pub(crate) fn followed_by(self, now: Self) -> Self {
        let is_same_run = (&self.site, self.run) == (&now.site, now.run);
        if is_same_run && self.last_commit > now.last_commit { self } else { now }
    }
}

impl fmt::Display for SitePosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { site, run, epoch, first_commit, last_commit } = self;
        write!(f, "{site} {run} {epoch} {first_commit} {last_commit}")
    }
}

impl FromStr for SitePosition {
    type Err = InvalidSites;

    /// A later release can append fields.
    fn from_str(text: &str) -> Result<Self, InvalidSites> {
        let mut fields = text.split(' ');
        let site = fields.next().filter(|site| is_site(site)).ok_or(InvalidSites)?.to_owned();
        let mut next = || fields.next().and_then(|number| number.parse::<u64>().ok()).ok_or(InvalidSites);
        Ok(Self { site, run: next()?, epoch: next()?, first_commit: next()?, last_commit: next()? })
    }
}

#[cfg(test)]
#[path = "site_tests.rs"]
mod tests;
