//! `holdall bucket`: shows the usage of buckets, sets quotas and compression, and previews lifecycle rules.

use std::path::PathBuf;

use clap::Args;
use clap::Subcommand;
use clap::ValueEnum;

use super::bench::units::parse_size;
use super::human;
use super::input_output::read_file;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal;
use super::terminal::Lines;
use super::terminal::say;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::compression::CompressionChange;
use holdall_front::api::admin::compression::CompressionChoice;
use holdall_front::api::admin::compression::CompressionStatus;
use holdall_front::api::admin::wire::Bucket;
use holdall_front::api::admin::wire::Buckets;
use holdall_front::api::admin::wire::LifecyclePreview;
use holdall_front::api::admin::wire::LifecyclePreviewRequest;
use holdall_front::api::admin::wire::PreviewedLifecycleAction;
use holdall_front::api::admin::wire::Quota;

/// Manage the buckets of a running server
#[derive(Debug, Args)]
pub(super) struct BucketArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the buckets of all accounts with their usage and quota
    #[command(after_help = "Examples:\n  holdall bucket list\n  holdall bucket list --prefix team-")]
    List {
        /// List only the buckets whose names have this prefix
        #[arg(long)]
        prefix: Option<String>,
    },
    /// Set the quota of a bucket
    #[command(after_help = "\
Writes that exceed the quota fail with QuotaExceeded. A quota below the current usage deletes
nothing. Versions and delete markers count towards the quota. Deleting always works.

Examples:
  holdall bucket quota photos --size 500GiB
  holdall bucket quota photos --size 500GiB --objects 1000000
  holdall bucket quota photos --none           # no quota")]
    Quota {
        /// Name of the bucket
        bucket: String,
        #[command(flatten)]
        limits: QuotaArgs,
    },
    /// Show or set whether a bucket compresses new objects
    #[command(after_help = "\
Stored objects stay as they are. Encrypted objects are never compressed. Clients see no
difference in sizes, ETags or checksums.

Examples:
  holdall bucket compression logs              # show the setting
  holdall bucket compression logs zstd
  holdall bucket compression logs default      # follow storage.compression")]
    Compression {
        /// Name of the bucket
        bucket: String,
        /// New setting
        setting: Option<CompressionArgument>,
    },
    /// Show or set how long a bucket keeps what is deleted or overwritten
    #[command(after_help = "\
The trash is invisible to S3 and outside the quota, but its objects keep their space on the disks. No permission of S3 can empty it.
A shorter time applies only to new entries. With --size, a client that can write can push old entries out.

Examples:
  holdall bucket trash photos                  # show the setting and the size
  holdall bucket trash photos --retention 7d
  holdall bucket trash photos --retention off")]
    Trash(super::trash::TrashSettingArgs),
    /// Preview the actions of lifecycle rules without running them
    #[command(after_help = "\
Examples:
  holdall bucket lifecycle photos              # what is due now
  holdall bucket lifecycle photos --days 30    # due now or in the next 30 days
  holdall bucket lifecycle photos --days 30 --rules new.xml   # rules that the bucket does not have yet")]
    Lifecycle {
        /// Name of the bucket
        bucket: String,
        /// Number of days to look ahead
        #[arg(long, default_value_t = 0)]
        days: u32,
        /// File with a LifecycleConfiguration to preview: XML as in the S3 API, not the JSON of aws-cli
        #[arg(long, value_name = "FILE")]
        rules: Option<PathBuf>,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum CompressionArgument {
    /// Compress new objects
    Zstd,
    /// Do not compress them
    Off,
    /// Follow the setting of the server
    Default,
}

/// Quota options. An option that is not set leaves its limit unchanged.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
struct QuotaArgs {
    /// Maximum size in bytes, such as 500GiB
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    size: Option<u64>,
    /// Maximum number of objects
    #[arg(long, value_name = "NUMBER")]
    objects: Option<u64>,
    /// Remove the quota
    #[arg(long, conflicts_with_all = ["size", "objects"])]
    none: bool,
}

/// Runs `holdall bucket`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &BucketArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let path = |bucket: &str| format!("/admin/v1/buckets/{}", encoded(bucket));
    match &args.command {
        Command::List { prefix } => {
            let buckets = all(&mut remote, prefix.as_deref())?;
            let text = table(&buckets);
            args.remote.print(&Buckets { buckets, next: None }, text)
        }
        Command::Quota { bucket, limits } => {
            // A limit that is not set on the command line keeps its current value.
            let current = match limits.none || limits.objects.is_some() && limits.size.is_some() {
                true => Quota::default(),
                false => remote.get::<Bucket>(&path(bucket))?.quota,
            };
            let quota =
                Quota { objects: limits.objects.or(current.objects), bytes: limits.size.or(current.bytes) };
            let bucket: Bucket = remote.change("PUT", &format!("{}/quota", path(bucket)), Some(&quota))?;
            args.remote.print(&bucket, table(std::slice::from_ref(&bucket)))
        }
        Command::Compression { bucket, setting } => {
            let status = compression(&mut remote, &format!("{}/compression", path(bucket)), *setting)?;
            args.remote.print(&status, compression_table(bucket, status))
        }
        Command::Trash(setting) => super::trash::setting(&mut remote, &args.remote, setting),
        Command::Lifecycle { bucket, days, rules } => {
            let configuration = rules.as_deref().map(read_file).transpose()?;
            let options = LifecyclePreviewRequest { configuration, days: *days, after: None };
            preview(&mut remote, &format!("{}/lifecycle", path(bucket)), options, args.remote.json)
        }
    }
}

/// Returns the compression of a bucket, after it has changed it to `setting`.
fn compression(
    remote: &mut AdminClient,
    path: &str,
    setting: Option<CompressionArgument>,
) -> anyhow::Result<CompressionStatus> {
    let compression = match setting {
        None => return remote.get(path),
        Some(CompressionArgument::Zstd) => CompressionChoice::Zstd,
        Some(CompressionArgument::Off) => CompressionChoice::Off,
        Some(CompressionArgument::Default) => CompressionChoice::Default,
    };
    remote.change("PUT", path, Some(&CompressionChange { compression }))
}

fn compression_table(bucket: &str, status: CompressionStatus) -> Lines {
    let effect = if status.enabled { "zstd" } else { "off" };
    let setting = match status.compression {
        CompressionChoice::Default => format!("default ({effect})"),
        CompressionChoice::Zstd | CompressionChoice::Off => effect.to_owned(),
    };
    human::table(&["NAME", "COMPRESSION"], &[vec![bucket.to_owned(), setting]])
}

fn all(remote: &mut AdminClient, prefix: Option<&str>) -> anyhow::Result<Vec<Bucket>> {
    let (mut all, mut after) = (Vec::new(), String::new());
    let prefix = prefix.map(|prefix| format!("&prefix={}", encoded(prefix))).unwrap_or_default();
    loop {
        let page: Buckets = remote.get(&format!("/admin/v1/buckets?after={}{prefix}", encoded(&after)))?;
        all.extend(page.buckets);
        let Some(next) = page.next else { return Ok(all) };
        after = next;
    }
}

/// Prints each page as soon as it arrives, because a bucket can be large.
fn preview(
    remote: &mut AdminClient,
    path: &str,
    mut options: LifecyclePreviewRequest,
    json: bool,
) -> anyhow::Result<()> {
    let (mut keys, mut found, mut bytes) = (0, 0, 0);
    let progress = ProgressLine::start("Previewing");
    loop {
        let page: LifecyclePreview = remote.change("POST", path, Some(&options))?;
        for planned in &page.planned {
            match json {
                true => terminal::print_json_line(planned)?,
                false => say!("{}", line(planned)),
            }
            bytes += planned.bytes;
        }
        keys += page.keys;
        found += page.planned.len();
        progress.report(&format!("{keys} keys checked, {found} actions found"));
        match page.next {
            Some(next) => options.after = Some(next),
            None => break,
        }
    }
    if !json {
        say!("{found} actions on {keys} keys, {}", human::size(bytes));
    }
    Ok(())
}

fn line(planned: &PreviewedLifecycleAction) -> String {
    let PreviewedLifecycleAction { at, action, rule, key, version, bytes, storage_class } = planned;
    let class = storage_class.as_ref().map(|class| format!(" to {class}")).unwrap_or_default();
    format!("{at}  {action}{class}  {key}  {version}  {}  rule {rule}", human::size(*bytes))
}

fn table(buckets: &[Bucket]) -> Lines {
    let limits = |limits: Option<String>| limits.unwrap_or_else(|| "unlimited".to_owned());
    let row = |bucket: &Bucket| {
        let quota = bucket.quota;
        vec![
            bucket.name.clone(),
            bucket.objects.to_string(),
            limits(quota.objects.map(|objects| objects.to_string())),
            human::size(bucket.bytes),
            limits(quota.bytes.map(human::size)),
        ]
    };
    let rows: Vec<_> = buckets.iter().map(row).collect();
    human::table(&["NAME", "OBJECTS", "MAX OBJECTS", "SIZE", "MAX SIZE"], &rows)
}
