//! A migration of a released version is continued, and the volumes that it has left are not served.
//!
//! `tests/fixtures/released/migrations.py` has recorded each step.

use super::data::Deployment;
use super::engines::Engines;
use super::program::adopt;
use super::program::log_of;
use super::program::refusal;
use super::program::run_with;
use crate::harness::process::argument;

fn is_served(deployment: &mut Deployment) {
    deployment.check("after the migration");
    deployment.start();
    deployment.compare("after the migration");
    assert_eq!(deployment.client("root", "s3").put("/sample/new", "written").status, 200);
    deployment.stop();
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_move_to_volumes_of_803f7a82_is_continued() {
    let mut deployment = Deployment::unpack("803f7a82", "returning");
    let (volume, mut settings) = (deployment.volume(0), deployment.settings().clone());
    let message = refusal(&volume, &settings);
    assert!(message.contains("holdall migrate --to-volumes"), "{message}");
    let engines = Engines::restore(deployment.directory());
    settings.extend(engines.settings());
    adopt(&settings);
    let moved = run_with(&["migrate", "--to-volumes", argument(&volume)], &settings);
    assert_eq!(moved.code, 0, "{moved:?}");
    is_served(&mut deployment);
}

#[test]
fn volumes_that_a_migration_of_803f7a82_has_filled_are_served() {
    is_served(&mut Deployment::unpack("803f7a82", "returned"));
}

#[test]
fn a_source_of_803f7a82_waits_for_the_last_step() {
    let mut deployment = Deployment::unpack("803f7a82", "moving");
    deployment.start();
    let client = deployment.client("root", "s3");
    assert_eq!((client.get("/sample/plain").status, client.put("/sample/new", "x").status), (503, 503));
    deployment.stop();
    let log = log_of(deployment.directory());
    assert!(log.contains("run `holdall migrate` again"), "{log}");
}

#[test]
fn a_source_of_803f7a82_stays_retired() {
    let deployment = Deployment::unpack("803f7a82", "moved");
    let message = refusal(&deployment.volume(0), deployment.settings());
    assert!(message.contains("has moved to"), "{message}");
}
