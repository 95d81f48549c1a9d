#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::local::slot::VolumeSlot;
use crate::sys::timer;

/// Functions for the tests of the store, which must not depend on real delays.
impl VolumeSlot {
    /// Suspends the volume by recording late writes.
    pub(crate) fn suspend(&self) {
        while !self.is_suspended() {
            self.record_write(true, timer::now());
        }
    }

    /// Returns whether the volume is suspended.
    pub(crate) fn is_suspended(&self) -> bool {
        self.lag().is_suspended()
    }
}

const MS: Duration = Duration::from_millis(1);

/// Simulation of three volumes with a clock that the test controls. It runs one write after the other.
struct Simulation {
    now: Instant,
    volumes: [LagTracker; 3],
    /// Copies that were given up.
    dropped: usize,
    /// Copies that were not written because the volume was suspended.
    skipped: usize,
    /// Durations of the writes.
    waited: Vec<Duration>,
}

impl Simulation {
    fn new() -> Self {
        let volumes = [LagTracker::default(), LagTracker::default(), LagTracker::default()];
        Self { now: timer::now(), volumes, dropped: 0, skipped: 0, waited: Vec::new() }
    }

    /// Writes a blob as `sink` does. `latencies` are the times after which the volumes answer.
    fn write(&mut self, latencies: [Duration; 3]) {
        let began = self.now;
        let used: Vec<usize> = (0..3).filter(|number| self.volumes[*number].admit_write(began)).collect();
        self.skipped += 3 - used.len();
        let mut order = used.clone();
        order.sort_by_key(|number| latencies[*number]);
        let mut timer = QuorumTimer::new(began);
        for (place, number) in order.iter().enumerate() {
            let deadline = timer.deadline(std::iter::once(&self.volumes[*number]));
            let answered = began + latencies[*number];
            let is_dropped = deadline.is_some_and(|deadline| answered > deadline);
            self.now = if is_dropped { deadline.unwrap() } else { answered };
            self.dropped += usize::from(is_dropped);
            let is_late = is_dropped || timer.is_late(self.now);
            if used.len() > 2 {
                let _ = self.volumes[*number].record(is_late, began, self.now);
            }
            if place == 1 {
                timer.record_quorum(self.now);
            }
        }
        self.waited.push(self.now - began);
        self.now += MS;
    }

    fn percentile_99(&self) -> Duration {
        let mut waited = self.waited.clone();
        waited.sort_unstable();
        waited[waited.len() * 99 / 100]
    }
}

/// Random delays that are the same in each run.
struct RandomDelays(u64);

impl RandomDelays {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }

    /// Returns the latency of a sync on a noisy disk: a few milliseconds, sometimes tens, rarely most of a
    /// second.
    fn sync(&mut self) -> Duration {
        let spread = match self.below(1000) {
            0..=9 => 900,
            10..=99 => 120,
            _ => 15,
        };
        MS * (2 + self.below(spread)) as u32
    }
}

#[test]
fn jitter_of_a_noisy_disk_drops_few_copies_and_suspends_no_volume() {
    for seed in 0..20 {
        let (mut simulation, mut delays) = (Simulation::new(), RandomDelays(seed));
        for _ in 0..20_000 {
            simulation.write([delays.sync(), delays.sync(), delays.sync()]);
        }
        assert!(simulation.dropped < 3, "{} of 60,000 copies, seed {seed}", simulation.dropped);
        assert_eq!(simulation.skipped, 0, "seed {seed}");
    }
}

#[test]
fn writes_wait_for_a_slower_type_of_disk() {
    let mut simulation = Simulation::new();
    for number in 0..2000 {
        simulation.write([MS, MS * 2, MS * (20 + number % 60)]);
    }
    assert_eq!((simulation.dropped, simulation.skipped), (0, 0));
}

#[test]
fn writes_wait_if_the_whole_machine_is_slow() {
    let mut simulation = Simulation::new();
    for _ in 0..200 {
        simulation.write([MS * 150, MS * 200, MS * 900]);
    }
    assert_eq!((simulation.dropped, simulation.skipped), (0, 0));
}

#[test]
fn a_slow_volume_is_suspended_until_it_is_fast_again() {
    for slow in [MS * 400, MS * 950, MS * 5000] {
        let mut simulation = Simulation::new();
        for _ in 0..20 {
            simulation.write([MS * 5, MS * 8, slow]);
        }
        assert!(simulation.volumes[2].is_suspended());
        let sum: Duration = simulation.waited.iter().sum();
        assert!(sum < MS * 5500, "writes waited too long until the suspension: {sum:?}");
        simulation.waited.clear();
        for _ in 0..20_000 {
            simulation.write([MS * 5, MS * 8, slow]);
        }
        assert!(simulation.percentile_99() < MS * 125, "{:?}", simulation.percentile_99());
        let trials = simulation.waited.iter().filter(|waited| **waited > MS * 8).count();
        assert!(trials > 10 && trials < 1000, "{trials} trials");
        let began = simulation.now;
        while simulation.volumes[2].is_suspended() {
            simulation.write([MS * 5, MS * 8, MS * 9]);
        }
        assert!(simulation.now - began < TRIAL_INTERVAL_MAX * 2, "{:?}", simulation.now - began);
        let (dropped, skipped) = (simulation.dropped, simulation.skipped);
        for _ in 0..1000 {
            simulation.write([MS * 5, MS * 8, MS * 9]);
        }
        assert_eq!((simulation.dropped, simulation.skipped), (dropped, skipped), "the volume misses copies");
    }
}

#[test]
fn a_volume_that_becomes_slow_again_is_suspended_sooner_and_for_longer() {
    let (lag, mut now) = (LagTracker::default(), timer::now());
    let mut record = |is_late, times: u8| {
        (0..times).fold(None, |_, _| {
            now += MS;
            lag.record(is_late, now, now + MS)
        })
    };
    assert_eq!(record(true, 7), None);
    assert_eq!(record(true, 1), Some(LagChange::Suspended));
    assert_eq!(record(false, TRIALS - 1), None);
    assert_eq!(record(true, 1), None, "a late trial ends the series");
    assert_eq!(record(false, TRIALS - 1), None);
    assert_eq!(record(false, 1), Some(LagChange::Resumed));
    assert_eq!(record(true, 1), None);
    assert_eq!(record(true, 1), Some(LagChange::Suspended));
    assert!(!lag.admit_write(now + TRIAL_INTERVAL_MIN), "the first trial is later than the first time");
    assert!(lag.admit_write(now + TRIAL_INTERVAL_MAX + MS));
    assert!(!lag.admit_write(now + TRIAL_INTERVAL_MAX + MS), "there is one trial at a time");
    lag.reset();
    assert!(lag.admit_write(now));
}

#[test]
fn an_interruption_of_a_hundred_writes_is_one_late_result() {
    let (lag, began) = (LagTracker::default(), timer::now());
    for number in 0..100 {
        assert_eq!(lag.record(true, began + MS * (number % 7), began + MS * 300), None);
    }
    assert!(!lag.is_suspended());
    assert_eq!(lag.max_wait(LATE_MIN), LAG_MAX);
}

/// A volume that hangs fails after three waits of the longest duration. The next waits are shorter.
#[test]
fn the_wait_for_a_volume_becomes_shorter_with_late_results() {
    let (lag, began) = (LagTracker::default(), timer::now());
    let waits = (1..=8).map(|number| {
        let wait = lag.max_wait(LATE_MIN);
        let _ = lag.record(true, began + LAG_MAX * number, began + LAG_MAX * number);
        wait
    });
    let waits: Vec<u128> = waits.map(|wait| wait.as_millis()).collect();
    assert_eq!(waits, [1000, 1000, 1000, 1000, 500, 250, 125, 100]);
    assert_eq!(lag.max_wait(MS * 300), MS * 300, "the wait does not end before the write is late");
}

#[test]
fn no_answer_is_late_before_the_quorum() {
    let (began, lag) = (timer::now(), LagTracker::default());
    let mut timer = QuorumTimer::new(began);
    assert!(!timer.is_late(began + LAG_MAX * 20));
    assert_eq!(timer.deadline(std::iter::once(&lag)), None);
    timer.record_quorum(began + MS * 50);
    assert!(!timer.is_late(began + MS * 250));
    assert!(timer.is_late(began + MS * 251), "this is more than four times the quorum's duration after it");
    assert_eq!(timer.deadline(std::iter::once(&lag)), Some(began + MS * 50 + LAG_MAX));
    assert_eq!(timer.deadline(std::iter::empty()), None, "there is no volume to wait for");
}
