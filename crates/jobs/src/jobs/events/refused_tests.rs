//! Events that are slow or refused delay no other object.

use super::*;
use crate::meta::Stored;
use crate::meta::records::RefusedEvent;
use crate::store::EventId;
use crate::sys::timer;

const ARN: &str = "arn:minio:sqs::one:webhook";

/// Makes steps of the job until a condition is true.
async fn run_until(job: &mut EventDeliveryJob, condition: impl AsyncFn() -> bool) {
    while !condition().await {
        job.advance().await.unwrap();
        timer::sleep(Duration::from_millis(20)).await;
    }
}

async fn aside(fixture: &Fixture) -> Vec<(EventId, Stored<RefusedEvent>)> {
    fixture.store.job_state().refused_events(ARN, None, None, 10_000).await.unwrap()
}

#[test]
fn an_event_without_a_reply_delays_no_other_object() {
    with_targets(async |fixture, [one, _], mut job| {
        one.stuck.replace(Some("bucket/stuck".to_owned()));
        put(&fixture, &["first", "second", "third", "stuck", "stuck"]).await;
        run_until(&mut job, async || keys(&one).len() == 3).await;
        put(&fixture, &["a", "b", "c", "d", "e"]).await;
        run_until(&mut job, async || keys(&one).len() == 8).await;
        one.stuck.replace(None);
        run_until(&mut job, async || keys(&one).len() == 10).await;
    });
}

#[test]
fn the_backlog_behind_an_event_without_a_reply_delays_no_other_object() {
    with_targets(async |fixture, [one, _], mut job| {
        one.stuck.replace(Some("bucket/stuck".to_owned()));
        put(&fixture, &["stuck"; 600]).await;
        put(&fixture, &["other"]).await;
        run_until(&mut job, async || keys(&one) == ["bucket/other"]).await;
        one.stuck.replace(None);
        run_until(&mut job, async || keys(&one).len() >= 601 && aside(&fixture).await.is_empty()).await;
        let got = one.got.borrow();
        assert!(got.len() == 601 && got[1..].is_sorted_by(|one, next| one.id < next.id));
    });
}

#[test]
fn more_refused_events_than_fit_into_memory_block_nothing_and_arrive_in_order() {
    with_targets(async |fixture, [one, _], mut job| {
        let names: Vec<String> = (0..1200).map(|number| format!("bad-{number}")).collect();
        one.refuses.replace(names.iter().map(|name| format!("bucket/{name}")).collect());
        put(&fixture, &names.iter().map(String::as_str).chain(["good"]).collect::<Vec<_>>()).await;
        run_until(&mut job, async || keys(&one) == ["bucket/good"] && aside(&fixture).await.len() == 1200)
            .await;
        // More events of one object than a page of the sweep has.
        put(&fixture, &["bad-7"; 60]).await;
        run_until(&mut job, async || aside(&fixture).await.len() == 1260).await;
        let count = fixture.store.job_state().count_refused_events(ARN).await.unwrap();
        assert_eq!((count.refused, count.held, count.reason.as_deref()), (1200, 60, Some("no")));
        one.refuses.borrow_mut().clear();
        put(&fixture, &["bad-7"]).await;
        let targets = Arc::clone(&job.targets);
        run_until(&mut job, async || {
            keys(&one).len() >= 1262 && targets.statuses()[0].delivery.last_error.is_none()
        })
        .await;
        let got = one.got.borrow().clone();
        assert_eq!(got.iter().map(|message| &message.id).collect::<BTreeSet<_>>().len(), got.len());
        assert!(
            got.iter().filter(|message| message.key == "bucket/bad-7").map(|message| &message.id).is_sorted()
        );
        // A row is deleted after the target has confirmed its event. Held events have no error that would show them until then.
        run_until(&mut job, async || aside(&fixture).await.is_empty()).await;
        assert_eq!(keys(&one).len(), 1262);
    });
}

#[test]
fn a_new_task_finds_the_refused_events_and_a_dropped_one_frees_its_object() {
    with_targets(async |fixture, [one, _], mut job| {
        one.refuses.borrow_mut().insert("bucket/bad".to_owned());
        put(&fixture, &["bad"]).await;
        run_until(&mut job, async || aside(&fixture).await.len() == 1).await;
        job.tasks.retain(|_| false);
        put(&fixture, &["bad"]).await;
        run_until(&mut job, async || aside(&fixture).await.len() == 2).await;
        job.tasks.retain(|_| false);
        let rows = aside(&fixture).await;
        assert_eq!(rows[1].1.record.state.attempts, 0);
        let state = fixture.store.job_state();
        state.forget_events([rows[0].0.row(ARN)]).await.unwrap();
        // The result of an attempt that was running does not bring the event back.
        state.update_refused_events(ARN, &rows).await.unwrap();
        one.refuses.borrow_mut().clear();
        run_until(&mut job, async || aside(&fixture).await.is_empty()).await;
        let got = one.got.borrow();
        assert!(got.len() == 1 && got[0].id.starts_with(&format!("{:016X}", rows[1].0.sequencer)), "{got:?}");
    });
}

#[test]
fn events_count_once_while_they_are_set_aside() {
    with_targets(async |fixture, [one, _], mut job| {
        let names: Vec<String> = (0..300).map(|number| format!("bad-{number}")).collect();
        one.refuses.replace(names.iter().map(|name| format!("bucket/{name}")).collect());
        put(&fixture, &names.iter().map(String::as_str).collect::<Vec<_>>()).await;
        job.advance().await.unwrap();
        let target = job.targets.statuses().remove(0).definition;
        loop {
            let backlog = fixture.store.job_state().event_backlog(&target).await.unwrap();
            assert_eq!(backlog.waiting, 300);
            if backlog.aside.refused == 300 {
                break;
            }
            tokio::task::yield_now().await;
        }
    });
}
