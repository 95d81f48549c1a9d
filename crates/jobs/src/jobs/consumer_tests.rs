#![allow(clippy::unwrap_used, reason = "tests")]

use std::cell::RefCell;

use super::*;
use crate::meta::ParsedKey;
use crate::meta::Transaction;
use crate::meta::keys;
use crate::meta::records::Lease;
use crate::store::LEASE;
use crate::store::fixture::Fixture;
use crate::store::fixture::Servers;
use crate::sys::timer;

const QUEUE: &str = "arn:queue";
const LEASE_NAME: &str = "target";

/// Longest wait for something that must happen. Only a broken consumer takes this long.
const WAIT_MAX: Duration = Duration::from_secs(120);

/// A consumer of [`QUEUE`] with its cursor.
struct Reader {
    store: Arc<Store>,
    tasks: TargetTasks<()>,
    consumer: QueueConsumer,
    cursor: QueueCursor,
    has_lease: Rc<Cell<Option<bool>>>,
}

impl Reader {
    fn new(store: &Arc<Store>) -> Self {
        let (tasks, has_lease) = (TargetTasks::new(), Rc::new(Cell::new(None)));
        let seen = Rc::clone(&has_lease);
        let consumer = tasks.consumer(store, LEASE_NAME, move |is_held| seen.set(Some(is_held)));
        let cursor = QueueCursor::new(QUEUE.to_owned());
        Self { store: Arc::clone(store), tasks, consumer, cursor, has_lease }
    }

    /// Adds rows, each in a commit of its own. Returns all rows of the queue.
    async fn add(&self, count: usize) -> Vec<RowKey> {
        let state = self.store.job_state();
        for _ in 0..count {
            state.send_test_event(QUEUE).await.unwrap();
        }
        self.store.refresh().await.unwrap();
        state.events_for(QUEUE, None, 1000).await.unwrap().into_iter().map(|(row, _)| row).collect()
    }

    async fn read(&mut self, limit: usize) -> Result<Vec<RowKey>, PassError> {
        self.tasks.beat();
        let rows = self.consumer.read(&mut self.cursor, limit).await?;
        Ok(rows.into_iter().map(|(row, _)| row).collect())
    }

    async fn delete(&mut self, rows: &[RowKey]) {
        self.store.job_state().forget_events(rows.to_vec()).await.unwrap();
        self.cursor.acknowledge(rows);
    }

    /// Makes a pass that deletes all rows except those that stay. Returns the rows that it got.
    async fn pass(&mut self, staying: &[RowKey]) -> Vec<RowKey> {
        self.cursor.rewind();
        let mut all = Vec::new();
        loop {
            let mut rows = self.read(2).await.unwrap();
            if rows.is_empty() {
                return all;
            }
            all.extend_from_slice(&rows);
            assert!(all.len() < 100, "the pass repeats rows");
            rows.retain(|row| !staying.contains(row));
            self.delete(&rows).await;
        }
    }
}

/// Declares a test for each engine, which calls the function of the same name.
macro_rules! on_both_engines {
    ($($test:ident),* $(,)?) => {$(
        mod $test {
            use super::*;

            #[tokio::test]
            async fn on_volumes() {
                let fixture = Fixture::new(1, 1);
                super::$test(Reader::new(&fixture.store)).await;
            }

            #[test]
            #[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
            fn in_a_shared_database() {
                let name = format!("queue_{:x}", crc32fast::hash(stringify!($test).as_bytes()));
                let servers = Servers::start(&name);
                servers.database.run(super::$test(Reader::new(&servers.first)));
            }
        }
    )*};
}

on_both_engines!(
    a_pass_returns_each_row_once_and_in_order,
    rows_that_stay_are_returned_by_the_next_pass,
    rows_of_a_dropped_pass_are_returned_again,
    nothing_is_read_while_the_job_makes_no_steps,
);

async fn a_pass_returns_each_row_once_and_in_order(mut reader: Reader) {
    for count in [7, 0, 3] {
        let rows = reader.add(count).await;
        assert_eq!(rows.len(), count);
        assert_eq!(reader.pass(&[]).await, rows);
    }
}

async fn rows_that_stay_are_returned_by_the_next_pass(mut reader: Reader) {
    let rows = reader.add(9).await;
    let staying = [rows[2].clone(), rows[5].clone()];
    assert_eq!(reader.pass(&staying).await, rows);
    assert!(reader.cursor.has_remaining());
    assert_eq!(reader.pass(&staying[1..]).await, staying);
    assert_eq!(reader.pass(&[]).await, staying[1..]);
    assert!(!reader.cursor.has_remaining());
}

async fn rows_of_a_dropped_pass_are_returned_again(mut reader: Reader) {
    let rows = reader.add(4).await;
    assert_eq!(reader.read(2).await.unwrap(), rows[..2]);
    assert_eq!(reader.read(2).await.unwrap(), rows[2..]);
    reader.delete(&rows[1..3]).await;
    assert_eq!(reader.pass(&[]).await, [rows[0].clone(), rows[3].clone()]);
}

async fn nothing_is_read_while_the_job_makes_no_steps(mut reader: Reader) {
    let rows = reader.add(1).await;
    reader.tasks.heartbeat.set(timer::now() - HEARTBEAT_MAX);
    assert_eq!(reader.consumer.read(&mut reader.cursor, 2).await.err(), Some(PassError::Suspended));
    assert_eq!(reader.read(2).await.unwrap(), rows);
}

#[tokio::test]
async fn a_pause_stops_a_consumer_at_once() {
    let fixture = Fixture::new(1, 1);
    let mut reader = Reader::new(&fixture.store);
    let control = JobControl::new("job", 0, Arc::default(), Arc::new(crate::sys::clock::SystemClock));
    reader.tasks.follow(&control);
    reader.consumer = reader.tasks.consumer(&fixture.store, LEASE_NAME, |_| {});
    control.command(crate::jobs::Command::Pause);
    let rows = reader.add(1).await;
    assert_eq!(reader.read(2).await, Err(PassError::Suspended));
    control.command(crate::jobs::Command::Resume);
    assert_eq!(reader.read(2).await.unwrap(), rows);
}

/// Commits a row like `row` as if its transaction had begun earlier by this time. Returns the new row.
async fn commit_before(servers: &Servers, row: &RowKey, earlier: Duration) -> RowKey {
    let Some(ParsedKey::Event(queue, time, _)) = row.parse() else { panic!("{row:?}") };
    let event = servers.first.job_state().events_for(QUEUE, None, 1000).await.unwrap().pop().unwrap().1;
    let (key, mut transaction) =
        (keys::event(queue, time - earlier.as_micros() as u64, 0), Transaction::new());
    transaction.put(key.clone(), &event.record);
    servers.database.connect().commit(transaction).await.unwrap();
    key
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_row_whose_transaction_commits_after_later_ones_is_not_skipped() {
    let servers = Servers::start("queue_reordered");
    servers.database.run(async {
        let mut reader = Reader::new(&servers.first);
        let rows = reader.add(2).await;
        assert_eq!(reader.read(10).await.unwrap(), rows);
        let slow = commit_before(&servers, &rows[0], Duration::from_secs(1)).await;
        reader.delete(&rows).await;
        // This one could be the next change of the same object, so it must not overtake the slow one.
        let next = reader.add(1).await.pop().unwrap();
        assert_eq!(reader.read(10).await.unwrap(), [slow, next]);
        servers.second.job_state().send_test_event(QUEUE).await.unwrap();
        assert_eq!(reader.read(10).await.unwrap().len(), 1, "a row of another server is read at once");
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_pass_moves_beyond_rows_that_stay_only_if_no_earlier_row_can_appear() {
    let servers = Servers::start("queue_settled");
    servers.database.run(async {
        let mut reader = Reader::new(&servers.first);
        let recent = reader.add(6).await;
        assert_eq!(reader.pass(&recent).await, recent[..4]);
        for row in &recent {
            commit_before(&servers, row, Duration::from_secs(3600)).await;
        }
        let all = reader.add(0).await;
        assert_eq!(reader.pass(&all[..6]).await, all);
        // Each pass begins at the first row, even after a change of the clock.
        let older = commit_before(&servers, &all[0], Duration::from_secs(3600)).await;
        assert_eq!(reader.pass(&[]).await[0], older);
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn only_the_server_with_the_lease_reads() {
    let servers = Servers::start("queue_lease");
    servers.database.run(async {
        let (mut first, mut second) = (Reader::new(&servers.first), Reader::new(&servers.second));
        let rows = first.add(1).await;
        first.tasks.beat();
        // Two passes of one server must not take the lease from each other.
        assert_eq!(tokio::join!(first.consumer.check(), first.consumer.check()), (Ok(()), Ok(())));
        assert_eq!(first.read(2).await.unwrap(), rows);
        assert_eq!(second.read(2).await, Err(PassError::Suspended));
        assert_eq!((first.has_lease.get(), second.has_lease.get()), (Some(true), Some(false)));
        servers.first.job_state().release_lease(LEASE_NAME).await.unwrap();
        assert_eq!(second.read(2).await.unwrap(), rows);
        assert_eq!(second.has_lease.get(), Some(true));
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_pass_is_dropped_when_another_server_takes_over() {
    let servers = Servers::start("queue_takeover");
    servers.database.run(async {
        let (reader, metadata) = (Reader::new(&servers.first), servers.database.connect());
        let (waiting, dropped) = tokio::sync::oneshot::channel::<()>();
        let mut waiting = Some(waiting);
        let pass = async || {
            reader.tasks.beat();
            reader.consumer.check().await?;
            let _waiting = waiting.take();
            std::future::pending().await
        };
        let take_over = async {
            // The other server keeps renewing, so that the speed of the machine does not matter.
            loop {
                timer::sleep(Duration::from_millis(200)).await;
                if reader.has_lease.get().is_some() {
                    servers.second.refresh().await.unwrap();
                    let until = servers.second.shared_time().plus(LEASE);
                    let mut transaction = Transaction::new();
                    transaction.put(keys::lease(LEASE_NAME), &Lease { server: [1; 16], until });
                    metadata.commit(transaction).await.unwrap();
                }
            }
        };
        tokio::select! {
            _ = async { tokio::join!(reader.consumer.run(pass), take_over) } => unreachable!(),
            dropped = timer::timeout(WAIT_MAX, dropped) => assert!(dropped.is_ok()),
        }
        assert_eq!(reader.has_lease.get(), Some(false));
    });
}

#[tokio::test(start_paused = true)]
async fn pauses_grow_after_failures_and_start_again_after_a_success() {
    let fixture = Fixture::new(1, 1);
    let (reader, times) = (Reader::new(&fixture.store), RefCell::new(Vec::new()));
    let pass = async || {
        times.borrow_mut().push(timer::now());
        if times.borrow().len() == 11 { Ok(()) } else { Err(PassError::Failed("away".to_owned())) }
    };
    timer::timeout(Duration::from_secs(600), reader.consumer.run(pass)).await.unwrap_err();
    let pauses: Vec<Duration> = times.borrow().windows(2).map(|pair| pair[1] - pair[0]).collect();
    assert!(pauses[9] > pauses[0] * 8 && pauses[9] > pauses[11] * 8, "{pauses:?}");
    assert_eq!(pauses[10], fixture.store.job_state().queue_poll_interval());
}

#[tokio::test(start_paused = true)]
async fn pauses_stay_short_while_failing_passes_make_progress() {
    let fixture = Fixture::new(1, 1);
    let (reader, passes) = (Reader::new(&fixture.store), Cell::new(0));
    let pass = async || {
        passes.set(passes.get() + 1);
        reader.consumer.note_progress();
        Err(PassError::Failed("crashed".to_owned()))
    };
    timer::timeout(Duration::from_secs(60), reader.consumer.run(pass)).await.unwrap_err();
    assert!(passes.get() >= 60, "{passes:?}");
}

#[tokio::test]
async fn tasks_end_with_their_targets_and_with_their_job() {
    let test = async {
        let mut tasks = TargetTasks::new();
        let [first, second] = ["first", "second"].map(|arn| {
            let (alive, ended) = tokio::sync::oneshot::channel::<()>();
            tasks.spawn(arn.to_owned(), arn, async move {
                let _alive = alive;
                std::future::pending().await
            });
            timer::timeout(WAIT_MAX, ended)
        });
        tasks.spawn("ended".to_owned(), "ended", async {});
        tasks.retain(|target| *target != "first");
        assert!(first.await.is_ok());
        tasks.retain(|_| true);
        assert_eq!(["first", "second", "ended"].map(|arn| tasks.contains(arn)), [false, true, false]);
        drop(tasks);
        assert!(second.await.is_ok());
    };
    tokio::task::LocalSet::new().run_until(test).await;
}
