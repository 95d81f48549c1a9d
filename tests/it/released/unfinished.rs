//! Work that a released version has begun is finished by this one.
//!
//! `tests/fixtures/released/unfinished.py` has paused the jobs and interrupted the commands.

use super::admin;
use super::data::Deployment;
use super::data::body;
use super::data::elements;
use super::program::run_with;
use super::recoding::part_files;
use crate::rig::part_files::Inspection;

#[test]
fn the_tasks_of_803f7a82_are_done() {
    let mut deployment = Deployment::unpack("803f7a82", "tasks");
    deployment.start();
    deployment.compare("at the first start");
    let client = deployment.client("root", "s3");
    // A new bucket gets the rules of the clients that listen to its account.
    assert_eq!((client.put("/new", "").status, client.put("/new/a", "x").status), (200, 200));
    assert_eq!(client.get("/undone/file").status, 404);
    // `start` would make `recode` look at all parts, not only at its queue.
    for job in ["restore", "reclaim", "repair", "recode"] {
        admin::post(&deployment, &format!("jobs/{job}/resume"));
    }
    admin::wait_for(&deployment, "restores", |reply| !reply["restores"][0]["ended"].is_null());
    assert_eq!(client.get("/undone/file").text(), "restored");
    let schemes = || {
        let inspect = |files| Inspection::of(files, |path| std::fs::read(path).ok()).complete_scheme(3);
        let mut schemes: Vec<_> = part_files(&deployment).into_values().map(inspect).collect();
        schemes.sort();
        schemes
    };
    // One short part has all its copies again, the other one is reclaimed, and both long parts use all five volumes.
    admin::wait_until(schemes, |found| *found == [Ok(None), Ok(Some((3, 2))), Ok(Some((3, 2)))]);
    deployment.compare("after the tasks");
    deployment.stop();
    deployment.check("after the tasks");
}

#[test]
fn the_archive_tasks_of_803f7a82_are_done() {
    let mut deployment = Deployment::unpack("803f7a82", "three");
    deployment.start();
    let archive = deployment.archive().client("root", "s3");
    let archived = || elements(&archive.get("/cold").text(), "Key");
    let before = archived();
    admin::start_job(&deployment, "archive");
    // The object `deleted` leaves the archive, and `waiting` arrives.
    admin::wait_until(archived, |found| found.len() == before.len() && *found != before);
    assert!(deployment.client("root", "s3").get("/archived/waiting").body == body(30_000));
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_file_task_of_803f7a82_is_finished() {
    let mut deployment = Deployment::unpack("803f7a82", "postgres");
    deployment.start();
    let (client, home) = (deployment.client("root", "s3"), deployment.known("file_task").as_str().unwrap());
    let keys = || elements(&client.get(&format!("/{home}")).text(), "Key");
    assert!(keys().contains(&"source/second".to_owned()));
    admin::start_job(&deployment, "files");
    admin::wait_until(keys, |found| *found == ["target/", "target/first", "target/second"]);
    assert_eq!(client.get(&format!("/{home}/target/second")).text(), "second");
}

/// Ends the interrupted move of the bucket `sample` with a command, after which this database must have the bucket.
fn end_move(command: &str, database: &str) {
    let mut deployment = Deployment::unpack("803f7a82", "databases");
    let ended = run_with(&["database", command], deployment.settings());
    assert_eq!(ended.code, 0, "{ended:?}");
    assert_eq!(run_with(&["database", "find", "sample"], deployment.settings()).out.trim(), database);
    deployment.start();
    deployment.compare("after the move");
    deployment.stop();
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_move_of_803f7a82_is_finished() {
    end_move("balance", "third");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_move_of_803f7a82_is_cancelled() {
    end_move("cancel", "second");
}
