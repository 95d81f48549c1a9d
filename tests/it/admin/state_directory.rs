//! The files that a server keeps outside its volumes.

use super::command::wait_for;
use crate::harness::process::Process;

#[test]
#[expect(clippy::disallowed_methods, reason = "puts a directory in the place of a file")]
fn a_server_reports_that_it_cannot_record_its_newest_commit() {
    const WARNING: &str = "the newest commit cannot be recorded";
    let mut process = Process::start(1, &[]);
    process.kill();
    assert!(!process.log().contains(WARNING));
    let file = process.volume(0).with_file_name("state").join("commits.json");
    std::fs::remove_file(&file).unwrap();
    std::fs::create_dir_all(file.join("obstacle")).unwrap();
    process.resume(1, &[]).unwrap();
    wait_for("the warning", || process.log().contains(WARNING));
}
