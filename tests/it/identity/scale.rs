//! Cost of authentication with many users: `HOLDALL_SCALE=100000 cargo test --release --test it many_users --
//! --ignored --nocapture`.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use holdall::auth::MasterKey;
use holdall::auth::RequestHead;
use holdall::auth::Secret;
use holdall::auth::Settings;
use holdall::auth::UnverifiedCredentials;
use holdall::auth::Verifier;
use holdall::auth::sign;
use holdall::auth::sign::Credentials;
use holdall::auth::sign::SignedPayload;
use holdall::base::AccountId;
use holdall::base::DeploymentId;
use holdall::base::MAIN_CANONICAL_ID;
use holdall::base::RequestId;
use holdall::base::Timestamp;
use holdall::base::VolumeId;
use holdall::meta::Durability;
use holdall::meta::MetadataStore;
use holdall::meta::Options;
use holdall::meta::ReplicaPlace;
use holdall::ops;
use holdall::ops::OperationRequest;
use holdall::ops::RequestContext;
use holdall::ops::RootCredentials;
use holdall::ops::Service;
use holdall::policy::RequestValues;
use holdall::s3::name::BucketName;
use holdall::s3::name::ObjectKey;
use holdall::s3::operation::Operation;
use holdall::s3::ownership::ObjectOwnership;
use holdall::store;
use holdall::store::Machine;
use holdall::store::Store;
use holdall::store::Transaction;
use holdall::store::identity_keys;
use holdall::store::records;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use holdall::sys::disk::RealDisk;
use holdall::sys::machine::Usage;
use holdall::sys::metrics::Metrics;
use holdall::volume::Volume;
use holdall::volume::VolumeIdentity;
use holdall_core::sys::entropy::seeded;

/// Number of users in one transaction.
const BATCH: u32 = 500;
const ACCOUNT: AccountId = AccountId::MAIN;
const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
const VOLUME: VolumeId = VolumeId::from_bytes([1; 16]);

struct EmptyRequest;

impl RequestValues for EmptyRequest {
    fn header(&self, _: &str) -> Option<Cow<'_, str>> {
        None
    }

    fn parameter(&self, _: &str) -> Option<&str> {
        None
    }
}

fn key_id(number: u32) -> String {
    format!("AKIA{number:016}")
}

fn master_key() -> MasterKey {
    MasterKey::new([7; 32])
}

/// Returns three policies: access to a home directory and to a shared folder, and a Deny statement for
/// foreign addresses.
fn policies(number: u32) -> records::EntityPolicies {
    let document = |statement: &str| format!(r#"{{"Version":"2012-10-17","Statement":[{statement}]}}"#);
    let home = format!(
        r#"{{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject","s3:DeleteObject"],"Resource":"arn:aws:s3:::home/user{number}/*"}},
        {{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::home","Condition":{{"StringLike":{{"s3:prefix":"user{number}/*"}}}}}}"#
    );
    let shared = r#"{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::shared/*"}"#;
    let deny_foreign = r#"{"Effect":"Deny","Action":"s3:*","Resource":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}"#;
    let inline = [("home", &*home), ("shared", shared), ("deny_foreign", deny_foreign)];
    let inline = inline.map(|(name, statement)| (name.to_owned(), document(statement)));
    records::EntityPolicies { inline: inline.into(), attached: Vec::new() }
}

fn open_meta(volume: &Path, metrics: &Arc<Metrics>) -> MetadataStore {
    let options = Options {
        durability: Durability::Relaxed,
        cache_bytes: 64 << 20,
        write_buffer_bytes: 64 << 20,
        voters: 1,
        open_files: None,
    };
    let place = ReplicaPlace::new(VOLUME.to_string(), volume.join("meta"));
    MetadataStore::open(&[place], &options, Arc::clone(metrics), &SystemClock).unwrap()
}

/// Creates the users with one access key each.
fn fill(meta: &MetadataStore, count: u32) {
    meta.bind(DeploymentId::from_bytes([9; 16])).unwrap();
    let created = SystemClock.now();
    let mut transaction = Transaction::new();
    let bucket = records::Bucket {
        id: holdall::base::BucketId(1),
        name: "home".to_owned(),
        created,
        owner: MAIN_CANONICAL_ID.to_owned(),
        region: "us-east-1".to_owned(),
        documents: Default::default(),
    };
    transaction.put(holdall::meta::keys::bucket("home"), &bucket);
    for number in 0..count {
        let (name, key) = (format!("user{number}"), key_id(number));
        let user = records::User {
            id: format!("AIDA{number:016}"),
            name: name.clone(),
            path: "/".to_owned(),
            created,
            tags: Vec::new(),
            policies: policies(number),
            boundary: None,
            groups: Vec::new(),
            is_disabled: false,
        };
        transaction.put(identity_keys::user(ACCOUNT, &name), &user);
        let access_key = records::AccessKey {
            secret: master_key().seal(SECRET.as_bytes(), &key, &seeded()),
            account: ACCOUNT,
            holder: records::AccessKeyOwner::User(name),
            is_active: true,
            created,
            expires: None,
            description: String::new(),
            policies: Vec::new(),
            name: String::new(),
        };
        transaction.put(identity_keys::access_key(&key), &access_key);
        if number % BATCH == BATCH - 1 {
            meta.commit(std::mem::take(&mut transaction)).unwrap();
        }
    }
    meta.commit(transaction).unwrap();
}

fn open_service(meta: MetadataStore, volume: Volume, metrics: Arc<Metrics>) -> Service {
    let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
    let settings = store::Settings {
        calendar: holdall::s3::lifecycle::Calendar::default(),
        replicas: 1,
        inline_limit: 32 << 10,
        upload_memory_bytes: 16 << 20,
        hot_memory_bytes: 8 << 20,
        threads: 2,
    };
    let store = Store::new(Arc::new(meta), vec![Arc::new(volume)], machine.clone(), settings).unwrap();
    let root = RootCredentials {
        access_key: "root".to_owned(),
        secret_key: Secret::new(SECRET.to_owned()),
        master_key: master_key(),
    };
    let settings = ops::Settings {
        region: "us-east-1".to_owned(),
        any_region: true,
        object_ownership: ObjectOwnership::BucketOwnerEnforced,
        block_public_access: true,
        encryption: Default::default(),
        event_targets: Vec::new(),
    };
    Service::new(Arc::new(store), &machine, root, settings)
}

/// A signed request of a user.
struct SignedRequest {
    access_key: String,
    path: String,
    headers: Vec<(&'static str, String)>,
}

impl SignedRequest {
    fn new(number: u32, now: Timestamp) -> Self {
        let (access_key, path) = (key_id(number), format!("/home/user{number}/notes.txt"));
        let secret = Secret::new(SECRET.to_owned());
        let credentials =
            Credentials { access_key: access_key.clone(), secret, region: "us-east-1".to_owned() };
        let headers = [("host", &b"localhost"[..])];
        let head = RequestHead { method: "PUT", path: &path, query: "", headers: &headers };
        let mut headers = sign::sign_head(&credentials, &head, SignedPayload::Unsigned, now).headers;
        headers.push(("host", "localhost".to_owned()));
        Self { access_key, path, headers }
    }

    /// Authenticates and authorizes the request.
    async fn authorize(&self, service: &Service, verifier: &Verifier) {
        let claimed = UnverifiedCredentials { access_key: Cow::Borrowed(&self.access_key), token: None };
        let claimed_caller = service.look_up_caller(Some(claimed)).await.unwrap();
        let headers: Vec<(&str, &[u8])> =
            self.headers.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
        let head = RequestHead { method: "PUT", path: &self.path, query: "", headers: &headers };
        let authenticated = verifier.authenticate(&head, &claimed_caller, service.clock().now());
        let identity = authenticated.map_err(|error| error.message).unwrap().identity().clone();
        let context = RequestContext {
            identity: &identity,
            permissions: claimed_caller.permissions(&identity),
            request: &EmptyRequest,
            source_ip: Some([10, 0, 0, 1].into()),
            is_secure: true,
            signed: None,
            request_id: RequestId(1),
            operation: "PutObject",
        };
        let (bucket, key) = (BucketName::new("home").unwrap(), ObjectKey::new(&self.path[6..]).unwrap());
        let operation = OperationRequest {
            operation: Operation::PutObject,
            bucket: Some(&bucket),
            key: Some(&key),
            source: None,
        };
        let buckets = service.request_buckets(Some(&bucket)).await.unwrap();
        assert!(service.call(&context, operation, buckets).await.is_ok());
    }
}

#[test]
#[ignore = "measures; takes a minute"]
fn measure_authentication_with_many_users() {
    let count: u32 = std::env::var("HOLDALL_SCALE").map_or(100_000, |count| count.parse().unwrap());
    let directory = tempfile::tempdir().unwrap();
    let identity = VolumeIdentity {
        volume_id: VOLUME,
        deployment_id: DeploymentId::from_bytes([9; 16]),
        created: Timestamp::from_secs(1),
    };
    let root = directory.path().join("volume");
    let volume = Volume::format(Arc::new(RealDisk), &root, identity).unwrap();
    let metrics = Arc::new(Metrics::new().unwrap());
    let begun = Instant::now();
    fill(&open_meta(&root, &metrics), count);
    eprintln!("{count} users with three policies each: written in {:.1} s", begun.elapsed().as_secs_f64());

    // The memory includes what the creation of the users left behind. Only a new process would show the
    // memory of a real server.
    let begun = Instant::now();
    let service = open_service(open_meta(&root, &metrics), volume, metrics);
    let (opened, resident) = (begun.elapsed().as_millis(), Usage::observe().resident_bytes >> 20);
    eprintln!(
        "opened in {opened} ms, {resident} MiB in memory, including the memory from creating the users"
    );

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let verifier = Verifier::new(Settings::default());
    let now = SystemClock.now();
    let each = count.min(20_000);
    let all_requests: Vec<SignedRequest> =
        (0..each).map(|number| SignedRequest::new(number * (count / each), now)).collect();
    let measure = |what: &str, requests: &mut dyn Iterator<Item = &SignedRequest>| {
        let before = Usage::observe();
        let mut requests_done = 0_u32;
        for sent in requests {
            runtime.block_on(sent.authorize(&service, &verifier));
            requests_done += 1;
        }
        let after = Usage::observe();
        let micros = (after.cpu - before.cpu).as_secs_f64() * 1e6 / f64::from(requests_done);
        eprintln!("{what}: {micros:.1} µs of CPU a request, {} MiB in memory", after.resident_bytes >> 20);
    };
    measure("keys that are not cached", &mut all_requests.iter());
    measure("a cached key", &mut std::iter::repeat_n(&all_requests[0], 100_000));
    // A busy server has about this number of active keys, and they fit into the cache.
    let few = &all_requests[..all_requests.len().min(500)];
    few.iter().for_each(|sent| runtime.block_on(sent.authorize(&service, &verifier)));
    measure("500 cached keys", &mut few.iter().cycle().take(100_000));
}
