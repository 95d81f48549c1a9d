//! A change invalidates the cached callers and buckets that it concerns, and no others.

use std::sync::Arc;

use serde_json::json;

use super::Server;
use super::files::Person;
use super::sharing::Caller;
use super::sharing::caller;
use super::sharing::field;
use crate::auth::UnverifiedCredentials;
use crate::iam::ClaimedCaller;
use crate::s3::name::BucketName;

impl Server {
    async fn cached(&self, (credentials, token): &Caller) -> ClaimedCaller {
        let claimed = UnverifiedCredentials {
            access_key: credentials.access_key.as_str().into(),
            token: token.as_deref().map(Into::into),
        };
        self.service.look_up_caller(Some(claimed)).await.unwrap()
    }
}

fn is_same_entry(one: &ClaimedCaller, other: &ClaimedCaller) -> bool {
    std::ptr::eq(one.secret().unwrap(), other.secret().unwrap())
}

#[actix_rt::test]
async fn the_changes_of_other_people_leave_callers_and_buckets_in_the_caches() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let key = server.call("iam", "Action=CreateAccessKey&UserName=ada").await;
    let key = caller(field(&key, "AccessKeyId"), field(&key, "SecretAccessKey"), None);
    let name = BucketName::new(&ada.home).unwrap();
    let home = async || server.fixture.store.buckets().get(&name).await.unwrap().unwrap();
    let before = (server.cached(&ada.caller).await, server.cached(&key).await, home().await);

    let (bob, _) = (server.registered("bob", 1000).await, server.registered("eve", 1000).await);
    bob.put(&["d/a"]).await;
    bob.call("PUT", "shares", json!({ "key": "d/", "name": "eve", "access": "read" })).await;
    server.share(&bob.caller, json!({ "bucket": bob.home, "key": "d/a", "access": "read" })).await;
    server.call("iam", "Action=CreateAccessKey&UserName=bob").await;
    let misses = || {
        let load = &server.fixture.store.metrics().load;
        [load.caller_misses.get(), load.bucket_misses.get()]
    };
    let misses_before = misses();
    assert!(is_same_entry(&before.0, &server.cached(&ada.caller).await), "the session");
    assert!(is_same_entry(&before.1, &server.cached(&key).await), "the key");
    assert!(Arc::ptr_eq(&before.2, &home().await));
    assert!(misses() == misses_before && !misses_before.contains(&0));

    let by_key = Person { server: &server, caller: key, home: ada.home.clone() };
    let reads = async || {
        [ada.s3("GET", (&bob.home, "d/a"), "").await.0, by_key.s3("GET", (&bob.home, "d/a"), "").await.0]
    };
    assert_eq!(reads().await, [403; 2]);
    let share = bob.call("PUT", "shares", json!({ "key": "d/", "name": "ada", "access": "read" })).await;
    assert_eq!(reads().await, [200; 2]);
    bob.call("DELETE", "shares", json!({ "key": "d/", "id": share["id"] })).await;
    assert_eq!(reads().await, [403; 2]);
}
