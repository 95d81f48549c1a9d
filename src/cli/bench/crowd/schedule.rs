//! Sends the actions of a crowd at a fixed rate.
//!
//! Each action has its time, and its latency begins then. So a server that stalls gets no rest, and the actions that have waited for a
//! free connection show the stall.

use std::cell::Cell;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use std::time::Instant;

use futures_util::future::join_all;
use hdrhistogram::Histogram;

use super::Site;
use super::actions::CrowdAction;
use super::people::PASSWORDS;
use super::people::Person;
use crate::cli::bench::client::Failure;
use crate::cli::bench::content::mix;
use crate::cli::bench::content::random_number;
use crate::cli::bench::process::CpuTimes;
use crate::cli::bench::process::Processes;
use holdall_core::sys::timer;

/// Time after the end of the measurement at which unfinished actions count as errors.
const PATIENCE: Duration = Duration::from_secs(30);

/// Number of registrations that can run at once.
const REGISTRARS: u32 = 32;

/// The results of one action.
#[derive(Default)]
pub(super) struct ActionTally {
    /// Latencies of the successes in microseconds.
    pub(super) latency: Option<Histogram<u64>>,
    pub(super) errors: BTreeMap<String, u64>,
}

/// The results of the actions whose time was in the measurement.
pub(super) struct CrowdResult {
    pub(super) tallies: BTreeMap<CrowdAction, ActionTally>,
    /// Time until the last of them had ended.
    pub(super) seconds: f64,
    pub(super) cpu: CpuTimes,
    /// Peak of the resident memory of the server in KiB.
    pub(super) peak_kib: u64,
}

/// Actions at one rate, which several workers share.
struct ActionStream {
    rate: u32,
    /// `None` for the mix.
    only: Option<CrowdAction>,
    next: Cell<u64>,
    seed: u64,
}

struct Play<'a> {
    site: &'a Rc<Site>,
    people: &'a [Person],
    begun: Instant,
    tallies: RefCell<BTreeMap<CrowdAction, ActionTally>>,
}

/// Chooses one of so many people. Unless the choice is uniform, the Nth one comes about 1/N as often as the first (Zipf's law).
fn choose(people: usize, is_uniform: bool, random: u64) -> usize {
    let fraction = (random >> 11) as f64 / (1_u64 << 53) as f64;
    let chosen =
        if is_uniform { fraction * people as f64 } else { (people as f64 + 1.0).powf(fraction) - 1.0 };
    (chosen as usize).min(people - 1)
}

impl ActionTally {
    fn add(&mut self, result: Result<Duration, Failure>) {
        match result {
            Ok(took) => {
                self.latency = self.latency.take().or_else(|| Histogram::new_with_bounds(1, 1 << 32, 3).ok());
                self.latency
                    .iter_mut()
                    .for_each(|latency| latency.saturating_record(took.as_micros() as u64));
            }
            Err(failure) => *self.errors.entry(failure.to_string()).or_default() += 1,
        }
    }
}

impl Play<'_> {
    async fn work(&self, stream: &ActionStream) {
        let (args, mut client) = (&self.site.args, self.site.client());
        let (start, end) = (self.begun + args.warm_up, self.begun + args.warm_up + args.duration);
        loop {
            let number = stream.next.replace(stream.next.get() + 1);
            let due = self.begun + Duration::from_secs_f64(number as f64 / f64::from(stream.rate));
            if due >= end {
                return;
            }
            timer::sleep_until(due).await;
            let random = mix(stream.seed.wrapping_add(number));
            let action = stream.only.unwrap_or_else(|| CrowdAction::of_mix(random));
            let among = if action == CrowdAction::SignIn {
                self.people.len().min(PASSWORDS)
            } else {
                self.people.len()
            };
            let act =
                client.act(action, &self.people[choose(among, args.uniform, mix(random))], mix(!random));
            let late = || Err(Failure::Wrong("none within 30 s after the end"));
            let result = match timer::now() < end + PATIENCE {
                true => timer::timeout_at(end + PATIENCE, act).await.unwrap_or_else(|_| late()),
                false => late(),
            };
            if due >= start {
                self.tallies.borrow_mut().entry(action).or_default().add(result.map(|()| timer::since(due)));
            }
        }
    }
}

/// Plays the people for the warm-up and the measurement.
pub(super) async fn play(site: &Rc<Site>, people: &[Person], processes: &Processes) -> CrowdResult {
    let args = &site.args;
    let stream = |rate, only| ActionStream { rate, only, next: Cell::new(0), seed: random_number() };
    let (actions, registrations) =
        (stream(args.rate, args.only), stream(args.registrations, Some(CrowdAction::Register)));
    let registrars = if args.registrations > 0 { REGISTRARS } else { 0 };
    let streams = (0..args.concurrency).map(|_| &actions).chain((0..registrars).map(|_| &registrations));
    let play = Play { site, people, begun: timer::now(), tallies: RefCell::default() };
    let start = async {
        timer::sleep_until(play.begun + args.warm_up).await;
        processes.reset_peak();
        processes.cpu()
    };
    let (_, before) = tokio::join!(join_all(streams.map(|stream| play.work(stream))), start);
    CrowdResult {
        seconds: timer::since(play.begun + args.warm_up).max(args.duration).as_secs_f64(),
        cpu: processes.cpu().since(before),
        peak_kib: processes.resident_kib().0,
        tallies: play.tallies.into_inner(),
    }
}

#[cfg(test)]
#[path = "schedule_tests.rs"]
mod tests;
