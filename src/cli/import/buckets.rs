//! The steps of an import that are about buckets, their settings and their objects. A bucket that fails does not stop the others.

use actix_rt::SystemRunner;
use anyhow::bail;

use super::ImportArgs;
use super::Sides;
use super::leftovers::Leftovers;
use super::print_list;
use super::progress;
use super::progress::Totals;
use super::space;
use crate::cli::human;
use crate::cli::remote::AdminClient;
use crate::cli::terminal::say;
use crate::import::copy::Copier;
use crate::import::s3_source::ServerKind;
use crate::import::server::RequestError;
use crate::import::source::SourceBucket;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::wire::Bucket;
use holdall_front::api::admin::wire::Quota;

/// Limits of an import from a server that is neither MinIO nor Holdall.
const OTHER_SERVERS: [&str; 2] = [
    "access control lists of objects are not read",
    "a checksum of parts is lost if the source does not show the sizes of these parts",
];

/// An import of buckets, and what has not arrived so far.
pub(super) struct BucketImport<'a> {
    system: &'a SystemRunner,
    copier: &'a Copier,
    args: &'a ImportArgs,
    totals: Totals,
    leftovers: Leftovers,
    /// Settings that may not arrive. The target decides later.
    doubts: Vec<String>,
    /// Buckets and settings that do not arrive, one sentence each.
    missed: Vec<String>,
}

impl<'a> BucketImport<'a> {
    /// Reads both sides, and prints what the import will do. Only the buckets that can be copied stay in the list. This changes nothing.
    ///
    /// # Errors
    /// A server is away, or the space is not enough.
    pub(super) fn prepare(
        system: &'a SystemRunner,
        copier: &'a Copier,
        args: &'a ImportArgs,
        buckets: &mut Vec<SourceBucket>,
        admin: &mut AdminClient,
    ) -> anyhow::Result<Self> {
        let (totals, leftovers) = (Totals::default(), Leftovers::default());
        let mut import =
            Self { system, copier, args, totals, leftovers, doubts: Vec::new(), missed: Vec::new() };
        let at_source: Vec<String> = buckets.iter().map(|bucket| bucket.name.clone()).collect();
        for mut bucket in std::mem::take(buckets) {
            match system.block_on(import.read(&mut bucket)) {
                Ok(true) => buckets.push(bucket),
                Ok(false) => {}
                Err(error) => import.note(&bucket.name, error)?,
            }
        }
        import.note_losses(buckets);
        say!("{}", import.totals);
        let mut warnings = copier.source.warnings();
        let deployment = copier.source.server().map(|server| system.block_on(server.deployment()));
        let deployment = deployment.transpose().unwrap_or_else(|error| {
            warnings.push(format!("the source does not show its disks: {error}"));
            None
        });
        let deployment = deployment.flatten();
        let (source, endpoint) = (args.sides.source.concat(), args.sides.endpoint(&args.remote)?);
        let space = space::check(admin, import.totals.need, &source, &endpoint, deployment.as_ref());
        print_list("Read this first:", &warnings);
        if !args.ignore_space {
            space?;
        }
        if !args.objects_only {
            import.leftovers = Leftovers::new(&args.sides, deployment.as_ref());
            import.leftovers.find_settings(system, copier, buckets, admin)?;
            if args.sides.buckets.is_empty() {
                import.leftovers.find_buckets(system, copier, &at_source, admin)?;
            }
            import.leftovers.print(args.delete);
        }
        Ok(import)
    }

    /// Counts the versions of a bucket, and looks at its settings. Returns `false` if it cannot be copied.
    async fn read(&mut self, bucket: &mut SourceBucket) -> Result<bool, RequestError> {
        if !bucket.has_valid_name() {
            self.missed.extend(bucket.problems());
            return Ok(false);
        }
        let name = bucket.name.clone();
        if self.args.objects_only && !self.copier.target.has_bucket(&name).await? {
            let reason = "only the source has this bucket, and --objects-only creates none";
            self.missed.push(format!("{name}: {reason}; import it with --bucket {name}"));
            return Ok(false);
        }
        self.missed.extend(find_hidden(self.copier, &self.args.sides, &name).await?);
        let lost = if self.args.allow_emptied { 0 } else { self.copier.lost_if_emptied(&name).await? };
        if lost > 0 {
            self.missed.push(format!(
                "{name}: the source has no object left in it, so an import could hide or delete {} here; --allow-emptied imports it anyway",
                human::count(lost, "object", "objects")
            ));
            return Ok(false);
        }
        self.totals.add(self.copier, &name).await?;
        if !self.args.objects_only {
            self.missed.extend(bucket.reduce_settings(self.copier.source.has_uuids()));
            self.doubts.extend(bucket.problems());
        }
        Ok(true)
    }

    /// Notes what the source could not show, as far as this import needs it.
    fn note_losses(&mut self, buckets: &[SourceBucket]) {
        let source = &self.copier.source;
        let is_needed = |name: &str| match self.args.objects_only {
            // Without this setting, changes of locks are not compared.
            true => source.server().is_some() && !source.proves_absence(name, "object-lock"),
            false => true,
        };
        let is_chosen = |name: &str| name.is_empty() || buckets.iter().any(|bucket| bucket.name == name);
        let losses =
            source.losses().into_iter().filter(|loss| is_chosen(&loss.bucket) && is_needed(&loss.bucket));
        self.missed.extend(losses.map(|loss| loss.text));
    }

    /// Notes an error of one bucket. Only a server that is away ends the import.
    fn note(&mut self, bucket: &str, error: RequestError) -> Result<(), RequestError> {
        if matches!(error, RequestError::Unavailable(_)) {
            return Err(error);
        }
        self.missed.push(format!("{bucket}: {error}"));
        Ok(())
    }

    /// Returns what does not fit, one sentence each.
    pub(super) fn problems(&self) -> Vec<String> {
        let mut problems = [self.missed.as_slice(), &self.doubts].concat();
        if !self.copier.source.lists_tags() {
            problems.extend(OTHER_SERVERS.map(str::to_owned));
        }
        problems
    }

    /// Creates the buckets with the settings that come before their objects. Those that the target refuses leave the list.
    ///
    /// # Errors
    /// The target is away.
    pub(super) fn create(
        &mut self,
        buckets: &mut Vec<SourceBucket>,
        admin: &mut AdminClient,
    ) -> anyhow::Result<()> {
        if self.args.objects_only {
            return Ok(());
        }
        if self.args.delete {
            // An old rule or quota must not act on the objects that come next.
            self.missed.extend(self.leftovers.remove_settings(self.system, self.copier, admin));
        }
        let target = &self.copier.target;
        for bucket in std::mem::take(buckets) {
            let created = self.system.block_on(async {
                let refused = bucket.create(target).await?;
                bucket.enable_locks(target).await.map(|()| refused)
            });
            match created {
                Ok(refused) => self.missed.extend(refused),
                Err(error) => {
                    self.note(&bucket.name, error)?;
                    continue;
                }
            }
            if bucket.quota.is_some() {
                // The lower quota of an earlier run would refuse new objects.
                let is_raised = |old: Option<u64>| old.is_some() && old < bucket.quota;
                self.missed.extend(set_quota(admin, &bucket.name, bucket.quota, is_raised));
            }
            buckets.push(bucket);
        }
        self.leftovers.mark(self.copier, buckets, admin);
        Ok(())
    }

    /// Copies the objects, and then the settings that act on them.
    ///
    /// # Errors
    /// A server is away, or something did not arrive.
    pub(super) fn copy(mut self, buckets: &[SourceBucket], admin: &mut AdminClient) -> anyhow::Result<()> {
        let (system, copier) = (self.system, self.copier);
        let (failed, stopped) = system.block_on(progress::passes(copier, buckets, &self.totals))?;
        self.missed.extend(stopped);
        for bucket in buckets.iter().filter(|_| !self.args.objects_only) {
            let finished = system.block_on(async {
                let refused = bucket.finish(&copier.target).await?;
                bucket.not_copied(&copier.source, &copier.target).await.map(|more| [refused, more].concat())
            });
            match finished {
                Ok(missed) => self.missed.extend(missed),
                Err(error) => self.note(&bucket.name, error)?,
            }
            if bucket.quota.is_some() {
                self.missed.extend(set_quota(admin, &bucket.name, bucket.quota, |old| old != bucket.quota));
            }
        }
        if self.args.delete {
            self.missed.extend(system.block_on(self.leftovers.remove_buckets(copier))?);
        }
        print_list("Did not arrive:", &self.missed);
        if failed > 0 {
            bail!("{} could not be copied", human::count(failed, "version", "versions"));
        }
        if !self.missed.is_empty() {
            bail!("not everything has arrived; see the list above");
        }
        Ok(())
    }
}

/// Searches a bucket of a running MinIO for keys that it does not list. Returns why the search has failed, if it has.
///
/// # Errors
/// The source is away.
pub(super) async fn find_hidden(
    copier: &Copier,
    sides: &Sides,
    bucket: &str,
) -> Result<Option<String>, RequestError> {
    let Some(server) = copier.source.server().filter(|server| server.kind() == ServerKind::Minio) else {
        return Ok(None);
    };
    let reason = match sides.skip_hidden {
        true => "because of --skip-hidden",
        false => match server.find_hidden(bucket).await {
            Ok(0) => return Ok(None),
            Ok(count) => {
                let versions = human::count(count as u64, "version", "versions");
                say!("{bucket}: found {versions} of hidden keys, which MinIO does not list.");
                return Ok(None);
            }
            Err(error) if error.has_status(403) => "because the access key is not allowed admin:InspectData",
            Err(error @ RequestError::Unavailable(_)) => return Err(error),
            Err(error) => {
                return Ok(Some(format!("{bucket}: the search for hidden keys has failed: {error}")));
            }
        },
    };
    server.warn(format!("hidden keys, such as a/b beside a, are not found, {reason}"));
    Ok(None)
}

/// Returns the settings of the source that the buckets here lack or have in another form, one line each.
pub(super) fn different_settings(
    system: &SystemRunner,
    copier: &Copier,
    buckets: &mut [SourceBucket],
    admin: &mut AdminClient,
) -> anyhow::Result<Vec<String>> {
    let (here, mut lines) = (system.block_on(copier.target.bucket_names())?, Vec::new());
    for bucket in buckets.iter_mut().filter(|bucket| here.contains(&bucket.name)) {
        bucket.reduce_settings(copier.source.has_uuids());
        let mut different = system.block_on(bucket.different_settings(&copier.target))?;
        let path = format!("/admin/v1/buckets/{}", encoded(&bucket.name));
        if bucket.quota.is_some() && admin.get::<Bucket>(&path)?.quota.bytes != bucket.quota {
            different.push("quota");
        }
        lines.extend(different.iter().map(|setting| format!("{}: {setting}", bucket.name)));
    }
    Ok(lines)
}

/// Sets the quota on the bytes of a bucket, if `is_wanted` says so for the one that it has. Returns why that has failed, if it has.
pub(super) fn set_quota(
    admin: &mut AdminClient,
    bucket: &str,
    bytes: Option<u64>,
    is_wanted: impl Fn(Option<u64>) -> bool,
) -> Option<String> {
    let path = format!("/admin/v1/buckets/{}", encoded(bucket));
    let set = admin.get::<Bucket>(&path).and_then(|old| match is_wanted(old.quota.bytes) {
        true => admin.change("PUT", &format!("{path}/quota"), Some(&Quota { bytes, ..old.quota })),
        false => Ok(old),
    });
    set.err().map(|error| format!("{bucket}: quota: {error}"))
}
