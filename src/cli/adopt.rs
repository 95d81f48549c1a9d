//! `holdall adopt`: resumes all jobs that the server holds.

use std::collections::BTreeSet;

use anyhow::Context as _;
use clap::Args;

use super::confirmation::ConfirmationArgs;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use super::terminal::say_aside;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::engines::FullStatus;
use holdall_front::api::admin::recovery::wire::HoldDocument;
use holdall_front::api::admin::wire::Job;

#[derive(Debug, Args)]
#[command(after_help = "\
Never adopt a copy that runs at the same time as its original: it would delete in the archive, replicate old data and send events.
`holdall job resume NAME` resumes a single job.

Examples:
  holdall adopt")]
pub(super) struct AdoptionArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(flatten)]
    confirmation: ConfirmationArgs,
}

/// Runs `holdall adopt`.
pub(super) fn run(args: &AdoptionArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let status: FullStatus = remote.get("/admin/v1/status")?;
    let holds = status.recovery.context("the server cannot read its metadata; see `holdall status`")?.holds;
    let jobs = Vec::from_iter(holds.iter().flat_map(|hold| hold.jobs.clone()).collect::<BTreeSet<_>>());
    let document = serde_json::json!({ "resumed": jobs });
    if jobs.is_empty() {
        return args.remote.print(&document, "No job is held.".to_owned());
    }
    for hold in &holds {
        say_aside!("Held: {}.", describe(hold));
    }
    if jobs.iter().any(|job| job == "lifecycle") {
        say_aside!(
            "Lifecycle rules count from the original dates of objects, so restored ones can expire at once."
        );
    }
    args.confirmation
        .require("adopt", "These jobs delete expired data or change other servers. That cannot be undone.")?;
    for job in &jobs {
        remote.change::<Job>(
            "POST",
            &format!("/admin/v1/jobs/{}/resume?only_holds=true", encoded(job)),
            NOTHING,
        )?;
    }
    if jobs.iter().any(|job| job == "replication") {
        say_aside!(
            "Replication targets can differ from this state. Compare each with `holdall replication verify ID`."
        );
    }
    args.remote
        .print(&document, format!("These jobs continue, unless you have paused them: {}.", jobs.join(", ")))
}

/// Describes a hold in one line.
pub(super) fn describe(hold: &HoldDocument) -> String {
    let until = hold.until.as_ref().map(|until| format!(" until {until}")).unwrap_or_default();
    format!("{}{until}, because {}", hold.jobs.join(", "), hold.reason)
}
