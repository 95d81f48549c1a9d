//! An upgrade of the data that fails.

use holdall::sys::failpoint;
use holdall::sys::failpoint::Action;

use super::command::wait_for;
use crate::harness::server::Server;

#[test]
fn the_status_shows_a_failed_upgrade_until_a_later_attempt_succeeds() {
    const POINT: &str = "recovery::upgrade::before_finish";
    failpoint::set(POINT, Some(Action::Error));
    let server = Server::start();
    let admin = server.client().at(server.admin_address());
    let status_after_attempt = || {
        assert!(admin.request("POST", "/admin/v1/jobs/upgrade/start").send().status < 300);
        admin.get("/admin/v1/status").text()
    };
    wait_for("the failure", || status_after_attempt().contains("the job upgrade failed"));
    assert_eq!(server.client_with_bucket("bucket").put("/bucket/key", "served meanwhile").status, 200);
    assert!(admin.request("POST", "/admin/v1/jobs/upgrade/pause").send().status < 300);
    wait_for("the pause", || admin.get("/admin/v1/status").text().contains("neither repeated nor reported"));
    assert!(admin.request("POST", "/admin/v1/jobs/upgrade/resume").send().status < 300);
    failpoint::set(POINT, None);
    wait_for("the upgrade", || !status_after_attempt().contains("the job upgrade failed"));
}
