#![allow(clippy::unwrap_used, reason = "tests")]

#[path = "lease_tests.rs"]
mod lease;
#[path = "reads_tests.rs"]
mod reads;
#[path = "refused_tests.rs"]
mod refused;

use std::cell::Cell;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::rc::Rc;

use super::*;
use crate::meta::records::BucketNotifications;
use crate::s3::notification;
use crate::store::fixture::Fixture;
use crate::sys::timer;

const AT_ONCE: usize = 3;

/// A target that notes what it gets, and refuses the objects in `refuses`.
#[derive(Default)]
struct Target {
    got: RefCell<Vec<Message>>,
    refuses: RefCell<BTreeSet<String>>,
    is_away: RefCell<bool>,
    /// An object whose events take longer than the first wait of a refused one.
    slow: RefCell<Option<String>>,
    /// An object whose events are not answered while it is here.
    stuck: RefCell<Option<String>>,
}

struct Sender(Rc<Target>);

impl EventSender for Sender {
    fn limits(&self) -> (usize, usize) {
        (AT_ONCE, 2)
    }

    fn send<'a>(&'a self, messages: &'a [Message]) -> SendFuture<'a> {
        Box::pin(async move {
            tokio::task::yield_now().await;
            let slow = self.0.slow.borrow().clone();
            if messages.iter().any(|message| Some(&message.key) == slow.as_ref()) {
                timer::sleep(Duration::from_millis(1500)).await;
            }
            until(|| messages.iter().all(|message| self.0.stuck.borrow().as_ref() != Some(&message.key)))
                .await;
            if *self.0.is_away.borrow() {
                return Err(SendError::Unavailable("away".to_owned()));
            }
            if messages.iter().any(|message| self.0.refuses.borrow().contains(&message.key)) {
                return Err(SendError::Refused("no".to_owned()));
            }
            self.0.got.borrow_mut().extend_from_slice(messages);
            Ok(())
        })
    }
}

/// Returns the rules for two targets that get the same events.
fn rules() -> BucketNotifications {
    let rule = |id: &str| {
        format!(
            "<QueueConfiguration><Queue>arn:minio:sqs:eu:{id}:webhook</Queue><Event>s3:ObjectCreated:*</Event>\
             </QueueConfiguration>"
        )
    };
    let text =
        format!("<NotificationConfiguration>{}{}</NotificationConfiguration>", rule("one"), rule("two"));
    BucketNotifications(notification::read(text.as_bytes()).unwrap())
}

async fn until(condition: impl Fn() -> bool) {
    while !condition() {
        timer::sleep(Duration::from_millis(5)).await;
    }
}

/// The same, with the heartbeats without which the tasks of a job stop after some seconds.
async fn serve_until(job: &EventDeliveryJob, condition: impl Fn() -> bool) {
    until(|| {
        job.tasks.beat();
        condition()
    })
    .await;
}

/// Runs a test with a store whose bucket `bucket` has two targets. The test gets them, and the job that serves them.
fn with_targets(test: impl AsyncFnOnce(Fixture, [Rc<Target>; 2], EventDeliveryJob)) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    tokio::task::LocalSet::new().block_on(&runtime, async {
        let fixture = Fixture::new(1, 1);
        let bucket = fixture.bucket("bucket").await;
        fixture.configure(&bucket, |row| row.configure(&rules())).await;
        let both = [(); 2].map(|()| Rc::new(Target::default()));
        let senders = both.clone();
        let connect: Connect = Box::new(move |target| {
            Ok(Box::new(Sender(Rc::clone(&senders[usize::from(target.id == "two")]))))
        });
        let definitions = ["one", "two"].map(|id| EventTarget::parse(id, "http://localhost/").unwrap());
        let job = EventDeliveryJob::with_clients(
            Arc::clone(&fixture.store),
            Arc::new(EventTargets::of_settings(&definitions)),
            Box::new(|| Box::pin(async { Ok(Vec::new()) })),
            connect,
        );
        test(fixture, both, job).await;
    });
}

async fn put(fixture: &Fixture, keys: &[&str]) {
    let bucket = crate::s3::name::BucketName::new("bucket").unwrap();
    let bucket = fixture.store.buckets().get(&bucket).await.unwrap().unwrap();
    for key in keys {
        fixture.put(&bucket, key, b"x").await;
    }
}

/// Returns the keys of the objects in the messages.
fn keys(target: &Target) -> Vec<String> {
    target.got.borrow().iter().map(|message| message.key.clone()).collect()
}

#[test]
fn each_target_gets_every_event_in_the_order_of_its_object() {
    with_targets(async |fixture, targets, mut job| {
        let control = JobControl::new("job", 0, Arc::default(), Arc::new(crate::sys::clock::SystemClock));
        let many: Vec<String> = (0..40).map(|number| format!("{}", number % 7)).collect();
        put(&fixture, &many.iter().map(String::as_str).collect::<Vec<_>>()).await;
        job.step(&control).await.unwrap();
        for target in &targets {
            serve_until(&job, || target.got.borrow().len() >= 40).await;
            let got = target.got.borrow();
            let ids: BTreeSet<&String> = got.iter().map(|message| &message.id).collect();
            assert_eq!(ids.len(), 40);
            for key in 0..7 {
                let of_key = got.iter().filter(|message| message.key == format!("bucket/{key}"));
                assert!(of_key.map(|message| &message.id).is_sorted(), "{key}");
            }
            assert!(got[0].body.contains("\"EventName\":\"s3:ObjectCreated:Put\""));
        }
        while !fixture.store.job_state().events(None, 10).await.unwrap().is_empty() {
            tokio::task::yield_now().await;
        }
        let is_done = |status: &EventTargetStatus| {
            status.delivery.delivered == 40 && status.delivery.last_error.is_none()
        };
        serve_until(&job, || job.targets.statuses().iter().all(is_done)).await;
    });
}

#[test]
fn a_target_that_is_away_delays_no_other_and_gets_its_events_later() {
    with_targets(async |fixture, [one, two], mut job| {
        let control = JobControl::new("job", 0, Arc::default(), Arc::new(crate::sys::clock::SystemClock));
        one.is_away.replace(true);
        put(&fixture, &["a", "b"]).await;
        job.step(&control).await.unwrap();
        serve_until(&job, || keys(&two) == ["bucket/a", "bucket/b"]).await;
        serve_until(&job, || job.targets.statuses()[0].delivery.last_error.as_deref() == Some("away")).await;
        assert_eq!(keys(&one), [""; 0]);
        one.is_away.replace(false);
        serve_until(&job, || keys(&one).len() == 2).await;
        serve_until(&job, || job.targets.statuses()[0].delivery.last_error.is_none()).await;
    });
}

#[test]
fn a_refused_event_holds_up_only_those_of_its_object() {
    with_targets(async |fixture, [one, _], mut job| {
        let control = JobControl::new("job", 0, Arc::default(), Arc::new(crate::sys::clock::SystemClock));
        one.refuses.borrow_mut().insert("bucket/bad".to_owned());
        put(&fixture, &["a", "bad", "b", "bad", "c", "d", "e"]).await;
        job.step(&control).await.unwrap();
        serve_until(&job, || keys(&one).len() == 5).await;
        assert!(!keys(&one).contains(&"bucket/bad".to_owned()));
        one.refuses.borrow_mut().clear();
        serve_until(&job, || keys(&one).len() == 7).await;
        assert_eq!(keys(&one)[5..], ["bucket/bad", "bucket/bad"]);
    });
}

#[test]
fn a_refused_event_is_not_forgotten_if_its_wait_ends_while_others_are_sent() {
    with_targets(async |fixture, [one, _], mut job| {
        let control = JobControl::new("job", 0, Arc::default(), Arc::new(crate::sys::clock::SystemClock));
        one.refuses.borrow_mut().insert("bucket/bad".to_owned());
        one.slow.replace(Some("bucket/slow".to_owned()));
        put(&fixture, &["bad"]).await;
        job.step(&control).await.unwrap();
        serve_until(&job, || job.targets.statuses()[0].delivery.last_error.is_some()).await;
        one.refuses.borrow_mut().clear();
        put(&fixture, &["slow"]).await;
        serve_until(&job, || keys(&one).len() == 2).await;
        assert_eq!(BTreeSet::from_iter(keys(&one)), ["bucket/bad", "bucket/slow"].map(str::to_owned).into());
    });
}

#[test]
fn added_targets_are_served_replaced_and_ended_while_the_job_runs() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    tokio::task::LocalSet::new().block_on(&runtime, async {
        let fixture = Fixture::new(1, 1);
        let bucket = fixture.bucket("bucket").await;
        fixture.configure(&bucket, |row| row.configure(&rules())).await;
        // The clients by the host of their target.
        let clients: Rc<RefCell<BTreeMap<String, Rc<Target>>>> = Rc::default();
        let connected = Rc::clone(&clients);
        let connect: Connect = Box::new(move |target| {
            let client = Rc::clone(connected.borrow_mut().entry(target.hosts[0].clone()).or_default());
            Ok(Box::new(Sender(client)))
        });
        let added: Rc<RefCell<Vec<&str>>> = Rc::default();
        let urls = Rc::clone(&added);
        let read_targets: ReadEventTargets = Box::new(move || {
            let urls = urls.borrow().clone();
            Box::pin(async move { Ok(urls.iter().map(|url| EventTarget::parse("one", url)).collect()) })
        });
        let (store, targets) = (Arc::clone(&fixture.store), Arc::new(EventTargets::of_settings(&[])));
        let mut job = EventDeliveryJob::with_clients(store, targets, read_targets, connect);
        let got = |host: &str| clients.borrow().get(host).map(|client| keys(client)).unwrap_or_default();
        let arn = EventTarget::parse("one", "http://first/").unwrap().arn();
        put(&fixture, &["a"]).await;
        job.advance().await.unwrap();
        assert!(!job.tasks.contains(&arn));
        added.replace(vec!["http://first/"]);
        job.advance().await.unwrap();
        assert!(job.tasks.contains(&arn));
        serve_until(&job, || got("first") == ["bucket/a"]).await;
        added.replace(vec!["http://second/"]);
        job.advance().await.unwrap();
        put(&fixture, &["b"]).await;
        serve_until(&job, || got("second").contains(&"bucket/b".to_owned())).await;
        assert!(!got("first").contains(&"bucket/b".to_owned()));
        added.replace(Vec::new());
        job.advance().await.unwrap();
        assert!(!job.tasks.contains(&arn) && job.targets.statuses().is_empty());
    });
}
