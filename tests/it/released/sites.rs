//! A standby of a released version continues to follow its primary, and can be promoted.
//!
//! `tests/fixtures/released/second_site.py` has paused the job `site`, and then changed the primary.

use holdall::meta::records::Record;
use serde::Deserialize;
use serde::Serialize;

use super::accounts;
use super::admin;
use super::data::Deployment;
use super::data::body;
use super::data::elements;
use super::imported;
use super::people;
use super::rows;

/// The row `site/role`, as `docs/internals/format.md` describes it.
#[derive(Serialize, Deserialize)]
struct SiteRow {
    role: u8,
    term: u64,
    primary: u64,
    standby: Option<String>,
    master_key: u64,
}

impl Record for SiteRow {}

/// Returns the versions of all buckets but the one into which each site writes its own reports.
fn versions(site: &Deployment) -> Vec<String> {
    let client = site.client("root", "s3");
    let names = elements(&client.get("/").text(), "Name").into_iter().filter(|name| name != "reports");
    names.map(|name| client.get(&format!("/{name}?versions")).text()).collect()
}

/// Promotes a standby, and checks that it accepts writes and sign-ins.
fn promote(standby: &Deployment) {
    let client = standby.client("root", "s3");
    assert_eq!(client.put("/scratch/promoted", "written").status, 403);
    admin::wait_until(|| admin::post(standby, "site/promote"), |reply| reply["promoted"] == true);
    assert_eq!(client.put("/scratch/promoted", "written").status, 200);
    people::open_links(standby);
    people::register(standby);
    people::sign_in(standby);
    accounts::second_factor_stays(standby);
    imported::versions_stay(standby);
}

#[test]
fn a_standby_of_803f7a82_follows_and_takes_over() {
    let [mut primary, mut standby] = ["primary", "standby"].map(|name| Deployment::unpack("803f7a82", name));
    standby.start();
    // `holdall site add` with the new address would join the sites again, and hide a standby that no longer follows.
    let url = format!("http://{}", standby.server().admin_address);
    rows::edit(&primary, "site/role", |row: &mut SiteRow| row.standby = Some(url));
    primary.start();
    primary.compare("on the primary");
    let (writer, reader) = (primary.client("root", "s3"), standby.client("root", "s3"));
    assert_eq!(reader.get("/sample/plain").code(), "NoSuchBucket");

    admin::start_job(&primary, "site");
    assert_eq!(writer.put("/scratch/later", body(100_000)).status, 200);
    admin::wait_for(&primary, "site", |site| site["complete"] == true && site["lag_seconds"] == 0.0);
    for target in
        ["/sample/plain", "/sample/encrypted", "/versions/a", "/objects/copy?tagging", "/scratch/later"]
    {
        let [original, copy] = [&writer, &reader].map(|client| client.get(target));
        assert!(copy.status == 200 && copy.body == original.body, "{target}: {}", copy.text());
    }
    assert_eq!(reader.get("/objects/posted").status, 404);
    assert_eq!(reader.call("iam", "Action=GetUser&UserName=latecomer").status, 200);
    // The restored bucket has no changes in the queue. It arrives with the comparison of all rows.
    let expected = versions(&primary);
    admin::wait_until(|| versions(&standby), |found| *found == expected);

    promote(&standby);
    admin::wait_for(&primary, "site", |site| site["role"] == "retired");
    assert_eq!(writer.put("/scratch/retired", "written").status, 403);
    for site in [&mut primary, &mut standby] {
        site.stop();
        site.check("after the promotion");
    }
}

#[test]
fn a_standby_of_803f7a82_is_promoted_without_its_primary() {
    let mut standby = Deployment::unpack("803f7a82", "standby");
    standby.check("on the data of the release");
    standby.start();
    // The release reported problems of a replication that no standby runs.
    standby.compare_except("on the standby", &["admin GET /admin/v1/replication-targets  by root"]);
    promote(&standby);
    standby.stop();
    standby.check("after the promotion");
}
