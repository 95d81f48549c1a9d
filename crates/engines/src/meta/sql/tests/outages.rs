//! A database that restarts, or that cannot be reached.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::net::TcpStream;

use super::*;
use crate::sys::timer;

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn no_acknowledged_commit_is_lost_when_connections_break() {
    let database = TestDatabase::create("restart");
    let meta = database.connect();
    let is_over = Arc::new(AtomicBool::new(false));
    let (committed, commits) = std::sync::mpsc::channel();
    let writer = |number: usize| {
        let (meta, is_over, committed) = (meta.clone(), Arc::clone(&is_over), committed.clone());
        async move {
            let mut acknowledged = Vec::new();
            for index in 0.. {
                if is_over.load(Ordering::Relaxed) {
                    break;
                }
                let key = format!("{number} {index}");
                match meta.commit(put(&key, 1)).await {
                    Ok(_) => {
                        acknowledged.push(key);
                        committed.send(()).unwrap();
                    }
                    Err(CommitError::Unavailable(_)) => {}
                    Err(error) => panic!("{error}"),
                }
            }
            acknowledged
        }
    };
    let writers: Vec<_> = (0..8).map(|number| database.spawn(writer(number))).collect();
    for _ in 0..10 {
        // The connections break when they are in use again.
        commits.try_iter().for_each(drop);
        commits.iter().take(16).for_each(drop);
        database.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity \
             WHERE datname = current_database() AND pid <> pg_backend_pid()",
        );
    }
    is_over.store(true, Ordering::Relaxed);
    database.run(async {
        let mut count = 0;
        for writer in writers {
            for key in writer.await.unwrap() {
                assert!(meta.get::<Object>(&keys::current(BUCKET, &key)).await.unwrap().is_some(), "{key}");
                count += 1;
            }
        }
        assert!(count > 20, "{count} commits");
    });
}

/// Forwards connections to the database while it is open.
async fn forward(listener: TcpListener, target: String) {
    loop {
        let Ok((mut near, _)) = listener.accept().await else { return };
        let target = target.clone();
        tokio::spawn(async move {
            let mut far = TcpStream::connect(target).await.unwrap();
            let _ = tokio::io::copy_bidirectional(&mut near, &mut far).await;
        });
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_database_that_is_away_causes_errors_in_time_and_is_used_again_later() {
    let database = TestDatabase::create("away");
    let config: tokio_postgres::Config = database.url.parse().unwrap();
    let tokio_postgres::config::Host::Tcp(host) = &config.get_hosts()[0] else {
        panic!("this test needs a database with a TCP address")
    };
    let target = format!("{host}:{}", config.get_ports()[0]);
    let proxy =
        || tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let running = proxy();
    let listener = running.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap();
    running.spawn(forward(listener, target.clone()));
    let meta = SqlMetadataStore::connect(&database.url.replace(&target, &address.to_string())).unwrap();
    database.run(meta.commit(put("a", 1))).unwrap();
    assert!(meta.is_reachable() && !meta.has_stopped());

    running.shutdown_background();
    let start = timer::now();
    let key = keys::current(BUCKET, "a");
    assert!(database.run(meta.get::<Object>(&key)).unwrap_err().may_pass());
    assert!(matches!(database.run(meta.commit(put("b", 1))), Err(CommitError::Unavailable(_))));
    assert!(database.run(meta.list(BUCKET, ListQuery { limit: 1, ..ListQuery::default() })).is_err());
    assert!(timer::since(start) < Duration::from_secs(20), "{:?}", timer::since(start));
    assert!(!meta.is_reachable() && meta.has_stopped());
    assert_not_attempted(&database.run(meta.refresh()).unwrap_err());
    // The same holds if the database accepts connections and does not answer.
    let silent = silent_listener(address);
    assert_not_attempted(&database.run(meta.get::<Object>(&key)).unwrap_err());
    match database.run(meta.commit(put("b", 1))) {
        Err(CommitError::Unavailable(error)) => assert_not_attempted(&error),
        other => panic!("{other:?}"),
    }
    drop(silent);

    let running = proxy();
    let listener = running.block_on(TcpListener::bind(address)).unwrap();
    running.spawn(forward(listener, target));
    let start = timer::now();
    while meta.has_stopped() {
        assert!(timer::since(start) < Duration::from_secs(10));
        timer::block_for(Duration::from_millis(50));
    }
    assert!(database.run(meta.get::<Object>(&key)).unwrap().is_some());
    database.run(meta.commit(put("b", 1))).unwrap();
    running.shutdown_background();
}

/// Asserts that a known outage caused the error at once. An attempt to connect, or a wait, has another error.
fn assert_not_attempted(error: &Error) {
    assert!(error.to_string().contains("it does not answer"), "{error}");
}

/// Returns a socket that accepts connections but never answers.
fn silent_listener(address: impl std::net::ToSocketAddrs) -> std::net::TcpListener {
    std::net::TcpListener::bind(address).unwrap()
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn hosts_that_do_not_answer_do_not_hide_the_primary() {
    let database = TestDatabase::create("hosts");
    let silent = [(); 2].map(|()| silent_listener("127.0.0.1:0"));
    let [first, second] = silent.each_ref().map(|listener| listener.local_addr().unwrap());
    let (head, tail) = database.url.rsplit_once('@').unwrap();
    let start = timer::now();
    let meta = SqlMetadataStore::connect(&format!("{head}@{first},{second},{tail}")).unwrap();
    database.run(meta.commit(put("a", 1))).unwrap();
    assert!(timer::since(start) < Duration::from_secs(3), "{:?}", timer::since(start));
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_session_that_still_waits_counts_as_a_connection() {
    let database = TestDatabase::create("sessions");
    let meta = database.connect();
    database.run(async {
        let holder = meta.engine.connect().await.unwrap();
        holder.batch("SELECT pg_advisory_lock(-1, -1)").await.unwrap();
        for _ in 0..16 {
            let link = meta.engine.committing().await.unwrap();
            let waiting =
                link.batch("SET LOCAL lock_timeout = 0; SELECT pg_advisory_xact_lock_shared(-1, -1)");
            assert!(timer::timeout(Duration::from_millis(10), waiting).await.is_err());
        }
        let another = timer::timeout(Duration::from_millis(200), meta.engine.committing()).await;
        assert!(another.is_err(), "the database has more sessions than it should");
        holder.batch("SELECT pg_advisory_unlock(-1, -1)").await.unwrap();
        meta.commit(put("a", 1)).await.unwrap();
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn changed_keys_that_may_be_lost_with_their_connection_are_an_error() {
    let database = TestDatabase::create("changes");
    let meta = database.connect();
    database.run(async {
        meta.record_changes().await.unwrap();
        meta.commit(put("a", 1)).await.unwrap();
        let link = meta.engine.connect().await.unwrap();
        link.batch("BEGIN; LOCK TABLE holdall.changed").await.unwrap();
        let taking = meta.clone();
        let taken = database.spawn(async move { taking.take_changes(10).await });
        let end_the_waiting_session = "DO $$ BEGIN WHILE NOT coalesce((SELECT pg_terminate_backend(pid) \
             FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' LIMIT 1), false) \
             LOOP PERFORM pg_sleep(0.02), pg_stat_clear_snapshot(); END LOOP; END $$; COMMIT";
        link.batch(end_the_waiting_session).await.unwrap();
        assert!(taken.await.unwrap().is_err(), "another attempt could miss what the first one has deleted");
        assert_eq!(meta.take_changes(10).await.unwrap(), [keys::current(BUCKET, "a")]);
        meta.cancel_outgoing().await.unwrap();
        meta.commit(put("b", 1)).await.unwrap();
    });
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn connections_are_encrypted_if_the_url_requires_it() {
    let database = TestDatabase::create("tls");
    let connect = |mode: &str| {
        let separator = if database.url.contains('?') { '&' } else { '?' };
        SqlMetadataStore::connect(&format!("{}{separator}sslmode={mode}", database.url))
    };
    let has_tls = database.sql("SHOW ssl") == [["on"]];
    match connect("require") {
        Ok(meta) => {
            database.run(meta.refresh()).unwrap();
            let plain = "SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) \
                         WHERE datname = current_database() AND application_name = 'holdall' AND NOT ssl";
            assert_eq!(database.sql(plain), [["0"]]);
            assert!(has_tls);
        }
        Err(error) => assert!(!has_tls, "{error}"),
    }
    // No CA of this machine has signed the certificate of a server for tests.
    assert!(connect("verify-full").is_err());
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_database_that_has_become_one_of_several_is_not_retired() {
    let database = TestDatabase::create("retire_one_of_several");
    let meta = database.connect();
    database.run(async {
        let link = meta.engine.connect().await.unwrap();
        link.rows(&crate::meta::sql::schema::format_step(true)).await.unwrap();
        let refusal = meta.pause_writes().await.unwrap().retire_tables().await.unwrap_err().to_string();
        assert!(refusal.contains("needs a single database"), "{refusal}");
        assert!(!meta.is_retired().await.unwrap());
    });
}
