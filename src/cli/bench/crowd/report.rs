//! Prints the result of a crowd, as a table or as JSON.

use std::collections::BTreeMap;

use clap::ValueEnum as _;
use serde::Serialize;

use super::CrowdArgs;
use super::actions::CrowdAction;
use super::schedule::ActionTally;
use super::schedule::CrowdResult;
use crate::cli::terminal;
use crate::cli::terminal::Lines;

#[derive(Serialize)]
struct CrowdReport<'a> {
    users: u32,
    /// Successful actions each second.
    rate: f64,
    seconds: f64,
    actions: BTreeMap<CrowdAction, ActionReport<'a>>,
    /// CPU time of the server for each action, whether it has succeeded or not.
    server_cpu_micros: Option<f64>,
    client_cpu_micros: f64,
    server_peak_mib: Option<u64>,
}

#[derive(Serialize)]
struct ActionReport<'a> {
    done: u64,
    p50_millis: f64,
    p99_millis: f64,
    max_millis: f64,
    errors: &'a BTreeMap<String, u64>,
}

impl<'a> ActionReport<'a> {
    fn of(ActionTally { latency, errors }: &'a ActionTally) -> Self {
        let millis = |quantile| {
            latency.as_ref().map_or(0.0, |latency| latency.value_at_quantile(quantile) as f64 / 1000.0)
        };
        let done = latency.as_ref().map_or(0, hdrhistogram::Histogram::len);
        Self { done, p50_millis: millis(0.5), p99_millis: millis(0.99), max_millis: millis(1.0), errors }
    }
}

impl CrowdReport<'_> {
    fn lines(&self) -> Lines {
        let mut lines = Lines::default();
        lines
            .push(format_args!("{} people, {:.0} actions/s in {:.1} s", self.users, self.rate, self.seconds));
        lines.push("action        done   p50 ms   p99 ms   max ms");
        for (action, ActionReport { done, p50_millis, p99_millis, max_millis, errors }) in &self.actions {
            let name =
                action.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default();
            lines.push(format_args!("{name:<9}{done:>9}{p50_millis:>9.1}{p99_millis:>9.1}{max_millis:>9.1}"));
            errors.iter().for_each(|(reason, count)| lines.push(format_args!("  {count} failed: {reason}")));
        }
        if let (Some(cpu), Some(peak)) = (self.server_cpu_micros, self.server_peak_mib) {
            lines.push(format_args!("server: {cpu:.0} µs of CPU time for each action, at most {peak} MiB"));
        }
        lines.push(format_args!("client: {:.0} µs of CPU time for each action", self.client_cpu_micros));
        lines
    }
}

/// Prints the report. Returns an error if actions have failed.
pub(super) fn print(args: &CrowdArgs, measured: &CrowdResult) -> anyhow::Result<()> {
    let actions: BTreeMap<_, _> =
        measured.tallies.iter().map(|(action, tally)| (*action, ActionReport::of(tally))).collect();
    let done: u64 = actions.values().map(|action| action.done).sum();
    let sent = done + actions.values().flat_map(|action| action.errors.values()).sum::<u64>();
    let (for_each, has_server) = (|seconds: f64| seconds * 1e6 / sent.max(1) as f64, !args.pid.is_empty());
    let report = CrowdReport {
        users: args.users,
        rate: done as f64 / measured.seconds,
        seconds: measured.seconds,
        actions,
        server_cpu_micros: has_server.then(|| for_each(measured.cpu.server)),
        client_cpu_micros: for_each(measured.cpu.client),
        server_peak_mib: has_server.then_some(measured.peak_kib >> 10),
    };
    if args.json {
        terminal::print_json(&report)?;
    } else {
        terminal::print(report.lines());
    }
    anyhow::ensure!(done == sent, "{} of {sent} actions failed", sent - done);
    Ok(())
}
