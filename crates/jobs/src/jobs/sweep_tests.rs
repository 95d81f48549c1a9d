#![allow(clippy::unwrap_used, reason = "tests")]

use std::sync::atomic::Ordering;

use super::*;
use crate::jobs::worker::JobRunner;
use crate::store::ServerDescription;
use crate::store::fixture::Servers;
use crate::sys::clock::SystemClock;
use crate::sys::timer;

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn every_server_reports_a_sweep_that_cannot_list_the_part_store() {
    let servers = Servers::start("unlisted");
    let store = Arc::clone(&servers.first);
    let settings = SweepSettings { pause: Duration::from_millis(100), ..SweepSettings::default() };
    let jobs = JobRunner::start(Arc::clone(&store), Arc::new(SystemClock), move || {
        vec![Box::new(OrphanSweepJob::new(store, Arc::new(SystemClock), settings))]
    });
    let description = ServerDescription { name: "first".to_owned(), ..ServerDescription::default() };
    let is_named = async || {
        servers.first.engines().announce(&description).await.unwrap();
        let problems = servers.second.health().engine_health().await.unwrap().problems();
        problems.iter().any(|problem| problem.starts_with("the job sweep failed on the server first"))
    };
    servers.database.run(async {
        for fails in [true, false] {
            servers.parts.fails.store(fails, Ordering::Relaxed);
            while is_named().await != fails {
                timer::sleep(Duration::from_millis(100)).await;
            }
        }
    });
    jobs.unwrap().stop();
}
