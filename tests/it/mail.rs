//! The mail queue and its job, against an SMTP server.

use std::sync::Arc;
use std::time::Duration;

use holdall_core::auth::Secret;
use holdall_core::auth::sign::Credentials;
use holdall_core::crypto::KeyRing;
use holdall_core::crypto::MasterKey;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::timer::TestClock;
use holdall_engines::meta::Transaction;
use holdall_engines::meta::keys::SystemRow;
use holdall_engines::meta::records;
use holdall_jobs::jobs::JobControl;
use holdall_jobs::jobs::mail::MailJob;
use holdall_jobs::jobs::worker::Job as _;
use holdall_jobs::jobs::worker::Step;
use holdall_store::store::Error;
use holdall_store::store::KeyRingCodec;
use holdall_store::store::RecoveryKeys;
use holdall_store::store::Store;
use holdall_store::store::fixture::Fixture;
use holdall_store::store::fixture::Servers;
use holdall_store::store::mail;
use holdall_store::store::mail::Coalescing;
use holdall_store::store::mail::MailSite;
use holdall_store::store::mail::NewMail;

use crate::harness::relay::MailRelay;

const HOUR: Duration = Duration::from_secs(3600);

struct PlainRing;

impl KeyRingCodec for PlainRing {
    fn open(&self, stored: &[u8]) -> Result<KeyRing, String> {
        KeyRing::from_bytes(stored).ok_or_else(String::new)
    }

    fn seal(&self, ring: &KeyRing) -> Vec<u8> {
        ring.expose().to_vec()
    }
}

fn enable(store: &Store) {
    store.set_recovery_keys(RecoveryKeys {
        sealing: MasterKey::new([1; 32]),
        fingerprint: 0,
        root: Credentials {
            access_key: String::new(),
            secret: Secret::new(String::new()),
            region: String::new(),
        },
        generated_root: None,
        ids: Vec::new(),
        codec: Box::new(PlainRing),
    });
    store.mail().enable(MailSite { name: "Files".to_owned(), url: String::new() });
}

fn to(name: &str) -> NewMail {
    let (subject, text) = ("Link".to_owned(), "the-token".to_owned());
    NewMail { to: format!("{name}@example.com"), subject, text, lifetime: 10 * HOUR, coalescing: None }
}

fn notice(name: &str, topic: usize) -> NewMail {
    NewMail { coalescing: Some(Coalescing { key: topic.to_string(), delay: HOUR }), ..to(name) }
}

async fn with_mail_to(names: &[&str]) -> (Fixture, Arc<MailRelay>) {
    let fixture = Fixture::new(1, 1);
    enable(&fixture.store);
    for name in names {
        fixture.store.mail().add(&to(name)).await.unwrap();
    }
    (fixture, MailRelay::start())
}

/// Runs a new job until it is idle, and returns the failure that it reports.
async fn run(store: &Arc<Store>, relay: &MailRelay) -> Option<String> {
    let mut job = MailJob::new(Arc::clone(store), relay.site().checked().unwrap().mail.unwrap());
    let control = JobControl::new(job.name(), 0, store.client_activity(), Arc::new(SystemClock));
    while job.step(&control).await.unwrap() == Step::Busy {}
    control.status().last_error
}

async fn waiting(store: &Store) -> Vec<String> {
    store.mail().waiting().await.unwrap().into_iter().map(|mail| mail.content.unwrap().to).collect()
}

fn counted(store: &Store, outcome: &str) -> u64 {
    store.metrics().mails.with_label_values(&[outcome]).get()
}

#[tokio::test]
async fn sealed_mail_outlasts_an_outage_of_the_relay_and_a_restart() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, relay) = with_mail_to(&["ann"]).await;
    relay.set_down(true);
    assert!(run(&fixture.store, &relay).await.unwrap().contains("421 closed for maintenance"));
    let fixture = fixture.reopen();
    assert_eq!((fixture.files_with(b"the-token"), fixture.files_with(b"ann@example")), (0, 0));
    enable(&fixture.store);
    relay.set_down(false);
    clock.advance(HOUR);
    assert_eq!(run(&fixture.store, &relay).await, None);
    assert_eq!(relay.take(), ["ann"]);
    assert!(waiting(&fixture.store).await.is_empty());
}

#[tokio::test]
async fn an_outage_is_reported_until_the_relay_accepts_a_mail() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, relay) = with_mail_to(&["ann"]).await;
    relay.set_down(true);
    run(&fixture.store, &relay).await.unwrap();
    clock.advance(100 * HOUR);
    assert!(run(&fixture.store, &relay).await.is_some() && waiting(&fixture.store).await.is_empty());
    relay.set_down(false);
    fixture.store.mail().add(&to("ann")).await.unwrap();
    assert_eq!(run(&fixture.store, &relay).await, None);
}

#[tokio::test]
async fn refused_recipients_stop_no_other_mail_and_deferred_mail_expires() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, relay) = with_mail_to(&["unknown", "busy", "ann"]).await;
    let store = &fixture.store;
    assert_eq!(run(store, &relay).await, None);
    assert_eq!(relay.take(), ["ann"]);
    assert_eq!(waiting(store).await, ["busy@example.com"]);
    clock.advance(11 * HOUR);
    run(store, &relay).await;
    assert!(waiting(store).await.is_empty());
    assert_eq!(["sent", "refused", "expired"].map(|outcome| counted(store, outcome)), [1, 1, 1]);
}

#[tokio::test]
async fn a_relay_that_refuses_everybody_is_reported_without_recipients() {
    let (fixture, relay) = with_mail_to(&["unknown1", "unknown2", "unknown3"]).await;
    let failure = run(&fixture.store, &relay).await.unwrap();
    assert!(failure.contains("550 no such user") && !failure.contains("unknown"), "{failure}");
    for (name, reply) in [("foreign", "relay access denied"), ("exim", "relay not permitted")] {
        let (fixture, relay) = with_mail_to(&[name]).await;
        assert!(run(&fixture.store, &relay).await.unwrap().contains(reply));
        assert_eq!(waiting(&fixture.store).await, [format!("{name}@example.com")]);
    }
}

#[tokio::test]
async fn notices_wait_and_coalesce() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, relay) = with_mail_to(&[]).await;
    for _round in 0..2 {
        for topic in [1, 1, 2, 1] {
            fixture.store.mail().add(&notice("ann", topic)).await.unwrap();
        }
        fixture.store.mail().retry_now().await.unwrap();
        run(&fixture.store, &relay).await;
        assert!(relay.take().is_empty());
        clock.advance(HOUR);
        run(&fixture.store, &relay).await;
        assert_eq!(relay.take(), ["ann", "ann"]);
    }
}

#[tokio::test]
async fn notices_and_mail_about_accounts_have_separate_bounds() {
    let (fixture, _) = with_mail_to(&[]).await;
    let queue = fixture.store.mail();
    let is_full = |result| matches!(result, Err(Error::Overloaded));
    for number in 0..mail::WAITING_MAX {
        queue.add(&notice(&format!("user{}", number / mail::NOTICES_MAX), number)).await.unwrap();
        if number == mail::NOTICES_MAX {
            assert!(is_full(queue.add(&notice("USER0", number)).await));
        }
    }
    assert!(is_full(queue.add(&notice("ann", 0)).await));
    queue.add_nothing().await.unwrap();
    for _ in 0..mail::WAITING_MAX {
        queue.add(&to("user0")).await.unwrap();
    }
    assert!(is_full(queue.add(&to("ann")).await) && is_full(queue.add_nothing().await));
    assert_eq!(counted(&fixture.store, "overflow"), 4);
}

fn put(fixture: &Fixture, row: SystemRow, record: &impl records::Record) {
    let mut transaction = Transaction::new();
    transaction.put(row.row(), record);
    fixture.meta.commit(transaction).unwrap();
}

#[tokio::test]
async fn a_restored_deployment_sends_only_after_its_adoption() {
    let (fixture, relay) = with_mail_to(&["ann"]).await;
    let (cause, jobs) = (records::HoldCause::Restored(String::new()), vec!["replication".to_owned()]);
    put(&fixture, SystemRow::Holds, &records::JobHolds(vec![records::JobHold { cause, jobs }]));
    run(&fixture.store, &relay).await;
    assert!(relay.take().is_empty());
    fixture.store.holds().release("replication").await.unwrap();
    run(&fixture.store, &relay).await;
    assert_eq!(relay.take(), ["ann"]);
}

#[tokio::test]
async fn only_a_primary_queues_and_sends() {
    let (fixture, relay) = with_mail_to(&["ann"]).await;
    for role in [records::SiteRole::Retired, records::SiteRole::Standby] {
        let state = records::SiteState { role, term: 2, primary: 1, standby: None, master_key: 0 };
        put(&fixture, SystemRow::SiteRole, &state);
        let queue = fixture.store.mail();
        assert!(queue.add(&to("bob")).await.is_err() && queue.add_nothing().await.is_err());
        run(&fixture.store, &relay).await;
        assert!(relay.take().is_empty());
    }
}

#[tokio::test]
async fn an_interrupted_attempt_is_repeated() {
    let Some(clock) = TestClock::take() else { return };
    let (fixture, relay) = with_mail_to(&["ann"]).await;
    let queue = fixture.store.mail();
    let mut mail = queue.waiting().await.unwrap().remove(0);
    assert!(queue.claim(&mut mail).await.unwrap() && !queue.claim(&mut mail).await.unwrap());
    clock.advance(HOUR);
    run(&fixture.store, &relay).await;
    assert_eq!(relay.take(), ["ann"]);
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn two_servers_that_both_run_the_job_send_each_mail_once() {
    let (servers, relay) = (Servers::start("mail_once"), MailRelay::start());
    let names = Vec::from_iter((10..40).map(|number| format!("user{number}")));
    enable(&servers.first);
    enable(&servers.second);
    servers.database.run(async {
        for name in &names {
            servers.first.mail().add(&to(name)).await.unwrap();
        }
        servers.second.mail().add_nothing().await.unwrap();
        tokio::join!(run(&servers.first, &relay), run(&servers.second, &relay));
    });
    let mut received = relay.take();
    received.sort();
    assert_eq!(received, names);
}
