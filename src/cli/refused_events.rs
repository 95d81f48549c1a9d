//! `holdall event-target failures`, `retry` and `discard`: the events that a target has refused.

use clap::Args;
use serde_json::json;

use super::confirmation::ConfirmationArgs;
use super::event_target;
use super::human;
use super::remote::AdminClient;
use super::remote::NOTHING;
use super::remote::RemoteArgs;
use holdall_core::auth::sign::encoded;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_front::api::admin::refused_events::ListedRefusedEvent;
use holdall_front::api::admin::refused_events::RefusedEventList;

/// Selects refused events.
#[derive(Debug, Args)]
pub(super) struct RefusedEventArgs {
    /// Id of the target
    id: String,
    /// Only the events of this object
    #[arg(long, value_name = "BUCKET/KEY")]
    object: Option<String>,
    /// Only the event with this id
    #[arg(long, value_name = "ID", conflicts_with = "object")]
    event: Option<String>,
}

impl RefusedEventArgs {
    /// Sends the request for each page, and passes on the events of the replies.
    fn send(
        &self,
        remote: &mut AdminClient,
        (method, path): (&'static str, &str),
        mut each: impl FnMut(Vec<ListedRefusedEvent>),
    ) -> anyhow::Result<()> {
        let mut after = None;
        loop {
            let parameters = [("after", &after), ("event", &self.event), ("object", &self.object)];
            let pair =
                |(name, value): (&str, &Option<String>)| Some(format!("{name}={}", encoded(value.as_ref()?)));
            let query: Vec<String> = parameters.into_iter().filter_map(pair).collect();
            let target = format!("{}/{path}?{}", event_target::path(&self.id), query.join("&"));
            let page: RefusedEventList = remote.change(method, &target, NOTHING)?;
            each(page.events);
            after = page.next;
            if after.is_none() {
                return Ok(());
            }
        }
    }
}

/// Lists events, the oldest first.
pub(super) fn list(
    output: &RemoteArgs,
    remote: &mut AdminClient,
    args: &RefusedEventArgs,
) -> anyhow::Result<()> {
    let mut all = RefusedEventList::default();
    args.send(remote, ("GET", "refused"), |events| all.events.extend(events))?;
    if all.events.is_empty() {
        return output.print(&all, format!("No refused events wait for the target {}.", args.id));
    }
    all.events.sort_by(|one, other| one.time.cmp(&other.time));
    let now = SystemClock.now();
    let row = |event: &ListedRefusedEvent| {
        vec![
            event.id.clone(),
            human::ago(&event.time, now),
            event.event.clone(),
            format!("{}/{}", event.bucket, event.key),
            event.attempts.to_string(),
            event.reason.clone().unwrap_or_else(|| "waits for an earlier event".to_owned()),
        ]
    };
    let rows: Vec<_> = all.events.iter().map(row).collect();
    output.print(&all, human::table(&["ID", "TIME", "EVENT", "OBJECT", "ATTEMPTS", "REASON"], &rows))
}

/// Makes events due.
pub(super) fn retry(
    output: &RemoteArgs,
    remote: &mut AdminClient,
    args: &RefusedEventArgs,
) -> anyhow::Result<()> {
    let mut count = 0;
    args.send(remote, ("POST", "refused/retry"), |events| count += events.len() as u64)?;
    output.print(
        &json!({"count": count}),
        format!("{} will be sent again.", human::count(count, "event", "events")),
    )
}

/// Deletes events.
pub(super) fn discard(
    output: &RemoteArgs,
    remote: &mut AdminClient,
    args: &RefusedEventArgs,
    confirmation: ConfirmationArgs,
) -> anyhow::Result<()> {
    confirmation.ask("discard", || {
        let mut count = 0;
        args.send(remote, ("GET", "refused"), |events| count += events.len() as u64)?;
        Ok(format!(
            "This deletes {} that {} has not received.",
            human::count(count, "event", "events"),
            args.id
        ))
    })?;
    let mut count = 0;
    args.send(remote, ("DELETE", "refused"), |events| count += events.len() as u64)?;
    if count == 0 && (args.object.is_some() || args.event.is_some()) {
        anyhow::bail!("no refused event matches; `holdall event-target failures {}` lists them", args.id);
    }
    output.print(&json!({"count": count}), format!("Dropped {}.", human::count(count, "event", "events")))
}

/// Returns the reason for which the target with this ARN has refused an event of an object, if it has.
pub(super) fn reason(remote: &mut AdminClient, arn: &str, object: &str) -> anyhow::Result<Option<String>> {
    let target = event_target::path(arn.trim_start_matches("arn:minio:sqs::"));
    let page: RefusedEventList = remote.get(&format!("{target}/refused?object={}", encoded(object)))?;
    Ok(page.events.into_iter().find_map(|event| event.reason))
}
