//! `holdall trace`: shows the requests of a running server as they end.

use std::time::Duration;

use anyhow::Context as _;
use clap::Args;

use super::human;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal;
use super::terminal::Lines;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::trace::TraceLine;
use holdall_front::gateway::live_trace::TracedRequest;

/// Show the requests of a running server as they end
#[derive(Debug, Args)]
#[command(
    after_help = "A request must match each option. An option that is given several times matches each of its values.\n\n\
    Examples:\n  holdall trace --errors\n  holdall trace --path photos/2026/ --method PUT --verbose\n  holdall trace --slower-than 500"
)]
pub(super) struct TraceArgs {
    /// Only requests with a status of 400 or more
    #[arg(long, short)]
    errors: bool,
    /// Only requests with this status
    #[arg(long, value_name = "STATUS")]
    status: Vec<u16>,
    /// Only requests with this HTTP method
    #[arg(long, value_name = "METHOD")]
    method: Vec<String>,
    /// Only this operation, such as PutObject
    #[arg(long, value_name = "NAME")]
    operation: Vec<String>,
    /// Only requests whose path begins with this text
    #[arg(long, value_name = "BUCKET/PREFIX")]
    path: Vec<String>,
    /// Only requests that this access key has signed
    #[arg(long, value_name = "ID")]
    access_key: Vec<String>,
    /// Only requests that take at least this long
    #[arg(long, value_name = "MILLISECONDS")]
    slower_than: Option<u32>,
    /// Also show the headers of requests and replies
    #[arg(long, short)]
    verbose: bool,
    #[command(flatten)]
    remote: RemoteArgs,
}

/// Prints the trace until the user or the server ends it.
pub(super) fn run(args: &TraceArgs) -> anyhow::Result<()> {
    AdminClient::new(&args.remote)?.follow(&format!("/admin/v1/trace?{}", query(args)), |line| {
        let line =
            serde_json::from_slice(line).context("the trace does not match this release of holdall")?;
        match line {
            TraceLine::Notice(notice) => terminal::print_aside(notice),
            line if args.remote.json => terminal::print_json_line(&line)?,
            TraceLine::Request(request) => terminal::print(describe(&request, args.verbose)),
            TraceLine::Dropped(count) => {
                let requests = human::count(count, "request is", "requests are");
                terminal::print(format!("{requests} missing here, because the trace is read too slowly"));
            }
        }
        Ok(())
    })
}

fn query(args: &TraceArgs) -> String {
    let micros = u64::from(args.slower_than.unwrap_or_default()) * 1000;
    let mut parameters = vec![format!("errors={}", args.errors), format!("min_micros={micros}")];
    parameters.extend(args.status.iter().map(|status| format!("status={status}")));
    for (name, values) in [
        ("method", &args.method),
        ("operation", &args.operation),
        ("path", &args.path),
        ("access_key", &args.access_key),
    ] {
        parameters.extend(values.iter().map(|value| format!("{name}={}", encoded(value))));
    }
    parameters.join("&")
}

fn describe(request: &TracedRequest, is_verbose: bool) -> Lines {
    let TracedRequest { time, status, operation, method, path, query, .. } = request;
    let code = request.code.as_ref().map(|code| format!(" {code}")).unwrap_or_default();
    let separator = if query.is_empty() { "" } else { "?" };
    let mut lines = Lines::from(format!(
        "{time}  {status}{code}  {operation}  {method} {path}{separator}{query}  {}  {}  {:.1} ms  in {}  out {}",
        request.client.map_or_else(|| "-".to_owned(), |address| address.to_string()),
        request.access_key.as_deref().unwrap_or("-"),
        Duration::from_micros(request.micros).as_secs_f64() * 1000.0,
        human::size(request.received),
        human::size(request.sent),
    ));
    if is_verbose {
        for (mark, headers) in [('>', &request.request_headers), ('<', &request.reply_headers)] {
            headers.iter().for_each(|(name, value)| lines.push(format!("    {mark} {name}: {value}")));
        }
    }
    lines
}
