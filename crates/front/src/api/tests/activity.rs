//! The activity of a folder has what people have done, and not what programs or the server do along the way.

use serde_json::json;

use super::Server;
use super::file_history::moment;
use super::files::Person;

/// Returns the changes in a home, oldest first.
async fn activity(person: &Person<'_>) -> Vec<String> {
    let details = person.call("POST", "details", json!({ "key": "" })).await;
    let changes = details["activity"].as_array().unwrap().iter().rev();
    changes.map(|it| format!("{} {}", it["kind"].as_str().unwrap(), it["key"].as_str().unwrap())).collect()
}

#[actix_rt::test]
async fn a_folder_that_gets_its_marker_later_is_not_reported_as_created() {
    let server = Server::new();
    let (ada, _) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    for key in ["made/", "old/file"] {
        assert_eq!(ada.s3("PUT", (&ada.home, key), "").await.0, 200);
        moment(&server).await;
    }
    ada.call("PUT", "shares", json!({ "key": "old/", "name": "bob", "access": "read" })).await;
    assert_eq!(ada.s3("HEAD", (&ada.home, "old/"), "").await.0, 200);
    assert_eq!(activity(&ada).await, ["saved made/", "saved old/file"]);
}

#[actix_rt::test]
async fn a_temporary_name_hides_a_save_but_no_deletion() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put(&["contract", "report", "~$lock", ".~lock.report#"]).await;
    moment(&server).await;
    ada.rename_over("report", "report~").await;
    ada.put(&["report"]).await;
    ada.rename_over("contract", "c.tmp").await;
    moment(&server).await;
    ada.rename_over("c.tmp", "c.bak").await;
    moment(&server).await;
    for key in ["report~", "~$lock", ".~lock.report#", "c.bak"] {
        ada.remove(key).await;
    }
    let mut changes = activity(&ada).await;
    changes.retain(|change| change != "saved report");
    assert_eq!(changes, ["saved c.bak", "deleted c.bak"]);
}
