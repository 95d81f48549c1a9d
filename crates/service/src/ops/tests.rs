#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::auth::Secret;
use crate::crypto::MasterKey;
use crate::s3::operation::Operation;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;

/// A row can be newer than the newest commit. It must be authorized again only once: otherwise the request
/// would read it forever and occupy a thread.
#[tokio::test]
async fn a_row_newer_than_the_newest_commit_is_authorized_once() {
    let fixture = Fixture::new(1, 1);
    let machine = Machine {
        clock: Arc::new(SystemClock),
        entropy: Arc::new(seeded()),
        metrics: Arc::new(Metrics::new().unwrap()),
    };
    let (access_key, secret_key) = ("AKIAEXAMPLE".to_owned(), Secret::new("secret".to_owned()));
    let root = RootCredentials { access_key, secret_key, master_key: MasterKey::new([7; 32]) };
    let settings = Settings {
        region: "us-east-1".to_owned(),
        any_region: true,
        object_ownership: ObjectOwnership::default(),
        block_public_access: true,
        encryption: Default::default(),
        event_targets: Vec::new(),
    };
    let service = Service::with_settings(Arc::clone(&fixture.store), &machine, root, settings);
    let context = service.operator("ListBuckets", None);
    let operation_request =
        OperationRequest { operation: Operation::ListBuckets, bucket: None, key: None, source: None };
    let call = service.call(&context, operation_request, RequestBuckets::default()).await.unwrap();
    let ahead = service.store.newest_commit() + 1;
    assert!(!call.recheck_authorization(ahead, None).await.unwrap());
    assert!(call.recheck_authorization(ahead, None).await.unwrap());
    assert!(!call.recheck_authorization(ahead, Some(ahead - 1)).await.unwrap(), "another row was authorized");
    assert!(call.recheck_authorization(ahead, Some(ahead)).await.unwrap());
}
