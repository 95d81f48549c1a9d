//! `holdall import`: moves the data of another server here.

mod buckets;
mod leftovers;
mod progress;
mod rights;
mod space;
mod verify;

use std::io::BufRead as _;
use std::io::IsTerminal as _;
use std::rc::Rc;
use std::sync::Arc;

use actix_rt::SystemRunner;
use anyhow::Context as _;
use anyhow::bail;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::confirmation::DryRunEnd;
use super::job::parse_rate;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::secret::SecretKeyArgs;
use crate::cli::terminal::say;
use crate::import::copy::Copier;
use crate::import::disk_source::DiskSource;
use crate::import::s3_source::S3Source;
use crate::import::server::RequestError;
use crate::import::server::Server;
use crate::import::source::SourceBucket;
use crate::import::sources::Source;
use holdall_core::auth::Secret;
use holdall_core::auth::sign::Credentials;
use holdall_core::client::HttpClient;
use holdall_core::client::S3Endpoint;
use holdall_core::config;
use holdall_core::sys::clock::SystemClock;
use holdall_core::tls::ClientFiles;
use holdall_core::tls::Connector;
use holdall_front::api::admin::wire::Volumes;
use holdall_jobs::jobs::Bandwidth;
use holdall_service::iam::import::entry::ImportStep;

use buckets::BucketImport;
use rights::Rights;

/// Move the data of MinIO or another S3 server here
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    after_help = "\
Copies identities with their secrets, buckets with their settings, and all versions of all objects with
their ids, dates and ETags. First it checks the space, lists what does not fit, and asks. Clients can keep
writing to the old server: passes are repeated until nothing is new. After an interruption, run the same
command again. Without --delete, what is deleted on the old server stays here. The exit code is 1 if
anything did not arrive.

Examples:
  holdall import http://minio:9000 --access-key admin --secret-key-file old.secret
  holdall import http://minio:9000 --access-key admin --secret-key-file old.secret --limit 50MiB
  holdall import verify http://minio:9000 --access-key admin --secret-key-file old.secret
  holdall import /mnt/disk{1...4} --access-key admin        # the old server does not run any more"
)]
pub(super) struct ImportArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    sides: Sides,
    /// Maximum number of bytes per second that are copied, such as 50MiB
    #[arg(long, value_name = "RATE", value_parser = parse_rate, default_value = "unlimited")]
    limit: u64,
    /// Copy objects only. Use this after the switch: identities and settings have changed here since
    #[arg(long)]
    objects_only: bool,
    /// Delete imported versions and identities here that were deleted on the old server
    #[arg(long)]
    delete: bool,
    /// Also import buckets that have no object left on the old server, although that hides or deletes their objects here
    #[arg(long)]
    allow_emptied: bool,
    /// Begin although the estimate says that the space is not enough
    #[arg(long)]
    ignore_space: bool,
    #[command(flatten)]
    confirmation: ConfirmationArgs,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Compare both sides, and print the differences
    #[command(after_help = "\
Compares the ids, dates, sizes, ETags and tags of all versions, the settings and all permissions.

Examples:
  holdall import verify http://minio:9000 --access-key admin --secret-key-file old.secret")]
    Verify {
        #[command(flatten)]
        sides: Sides,
        /// Do not compare settings and permissions. Use this if they have changed here since the switch
        #[arg(long)]
        objects_only: bool,
    },
}

/// Source and target of an import.
#[derive(Debug, Args)]
struct Sides {
    /// URL of the old server, or the folders of all disks of a MinIO server that does not run
    #[arg(required = true)]
    source: Vec<String>,
    /// Access key id for the old server. For the identities of MinIO, that of its root user. Without a secret key,
    /// `environment` or `profile:NAME` for the credentials of this command
    #[arg(long, value_name = "ID")]
    access_key: Option<String>,
    #[command(flatten)]
    secret: SecretKeyArgs,
    /// Region of the old server
    #[arg(long, value_name = "NAME", default_value = "us-east-1")]
    source_region: String,
    /// URL of this server for S3 requests, unless its settings have another [default: http://127.0.0.1:9000]
    #[arg(long, alias = "to", value_name = "URL", env = "HOLDALL_ENDPOINT")]
    endpoint: Option<String>,
    /// Only this bucket; can be given more than once
    #[arg(long = "bucket", value_name = "NAME")]
    buckets: Vec<String>,
    /// Do not search a running MinIO for keys that it does not list, such as a/b next to a
    #[arg(long)]
    skip_hidden: bool,
}

/// Runs `holdall import`.
///
/// # Errors
/// One of the servers cannot be reached or refuses a request, or some versions cannot be copied.
pub(super) fn run(mut args: ImportArgs) -> anyhow::Result<()> {
    let sides = args.command.as_ref().map_or(&args.sides, |Command::Verify { sides, .. }| sides);
    // Objects and identities must reach the same server.
    args.remote.has_other_address = sides.endpoint.is_some();
    let (args, system) = (&args, actix_rt::System::new());
    if let Some(Command::Verify { sides, objects_only }) = &args.command {
        let copier = system.block_on(sides.connect(&args.remote, 0, false))?;
        let objects = system.block_on(verify::run(&copier, sides));
        let rights =
            if *objects_only { Ok(()) } else { rights::verify(&system, &copier, sides, &args.remote) };
        return objects.and(rights);
    }
    let copier = system.block_on(args.sides.connect(&args.remote, args.limit, args.delete))?;
    if args.delete && !copier.source.proves_deletes() {
        bail!(
            "--delete needs a running server: a missing or damaged disk can hide versions that were not deleted"
        );
    }
    say!("Reading {} at {} …", copier.source.description(), args.sides.source.join(" "));
    let mut buckets = system.block_on(chosen_buckets(&copier, &args.sides.buckets))?;
    let mut rights = Rights::new(&copier.source, &args.sides, &mut buckets);
    if !args.objects_only {
        system.block_on(rights.read_identities(&copier.source, &args.sides));
    }
    let mut admin = AdminClient::new(&args.remote)?;
    // Objects alone change nothing through the admin listener.
    if !args.objects_only {
        check_one_deployment(&system, &copier.target, &mut admin)?;
    }
    let mut import = BucketImport::prepare(&system, &copier, args, &mut buckets, &mut admin)?;
    if !is_confirmed(args, import.problems().into_iter().chain(rights.problems()).collect())? {
        bail!("nothing was copied; confirm with --yes");
    }
    rights.import_identities(&mut admin, args.delete)?;
    import.create(&mut buckets, &mut admin)?;
    if !args.objects_only {
        let step = if args.delete { ImportStep::Delete } else { ImportStep::Disable };
        system.block_on(rights.check_buckets(&copier, &buckets, step))?;
    }
    let objects = import.copy(&buckets, &mut admin);
    objects.and(rights.report())
}

/// Refuses an S3 endpoint and an admin listener that show different volumes. A listener that does not answer is left to the steps
/// that need it.
fn check_one_deployment(
    system: &SystemRunner,
    target: &Server,
    admin: &mut AdminClient,
) -> anyhow::Result<()> {
    let Some(ids) = system.block_on(target.volume_ids()) else { return Ok(()) };
    let Ok(Volumes { volumes }) = admin.get::<Volumes>("/admin/v1/volumes") else { return Ok(()) };
    let are_both_shared = ids.is_empty() && volumes.is_empty();
    anyhow::ensure!(
        are_both_shared || volumes.iter().any(|volume| ids.contains(&volume.id)),
        "the admin listener belongs to another deployment than {}; set --endpoint and --admin-address to the same one",
        target.endpoint()
    );
    Ok(())
}

impl Sides {
    /// Returns the URL of this server.
    fn endpoint(&self, remote: &RemoteArgs) -> anyhow::Result<String> {
        self.endpoint.clone().map_or_else(|| remote.s3_url(), Ok)
    }

    /// Connects to both sides.
    async fn connect(&self, remote: &RemoteArgs, limit: u64, deletes: bool) -> anyhow::Result<Rc<Copier>> {
        let clock = Arc::new(SystemClock);
        let (credentials, endpoint) = (remote.root_credentials()?, self.endpoint(remote)?);
        // A given endpoint can be a proxy with another certificate.
        let ca = if self.endpoint.is_none() { remote.s3_certificate()? } else { None };
        let http = match ca {
            Some(_) => HttpClient::new(Connector::new(&ClientFiles { ca, ..ClientFiles::default() })?),
            None => HttpClient::default(),
        };
        let here =
            Rc::new(Server::with_http(connection(&endpoint, credentials)?, http, Arc::clone(&clock) as _));
        if !S3Source::connect(Rc::clone(&here)).await?.is_holdall() {
            bail!("{endpoint} is not a Holdall server; set its address for S3 requests with --endpoint");
        }
        let bandwidth = Rc::new(Bandwidth::default());
        bandwidth.limit(limit);
        let source = match self.source.as_slice() {
            [url] if url.trim_end_matches('/') == endpoint.trim_end_matches('/') => {
                bail!("{url} is this server; name the old server, or set --endpoint")
            }
            [url] if url.contains("://") => Source::Server(self.server(url, &clock).await?),
            folders => Source::Disks(disks(folders)?),
        };
        Ok(Rc::new(Copier { source: Rc::new(source), target: here, bandwidth, clock, deletes }))
    }

    /// Connects to the old server.
    async fn server(&self, url: &str, clock: &Arc<SystemClock>) -> anyhow::Result<S3Source> {
        let secret = self.secret.read(self.access_key.as_deref())?;
        let access_key = self.access_key.clone().context("the access key is missing; use --access-key")?;
        let credentials =
            Credentials { access_key, secret: Secret::new(secret), region: self.source_region.clone() };
        let server = Server::new(connection(url, credentials)?, Arc::clone(clock) as _);
        let server = Rc::new(server);
        match (S3Source::connect(Rc::clone(&server)).await, self.buckets.first()) {
            (Err(RequestError::Refused { .. }), Some(bucket)) => {
                Ok(S3Source::connect_through(server, bucket).await?)
            }
            (connected, _) => Ok(connected?),
        }
    }
}

/// Opens the disks of a MinIO server.
fn disks(folders: &[String]) -> anyhow::Result<DiskSource> {
    let folders = config::expand_folders(folders).map_err(anyhow::Error::msg)?;
    let key = std::env::var("MINIO_KMS_SECRET_KEY").ok();
    Ok(DiskSource::new(&folders, key.as_deref())?)
}

fn connection(url: &str, credentials: Credentials) -> anyhow::Result<S3Endpoint> {
    let endpoint = url.trim_end_matches('/').to_owned();
    match endpoint.split_once("://") {
        Some(("http" | "https", host)) if !host.is_empty() && !host.contains('/') => {
            Ok(S3Endpoint { endpoint, credentials })
        }
        _ => bail!("{url} is not the URL of a server, such as http://minio:9000"),
    }
}

/// Returns the buckets of the source that are copied.
async fn chosen_buckets(copier: &Copier, names: &[String]) -> anyhow::Result<Vec<SourceBucket>> {
    let buckets = copier.source.named_buckets(names).await?;
    if let Some(missing) = names.iter().find(|name| !buckets.iter().any(|bucket| bucket.name == **name)) {
        bail!("the source has no bucket {missing}");
    }
    Ok(buckets)
}

/// Shows what does not fit, and asks whether to begin.
fn is_confirmed(args: &ImportArgs, mut problems: Vec<String>) -> anyhow::Result<bool> {
    problems.push("objects with SSE-C can only be read by those who have their keys".to_owned());
    problems.push("unfinished multipart uploads cannot be read".to_owned());
    print_list("What does not fit:", &problems);
    let ConfirmationArgs { dry_run, yes } = args.confirmation;
    anyhow::ensure!(!dry_run, DryRunEnd);
    if yes || !std::io::stdin().is_terminal() {
        return Ok(yes);
    }
    say!("Copy everything else to {}? [y/N]", args.sides.endpoint(&args.remote)?);
    let mut answer = String::new();
    Ok(std::io::stdin().lock().read_line(&mut answer).is_ok() && matches!(answer.trim(), "y" | "Y" | "yes"))
}

fn print_list(title: &str, lines: &[String]) {
    if !lines.is_empty() {
        say!("{title}");
        lines.iter().for_each(|line| say!("  {line}"));
    }
}
