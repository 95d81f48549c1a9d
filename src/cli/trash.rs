//! `holdall trash`: lists, restores and deletes what the trash keeps. `holdall bucket trash` is here too.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context as _;
use anyhow::ensure;
use clap::Args;
use clap::Subcommand;

use super::bench::units::parse_size;
use super::confirmation::ConfirmationArgs;
use super::progress::ProgressLine;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use crate::cli::human;
use crate::cli::terminal;
use crate::cli::terminal::say;
use crate::cli::terminal::say_aside;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::recovery::wire::EmptiedTrash;
use holdall_front::api::admin::recovery::wire::EntryChoice;
use holdall_front::api::admin::recovery::wire::TrashChange;
use holdall_front::api::admin::recovery::wire::TrashDocument;
use holdall_front::api::admin::recovery::wire::TrashList;
use holdall_front::api::admin::recovery::wire::TrashPage;
use holdall_front::api::admin::recovery::wire::TrashedVersion;

/// ETags in one search. Their list must fit into a URL.
const ETAGS_MAX: usize = 100;

/// List, restore or delete the objects and buckets in the trash
#[derive(Debug, Args)]
#[command(after_help = "\
`holdall bucket trash` turns the trash on. `holdall restore` restores many objects, or a deleted bucket.

Examples:
  holdall trash list                           # all buckets with a trash, and the deleted ones
  holdall trash list photos/2026/
  holdall trash restore photos/2026/cat.jpg    # the last version that was deleted or overwritten
  holdall trash empty photos --older-than 1d")]
pub(super) struct TrashArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: TrashCommand,
}

#[derive(Debug, Subcommand)]
enum TrashCommand {
    /// List the buckets with a trash, or the versions in the trash of one
    #[command(after_help = "Examples:\n  holdall trash list\n  holdall trash list photos/2026/")]
    List {
        /// Bucket, and a prefix of the keys
        #[arg(value_name = "BUCKET[/PREFIX]")]
        place: Option<String>,
        /// Use the deleted bucket of this name, although there is a new one
        #[arg(long, requires = "place")]
        deleted: bool,
    },
    /// Restore one version. An object that it replaces goes to the trash
    #[command(after_help = "Examples:\n  holdall trash restore photos/2026/cat.jpg")]
    Restore {
        /// Bucket and key
        #[arg(value_name = "BUCKET/KEY")]
        object: String,
        /// Id of the entry, as the list shows it [default: the last one of the key]
        #[arg(long)]
        id: Option<String>,
        /// Restore although later links or shares then show the file
        #[arg(long)]
        force: bool,
    },
    /// Delete entries permanently
    #[command(
        after_help = "Examples:\n  holdall trash empty photos\n  holdall trash empty photos/private/ --yes\n  holdall trash empty photos/passport.jpg --exact"
    )]
    Empty {
        /// Bucket, and a prefix of the keys
        #[arg(value_name = "BUCKET[/PREFIX]")]
        place: String,
        /// Select only this key, and not the other keys that begin with it
        #[arg(long)]
        exact: bool,
        /// Keep the entries that are younger than this, such as 1d
        #[arg(long, value_name = "TIME")]
        older_than: Option<String>,
        /// Use the deleted bucket of this name, although there is a new one
        #[arg(long)]
        deleted: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Options of `holdall bucket trash`. One that is not given stays as it is.
#[derive(Debug, Args)]
pub(super) struct TrashSettingArgs {
    /// Name of the bucket
    bucket: String,
    /// Time for which deleted and overwritten objects are kept, such as 7d; off; or default for storage.trash
    #[arg(long, alias = "keep", value_name = "TIME")]
    retention: Option<String>,
    /// Size above which the oldest entries are deleted early, such as 100GiB; 0 for no limit
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    size: Option<u64>,
    /// Let the account that owns the bucket empty its trash
    #[arg(long, value_name = "BOOL")]
    owner_may_empty: Option<bool>,
}

/// Splits `BUCKET[/PREFIX]` into the path of the bucket in the admin API, and the prefix.
pub(super) fn split_place(place: &str) -> (String, &str) {
    let place = place.strip_prefix("s3://").unwrap_or(place);
    let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
    (format!("/admin/v1/buckets/{}", encoded(bucket)), prefix)
}

/// Runs `holdall bucket trash`.
pub(super) fn setting(
    remote: &mut AdminClient,
    options: &RemoteArgs,
    args: &TrashSettingArgs,
) -> anyhow::Result<()> {
    let path = format!("/admin/v1/buckets/{}/trash", encoded(&args.bucket));
    let trash: TrashDocument = match (args.retention.clone(), args.size, args.owner_may_empty) {
        (None, None, None) => remote.get(&path)?,
        (keep, bytes_max, owner_may_empty) => {
            remote.change("PUT", &path, Some(&TrashChange { keep, bytes_max, owner_may_empty }))?
        }
    };
    options.print(&trash, table(std::slice::from_ref(&trash)))
}

/// Runs `holdall trash`.
pub(super) fn run(args: &TrashArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    match &args.command {
        TrashCommand::List { place: None, .. } => list_buckets(&mut remote, &args.remote),
        TrashCommand::List { place: Some(place), deleted } => {
            list_entries(&mut remote, args.remote.json, place, *deleted)?;
            if !deleted && has_deleted_namesake(&mut remote, place) {
                say_aside!("holdall: a deleted bucket of this name has more entries; --deleted lists them");
            }
            Ok(())
        }
        TrashCommand::Restore { object, id, force } => {
            let (bucket, key) = split_place(object);
            ensure!(!key.is_empty(), "name an object as BUCKET/KEY; `holdall restore` brings back a bucket");
            let choice = EntryChoice { key: key.to_owned(), id: id.clone() };
            let path = format!("{bucket}/trash/restore{}", if *force { "?force=true" } else { "" });
            let entry = remote.change::<TrashedVersion>("POST", &path, Some(&choice));
            if entry.is_err() && has_deleted_namesake(&mut remote, object) {
                say_aside!(
                    "holdall: a deleted bucket of this name had this key; `holdall restore BUCKET --as-of TIME --into NEW` brings it back"
                );
            }
            let entry = entry?;
            let text = match entry.metadata_only {
                true => format!("Restored the tags, the ACL and the locks of {}.", entry.key),
                false => {
                    format!("Restored {} of {}, {}.", entry.key, entry.modified, human::size(entry.bytes))
                }
            };
            if entry.expiring {
                say_aside!(
                    "holdall: a lifecycle rule can delete it again within a day; change the rule, or copy the object"
                );
            }
            args.remote.print(&entry, text)?;
            ensure!(!entry.damaged, super::restore::lost_content(1));
            Ok(())
        }
        TrashCommand::Empty { place, exact, older_than, deleted, confirmation } => {
            let path = entries_path(place, *deleted, *exact);
            remote.get::<TrashPage>(&path)?;
            let age =
                older_than.as_ref().map(|age| format!(" that are older than {age}")).unwrap_or_default();
            let keys =
                if *exact || split_place(place).1.is_empty() { "" } else { "all keys that begin with " };
            confirmation.require(
                "empty",
                &format!(
                    "This deletes the entries of {keys}{place} in the trash{age}. That cannot be undone."
                ),
            )?;
            let erases = *exact && older_than.is_none();
            let etags = if erases { etags_in(&mut remote, &path)? } else { Vec::new() };
            let emptied = empty(&mut remote, &path, older_than.as_deref().unwrap_or("0s"))?;
            args.remote.print(
                &emptied,
                format!(
                    "Deleted {}, {}.",
                    human::count(emptied.entries, "entry", "entries"),
                    human::size(emptied.bytes)
                ),
            )?;
            check_erased(&mut remote, &etags)?;
            let remains = older_than.is_none() && has_deleted_entries(&mut remote, place, *exact);
            ensure!(
                !remains,
                "a deleted bucket of this name still has entries; run the command again with --deleted"
            );
            Ok(())
        }
    }
}

/// Returns the path of the entries of a place.
fn entries_path(place: &str, deleted: bool, is_exact: bool) -> String {
    let ((bucket, prefix), exact) = (split_place(place), if is_exact { "&exact=true" } else { "" });
    format!("{bucket}/trash/entries?prefix={}&deleted={deleted}{exact}", encoded(prefix))
}

/// Returns whether a deleted bucket with the name of a place has entries there.
fn has_deleted_entries(remote: &mut AdminClient, place: &str, is_exact: bool) -> bool {
    remote.get::<TrashPage>(&entries_path(place, true, is_exact)).is_ok_and(|page| !page.entries.is_empty())
}

/// The same, but only if a new bucket has the name now.
fn has_deleted_namesake(remote: &mut AdminClient, place: &str) -> bool {
    has_deleted_entries(remote, place, false)
        && remote.get::<TrashDocument>(&format!("{}/trash", split_place(place).0)).is_ok()
}

/// Visits all pages of entries.
fn visit_pages(remote: &mut AdminClient, path: &str, mut visit: impl FnMut(TrashPage)) -> anyhow::Result<()> {
    let mut after = Some(String::new());
    while let Some(query) = after {
        let mut page: TrashPage = remote.get(&format!("{path}{query}"))?;
        after = page.next.take().map(|next| format!("&after={}", encoded(&next)));
        visit(page);
    }
    Ok(())
}

/// Returns the ETags of the entries that have content.
fn etags_in(remote: &mut AdminClient, path: &str) -> anyhow::Result<Vec<String>> {
    let mut etags = BTreeSet::new();
    visit_pages(remote, path, |page| {
        etags.extend(page.entries.into_iter().filter(|entry| entry.bytes > 0).map(|entry| entry.etag));
    })?;
    Ok(etags.into_iter().collect())
}

/// Names the entries and the noncurrent versions that still have erased content, and fails if there are any.
fn check_erased(remote: &mut AdminClient, etags: &[String]) -> anyhow::Result<()> {
    const UNKNOWN: &str =
        "the entries are deleted, but the search for their content under other keys has failed";
    if etags.is_empty() {
        return Ok(());
    }
    let (progress, mut places) = (ProgressLine::start("Searching other keys"), BTreeSet::new());
    for TrashDocument { bucket, deleted, .. } in all_buckets(remote).context(UNKNOWN)?.buckets {
        progress.report(&bucket);
        let option = if deleted.is_some() { " (--deleted)" } else { "" };
        for some in etags.chunks(ETAGS_MAX) {
            let path = entries_path(&bucket, deleted.is_some(), false);
            visit_pages(remote, &format!("{path}&etags={}", encoded(&some.join(","))), |page| {
                places.extend(
                    page.entries.iter().map(|it| format!("{bucket}/{} in the trash{option}", it.key)),
                );
                places.extend(
                    page.noncurrent.iter().map(|it| format!("{bucket}/{} as version {}", it.key, it.version)),
                );
            })
            .context(UNKNOWN)?;
        }
    }
    drop(progress);
    for place in &places {
        say_aside!("holdall: the same content stays at {place}");
    }
    ensure!(
        places.is_empty(),
        "the content is not erased; delete the versions named above, and run `holdall trash empty BUCKET/KEY --exact` for each key"
    );
    Ok(())
}

fn all_buckets(remote: &mut AdminClient) -> anyhow::Result<TrashList> {
    let mut all: TrashList = remote.get("/admin/v1/trash")?;
    while let Some(after) = all.next.take() {
        let page: TrashList = remote.get(&format!("/admin/v1/trash?after={}", encoded(&after)))?;
        all.buckets.extend(page.buckets);
        all.next = page.next;
    }
    Ok(all)
}

fn list_buckets(remote: &mut AdminClient, options: &RemoteArgs) -> anyhow::Result<()> {
    let all = all_buckets(remote)?;
    match all.buckets.is_empty() {
        true => options.print(
            &all,
            "No bucket has a trash. `holdall bucket trash BUCKET --retention 7d` turns it on.".to_owned(),
        ),
        false => options.print(&all, table(&all.buckets)),
    }
}

/// Prints each page as soon as it arrives, because a trash can be large.
fn list_entries(remote: &mut AdminClient, json: bool, place: &str, deleted: bool) -> anyhow::Result<()> {
    let path = entries_path(place, deleted, false);
    let (mut after, mut count) = (Some(String::new()), 0);
    while let Some(query) = after {
        let page: TrashPage = remote.get(&format!("{path}{query}"))?;
        for entry in &page.entries {
            let size = match (entry.metadata_only, entry.delete_marker) {
                (true, _) => "metadata".to_owned(),
                (_, true) => "marker".to_owned(),
                _ => human::size(entry.bytes),
            };
            match json {
                true => terminal::print_json_line(entry)?,
                false => say!("{}  deleted {}  {size:>10}  {}", entry.id, entry.deleted, entry.key),
            }
        }
        count += page.entries.len() as u64;
        after = page.next.map(|next| format!("&after={}", encoded(&next)));
    }
    if !json {
        say!("{} in the trash", human::count(count, "entry", "entries"));
    }
    Ok(())
}

fn empty(remote: &mut AdminClient, path: &str, until: &str) -> anyhow::Result<EmptiedTrash> {
    let progress = ProgressLine::start("Deleting");
    let mut all: EmptiedTrash =
        remote.change("DELETE", &format!("{path}&until={}", encoded(until)), NOTHING)?;
    while let Some(after) = all.next.take() {
        progress.report(&human::count(all.entries, "entry", "entries"));
        let page: EmptiedTrash = remote.change(
            "DELETE",
            &format!("{path}&until={}&after={}", encoded(&all.until), encoded(&after)),
            NOTHING,
        )?;
        all = EmptiedTrash { entries: all.entries + page.entries, bytes: all.bytes + page.bytes, ..page };
    }
    Ok(all)
}

fn table(buckets: &[TrashDocument]) -> Lines {
    let row = |trash: &TrashDocument| {
        let keep = trash
            .keep_seconds
            .map_or_else(|| "off".to_owned(), |seconds| human::duration(Duration::from_secs(seconds)));
        let keep = match (&trash.deleted, trash.keep.as_str()) {
            (Some(deleted), _) => format!("deleted {deleted}"),
            (None, "default") => format!("default ({keep})"),
            (None, _) => keep,
        };
        vec![
            trash.bucket.clone(),
            keep,
            trash.entries.to_string(),
            human::size(trash.bytes),
            trash.bytes_max.map_or_else(|| "unlimited".to_owned(), human::size),
            if trash.owner_may_empty { "yes" } else { "no" }.to_owned(),
            trash.complete_since.clone().unwrap_or_else(|| "-".to_owned()),
        ]
    };
    let titles = ["BUCKET", "KEEP", "ENTRIES", "SIZE", "MAX SIZE", "OWNER MAY EMPTY", "RESTORES BACK TO"];
    human::table(&titles, &buckets.iter().map(row).collect::<Vec<_>>())
}
