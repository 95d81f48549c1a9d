//! `holdall database`: spreads the buckets of a deployment over several PostgreSQL databases.

use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use clap::Subcommand;
use serde::Serialize;

use super::confirmation::ConfirmationArgs;
use super::confirmation::DryRunEnd;
use super::engines::load;
use super::human;
use super::lost_database::LostRemoval;
use super::progress::ProgressLine;
use super::terminal;
use super::terminal::say;
use super::terminal::say_aside;
use crate::server;
use holdall_core::base::BucketId;
use holdall_core::s3::name::BucketName;
use holdall_engines::meta::Databases;
use holdall_engines::meta::MoveReport;
use holdall_store::store::Store;

#[derive(Debug, Args)]
#[command(after_help = "\
Give these commands the configuration file and the environment variables of a server. The servers keep
running. The database of storage.engines.metadata is called first, and storage.engines.databases names the
others (docs/guides/databases.md). After an interruption, run the same command again.

Examples:
  holdall database add second
  holdall database list")]
pub(super) struct DatabaseArgs {
    #[command(subcommand)]
    command: DatabaseCommand,
    /// Configuration file of the server [default: none] [env: HOLDALL_CONFIG]
    #[arg(long, value_name = "FILE", global = true)]
    config: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum DatabaseCommand {
    /// List the databases, and count their buckets and objects
    #[command(after_help = "Examples:\n  holdall database list\n  holdall database list --json")]
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Print the name of the database that has a bucket
    #[command(after_help = "Examples:\n  holdall database find photos")]
    Find {
        /// Name of the bucket
        bucket: String,
    },
    /// Start to use a database of storage.engines.databases, and move its share of the buckets to it
    #[command(
        after_help = "Examples:\n  holdall database add second\n  holdall database add large --reserved"
    )]
    Add {
        /// Name of the database
        name: String,
        /// Give it no share: it only gets the buckets of `holdall database move`
        #[arg(long)]
        reserved: bool,
    },
    /// Move one bucket, and pin it to its new database
    #[command(after_help = "Examples:\n  holdall database move photos large")]
    Move {
        /// Name of the bucket
        bucket: String,
        /// Name of the database
        name: String,
    },
    /// Finish an interrupted move, and move buckets until the databases have their shares
    #[command(after_help = "Examples:\n  holdall database balance")]
    Balance,
    /// Undo an interrupted move, unless its target has the buckets already
    #[command(after_help = "Examples:\n  holdall database cancel")]
    Cancel,
    /// Move all buckets out of a database; `add` gives it a share again
    #[command(after_help = "Examples:\n  holdall database drain first")]
    Drain {
        /// Name of the database
        name: String,
    },
    /// Drain a database, and stop using it
    #[command(after_help = "Examples:\n  holdall database remove second")]
    Remove {
        /// Name of the database
        name: String,
        /// The database is gone; give up its waiting events and tasks
        #[arg(long)]
        lost: bool,
        /// Also give up its buckets, with their shares and links, so that `holdall backup restore --bucket` can bring them back
        #[arg(long, requires = "lost")]
        give_up_buckets: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// A database in the output of `list`.
#[derive(Serialize)]
struct ListedDatabase {
    name: String,
    primary: Option<String>,
    failure: Option<String>,
    reserved: bool,
    share: f64,
    pinned: usize,
    buckets: u64,
    objects: Option<u64>,
    bytes: Option<u64>,
}

/// Runs `holdall database`.
///
/// # Errors
/// A database cannot be reached, or the change is refused.
pub(super) fn run(args: &DatabaseArgs) -> anyhow::Result<()> {
    let store = server::engines::join(&load(args.config.as_ref())?)?;
    let databases = store.engines().databases().context("storage.engines is not set")?;
    let reads = matches!(args.command, DatabaseCommand::List { .. } | DatabaseCommand::Find { .. });
    anyhow::ensure!(
        reads || !databases.is_single(),
        "storage.engines.databases names no additional database (docs/guides/databases.md)"
    );
    server::runtime()?.block_on(async {
        let result = execute(&args.command, &store, databases).await;
        if result.as_ref().is_err_and(anyhow::Error::is::<DryRunEnd>) {
            return result;
        }
        if let (Err(_), DatabaseCommand::Drain { name } | DatabaseCommand::Remove { name, lost: false, .. }) = (&result, &args.command)
            && databases.summaries().iter().any(|found| found.name == *name && !found.is_balanced && found.share > 0.0)
        {
            say_aside!("holdall: {name} stays reserved, so the next `balance` drains it; `holdall database add {name}` undoes that");
        }
        match databases.unfinished_move().filter(|_| !reads) {
            Some(_) => {
                result.context("a move is unfinished; run the command again when both databases accept writes (docs/guides/databases.md#moves)")
            }
            None => result.and(
                databases
                    .mark_last_changes()
                    .await
                    .or_else(|error| if reads { Ok(()) } else { Err(error.into()) }),
            ),
        }
    })
}

async fn execute(command: &DatabaseCommand, store: &Store, databases: &Databases) -> anyhow::Result<()> {
    use DatabaseCommand as C;
    if matches!(command, C::Move { .. } | C::Balance | C::Drain { .. } | C::Remove { lost: false, .. }) {
        check_servers(store, databases).await?;
    }
    if let C::Remove { name, lost, give_up_buckets: false, confirmation } = command {
        let action =
            if *lost { "gives up its waiting events and tasks" } else { "moves its buckets to the others" };
        confirmation.ask("remove", || Ok(format!("This removes the database {name}, and {action}.")))?;
    }
    let moves = matches!(
        command,
        C::Add { .. } | C::Move { .. } | C::Balance | C::Drain { .. } | C::Remove { lost: false, .. }
    );
    let _progress = moves.then(|| ProgressLine::start("Moving buckets"));
    match command {
        DatabaseCommand::List { json } => list(store, databases, *json).await?,
        DatabaseCommand::Find { bucket } => {
            let number = databases.database_of(id_of(store, bucket).await?);
            databases
                .summaries()
                .iter()
                .filter(|found| found.number == number)
                .for_each(|found| say!("{}", found.name));
        }
        DatabaseCommand::Add { name, reserved } => add(store, databases, name, *reserved).await?,
        DatabaseCommand::Move { bucket, name } => {
            databases.pin(id_of(store, bucket).await?, name, &report).await?;
            say!("The bucket {bucket} is pinned to the database {name}.");
        }
        DatabaseCommand::Balance => {
            databases.balance(&report).await?;
            say!("The databases have their shares.");
        }
        DatabaseCommand::Cancel => match databases.cancel_move().await? {
            Some(true) => say!("The move is cancelled, and its buckets stay where they were."),
            Some(false) => say!("The target had the buckets already, so the move was completed."),
            None => say!("No buckets are moving."),
        },
        DatabaseCommand::Drain { name } => {
            databases.drain(name, &report).await?;
            say!("The database {name} has no buckets, and gets no new ones.");
        }
        DatabaseCommand::Remove { name, lost, give_up_buckets, confirmation } => {
            match lost {
                true => {
                    LostRemoval {
                        store,
                        databases,
                        name,
                        gives_up: *give_up_buckets,
                        confirmation: *confirmation,
                    }
                    .run()
                    .await?
                }
                false => databases.remove(name, &report).await?,
            }
            say!(
                "The database {name} is no longer in use. Remove it from storage.engines.databases, and drop it."
            );
        }
    }
    Ok(())
}

async fn add(store: &Store, databases: &Databases, name: &str, is_reserved: bool) -> anyhow::Result<()> {
    if databases.configured().iter().any(|known| known == name) {
        let lacking = store.engines().servers_without(name).await?.join(", ");
        anyhow::ensure!(
            lacking.is_empty(),
            "storage.engines.databases lacks {name} on these servers; restart them with it: {lacking}"
        );
    }
    databases.add(name).await?;
    check_servers(store, databases).await?;
    databases.set_balanced(name, !is_reserved).await?;
    databases.balance(&report).await?;
    say!("The database {name} is in use.");
    Ok(())
}

/// Refuses to move buckets to where a server could not follow them.
async fn check_servers(store: &Store, databases: &Databases) -> anyhow::Result<()> {
    for name in databases.summaries().iter().skip(1).map(|summary| &summary.name) {
        let failing = store.engines().await_servers(name, true).await?.join(", ");
        anyhow::ensure!(
            failing.is_empty(),
            "these servers cannot use the database {name}, and their `holdall status` says why: {failing}"
        );
    }
    Ok(())
}

fn report(MoveReport { from, to, rows, pause }: MoveReport) {
    say!(
        "{from} to {to}: copied {}; writes paused for {} ms",
        human::count(rows, "row", "rows"),
        pause.as_millis()
    );
}

async fn id_of(store: &Store, bucket: &str) -> anyhow::Result<BucketId> {
    let missing = || format!("there is no bucket {bucket}");
    let name = BucketName::new(bucket).ok().with_context(missing)?;
    Ok(store.buckets().get(&name).await?.with_context(missing)?.record.id)
}

async fn list(store: &Store, databases: &Databases, json: bool) -> anyhow::Result<()> {
    let (summaries, mut warnings) = databases.probe().await?;
    let contents = store.engines().database_contents(&summaries).await?;
    let mut failed_writes = store.engines().failed_writes().await?;
    warnings.extend(databases.unfinished_move());
    let unused =
        databases.configured().into_iter().filter(|name| summaries.iter().all(|used| used.name != *name));
    warnings.extend(unused.map(|name| format!("{name} is in storage.engines.databases, but not in use")));
    let listed = Vec::from_iter(summaries.into_iter().map(|summary| {
        let (content, answers) =
            (contents.get(&summary.number).copied().unwrap_or_default(), summary.state.failure.is_none());
        ListedDatabase {
            failure: summary.state.failure.or_else(|| failed_writes.remove(&summary.name)),
            name: summary.name,
            primary: summary.state.primary.map(|(host, _)| host),
            reserved: !summary.is_balanced,
            share: summary.share,
            pinned: summary.pinned,
            buckets: content.buckets,
            objects: answers.then_some(content.objects),
            bytes: answers.then_some(content.bytes),
        }
    }));
    if json {
        terminal::print_json(&serde_json::json!({ "databases": listed, "warnings": warnings }))?;
    } else {
        let titles = ["DATABASE", "PRIMARY", "SHARE", "BUCKETS", "PINNED", "OBJECTS", "SIZE"];
        let mut text = human::table(&titles, &Vec::from_iter(listed.iter().map(row)));
        warnings.iter().for_each(|warning| text.push(format_args!("warning: {warning}")));
        terminal::print(text);
    }
    let failures = Vec::from_iter(listed.into_iter().filter_map(|database| database.failure)).join("; ");
    anyhow::ensure!(failures.is_empty(), failures);
    Ok(())
}

fn row(database: &ListedDatabase) -> Vec<String> {
    let or_dash = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
    vec![
        database.name.clone(),
        or_dash(database.primary.clone()),
        format!("{:.0} %{}", database.share * 100.0, if database.reserved { ", reserved" } else { "" }),
        database.buckets.to_string(),
        database.pinned.to_string(),
        or_dash(database.objects.map(|objects| objects.to_string())),
        or_dash(database.bytes.map(human::size)),
    ]
}
