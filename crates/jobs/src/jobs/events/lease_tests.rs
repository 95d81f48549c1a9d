//! Shared mode: two servers with the same target.

use super::*;
use crate::meta::keys;
use crate::meta::records::Lease;
use crate::store::LeaseOutcome;
use crate::store::fixture::Servers;
use crate::sys::clock::SystemClock;
use crate::sys::timer;

/// A target that never confirms a message. It notes whether it got one.
struct Stuck(Rc<Cell<bool>>);

impl EventSender for Stuck {
    fn limits(&self) -> (usize, usize) {
        (1, 1)
    }

    fn send<'a>(&'a self, _: &'a [Message]) -> SendFuture<'a> {
        self.0.set(true);
        Box::pin(std::future::pending())
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn the_lease_of_a_target_is_renewed_while_a_message_is_sent() {
    let servers = Servers::start("event_lease");
    let (first, second) = (&servers.first, servers.second.job_state());
    let test = async {
        let definition = EventTarget::parse("one", "http://localhost/").unwrap();
        let (arn, is_sending) = (definition.arn(), Rc::new(Cell::new(false)));
        let got = Rc::clone(&is_sending);
        let connect: Connect = Box::new(move |_| Ok(Box::new(Stuck(Rc::clone(&got)))));
        let targets = Arc::new(EventTargets::of_settings(&[definition]));
        let read_targets: ReadEventTargets = Box::new(|| Box::pin(async { Ok(Vec::new()) }));
        let mut job = EventDeliveryJob::with_clients(Arc::clone(first), targets, read_targets, connect);
        first.job_state().send_test_event(&arn).await.unwrap();
        job.step(&JobControl::new("job", 0, Arc::default(), Arc::new(SystemClock))).await.unwrap();
        until(|| is_sending.get()).await;
        let (name, metadata) = (format!("event-target/{arn}"), servers.database.connect());
        let end =
            async || metadata.get::<Lease>(&keys::lease(&name)).await.unwrap().map(|row| row.record.until);
        let first_end = end().await;
        while end().await == first_end {
            // Without a renewal, the other server gets the lease when it ends.
            assert_eq!(second.hold_lease(&name).await.unwrap(), LeaseOutcome::Taken);
            timer::sleep(Duration::from_millis(100)).await;
        }
        assert_eq!(second.hold_lease(&name).await.unwrap(), LeaseOutcome::Taken);
    };
    servers.database.run(tokio::task::LocalSet::new().run_until(test));
}
