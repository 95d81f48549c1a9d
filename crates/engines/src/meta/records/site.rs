//! Sites of replication and their positions, as text in headers.

use std::fmt;
use std::str::FromStr;

use super::DuePass;
use super::SitePosition;

/// Maximum number of sites that a change passes.
pub(crate) const SITES_MAX: usize = 16;

/// Length of the id of a site in hexadecimal digits.
pub const SITE_DIGITS: usize = 16;

/// The text is no list of sites.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("A copy can pass up to {SITES_MAX} sites, whose ids have {SITE_DIGITS} hexadecimal digits")]
pub struct InvalidSites;

/// Reads the ids of sites, with commas between them.
pub fn parse_sites(text: &str) -> Result<Vec<String>, InvalidSites> {
    let sites: Vec<String> = text.splitn(SITES_MAX + 1, ',').map(str::to_owned).collect();
    let is_valid = sites.len() <= SITES_MAX && sites.iter().all(|site| is_site(site));
    if is_valid { Ok(sites) } else { Err(InvalidSites) }
}

fn is_site(text: &str) -> bool {
    text.len() == SITE_DIGITS && text.bytes().all(|digit| digit.is_ascii_hexdigit())
}

impl SitePosition {
    /// Returns the pass that a source must make when its target, which was at this position, is at `now`. Returns `None`
    /// if the target has all that it had.
    pub fn pass_after(&self, now: &Self) -> Option<DuePass> {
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
    pub fn followed_by(self, now: Self) -> Self {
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
