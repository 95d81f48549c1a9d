//! Buckets and settings that only this server has. An import lists them, and removes them with `--delete`.
//!
//! A whole bucket goes only if an import of all buckets has brought it from the same source. Otherwise a second source, or a move
//! bucket by bucket that frees the space on the source, would delete data that exists nowhere else. Likewise, a setting goes
//! only if an earlier import has found it at the source.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use actix_rt::SystemRunner;

use super::Sides;
use super::buckets::set_quota;
use super::print_list;
use crate::cli::remote::AdminClient;
use crate::cli::terminal::say;
use crate::import::copy::Copier;
use crate::import::minio_deployment::MinioDeployment;
use crate::import::pass::Progress;
use crate::import::server::Request;
use crate::import::server::RequestError;
use crate::import::server::persist;
use crate::import::source::SourceBucket;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::import::BucketSource;
use holdall_front::api::admin::wire::Bucket;

/// Name of the quota among the settings.
const QUOTA: &str = "quota";

/// Buckets and settings that only this server has.
#[derive(Default)]
pub(super) struct Leftovers {
    /// Name of the source, which the imported buckets get. `None` if single buckets are imported.
    source: Option<String>,
    /// Buckets with their settings that can be removed.
    settings: Vec<(String, &'static str)>,
    /// The settings of each bucket that come from its source.
    imported: BTreeMap<String, BTreeSet<String>>,
    /// Buckets that the source has deleted.
    buckets: Vec<String>,
    /// Buckets and settings that stay in any case, one line each.
    staying: Vec<String>,
}

impl Leftovers {
    pub(super) fn new(sides: &Sides, deployment: Option<&MinioDeployment>) -> Self {
        let id = deployment.map(|deployment| deployment.id.clone()).filter(|id| !id.is_empty());
        let name = id.unwrap_or_else(|| sides.source.concat().trim_end_matches('/').to_owned());
        Self { source: sides.buckets.is_empty().then_some(name), ..Self::default() }
    }

    /// Finds the settings that buckets of both sides have only here.
    pub(super) fn find_settings(
        &mut self,
        system: &SystemRunner,
        copier: &Copier,
        buckets: &[SourceBucket],
        admin: &mut AdminClient,
    ) -> anyhow::Result<()> {
        let here = system.block_on(copier.target.bucket_names())?;
        for bucket in buckets {
            let (name, mut imported) = (&bucket.name, bucket.removable_settings());
            imported.extend(bucket.quota.map(|_| QUOTA));
            let mut imported: BTreeSet<String> = imported.into_iter().map(str::to_owned).collect();
            if here.contains(name) {
                let only_here = system.block_on(bucket.only_here(&copier.source, &copier.target))?;
                imported.extend(self.sort_settings(copier, bucket, only_here, admin));
            }
            self.imported.insert(name.clone(), imported);
        }
        Ok(())
    }

    /// Decides which settings of a bucket can be removed, among its quota and those that it has `only_here`. Returns the
    /// settings that still count as brought by earlier imports.
    fn sort_settings(
        &mut self,
        copier: &Copier,
        bucket: &SourceBucket,
        mut only_here: Vec<&'static str>,
        admin: &mut AdminClient,
    ) -> Vec<String> {
        let name = &bucket.name;
        if bucket.quota.is_none() && copier.source.proves_absence(name, QUOTA) {
            match admin.get::<Bucket>(&format!("/admin/v1/buckets/{}", encoded(name))) {
                Ok(here) => only_here.extend(here.quota.bytes.map(|_| QUOTA)),
                Err(error) => self.staying.push(format!("{name}: maybe a quota: {error}")),
            }
        }
        let (mut earlier, reason) = match admin.get::<BucketSource>(&path(name)) {
            Ok(marked) => (marked.settings.unwrap_or_default(), "which no import has recorded".to_owned()),
            Err(error) => (Vec::new(), format!("whose origin is unknown: {error}")),
        };
        // Once both sides lack a setting, the next one here is local.
        earlier.retain(|setting| {
            only_here.contains(&setting.as_str()) || !copier.source.proves_absence(name, setting)
        });
        for setting in only_here {
            if setting != QUOTA && !SourceBucket::is_removable(setting) {
                self.staying.push(format!("{name}: {setting}, which cannot be turned off"));
            } else if earlier.iter().any(|imported| imported == setting) {
                self.settings.push((name.clone(), setting));
            } else {
                self.staying.push(format!("{name}: {setting}, {reason}"));
            }
        }
        earlier
    }

    /// Finds the buckets that only this server has. `at_source` are the names in the list of the source.
    pub(super) fn find_buckets(
        &mut self,
        system: &SystemRunner,
        copier: &Copier,
        at_source: &[String],
        admin: &mut AdminClient,
    ) -> anyhow::Result<()> {
        let here = system.block_on(copier.target.bucket_names())?;
        for name in here.into_iter().filter(|name| !at_source.contains(name)) {
            let reason = match (copier.source.server(), admin.get::<BucketSource>(&path(&name))) {
                (_, Err(error)) => format!("its source is unknown: {error}"),
                (Some(server), Ok(marked)) if marked.source.is_some() && marked.source == self.source => {
                    if system.block_on(server.has_bucket(&name))? {
                        "the source does not show it to this access key".to_owned()
                    } else if at_source.is_empty() {
                        "the source has no bucket at all, so it was probably emptied".to_owned()
                    } else {
                        self.buckets.push(name);
                        continue;
                    }
                }
                _ => "it did not come with an import of all buckets of this server".to_owned(),
            };
            self.staying.push(format!("the bucket {name}: {reason}"));
        }
        Ok(())
    }

    /// Prints what was found.
    pub(super) fn print(&self, deletes: bool) {
        let settings = self.settings.iter().map(|(bucket, setting)| format!("{bucket}: {setting}"));
        let buckets =
            self.buckets.iter().map(|name| format!("the bucket {name}, with its imported versions"));
        let title =
            if deletes { "Only here, and will be deleted:" } else { "Only here; --delete deletes it:" };
        print_list(title, &settings.chain(buckets).collect::<Vec<_>>());
        print_list("Only here, and stays:", &self.staying);
    }

    /// Gives the buckets the name of the source, or takes it from them if single buckets are imported. Also records
    /// which of their settings are imported.
    pub(super) fn mark(&self, copier: &Copier, buckets: &[SourceBucket], admin: &mut AdminClient) {
        let source = self.source.clone().filter(|_| copier.source.proves_deletes());
        let mut set = buckets.iter().map(|bucket| {
            let settings = self.imported.get(&bucket.name).map(|names| names.iter().cloned().collect());
            let mark = BucketSource { source: source.clone(), settings };
            admin.change::<BucketSource>("PUT", &path(&bucket.name), Some(&mark))
        });
        if let Some(error) = set.find_map(Result::err) {
            say!("The source of the buckets cannot be recorded, which a later --delete needs: {error}");
        }
    }

    /// Removes the settings, and returns a sentence for each that is still there.
    pub(super) fn remove_settings(
        &mut self,
        system: &SystemRunner,
        copier: &Copier,
        admin: &mut AdminClient,
    ) -> Vec<String> {
        let mut failures = Vec::new();
        for (bucket, setting) in &self.settings {
            let failure = match *setting {
                QUOTA => set_quota(admin, bucket, None, |_| true),
                _ => {
                    let removed = system.block_on(SourceBucket::remove(bucket, setting, &copier.target));
                    removed.err().map(|error| format!("{bucket}: the removal of {setting}: {error}"))
                }
            };
            if let Some(imported) = self.imported.get_mut(bucket).filter(|_| failure.is_none()) {
                imported.remove(*setting);
            }
            failures.extend(failure);
        }
        failures
    }

    /// Deletes the imported versions of the buckets, and then each bucket that is empty. Returns a sentence for each failure.
    pub(super) async fn remove_buckets(&self, copier: &Copier) -> Result<Vec<String>, RequestError> {
        let progress = Progress::default();
        let mut failures = Vec::new();
        for name in &self.buckets {
            copier.delete_imported(name, &progress).await?;
            match persist(async || copier.target.send(Request::new("DELETE", name, "")).await).await {
                Ok(_) => say!("The source has removed the bucket {name}: deleted."),
                Err(error) if error.has_code("BucketNotEmpty") => {
                    say!(
                        "The source has removed the bucket {name}. It stays with what is locked or was written here."
                    );
                }
                Err(error) => failures.push(format!("{name}: the removal of the bucket: {error}")),
            }
        }
        failures.extend(progress.failures.take().iter().map(|failure| format!("the removal of {failure}")));
        Ok(failures)
    }
}

fn path(bucket: &str) -> String {
    format!("/admin/v1/buckets/{}/import-source", encoded(bucket))
}
