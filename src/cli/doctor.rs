//! `holdall doctor`: finds problems of the machine, the settings and the running server.

use std::net::SocketAddr;
use std::process::ExitCode;

use clap::Args;
use serde::Serialize;

use super::exit_codes::FAILURE;
use super::exit_codes::UNDECIDED;
use super::human;
use super::remote::AdminClient;
use super::serve::ServeArgs;
use super::settings;
use super::terminal;
use super::terminal::Lines;
use super::terminal::print_json;
use super::terminal::say_aside;
use crate::server::banner::reachable;
use crate::server::doctor;
use crate::server::doctor::Diagnosis;
use crate::server::doctor::ServerState;
use crate::server::doctor::Urgency;
use holdall_core::auth::sign::Credentials;
use holdall_core::config;
use holdall_core::config::Config;
use holdall_core::sys::machine::Machine;
use holdall_core::sys::network;
use holdall_front::api::admin::engines::FullStatus;
use holdall_front::api::admin::protection::PoolReport;

#[derive(Debug, Args)]
#[command(after_help = "\
Give the same options and environment variables as to holdall serve, and run the command as the
user of the server. It only reads, and connects to nothing but the server on this machine and
to the database and the part store of storage.engines.

Examples:
  sudo -u holdall holdall doctor --config /etc/holdall/holdall.toml
  holdall doctor --json /mnt/disk{1...4} | jq -r '.findings[].problem'")]
pub(super) struct DoctorArgs {
    #[command(flatten)]
    serve: ServeArgs,
    /// Print the findings as JSON
    #[arg(long)]
    json: bool,
}

/// The JSON output.
#[derive(Debug, Serialize)]
struct Document {
    /// `true` if a server answers at the admin address.
    server_is_running: bool,
    findings: Vec<Diagnosis>,
    /// Possible improvements. They are no problems, and do not change the exit code.
    advice: Vec<String>,
}

/// Runs `holdall doctor`.
pub(super) fn run(args: &DoctorArgs) -> ExitCode {
    let document = examine(&args.serve);
    match args.json {
        true => {
            if let Err(error) = print_json(&document) {
                say_aside!("holdall: {error:#}");
            }
        }
        false => terminal::print(text(&document)),
    }
    match document.findings.iter().map(|finding| finding.urgency).max() {
        None => ExitCode::SUCCESS,
        Some(Urgency::Warning) => ExitCode::from(FAILURE),
        Some(Urgency::Error) => ExitCode::from(UNDECIDED),
    }
}

fn examine(args: &ServeArgs) -> Document {
    let (mut loaded, report) = match config::load_checked(&args.sources(), &Machine::observe()) {
        Ok(loaded) => loaded,
        Err(error) => {
            return Document {
                server_is_running: false,
                findings: doctor::of_invalid_settings(&error),
                advice: Vec::new(),
            };
        }
    };
    let state_directories = config::default_state_directories(|name| std::env::var(name).ok());
    loaded.config.storage.state_directories.extend(state_directories);
    let outgoing = settings::apply_outgoing(&loaded).err().map(|error| Diagnosis {
        urgency: Urgency::Error,
        area: "settings",
        problem: error.to_string(),
        change: "correct the settings outgoing.* or the proxy variables (docs/reference/outgoing.md)"
            .to_owned(),
    });
    let listening = network::listening();
    let (server, pools) = ask_server(&loaded.config, &listening).unzip();
    let pools = pools.flatten().unwrap_or_else(|| doctor::pool_of_copies(&loaded).into_iter().collect());
    let thumbnails = actix_rt::System::new().block_on(holdall_content::thumbnail::advice());
    let advice = pools.iter().filter_map(|pool| pool.advice(human::size)).chain(thumbnails).collect();
    let found = doctor::diagnose((&loaded, &report), &listening, server.as_ref());
    let findings = outgoing.into_iter().chain(doctor::engines::examine(&loaded)).chain(found).collect();
    Document { server_is_running: server.is_some(), findings, advice }
}

/// Asks the server at the admin address for its state, and for its pools if it tells them. Connects only if a program of this machine listens there.
fn ask_server(config: &Config, listening: &[SocketAddr]) -> Option<(ServerState, Option<Vec<PoolReport>>)> {
    let address = config.listen.admin_address;
    if !doctor::answers_at(address, listening) {
        return None;
    }
    let region = config.s3.region.clone();
    let credentials = doctor::find_root_credentials(config).map(|(access_key, secret)| Credentials {
        access_key,
        secret,
        region,
    });
    let mut client = AdminClient::local(reachable(address), config, None).ok()?;
    let metrics = client.text("/metrics").map(|(_, text)| text).filter(|text| text.contains("\nholdall_"));
    let Some(metrics) = metrics else {
        // A listener that requires client certificates does not answer, so its state stays unknown.
        return config.tls.client_ca.is_some().then(|| (ServerState::default(), None));
    };
    let open_files = metrics.lines().find_map(|line| line.strip_prefix("process_max_fds "));
    let not_ready = client.text("/health/ready").filter(|(status, _)| *status != 200);
    let status = credentials.and_then(|credentials| {
        let mut client = AdminClient::local(reachable(address), config, Some(credentials)).ok()?;
        Some(client.get::<FullStatus>("/admin/v1/status"))
    });
    let (reasons, protection) = match status {
        Some(Ok(full)) => (full.status.reasons, full.protection),
        Some(Err(error)) => (vec![format!("the health of the server is unknown: {error:#}")], None),
        None => (Vec::new(), None),
    };
    let state = ServerState {
        not_ready: not_ready.map(|(_, reply)| reason(&reply)),
        reasons,
        open_files_max: open_files.and_then(|number| Some(number.trim().parse::<f64>().ok()? as u64)),
    };
    Some((state, protection.map(|protection| protection.pools)))
}

/// Returns the reason in the reply of a server that is not ready.
fn reason(reply: &str) -> String {
    let document: Option<serde_json::Value> = serde_json::from_str(reply).ok();
    document
        .and_then(|document| document["reason"].as_str().map(str::to_owned))
        .unwrap_or_else(|| reply.to_owned())
}

fn text(document: &Document) -> Lines {
    let findings = document.findings.iter().flat_map(|Diagnosis { urgency, area, problem, change }| {
        let urgency = match urgency {
            Urgency::Error => "error",
            Urgency::Warning => "warning",
        };
        [format!("{urgency:<8} {area}: {problem}"), format!("         → {change}"), String::new()]
    });
    let server =
        if document.server_is_running { "The server is running" } else { "The server is not running" };
    let count = match document.findings.len() as u64 {
        0 => "there are no findings".to_owned(),
        number => human::count(number, "finding", "findings"),
    };
    let advice =
        document.advice.iter().flat_map(|advice| [format!("{:<8} {advice}", "advice"), String::new()]);
    findings.chain(advice).chain([format!("{server}; {count}.")]).collect()
}
