//! A request whose body ends after its credentials were revoked changes nothing.

use std::rc::Rc;
use std::sync::Arc;

use actix_web::dev::Payload;
use actix_web::test::TestRequest;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use futures_util::future::join_all;
use futures_util::stream;
use serde_json::json;

use super::HOST;
use super::Head;
use super::Server;
use super::sharing::caller;
use super::sharing::field;
use super::sharing::root;
use crate::api::webdav::WebDav;
use crate::auth::sign;
use crate::auth::sign::SignedPayload;
use crate::console::Console;
use crate::gateway::revocation_check::AUTHENTICATION_TIME;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;
use crate::sys::timer;

/// A body that each of the requests accepts.
const BODY: &str = r#"{"name":"phone"}"#;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Way {
    S3,
    Console,
    DriveWithPassword,
    DriveWithAppPassword,
}

/// Returns a body before whose end the user `ada` is disabled, or not.
fn slow_body(server: &Rc<Server>, disabled: bool) -> Payload {
    let server = Rc::clone(server);
    let end = stream::once(async move {
        let document = json!({ "user": "ada", "disabled": disabled });
        assert_eq!(server.api(Some(&root()), "PUT", "login", &document).await.0, 200);
        timer::sleep(AUTHENTICATION_TIME).await;
        Ok(Bytes::from_static(BODY.as_bytes()))
    });
    Payload::Stream { payload: Box::pin(end) }
}

/// Returns the status of a slow request, and whether it has written a file.
async fn send_slowly(way: Way, disables: bool) -> (u16, bool) {
    let server = Rc::new(Server::new());
    let ada = server.registered("ada", 1000).await;
    let key = server.call("iam", "Action=CreateAccessKey&UserName=ada").await;
    let key = caller(field(&key, "AccessKeyId"), field(&key, "SecretAccessKey"), None);
    let app =
        server.api(Some(&ada.caller), "POST", "account/app-passwords", &json!({ "name": "app" })).await.1;
    let file = format!("/{}/file", ada.home);
    let signed = |(credentials, token): &super::sharing::Caller, method: &str, path: &str| {
        let token = Vec::from_iter(token.iter().map(|token| ("x-amz-security-token", token.as_str())));
        let (head, payload) = (Head::new(method, path, &token), SignedPayload::of(BODY.as_bytes()));
        let signed = sign::sign_head(credentials, &head.head(), payload, SystemClock.now());
        let all =
            token.iter().copied().chain(signed.headers.iter().map(|(name, value)| (*name, value.as_str())));
        all.fold(TestRequest::with_uri(path).method(method.parse().unwrap()), TestRequest::append_header)
    };
    let basic = |secret: &str| {
        let value = format!("Basic {}", BASE64.encode(format!("ada:{secret}")));
        TestRequest::put().uri("/dav/file").append_header(("authorization", value))
    };
    let request = match way {
        Way::S3 => signed(&key, "PUT", &file),
        Way::Console => signed(&ada.caller, "POST", "/-/api/account/app-passwords"),
        Way::DriveWithPassword => basic("First-pass1"),
        Way::DriveWithAppPassword => basic(app["password"].as_str().unwrap()),
    };
    let head =
        request.append_header(("host", HOST)).append_header(("content-length", BODY.len())).to_http_request();
    let (pipeline, body) = (Arc::clone(&server.pipeline), slow_body(&server, disables));
    let response = match way {
        Way::S3 => Box::pin(pipeline.serve(head, body)).await,
        Way::Console => Box::pin(Console::new(pipeline, Default::default()).serve(head, body)).await,
        Way::DriveWithPassword | Way::DriveWithAppPassword => {
            let drive = WebDav {
                pipeline,
                addresses: Default::default(),
                fingerprint: String::new(),
                cors_origins: Vec::new(),
            };
            Box::pin(drive.serve(head, body)).await
        }
    };
    (response.status().as_u16(), server.send("GET", &file, &[], b"").await.status == 200)
}

#[actix_rt::test]
async fn a_body_that_ends_after_a_revocation_is_refused() {
    let check = async |way| {
        assert_eq!(Box::pin(send_slowly(way, true)).await, (403, false), "{way:?}");
        let (status, has_file) = Box::pin(send_slowly(way, false)).await;
        assert!(status < 300 && has_file == (way != Way::Console), "{way:?}: {status}");
    };
    join_all([Way::S3, Way::Console, Way::DriveWithPassword, Way::DriveWithAppPassword].map(check)).await;
}
