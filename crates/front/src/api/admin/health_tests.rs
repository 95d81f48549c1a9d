#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::api::admin::tests::fake::job;
use crate::api::admin::tests::fake::redundancy;
use crate::api::admin::tests::fake::replica;
use crate::api::admin::tests::fake::volume;

fn reasons(redundancy: &Redundancy, weaker: u64, volumes: &[Volume], jobs: &[Job]) -> Vec<String> {
    let others = volumes.iter().flat_map(volume_problems).chain(jobs.iter().filter_map(job_problem));
    blob_problems(redundancy, weaker, jobs).into_iter().chain(others).collect()
}

fn reasons_of(change: impl FnOnce(&mut Redundancy, &mut Volume, &mut Job)) -> Vec<String> {
    let (mut redundancy, mut volume, mut job) = (redundancy(), volume(1, "/mnt/a"), job("repair"));
    change(&mut redundancy, &mut volume, &mut job);
    reasons(&redundancy, 0, &[volume], &[job])
}

#[test]
fn a_healthy_server_has_no_reasons() {
    assert_eq!(reasons_of(|_, _, _| {}), Vec::<String>::new());
    assert_eq!(reasons_of(|_, volume, _| "suspect".clone_into(&mut volume.health)), Vec::<String>::new());
    assert_eq!(reasons_of(|_, volume, _| "draining".clone_into(&mut volume.state)), Vec::<String>::new());
    assert_eq!(reasons_of(|_, volume, _| volume.metadata = None), Vec::<String>::new());
    assert_eq!(reasons_of(|_, _, job| "paused".clone_into(&mut job.state)), Vec::<String>::new());
    // Before the first census, the number of copies is unknown, which is no problem.
    assert_eq!(reasons_of(|redundancy, _, _| redundancy.blobs_by_copies = None), Vec::<String>::new());
}

#[test]
fn a_pause_that_nothing_else_would_reveal_is_a_reason() {
    for name in ["acme", "certificates", "vault", "directory", "mail", "read-protection", "health"] {
        assert_eq!(job_problem(&job(name)), None);
        let reason = job_problem(&Job { state: "paused".to_owned(), ..job(name) }).unwrap();
        assert!(reason.ends_with(&format!("run `holdall job resume {name}`")), "{reason}");
    }
}

#[test]
fn every_problem_is_a_reason() {
    let one = |reasons: Vec<String>| {
        assert_eq!(reasons.len(), 1, "{reasons:?}");
        reasons[0].clone()
    };
    assert_eq!(
        one(reasons_of(|it, _, _| it.queued = 1)),
        "1 blob waits for repair: a copy or shard is missing or corrupt"
    );
    assert_eq!(
        one(reasons_of(|it, _, _| (it.queued, it.lost) = (4, 4))),
        "4 blobs have neither a valid copy nor enough shards on reachable volumes: bring absent volumes back, or restore from a backup"
    );
    let during_rescue = one(reasons_of(|it, _, job| {
        (it.queued, it.lost, job.name, job.state) = (4, 4, "rescue".to_owned(), "running".to_owned());
    }));
    assert!(during_rescue.contains("wait for the job rescue"), "{during_rescue}");
    assert_eq!(reasons_of(|it, _, _| (it.queued, it.lost) = (5, 4)).len(), 2);
    assert_eq!(
        one(reasons_of(|it, _, _| it.blobs_by_copies = Some(vec![0, 1, 2, 9, 9]))),
        "3 blobs have fewer than 3 copies on reachable volumes, or too few shards for the same protection"
    );
    let bad = one(reasons_of(|it, _, _| it.last_scrub.as_mut().unwrap().bad = 2));
    assert!(bad.contains("2 corrupt copies"), "{bad}");
    let unread = one(reasons_of(|it, _, _| it.last_scrub.as_mut().unwrap().unread = 1));
    assert!(unread.contains("could not read 1 file or volume"), "{unread}");
    let absent = one(reasons_of(|_, volume, _| {
        "absent".clone_into(&mut volume.health);
        volume.reason = Some("no such directory".to_owned());
    }));
    assert_eq!(absent, "the volume /mnt/a is absent: no such directory");
    let rebuilt = one(reasons_of(|_, volume, _| volume.metadata = Some(replica("rebuilding"))));
    assert_eq!(rebuilt, "the metadata replica on /mnt/a is rebuilding");
    let failed = one(reasons_of(|_, _, job| {
        "failed".clone_into(&mut job.state);
        job.last_error = Some("disk full".to_owned());
    }));
    assert_eq!(failed, "the job repair failed and will retry: disk full");
}

#[test]
fn blobs_with_a_lower_parity_are_a_reason_of_their_own() {
    let redundancy = Redundancy { blobs_by_copies: Some(vec![0, 0, 5, 9]), ..redundancy() };
    let weaker = "5 blobs have a lower parity than the settings ask for: run `holdall job start recode`";
    assert_eq!(reasons(&redundancy, 5, &[], &[]), [weaker]);
    let both = reasons(&redundancy, 4, &[], &[]);
    assert!(both.len() == 2 && both[0].starts_with("1 blob has fewer than 3 copies"), "{both:?}");
}

#[test]
fn unreadable_blobs_are_counted_in_one_reason() {
    let both = reasons_of(|it, _, _| (it.lost, it.blobs_by_copies) = (6, Some(vec![6, 1, 1, 9])));
    assert!(both.len() == 2 && both[1].starts_with("2 blobs have fewer than 3 copies"), "{both:?}");
}

#[test]
fn a_short_repair_queue_does_not_hide_the_blobs_on_a_failed_volume() {
    let with =
        |queued| reasons_of(|it, _, _| (it.queued, it.blobs_by_copies) = (queued, Some(vec![0, 383, 0, 9])));
    assert!(with(1)[1].starts_with("383 blobs have fewer than 3 copies"), "{:?}", with(1));
    assert_eq!(with(383).len(), 1);
}

#[test]
fn a_drain_without_room_is_a_reason() {
    let draining = [Volume { state: "draining".to_owned(), ..volume(1, "/mnt/a") }];
    let (left, failed) =
        (Redundancy { misplaced_copies: 64, ..redundancy() }, [ran("recode", "failed", "1", "1")]);
    assert!(stalled_drain(&left, &draining, &[], true).unwrap().contains("`holdall volume undrain /mnt/a`"));
    assert!(stalled_drain(&left, &draining, &failed, false).is_some());
    assert_eq!(stalled_drain(&left, &draining, &[job("recode")], false), None);
    let paused = [ran("recode", "paused", "1", "1"), ran("rebalance", "idle", "1", "1")];
    assert!(stalled_drain(&left, &draining, &paused, false).unwrap().contains("resume recode"));
    assert_eq!(stalled_drain(&Redundancy { misplaced_copies: 0, ..left }, &draining, &failed, true), None);
}

#[test]
fn a_drain_is_stalled_only_while_no_job_moves_its_files() {
    let draining = Volume { state: "draining".to_owned(), ..volume(1, "/mnt/a") };
    let mut volumes = [draining, Volume { health: "absent".to_owned(), ..volume(2, "/mnt/b") }];
    let left = Redundancy { misplaced_copies: 64, ..redundancy() };
    let in_state = |name, state| [ran(name, state, "1", "1")];
    assert_eq!(stalled_drain(&left, &volumes, &in_state("recode", "running"), true), None);
    assert_eq!(stalled_drain(&left, &volumes, &in_state("rebalance", "running"), false), None);
    let idle = in_state("rebalance", "idle");
    for jobs in [&idle, &in_state("rebalance", "failed")] {
        assert!(stalled_drain(&left, &volumes, jobs, false).unwrap().contains("/mnt/b cannot take them"));
    }
    volumes[1].replaced_elsewhere = true;
    assert_eq!(stalled_drain(&left, &volumes, &idle, false), None);
}

#[test]
fn a_count_from_before_the_end_of_a_recoding_is_outdated() {
    let counted = Redundancy { last_census: Some("2026-01-02".to_owned()), ..redundancy() };
    let is_outdated =
        |finished| outdated_count(&counted, &[ran("recode", "idle", "2026-01-01", finished)]).is_some();
    assert_eq!(["2026-01-01", "2026-01-03"].map(is_outdated), [false, true]);
}

#[test]
fn shards_without_a_parity_are_a_reason() {
    assert_eq!(missing_parity(0, &[]), None);
    let idle = missing_parity(2, &[job("recode")]).unwrap();
    assert!(idle.starts_with("2 blobs have shards") && idle.ends_with(PARITY_REMEDY), "{idle}");
    let running = missing_parity(2, &[ran("recode", "running", "2026-01-02", "2026-01-01")]).unwrap();
    assert!(running.contains("the recode job turns them into copies"), "{running}");
}

#[test]
fn missing_metadata_replicas_are_a_reason() {
    let with = |role: Option<&str>, state: &str| {
        let mut volume = volume(1, "/mnt/a");
        state.clone_into(&mut volume.state);
        volume.metadata = role.map(replica);
        volume
    };
    let (leads, follows) = (with(Some("leader"), "active"), with(Some("follower"), "active"));
    let none = with(None, "active");
    assert_eq!(missing_metadata_replicas(&[leads.clone(), follows.clone(), none.clone()], 2), None);
    assert_eq!(missing_metadata_replicas(&[leads.clone(), with(None, "draining")], 3), None);
    let short = missing_metadata_replicas(&[leads, follows, none.clone(), none], 3);
    assert_eq!(short.as_deref(), Some("there are only 2 of 3 metadata replicas"));
}

fn ran(name: &str, state: &str, started: &str, finished: &str) -> Job {
    let mut job = job(name);
    state.clone_into(&mut job.state);
    (job.started, job.last_finished) = (Some(started.to_owned()), Some(finished.to_owned()));
    job
}

#[test]
fn a_pass_that_started_before_the_change_does_not_finish_it() {
    let change = ChangeRecord { kind: ChangeKind::Rebalance, at: "2026-01-02".to_owned() };
    let done = |job: Job| progress(&volume(1, "/a"), Some(&change), &[job], &redundancy()).unwrap().done;
    assert!(!done(ran("rebalance", "idle", "2026-01-01", "2026-01-01")));
    assert!(!done(ran("rebalance", "idle", "2026-01-01", "2026-01-03")));
    assert!(!done(ran("rebalance", "running", "2026-01-03", "2026-01-01")));
    assert!(!done(ran("rebalance", "paused", "2026-01-03", "2026-01-04")));
    assert!(!done(ran("rebalance", "failed", "2026-01-03", "2026-01-04")));
    let finished = ran("rebalance", "idle", "2026-01-03", "2026-01-04");
    assert!(done(finished.clone()));
    let left = Redundancy { misplaced_copies: 1, ..redundancy() };
    assert!(!progress(&volume(1, "/a"), Some(&change), &[finished], &left).unwrap().done);
}

#[test]
fn a_refill_is_done_when_the_repair_queue_is_empty() {
    let change = ChangeRecord { kind: ChangeKind::Refill, at: "2026-01-02".to_owned() };
    let jobs = |repair: &str| {
        [
            ran("rebalance", "idle", "2026-01-03", "2026-01-04"),
            ran("repair", repair, "2026-01-04", "2026-01-05"),
        ]
    };
    let of = |repair, queued| {
        let redundancy = Redundancy { queued, ..redundancy() };
        progress(&volume(1, "/a"), Some(&change), &jobs(repair), &redundancy).unwrap()
    };
    assert_eq!((of("running", 0).done, of("running", 0).job.as_str()), (false, "repair"));
    assert!(!of("idle", 3).done);
    assert!(of("idle", 0).done);
}

#[test]
fn a_replacement_waits_until_enough_replicas_vote() {
    let change = ChangeRecord { kind: ChangeKind::Refill, at: "2026-01-02".to_owned() };
    let waits = |old: &Volume, metadata, replicas_max| {
        let new = Volume { metadata, ..volume(3, "/c") };
        let lacks = lacks_voters(&[volume(1, "/a"), old.clone(), new.clone()], replicas_max);
        replica_progress(&new, Some(&change), &[job("metadata")], lacks).is_some_and(|it| !it.done)
    };
    let (other, mut learner) = (volume(2, "/b"), replica("follower"));
    learner.voter = false;
    assert!(waits(&other, None, 3) && waits(&other, Some(learner), 3));
    assert!(!waits(&other, Some(replica("follower")), 3) && !waits(&other, None, 2));
    let draining = Volume { state: "draining".to_owned(), ..other.clone() };
    assert!(waits(&draining, None, 2), "the vote of the old volume does not count");
    let absent = Volume { health: "absent".to_owned(), metadata: Some(replica("absent")), ..other };
    assert!(!waits(&absent, Some(replica("follower")), 3), "another failed disk has its own replacement");
}

#[test]
fn a_drain_waits_for_the_repair_while_its_volume_has_files() {
    let jobs = [ran("rebalance", "idle", "2026-01-01", "2026-01-02"), job("repair")];
    let draining = Volume { state: "draining".to_owned(), metadata: None, ..volume(1, "/a") };
    let of = |has_files| {
        let progress =
            until_emptied(progress(&draining, None, &jobs, &redundancy()).unwrap(), has_files, &jobs);
        (progress.job, progress.done)
    };
    assert_eq!([of(false), of(true)], [("rebalance".to_owned(), true), ("repair".to_owned(), false)]);
    let waiting = [Volume { progress: Some(job_progress(&jobs[1], false)), ..draining.clone() }];
    let is_stalled = |is_full| {
        stalled_drain(&Redundancy { queued: 1, ..redundancy() }, &waiting, &jobs, is_full).is_some()
    };
    assert!(is_stalled(true) && !is_stalled(false));
}

#[test]
fn only_changed_volumes_have_progress() {
    let jobs = [ran("rebalance", "idle", "2026-01-01", "2026-01-02")];
    assert_eq!(progress(&volume(1, "/a"), None, &jobs, &redundancy()), None);
    let mut draining = volume(1, "/a");
    "draining".clone_into(&mut draining.state);
    draining.metadata = None;
    assert!(progress(&draining, None, &jobs, &redundancy()).unwrap().done);
    // Data of an absent volume is copied from other volumes.
    let mut absent = draining.clone();
    "absent".clone_into(&mut absent.health);
    let both = [jobs[0].clone(), job("repair")];
    let waiting = Redundancy { queued: 2, ..redundancy() };
    let waiting = progress(&absent, None, &both, &waiting).unwrap();
    assert_eq!((waiting.done, waiting.job.as_str()), (false, "repair"));
    // A volume cannot be removed while its metadata replica is needed.
    draining.metadata = Some(replica("follower"));
    let jobs = [jobs[0].clone(), job("metadata")];
    let waiting = progress(&draining, None, &jobs, &redundancy()).unwrap();
    assert_eq!((waiting.done, waiting.job.as_str()), (false, "metadata"));
}

#[test]
fn a_target_that_confirms_nothing_for_long_is_a_problem() {
    let reasons = |seconds: u64, rate: f64| {
        let target = EventTarget {
            id: "hook".to_owned(),
            arn: "arn".to_owned(),
            hosts: Vec::new(),
            setting: None,
            waiting: 3,
            oldest: Some(date::iso(Timestamp::from_secs(1000))),
            delivered: 0,
            rate,
            last_delivered: None,
            last_error: None,
        };
        stalled_event_target(&target, Timestamp::from_secs(1000 + seconds)).iter().count()
    };
    assert_eq!([reasons(120, 0.0), reasons(121, 0.0), reasons(9000, 0.1)], [0, 1, 0]);
}
