#![allow(clippy::unwrap_used, reason = "tests")]

use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt as _;
use parking_lot::Mutex;

use super::*;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::base::Timestamp;
use crate::base::VersionId;
use crate::client::BufferedResponse;
use crate::client::OutgoingRequest;
use crate::client::S3Endpoint;
use crate::jobs::replication::transport::TargetTransport;
use crate::jobs::replication::transport::TransportFuture;
use crate::meta::records::TargetKind;

/// A target that records the method and the query of each request.
#[derive(Default)]
struct RecordingTarget(Mutex<Vec<String>>);

impl TargetTransport for RecordingTarget {
    fn send<'a>(&'a self, _: &'a S3Endpoint, request: OutgoingRequest) -> TransportFuture<'a> {
        Box::pin(async move {
            self.0.lock().push(format!("{} {}", request.method, request.query.trim_end_matches('=')));
            tokio::task::yield_now().await;
            let body =
                "<InitiateMultipartUploadResult><UploadId>7</UploadId></InitiateMultipartUploadResult>";
            Ok(BufferedResponse { status: 200, headers: Vec::new(), body: body.into() })
        })
    }
}

/// Runs a copy and the tasks that it starts. Returns the requests that the target has got.
async fn requests_of(copy: impl AsyncFnOnce(&Remote, Original)) -> Vec<String> {
    let target = Arc::new(RecordingTarget::default());
    let credentials = Credentials {
        access_key: "a".to_owned(),
        secret: Secret::new("s".to_owned()),
        region: "r".to_owned(),
    };
    let remote = Remote {
        connection: S3Endpoint { endpoint: "http://target".to_owned(), credentials },
        bucket: "bucket".to_owned(),
        kind: TargetKind::Other,
        transport: Arc::clone(&target) as Arc<dyn TargetTransport>,
        via: None,
        seen: Rc::default(),
    };
    let original =
        Original { version: VersionId::NULL, modified: Timestamp::default(), etag: None, is_import: false };
    let tasks = tokio::task::LocalSet::new();
    tasks.run_until(copy(&remote, original)).await;
    tasks.await;
    std::mem::take(&mut *target.0.lock())
}

#[tokio::test]
async fn an_upload_is_aborted_unless_its_id_was_saved() {
    let begin = async |remote: &Remote, original| {
        NewUpload::begin(remote, "key", original, Vec::new()).await.unwrap()
    };
    let aborted = ["POST uploads", "DELETE uploadId=7"];
    let before_the_response =
        requests_of(async |remote, original| drop(begin(remote, original).now_or_never()));
    assert_eq!(before_the_response.await, aborted);
    let before_the_commit = requests_of(async |remote, original| drop(begin(remote, original).await));
    assert_eq!(before_the_commit.await, aborted);
    let saved = requests_of(async |remote, original| assert_eq!(begin(remote, original).await.keep(), "7"));
    assert_eq!(saved.await, ["POST uploads"]);
}
