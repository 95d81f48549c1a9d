//! Callers of the console, whose policies decide about the admin API.

use actix_web::body::MessageBody as _;
use serde_json::Value;
use serde_json::json;

use super::ACCESS_KEY;
use super::TestListener;
use super::fake::id;
use crate::api::admin::AdminBackend as _;
use crate::api::admin::ConsoleRequest;
use crate::api::admin::answer;
use crate::api::admin::endpoints::ENDPOINTS;
use crate::api::admin::endpoints::Operation;
use crate::auth::CredentialProvider as _;
use crate::auth::UnverifiedCredentials;
use crate::base::RequestId;
use crate::ops::RequestContext;
use crate::policy::NoRequestValues;
use crate::store::fixture::Fixture;

const REPLICATION_TARGET: &str =
    r#"{"bucket":"photos","url":"https://s3.example.com/copy","access_key":"a","secret_key":"b"}"#;

impl TestListener {
    /// Starts a listener with users of two accounts. Each access key has the name of its user.
    fn with_administrators() -> (Self, Fixture) {
        let (listener, fixture) = Self::with_identities();
        let policy = |name: &str, actions: &[&str], resource: &str| {
            let statement = json!({"Effect": "Allow", "Action": actions, "Resource": resource});
            let document = json!({"Version": "2012-10-17", "Statement": statement}).to_string();
            json!({"name": name, "document": document})
        };
        let user = |name: &str, account: &str, policies: &[&str]| {
            (
                json!({"name": name, "account": account, "policies": policies}),
                json!({"user": name, "account": account, "access_key": name, "secret_key": "a-secret-key"}),
            )
        };
        let (users, mut keys): (Vec<_>, Vec<_>) = [
            user("nobody", "main", &[]),
            user("operator", "main", &["operations"]),
            user("scrubber", "main", &["scrub"]),
            user("admin", "main", &["AdministratorAccess"]),
            user("tenant", "blue", &["AdministratorAccess"]),
        ]
        .into_iter()
        .unzip();
        keys.push(json!({"account": "blue", "access_key": "tenant-root", "secret_key": "a-secret-key"}));
        let setup = json!({
            "account": [{"name": "blue"}],
            "policy": [
                policy("operations", &["holdall:*"], "*"),
                policy("scrub", &["holdall:StartJob"], "arn:aws:holdall:::job/scrub"),
            ],
            "user": users,
            "key": keys,
            "bucket": [{"name": "photos"}, {"name": "tenants-data", "account": "blue"}],
        });
        let applied = listener.send_json("POST", "/admin/v1/setup", &setup);
        assert_eq!(applied.status, 200, "{applied:?}");
        (listener, fixture)
    }

    /// Sends a request through the console.
    fn send_by(&self, access_key: &str, method: &str, target: &str, body: &str) -> (u16, Value) {
        let service = self.fake.identities().unwrap();
        actix_rt::System::new().block_on(async {
            let claimed = UnverifiedCredentials { access_key: access_key.into(), token: None };
            let claimed = service.look_up_caller(Some(claimed)).await.unwrap();
            let identity = claimed.find(access_key, None).unwrap().identity;
            let context = RequestContext {
                identity: &identity,
                permissions: claimed.permissions(&identity),
                request: &NoRequestValues,
                source_ip: None,
                is_secure: false,
                signed: None,
                request_id: RequestId(1),
                operation: "admin",
            };
            let (path, query) = target.split_once('?').unwrap_or((target, ""));
            let body = body.as_bytes().to_vec();
            let request = ConsoleRequest { context: &context, method, path, query, body };
            let response = answer(&self.state, request).await;
            let status = response.status().as_u16();
            let bytes = response.into_body().try_into_bytes().unwrap();
            (status, serde_json::from_slice(&bytes).unwrap_or(Value::Null))
        })
    }

    fn status_by(&self, access_key: &str, method: &str, target: &str, body: &str) -> u16 {
        self.send_by(access_key, method, target, body).0
    }

    /// Returns the operations that the caller is not refused.
    fn allowed_operations(&self, access_key: &str) -> Vec<Operation> {
        let is_allowed = |endpoint: &&crate::api::admin::endpoints::Endpoint| {
            let path = endpoint.path.replace("volumes/{id}", &format!("volumes/{}", id(1)));
            let path = path.replace("buckets/{name}", "buckets/photos").replace("{id}", "one");
            let path = path.replace("{name}", "scrub");
            let body =
                if endpoint.operation == Operation::AddReplicationTarget { REPLICATION_TARGET } else { "" };
            self.status_by(access_key, endpoint.method, &path, body) != 403
        };
        let private = ENDPOINTS.iter().filter(|endpoint| !endpoint.operation.is_public());
        private.filter(is_allowed).map(|endpoint| endpoint.operation).collect()
    }
}

/// The list of buckets is empty without a policy. Other accounts see their own size.
#[test]
fn nothing_is_allowed_without_a_policy_of_the_main_account() {
    let (listener, _fixture) = TestListener::with_administrators();
    assert_eq!(listener.allowed_operations("nobody"), [Operation::ListBuckets]);
    for caller in ["tenant", "tenant-root"] {
        let allowed = listener.allowed_operations(caller);
        assert_eq!(allowed, [Operation::ListBuckets, Operation::GetUsage], "{caller}");
    }
    assert_eq!(listener.send_by("nobody", "GET", "/admin/v1/buckets", "").1["buckets"], json!([]));
    assert!(listener.fake.changes.lock().is_empty() && listener.fake.commands.lock().is_empty());
}

#[test]
fn a_policy_allows_operations_on_resources() {
    let (listener, _fixture) = TestListener::with_administrators();
    assert_eq!(listener.allowed_operations("scrubber"), [Operation::StartJob, Operation::ListBuckets]);
    let (status, refusal) = listener.send_by("scrubber", "POST", "/admin/v1/jobs/repair/start", "");
    let message = "User: arn:aws:iam::000000000000:user/scrubber is not authorized to perform: holdall:StartJob on resource: \
                   arn:aws:holdall:::job/repair";
    assert_eq!((status, refusal), (403, json!({"code": "AccessDenied", "message": message})));
}

#[test]
fn only_the_root_user_manages_accounts_and_moves_the_deployment() {
    let (listener, _fixture) = TestListener::with_administrators();
    for path in ["/admin/v1/accounts", "/admin/v1/users", "/admin/v1/keys"] {
        assert_eq!(listener.status_by("admin", "GET", path, ""), 403, "{path}");
        assert_eq!(listener.status_by(ACCESS_KEY, "GET", path, ""), 200, "{path}");
    }
    for path in ["/admin/v1/setup", "/admin/v1/identities", "/admin/v1/migration"] {
        assert_eq!(listener.status_by("admin", "POST", path, "{}"), 403, "{path}");
    }
    assert_eq!(listener.status_by("admin", "GET", "/admin/v1/status", ""), 200);
}

/// A service account of the root user has the permissions of its own policy only.
#[test]
fn a_limited_key_of_the_root_user_stays_limited() {
    let (listener, _fixture) = TestListener::with_administrators();
    let statement =
        json!({"Effect": "Allow", "Action": ["s3:*", "iam:*", "holdall:GetStatus"], "Resource": "*"});
    let policy = json!({"Version": "2012-10-17", "Statement": statement}).to_string();
    let key = json!({"access_key": "limited", "secret_key": "a-secret-key", "policy": policy});
    assert_eq!(listener.send_json("POST", "/admin/v1/keys", &key).status, 201);
    assert_eq!(listener.allowed_operations("limited"), [Operation::GetStatus, Operation::ListBuckets]);
}

#[test]
fn accounts_see_their_own_buckets() {
    let (listener, _fixture) = TestListener::with_administrators();
    let names = |caller: &str| {
        let (_, listed) = listener.send_by(caller, "GET", "/admin/v1/buckets", "");
        let buckets = listed["buckets"].as_array().unwrap().clone();
        buckets.iter().map(|bucket| bucket["name"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(names("tenant"), ["tenants-data"]);
    assert_eq!(names("operator"), ["photos", "tenants-data"]);
    assert_eq!(listener.status_by("tenant", "GET", "/admin/v1/buckets/tenants-data", ""), 200);
    // The owner of the disks sets the quota.
    let quota = "/admin/v1/buckets/tenants-data/quota";
    assert_eq!(listener.status_by("tenant", "PUT", quota, "{}"), 403);
    assert_eq!(listener.status_by("operator", "PUT", quota, r#"{"objects":5}"#), 200);
    let (compression, zstd) = ("/admin/v1/buckets/tenants-data/compression", r#"{"compression":"zstd"}"#);
    assert_eq!(listener.status_by("tenant", "PUT", compression, zstd), 403);
    assert_eq!(listener.status_by("operator", "PUT", compression, zstd), 200);
    assert_eq!(listener.status_by("tenant", "GET", compression, ""), 200);
    // A preview shows the names of objects.
    let preview = "/admin/v1/buckets/tenants-data/lifecycle";
    assert_eq!(listener.status_by("tenant", "POST", preview, "{}"), 200);
    assert_eq!(listener.status_by("operator", "POST", preview, "{}"), 403);
    assert_eq!(listener.status_by(ACCESS_KEY, "POST", preview, "{}"), 200);
}

/// The target would receive the content of the bucket.
#[test]
fn a_replication_target_also_needs_the_permission_of_its_bucket() {
    let (listener, _fixture) = TestListener::with_administrators();
    let add =
        |caller: &str, body: &str| listener.status_by(caller, "POST", "/admin/v1/replication-targets", body);
    assert_eq!(add("operator", REPLICATION_TARGET), 403);
    assert_eq!(add("admin", &REPLICATION_TARGET.replace("photos", "tenants-data")), 403);
    assert_eq!(add("admin", REPLICATION_TARGET), 201);
    let own = REPLICATION_TARGET.replace(r#""a""#, r#""environment""#).replace(r#""b""#, r#""""#);
    assert_eq!(add("admin", &own), 403, "the credentials of the server are not for every administrator");
    assert_eq!(add("admin", "{}"), 400);
}

#[test]
fn the_documentation_lists_all_actions() {
    let text = include_str!("../../../../../../docs/reference/admin.md");
    for endpoint in ENDPOINTS.iter().filter(|endpoint| !endpoint.operation.is_public()) {
        let action = format!("`{:?}`", endpoint.operation);
        assert!(text.contains(&action), "docs/reference/admin.md does not list {action}");
    }
}

#[test]
fn a_denial_for_one_volume_protects_its_label() {
    let (listener, _fixture) = TestListener::with_administrators();
    let resource = format!("arn:aws:holdall:::volume/{}", id(1));
    let statement = json!({"Effect": "Deny", "Action": "holdall:*", "Resource": resource});
    let document = json!({"Version": "2012-10-17", "Statement": statement}).to_string();
    let setup = json!({
        "policy": [{"name": "hands-off", "document": document}],
        "user": [{"name": "careful", "policies": ["AdministratorAccess", "hands-off"]}],
        "key": [{"user": "careful", "access_key": "careful", "secret_key": "a-secret-key"}],
    });
    assert_eq!(listener.send_json("POST", "/admin/v1/setup", &setup).status, 200);
    let is_refused = |volumes: &[u8]| {
        let volumes: Vec<String> = volumes.iter().map(|number| id(*number).to_string()).collect();
        let body = json!({"volumes": volumes, "role": "metadata"}).to_string();
        listener.status_by("careful", "POST", "/admin/v1/volume-labels", &body) == 403
    };
    assert_eq!([is_refused(&[2, 1]), is_refused(&[2])], [true, false]);
}

#[test]
fn the_pages_of_buckets_name_only_those_that_the_caller_may_see() {
    let (listener, fixture) = TestListener::with_administrators();
    tokio::runtime::Runtime::new().unwrap().block_on(fixture.more_buckets("photos", 1100));
    let statement =
        json!({"Effect": "Allow", "Action": "holdall:GetBucket", "Resource": "arn:aws:s3:::more-*50"});
    let document = json!({"Version": "2012-10-17", "Statement": statement}).to_string();
    let setup = json!({
        "policy": [{"name": "some", "document": document}],
        "user": [{"name": "some", "policies": ["some"]}],
        "key": [{"user": "some", "access_key": "some", "secret_key": "a-secret-key"}],
    });
    assert_eq!(listener.send_json("POST", "/admin/v1/setup", &setup).status, 200);
    for (caller, query, count, next) in [
        ("nobody", "", 0, None),
        ("tenant", "", 1, None),
        ("some", "", 11, None),
        ("operator", "", 1000, Some("more-00999")),
        ("operator", "after=more-00999", 102, None),
        ("operator", "after=&prefix=more-0105", 10, None),
    ] {
        let (_, page) = listener.send_by(caller, "GET", &format!("/admin/v1/buckets?{query}"), "");
        assert_eq!(
            (page["buckets"].as_array().unwrap().len(), page["next"].as_str()),
            (count, next),
            "{caller} {query}"
        );
    }
}
