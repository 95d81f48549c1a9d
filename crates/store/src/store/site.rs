//! A bucket as a site of replication: its id, its position in the history of the metadata, and the sites that a copied
//! change has passed.
//!
//! A change never returns to a site that it has passed, so sites can copy in chains and circles. A source that compares the
//! positions of its target notices when the target was restored from a backup.

use sha2::Digest as _;
use sha2::Sha256;

use super::Error;
use super::Store;
use crate::meta::adoption_of;
use crate::meta::deployment_of;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::Cursor;
use crate::meta::records::Epoch;
use crate::meta::records::SitePosition;
use crate::meta::records::site::SITE_DIGITS;
pub use crate::meta::records::site::parse_sites;

tokio::task_local! {
    /// Sites that the change of the current request has passed.
    static VIA: Vec<String>;
}

/// The facts about this deployment that stay the same while the server runs.
pub(super) struct SiteIdentity {
    deployment: Vec<u8>,
    run: u64,
}

/// Runs a request whose changes have passed these sites.
pub fn coming_via<F: Future>(sites: Vec<String>, request: F) -> impl Future<Output = F::Output> {
    VIA.scope(sites, request)
}

/// Returns the sites that the change of the current request has passed.
pub(super) fn passed_sites() -> Vec<String> {
    VIA.try_with(Clone::clone).unwrap_or_default()
}

impl Store {
    /// Returns the id of a bucket among all deployments. A bucket that is created again has another one.
    #[doc(hidden)]
    pub async fn site(&self, bucket: &records::Bucket) -> Result<String, Error> {
        let digest = Sha256::new()
            .chain_update(&self.site_identity().await?.deployment)
            .chain_update(bucket.created.as_millis().to_be_bytes())
            .chain_update(&bucket.name);
        Ok(hex::encode(&digest.finalize()[..SITE_DIGITS / 2]))
    }

    /// Returns the position of a bucket. It includes all commits that have ended. There is none while the metadata takes no
    /// commits, because this start may not have begun its epoch yet.
    #[doc(hidden)]
    pub async fn site_position(&self, bucket: &records::Bucket) -> Result<Option<SitePosition>, Error> {
        let (site, run) = (self.site(bucket).await?, self.site_identity().await?.run);
        let position = SitePosition { site, run, ..SitePosition::default() };
        if self.is_shared() {
            return Ok(Some(position));
        }
        if self.metadata.has_stopped() {
            return Ok(None);
        }
        let epoch = self.metadata.get::<Epoch>(&SystemRow::Epoch.row()).await?;
        let (epoch, first_commit) = epoch.map_or((0, 0), |row| (row.record.number, row.revision));
        Ok(Some(SitePosition { epoch, first_commit, last_commit: self.metadata.newest_commit(), ..position }))
    }

    /// Returns a number that changes whenever the metadata may have gone back in time.
    pub(crate) async fn run_id(&self) -> Result<u64, Error> {
        Ok(self.site_identity().await?.run)
    }

    async fn site_identity(&self) -> Result<&SiteIdentity, Error> {
        let read = || async {
            let row = self.metadata.get::<Cursor>(&SystemRow::Deployment.row()).await?;
            let mark = row.map(|row| row.record.position).unwrap_or_default();
            let mut random = [0; 8];
            self.entropy.fill(&mut random);
            // Servers refuse a shared database that has gone back in time, until an operator adopts it.
            let run = if self.is_shared() { adoption_of(&mark) } else { u64::from_be_bytes(random) };
            Ok::<_, Error>(SiteIdentity { deployment: deployment_of(&mark).to_vec(), run })
        };
        self.site.identity.get_or_try_init(read).await
    }
}

#[cfg(test)]
#[path = "site_tests.rs"]
mod tests;
