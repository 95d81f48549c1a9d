//! Share links and archives, as their owners, visitors and programs such as curl use them.

use std::sync::Arc;
use std::time::Duration;

use actix_web::body::MessageBody as _;
use actix_web::test::TestRequest;
use serde_json::Value;
use serde_json::json;

use super::HOST;
use super::Head;
use super::Response;
use super::Server;
use super::credentials;
use crate::auth::Secret;
use crate::auth::sign;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;
use crate::console::Console;
use crate::ops::object::zip::reader::read;
use crate::sys::clock::Clock as _;
use crate::sys::clock::SystemClock;

/// Credentials with their session token.
pub(super) type Caller = (Credentials, Option<String>);

pub(super) const CURL: (&str, &str) = ("user-agent", "curl/8.14.1");

pub(super) fn root() -> Caller {
    (credentials(), None)
}

pub(super) fn caller(id: &str, secret: &str, token: Option<&str>) -> Caller {
    let secret = Secret::new(secret.to_owned());
    let credentials = Credentials { access_key: id.to_owned(), secret, region: "us-east-1".to_owned() };
    (credentials, token.map(str::to_owned))
}

/// Returns the text of an element at any depth.
pub(super) fn field<'a>(reply: &'a Response, name: &str) -> &'a str {
    let (_, rest) = reply.text().split_once(&format!("<{name}>")).unwrap();
    rest.split('<').next().unwrap()
}

/// Credentials in the reply to a visitor.
pub(super) fn visitor(reply: &Value) -> Caller {
    let text = |name: &str| reply["credentials"][name].as_str().unwrap();
    caller(text("id"), text("secret"), Some(text("token")))
}

impl Server {
    /// Sends a request to the console. Nobody signs it if `caller` is `None`.
    pub(super) async fn on_console(
        &self,
        caller: Option<&Caller>,
        method: &str,
        uri: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Response {
        let mut all = headers.to_vec();
        let token = caller.and_then(|(_, token)| token.clone());
        all.extend(token.iter().map(|token| ("x-amz-security-token", token.as_str())));
        let signed = caller.map(|(credentials, _)| {
            let head = Head::new(method, uri, &all);
            sign::sign_head(credentials, &head.head(), SignedPayload::of(body), SystemClock.now())
        });
        all.extend(
            signed.iter().flat_map(|signed| &signed.headers).map(|(name, value)| (*name, value.as_str())),
        );
        let length = body.len().to_string();
        all.extend([("host", HOST), ("content-length", length.as_str())]);
        let mut request = TestRequest::with_uri(uri).method(method.parse().unwrap());
        for header in all {
            request = request.append_header(header);
        }
        let request = if body.is_empty() { request } else { request.set_payload(body.to_vec()) };
        let (request, payload) = request.to_http_parts();
        let console = Console::new(Arc::clone(&self.pipeline), crate::config::Console::default());
        // A debug build gives each future its own place on the stack, which a test with many requests would exhaust.
        let response = Box::pin(console.serve(request, payload)).await;
        match response.body().size() {
            actix_web::body::BodySize::Stream => {
                let status = response.status().as_u16();
                let body =
                    actix_web::body::to_bytes(response.into_body()).await.map_err(|_| "cut off").unwrap();
                Response { status, headers: Vec::new(), body: body.to_vec(), closes: false }
            }
            _ => Response::of(method, response).await,
        }
    }

    /// Calls the console's own API, and returns the status and the document of the reply.
    pub(super) async fn api(
        &self,
        caller: Option<&Caller>,
        method: &str,
        name: &str,
        body: &Value,
    ) -> (u16, Value) {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let reply = self.on_console(caller, method, &format!("/-/api/{name}"), &[], body.as_bytes()).await;
        (reply.status, serde_json::from_slice(&reply.body).unwrap())
    }

    /// Creates a link and returns its description.
    pub(super) async fn share(&self, caller: &Caller, link: Value) -> Value {
        let (status, reply) = self.api(Some(caller), "POST", "share-links", &link).await;
        assert_eq!(status, 200, "{reply}");
        reply
    }

    /// Opens a link as a visitor.
    pub(super) async fn visit(&self, link: &Value) -> (u16, Value) {
        self.api(None, "POST", "share-links-open", &json!({ "token": link["token"] })).await
    }

    /// Returns the number of uses of the only link.
    async fn uses(&self) -> u64 {
        let (_, reply) = self.api(Some(&root()), "GET", "share-links", &Value::Null).await;
        reply["links"][0]["uses"].as_u64().unwrap()
    }

    /// Creates a user who is allowed these actions in the bucket, and returns credentials of the user.
    pub(super) async fn user(&self, name: &str, actions: &str) -> Caller {
        self.call("iam", &format!("Action=CreateUser&UserName={name}&Version=2010-05-08")).await;
        self.allow(name, actions).await;
        let key =
            self.call("iam", &format!("Action=CreateAccessKey&UserName={name}&Version=2010-05-08")).await;
        caller(field(&key, "AccessKeyId"), field(&key, "SecretAccessKey"), None)
    }

    async fn allow(&self, name: &str, actions: &str) {
        let actions: Vec<&str> = actions.split(' ').collect();
        let statement = json!({ "Effect": "Allow", "Action": actions, "Resource": "*" });
        let policy = json!({ "Version": "2012-10-17", "Statement": statement }).to_string();
        let policy = sign::encoded(&policy);
        let form = format!("Action=PutUserPolicy&UserName={name}&PolicyName=p&PolicyDocument={policy}");
        assert_eq!(self.call("iam", &format!("{form}&Version=2010-05-08")).await.status, 200);
    }
}

async fn server_with_files() -> Server {
    let server = Server::with_bucket().await;
    for key in ["photos/a.txt", "photos/sub/b.txt", "photos-private/c.txt", "d.txt"] {
        server.send("PUT", &format!("/bkt/{key}"), &[], key.as_bytes()).await;
    }
    server
}

fn folder(access: &str) -> Value {
    json!({ "bucket": "bkt", "key": "photos/", "access": access })
}

#[actix_rt::test]
async fn a_visitor_can_read_the_shared_folder_and_nothing_else() {
    let server = server_with_files().await;
    // A policy for everyone in the account must not reach visitors.
    let statement = json!({
        "Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": ["arn:aws:s3:::bkt", "arn:aws:s3:::bkt/*"],
        "Condition": { "StringEquals": { "aws:PrincipalAccount": "000000000000" } },
    });
    let policy = json!({ "Version": "2012-10-17", "Statement": statement }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    let user = server.user("alice", "s3:*").await;
    for owner in [root(), user] {
        let link = server.share(&owner, folder("read")).await;
        let (status, visit) = server.visit(&link).await;
        assert_eq!((status, &visit["key"]), (200, &json!("photos/")), "{visit}");
        let visitor = visitor(&visit);
        for (method, uri, expected) in [
            ("GET", "/bkt/photos/a.txt", 200),
            ("HEAD", "/bkt/photos/sub/b.txt", 200),
            ("GET", "/bkt?list-type=2&prefix=photos%2F", 200),
            ("GET", "/bkt?list-type=2&prefix=photos%2Fsub%2F", 200),
            ("GET", "/bkt?list-type=2&prefix=photos", 403),
            ("GET", "/bkt?list-type=2", 403),
            ("GET", "/bkt?versions&prefix=photos%2F", 403),
            ("GET", "/bkt/photos-private/c.txt", 403),
            ("GET", "/bkt/d.txt", 403),
            ("PUT", "/bkt/photos/a.txt", 403),
            ("DELETE", "/bkt/photos/a.txt", 403),
            ("GET", "/bkt?policy", 403),
            ("DELETE", "/bkt", 403),
        ] {
            let reply = server.on_console(Some(&visitor), method, uri, &[], b"").await;
            assert_eq!(reply.status, expected, "{method} {uri}");
        }
        let form = "Action=GetSessionToken&Version=2011-06-15";
        let reply = server.call_as("sts", &visitor.0, visitor.1.as_deref(), form).await;
        assert_eq!(reply.status, 403, "{}", reply.text());
        // Visitors do not see the links of the owner.
        assert_eq!(server.api(Some(&visitor), "GET", "share-links", &Value::Null).await.0, 403);
        let id = link["id"].as_str().unwrap();
        assert_eq!(
            server.api(Some(&owner), "DELETE", &format!("share-links/{id}"), &Value::Null).await.0,
            200
        );
        assert_eq!(server.on_console(Some(&visitor), "GET", "/bkt/photos/a.txt", &[], b"").await.status, 400);
        assert_eq!(server.visit(&link).await.0, 404);
    }
}

#[actix_rt::test]
async fn a_visitor_can_upload_new_files_and_nothing_else() {
    let server = server_with_files().await;
    let link = server.share(&root(), folder("upload")).await;
    let visitor = visitor(&server.visit(&link).await.1);
    let new = ("if-none-match", "*");
    let put = async |uri: &str, headers: &[(&str, &str)]| {
        server.on_console(Some(&visitor), "PUT", uri, headers, b"new").await.status
    };
    assert_eq!(put("/bkt/photos/new.txt", &[new]).await, 200);
    assert_eq!(put("/bkt/photos/new.txt", &[new]).await, 412);
    for uri in [
        "/bkt/photos/a.txt",
        "/bkt/photos/other.txt",
        "/bkt/photos/a.txt?partNumber=1",
        "/bkt/photos/a.txt?uploads",
    ] {
        assert!(put(uri, &[]).await >= 400, "{uri}");
    }
    assert_eq!(put("/bkt/photos/a.txt", &[new, ("x-amz-write-offset-bytes", "12")]).await, 403);
    assert_eq!(put("/bkt/photos/moved.txt", &[new, ("x-amz-copy-source", "bkt/photos/a.txt")]).await, 403);
    assert_eq!(
        put("/bkt/photos/moved.txt?renameObject", &[new, ("x-amz-rename-source", "photos/a.txt")]).await,
        403
    );
    assert_eq!(put("/bkt/d2.txt", &[new]).await, 403);
    for (method, uri) in [
        ("GET", "/bkt/photos/new.txt"),
        ("DELETE", "/bkt/photos/new.txt"),
        ("GET", "/bkt?list-type=2&prefix=photos%2F"),
        ("GET", "/bkt?uploads&prefix=photos%2F"),
    ] {
        assert_eq!(
            server.on_console(Some(&visitor), method, uri, &[], b"").await.status,
            403,
            "{method} {uri}"
        );
    }
    assert_eq!(server.send("GET", "/bkt/photos/a.txt", &[], b"").await.text(), "photos/a.txt");

    // Large files arrive in parts, and their last step must not replace anything either.
    for (key, expected) in [("large.bin", 200), ("a.txt", 412)] {
        let uri = format!("/bkt/photos/{key}");
        let begun = server.on_console(Some(&visitor), "POST", &format!("{uri}?uploads"), &[], b"").await;
        let id = begun.element("UploadId");
        let part = format!("{uri}?partNumber=1&uploadId={id}");
        let etag = server
            .on_console(Some(&visitor), "PUT", &part, &[], b"part")
            .await
            .header("etag")
            .unwrap()
            .to_owned();
        let list = format!(
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        );
        let end = format!("{uri}?uploadId={id}");
        let refused = server.on_console(Some(&visitor), "POST", &end, &[], list.as_bytes()).await;
        assert_eq!(refused.status, 403, "{key}");
        let ended = server.on_console(Some(&visitor), "POST", &end, &[new], list.as_bytes()).await;
        assert_eq!(ended.status, expected, "{key}: {}", ended.text());
    }
}

#[actix_rt::test]
async fn the_upload_of_a_visitor_belongs_to_its_link() {
    let server = server_with_files().await;
    let (link, other) =
        (server.share(&root(), folder("upload")).await, server.share(&root(), folder("upload")).await);
    let callers = [visitor(&server.visit(&link).await.1), visitor(&server.visit(&other).await.1), root()];
    let mut uploads = Vec::new();
    for caller in &callers {
        let begun = server.on_console(Some(caller), "POST", "/bkt/photos/new?uploads", &[], b"").await;
        uploads.push(format!("/bkt/photos/new?uploadId={}", begun.element("UploadId")));
    }
    let statuses = async |caller: &Caller, method: &str, query: &str| {
        let mut statuses = Vec::new();
        for upload in &uploads {
            statuses.push(
                server.on_console(Some(caller), method, &format!("{upload}{query}"), &[], b"").await.status,
            );
        }
        statuses
    };
    assert_eq!(statuses(&callers[0], "PUT", "&partNumber=1").await, [200, 404, 404]);
    assert_eq!(statuses(&callers[0], "GET", "").await, [200, 404, 404]);
    let name = format!("share-links/{}", link["id"].as_str().unwrap());
    assert_eq!(server.api(Some(&root()), "DELETE", &name, &Value::Null).await.0, 200);
    assert_eq!(statuses(&root(), "GET", "").await, [404, 200, 200]);
    assert_eq!(statuses(&callers[1], "DELETE", "").await, [404, 204, 404]);
}

#[actix_rt::test]
async fn the_upload_of_a_visitor_ends_when_the_owner_of_its_link_is_revoked_or_deleted() {
    for is_deleted in [false, true] {
        let server = server_with_files().await;
        let link = server.share(&server.user("alice", "s3:*").await, folder("upload")).await;
        let visitor = visitor(&server.visit(&link).await.1);
        let begun = server.on_console(Some(&visitor), "POST", "/bkt/photos/new?uploads", &[], b"").await;
        let upload = format!("/bkt/photos/new?uploadId={}", begun.element("UploadId"));
        assert_eq!(server.send("GET", &upload, &[], b"").await.status, 200);
        if is_deleted {
            server.remove_person("alice").await
        } else {
            server.end_compromise("alice").await
        }
        assert_eq!(server.send("GET", &upload, &[], b"").await.status, 404);
    }
}

#[actix_rt::test]
async fn a_link_has_the_permissions_that_its_owner_has_now() {
    let server = server_with_files().await;
    let alice = server.user("alice", "s3:GetObject s3:ListBucket").await;
    let refused = server.api(Some(&alice), "POST", "share-links", &folder("upload")).await;
    assert_eq!(refused.0, 403, "{}", refused.1);
    let missing = json!({ "bucket": "bkt", "key": "photos/none.txt", "access": "read" });
    assert_eq!(server.api(Some(&alice), "POST", "share-links", &missing).await.0, 404);

    let link = server.share(&alice, folder("read")).await;
    let visitor = visitor(&server.visit(&link).await.1);
    let read = async || server.on_console(Some(&visitor), "GET", "/bkt/photos/a.txt", &[], b"").await.status;
    assert_eq!(read().await, 200);
    server.allow("alice", "s3:ListBucket").await;
    assert_eq!(read().await, 403);
    server.allow("alice", "s3:*").await;
    server.call("iam", "Action=UpdateUser&UserName=alice&NewUserName=bob&Version=2010-05-08").await;
    assert_eq!(read().await, 200);
    let key = &alice.0.access_key;
    let change = async |status: &str| {
        let form = format!(
            "Action=UpdateAccessKey&UserName=bob&AccessKeyId={key}&Status={status}&Version=2010-05-08"
        );
        assert_eq!(server.call("iam", &form).await.status, 200);
    };
    change("Inactive").await;
    assert_eq!((read().await, server.visit(&link).await.0), (400, 404));
    change("Active").await;
    assert_eq!(read().await, 200);
    for form in [
        format!("Action=DeleteAccessKey&UserName=bob&AccessKeyId={key}"),
        "Action=DeleteUserPolicy&UserName=bob&PolicyName=p".to_owned(),
        "Action=DeleteUser&UserName=bob".to_owned(),
    ] {
        assert_eq!(server.call("iam", &format!("{form}&Version=2010-05-08")).await.status, 200);
    }
    assert_eq!((read().await, server.visit(&link).await.0), (400, 404));
    let (_, all) = server.api(Some(&root()), "GET", "share-links-of-all", &Value::Null).await;
    assert_eq!(all["links"], json!([]));
}

#[actix_rt::test]
async fn a_policy_can_forbid_share_links() {
    let server = server_with_files().await;
    let link = server.share(&root(), folder("read")).await;
    let visitor = visitor(&server.visit(&link).await.1);
    let statement = json!({
        "Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": ["arn:aws:s3:::bkt", "arn:aws:s3:::bkt/*"],
        "Condition": { "Null": { "holdall:ShareLink": "false" } },
    });
    let policy = json!({ "Version": "2012-10-17", "Statement": statement }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    let read = async |caller: &Caller| {
        server.on_console(Some(caller), "GET", "/bkt/photos/a.txt", &[], b"").await.status
    };
    assert_eq!((read(&visitor).await, read(&root()).await), (403, 200));
}

#[actix_rt::test]
async fn administrators_see_and_delete_the_links_of_others() {
    let server = server_with_files().await;
    let alice = server.user("alice", "s3:*").await;
    let bob = server.user("bob", "s3:*").await;
    let link = server.share(&alice, folder("read")).await;
    let id = format!("share-links/{}", link["id"].as_str().unwrap());
    assert_eq!(server.api(Some(&bob), "GET", "share-links", &Value::Null).await.1["links"], json!([]));
    assert_eq!(server.api(Some(&bob), "GET", "share-links-of-all", &Value::Null).await.0, 403);
    assert_eq!(server.api(Some(&bob), "DELETE", &id, &Value::Null).await.0, 403);
    let change = json!({ "expires": null, "downloads_max": null });
    assert_eq!(server.api(Some(&bob), "PUT", &id, &change).await.0, 404);
    server.allow("bob", "holdall:ListShareLinks holdall:DeleteShareLink").await;
    let (status, all) = server.api(Some(&bob), "GET", "share-links-of-all", &Value::Null).await;
    let described = (status, &all["links"][0]["owner"], &all["links"][0]["token"]);
    assert_eq!(described, (200, &json!("alice"), &Value::Null));
    assert_eq!(server.api(Some(&bob), "DELETE", &id, &Value::Null).await.0, 200);
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn curl_gets_the_file_and_a_continued_download_counts_once() {
    let server = server_with_files().await;
    let file = json!({ "bucket": "bkt", "key": "photos/a.txt", "access": "read", "downloads_max": 2 });
    let link = server.share(&root(), file).await;
    let uri = format!("/-/s/{}", link["token"].as_str().unwrap());
    let get = async |headers: &[(&str, &str)]| server.on_console(None, "GET", &uri, headers, b"").await;

    // Neither browsers nor programs that show previews in chats use up a download.
    for agent in ["Mozilla/5.0 (X11; Linux x86_64)", "Slackbot-LinkExpanding 1.0", "WhatsApp/2.24"] {
        let page = get(&[("user-agent", agent)]).await;
        let target = format!("../../#/s/{}", link["token"].as_str().unwrap());
        assert_eq!((page.status, page.header("location")), (302, Some(target.as_str())));
    }
    assert_eq!(server.on_console(None, "HEAD", &uri, &[CURL], b"").await.status, 200);
    assert_eq!(server.uses().await, 0);

    let whole = get(&[CURL]).await;
    assert_eq!((whole.status, whole.text()), (200, "photos/a.txt"));
    let name = "attachment; filename=\"a.txt\"; filename*=UTF-8''a.txt";
    assert_eq!(whole.header("content-disposition"), Some(name));
    let rest = get(&[CURL, ("range", "bytes=7-")]).await;
    assert_eq!((rest.status, rest.text()), (206, "a.txt"));
    assert_eq!(server.uses().await, 1);
    assert_eq!(get(&[CURL]).await.status, 200);
    let refused = get(&[CURL]).await;
    assert_eq!(
        (refused.status, refused.text()),
        (404, "This link has expired, was revoked, or never existed.\n")
    );
    assert_eq!(get(&[CURL, ("range", "bytes=0-")]).await.status, 206);
    assert_eq!((server.uses().await, server.visit(&link).await.0), (2, 404));
    assert_eq!(server.on_console(None, "GET", "/-/s/none", &[CURL], b"").await.status, 404);
}

#[actix_rt::test]
async fn a_limited_link_gives_each_download_its_own_credentials() {
    let server = server_with_files().await;
    let link = json!({ "bucket": "bkt", "key": "photos/", "access": "read", "downloads_max": 1 });
    let link = server.share(&root(), link).await;
    let browsing = visitor(&server.visit(&link).await.1);
    let get =
        async |caller: &Caller, uri: &str| server.on_console(Some(caller), "GET", uri, &[], b"").await.status;
    assert_eq!(get(&browsing, "/bkt?list-type=2&prefix=photos%2F").await, 200);
    assert_eq!(get(&browsing, "/bkt/photos/a.txt").await, 403);
    let ask = |key: &str| json!({ "token": link["token"], "key": key });
    for key in ["d.txt", "photos-private/c.txt", ""] {
        assert_eq!(server.api(None, "POST", "share-links-download", &ask(key)).await.0, 403, "{key}");
    }
    let (status, reply) = server.api(None, "POST", "share-links-download", &ask("photos/a.txt")).await;
    assert_eq!(status, 200, "{reply}");
    let downloading = visitor(&reply);
    assert_eq!(get(&downloading, "/bkt/photos/a.txt").await, 200);
    assert_eq!(get(&downloading, "/bkt/photos/sub/b.txt").await, 403);
    assert_eq!(server.api(None, "POST", "share-links-download", &ask("photos/a.txt")).await.0, 404);
    assert_eq!(server.uses().await, 1);
}

#[actix_rt::test]
async fn a_password_is_required_everywhere() {
    let server = server_with_files().await;
    let link = json!({ "bucket": "bkt", "key": "photos/a.txt", "access": "read", "password": "secret word" });
    let link = server.share(&root(), link).await;
    assert_eq!(link["has_password"], json!(true));
    let open = async |password: &str| {
        let body = json!({ "token": link["token"], "password": password });
        server.api(None, "POST", "share-links-open", &body).await
    };
    assert_eq!(server.visit(&link).await, (200, json!({ "needs_password": true })));
    assert_eq!(open("wrong").await.0, 403);
    assert_eq!(open("secret word").await.1["key"], json!("photos/a.txt"));
    let body = json!({ "token": link["token"] });
    assert_eq!(server.api(None, "POST", "share-links-download", &body).await.0, 403);
    let uri = format!("/-/s/{}", link["token"].as_str().unwrap());
    assert_eq!(server.on_console(None, "GET", &uri, &[CURL], b"").await.status, 403);
    for _ in 0..9 {
        open("wrong").await;
    }
    assert_eq!(open("secret word").await.0, 503);

    // Without a password, the field in the stored link stays as it is.
    let id = format!("share-links/{}", link["id"].as_str().unwrap());
    let change = json!({ "expires": null, "downloads_max": null });
    assert_eq!(server.api(Some(&root()), "PUT", &id, &change).await.0, 200);
    assert_eq!(server.visit(&link).await.1["needs_password"], json!(true));
    let change = json!({ "expires": null, "downloads_max": null, "password": "" });
    assert_eq!(server.api(Some(&root()), "PUT", &id, &change).await.0, 200);
    assert_eq!(server.visit(&link).await.1["key"], json!("photos/a.txt"));
    let change = json!({ "expires": "2020-01-01T00:00:00Z", "downloads_max": null });
    assert_eq!(server.api(Some(&root()), "PUT", &id, &change).await.0, 200);
    assert_eq!(server.visit(&link).await.0, 404);
}

#[actix_rt::test]
async fn credentials_with_a_policy_of_their_own_cannot_share() {
    let server = server_with_files().await;
    let policy = json!({ "Version": "2012-10-17", "Statement": { "Effect": "Allow", "Action": "s3:*", "Resource": "*" } });
    let policy = sign::encoded(&policy.to_string());
    let form = format!("Action=GetFederationToken&Name=fed&Policy={policy}&Version=2011-06-15");
    let token = server.call("sts", &form).await;
    let [id, secret, token] =
        ["AccessKeyId", "SecretAccessKey", "SessionToken"].map(|name| field(&token, name));
    let federated = caller(id, secret, Some(token));
    assert_eq!(server.on_console(Some(&federated), "GET", "/bkt/d.txt", &[], b"").await.status, 200);
    assert_eq!(server.api(Some(&federated), "POST", "share-links", &folder("read")).await.0, 403);
}

#[actix_rt::test]
async fn a_form_cannot_claim_that_it_replaces_nothing() {
    use crate::api::s3::post_object::multipart_form::PostForm;
    use crate::policy::RequestValues as _;

    let fields = vec![("if-none-match".to_owned(), "*".to_owned()), ("acl".to_owned(), "private".to_owned())];
    let form = PostForm { fields, filename: String::new() };
    assert_eq!((form.header("if-none-match"), form.header("x-amz-acl").as_deref()), (None, Some("private")));
}

/// Returns the path of an archive, signed as a browser uses it.
pub(super) fn archive(items: &Value, caller: &Caller) -> String {
    let query = format!("bucket=bkt&items={}", sign::encoded(&items.to_string()));
    let token = caller.1.as_ref().map(|token| format!("&X-Amz-Security-Token={}", sign::encoded(token)));
    let uri = format!("/-/zip/a.zip?{query}{}", token.unwrap_or_default());
    let head = Head::new("GET", &uri, &[]);
    let query = sign::presign(&caller.0, &head.head(), Duration::from_secs(60), SystemClock.now());
    format!("/-/zip/a.zip?{query}")
}

#[actix_rt::test]
async fn a_folder_is_downloaded_as_an_archive() {
    let server = server_with_files().await;
    let large = vec![7; 300_000];
    server.send("PUT", "/bkt/photos/large.bin", &[], &large).await;
    server.send("PUT", "/bkt/photos/%2E%2E%5Cx", &[], b"safe").await;
    server.send("PUT", "/bkt/photos/new/", &[], b"").await;
    let get = async |items: Value, caller: &Caller| {
        server.on_console(None, "GET", &archive(&items, caller), &[], b"").await
    };
    let folder = get(json!(["photos/"]), &root()).await;
    let file = |name: &str, content: &[u8]| (name.to_owned(), content.to_vec());
    let expected = [
        file("photos/.._x", b"safe"),
        file("photos/a.txt", b"photos/a.txt"),
        file("photos/large.bin", &large),
        file("photos/new/", b""),
        file("photos/sub/b.txt", b"photos/sub/b.txt"),
    ];
    assert_eq!((folder.status, read(&folder.body)), (200, expected.to_vec()));
    let selection = get(json!(["photos/sub/", "photos/a.txt"]), &root()).await;
    let names: Vec<String> = read(&selection.body).into_iter().map(|(name, _)| name).collect();
    assert_eq!(names, ["sub/b.txt", "a.txt"]);
    let all = get(json!([""]), &root()).await;
    assert!(read(&all.body).iter().any(|(name, _)| name == "bkt/d.txt"));
    assert_eq!(get(json!(["none/"]), &root()).await.status, 404);
    assert_eq!(get(json!("photos/"), &root()).await.status, 400);
    let unsigned =
        server.on_console(None, "GET", "/-/zip/a.zip?bucket=bkt&items=%5B%22%22%5D", &[], b"").await;
    assert_eq!(unsigned.status, 403);
}

#[actix_rt::test]
async fn an_archive_says_which_files_its_reader_may_not_have() {
    let server = server_with_files().await;
    let statement = json!({
        "Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::bkt/photos/a.txt",
        "Condition": { "StringNotLike": { "aws:username": "none" } },
    });
    let policy = json!({ "Version": "2012-10-17", "Statement": statement }).to_string();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
    let alice = server.user("alice", "s3:*").await;
    let reply = server.on_console(None, "GET", &archive(&json!(["photos/"]), &alice), &[], b"").await;
    let files = read(&reply.body);
    let left_out = ("NOT INCLUDED.txt".to_owned(), b"photos/a.txt: Access Denied\n".to_vec());
    assert_eq!((files.len(), files.last()), (2, Some(&left_out)));

    let link = server.share(&root(), folder("read")).await;
    let uri = format!("/-/s/{}", link["token"].as_str().unwrap());
    let reply = server.on_console(None, "GET", &uri, &[CURL], b"").await;
    assert_eq!((reply.status, read(&reply.body).len()), (200, 2));
}
