//! Authentication of all S3 operations with all signature types, for permitted and not permitted clients.
//! Every new operation needs a row here. [`super::calls`] tests IAM and STS, [`super::forms`] tests forms,
//! and CORS preflights are never signed.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use holdall::auth::ChunkSigner;
use holdall::auth::sign::SignedPayload;
use holdall::base::Timestamp;
use holdall::s3::operation::Operation as O;
use holdall::sys::clock::Clock as _;
use holdall::sys::clock::SystemClock;
use md5::Digest as _;

use super::signatures::with_wrong_signature;
use crate::harness::client::Client;
use crate::harness::client::RequestBuilder;
use crate::harness::raw::RawConnection;
use crate::harness::raw::Reply;
use crate::harness::server::Server;
use crate::identity::actor::ALL;
use crate::identity::actor::Actor;

/// Operation, method, target, headers, body, and the expected reply for a user with all permissions. The
/// bucket has one object.
type Row =
    (O, &'static str, &'static str, &'static [(&'static str, &'static str)], &'static str, ExpectedReply);

/// Status, and the error code if there is one.
type ExpectedReply = (u16, &'static str);

const COPY: &[(&str, &str)] = &[("x-amz-copy-source", "/guarded/key")];
const PRIVATE: &[(&str, &str)] = &[("x-amz-acl", "private")];
const ETAG: &[(&str, &str)] = &[("x-amz-object-attributes", "ETag")];
const OWNERSHIP: &str =
    "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>";
const BLOCK: &str = "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>";
const POLICY: &str = r#"{"Version":"2012-10-17","Statement":{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::guarded/none"}}"#;
const ACCOUNT: &[(&str, &str)] = &[("x-amz-account-id", "000000000000")];
const NEW_KEY: &str = "<ObjectEncryption><SSE-KMS><KMSKeyArn>new</KMSKeyArn></SSE-KMS></ObjectEncryption>";
const HOLD: &str = "<LegalHold><Status>ON</Status></LegalHold>";
const TAGS: &str = "<Tagging><TagSet><Tag><Key>a</Key><Value>1</Value></Tag></TagSet></Tagging>";
const ADDED_TAGS: &str =
    "<TagResourceRequest><Tags><Tag><Key>a</Key><Value>1</Value></Tag></Tags></TagResourceRequest>";
const CORS: &str = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>";
const WEBSITE: &str =
    "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>";
const PAYER: &str = "<RequestPaymentConfiguration><Payer>BucketOwner</Payer></RequestPaymentConfiguration>";
const ACCELERATE: &str = "<AccelerateConfiguration><Status>Enabled</Status></AccelerateConfiguration>";
const ANALYTICS: &str = "<AnalyticsConfiguration><Id>i</Id><StorageClassAnalysis/></AnalyticsConfiguration>";
const TIERING: &str = "<IntelligentTieringConfiguration><Id>i</Id><Status>Enabled</Status><Tiering><Days>90</Days><AccessTier>ARCHIVE_ACCESS</AccessTier></Tiering></IntelligentTieringConfiguration>";
const INVENTORY: &str = "<InventoryConfiguration><Destination><S3BucketDestination><Bucket>arn:aws:s3:::guarded</Bucket><Format>CSV</Format></S3BucketDestination></Destination><IsEnabled>false</IsEnabled><Id>i</Id><IncludedObjectVersions>All</IncludedObjectVersions><Schedule><Frequency>Daily</Frequency></Schedule></InventoryConfiguration>";
const METRICS: &str = "<MetricsConfiguration><Id>i</Id></MetricsConfiguration>";
const GONE: &str = "<Delete><Object><Key>gone</Key></Object></Delete>";
const PARTS: &str = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>\"a\"</ETag></Part></CompleteMultipartUpload>";
const NO_UPLOAD: ExpectedReply = (404, "NoSuchUpload");
const NO_CONFIGURATION: ExpectedReply = (404, "NoSuchConfiguration");
/// The required document is missing.
const MALFORMED: (u16, &str) = (400, "MalformedXML");
const NOT_SUPPORTED: ExpectedReply = (501, "NotImplemented");
const QUERY: &str = "<SelectObjectContentRequest><Expression>SELECT * FROM S3Object</Expression><ExpressionType>SQL</ExpressionType>\
    <InputSerialization><CSV/></InputSerialization><OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>";
/// The feature `select` is optional.
const QUERIED: ExpectedReply = if cfg!(feature = "select") { (200, "") } else { NOT_SUPPORTED };

#[rustfmt::skip] // One table: one operation per line.
const ROWS: &[Row] = &[
    (O::PutBucketOwnershipControls, "PUT", "/guarded?ownershipControls", &[], OWNERSHIP, (200, "")),
    (O::GetBucketOwnershipControls, "GET", "/guarded?ownershipControls", &[], "", (200, "")),
    (O::PutPublicAccessBlock, "PUT", "/guarded?publicAccessBlock", &[], BLOCK, (200, "")),
    (O::GetPublicAccessBlock, "GET", "/guarded?publicAccessBlock", &[], "", (200, "")),
    (O::DeletePublicAccessBlock, "DELETE", "/guarded?publicAccessBlock", &[], "", (204, "")),
    (O::PutBucketPolicy, "PUT", "/guarded?policy", &[], POLICY, (204, "")),
    (O::GetBucketPolicy, "GET", "/guarded?policy", &[], "", (200, "")),
    (O::GetBucketPolicyStatus, "GET", "/guarded?policyStatus", &[], "", (200, "")),
    (O::DeleteBucketPolicy, "DELETE", "/guarded?policy", &[], "", (204, "")),
    (O::PutBucketAcl, "PUT", "/guarded?acl", PRIVATE, "", (200, "")),
    (O::GetBucketAcl, "GET", "/guarded?acl", &[], "", (200, "")),
    (O::PutBucketTagging, "PUT", "/guarded?tagging", &[], TAGS, (204, "")),
    (O::GetBucketTagging, "GET", "/guarded?tagging", &[], "", (200, "")),
    (O::DeleteBucketTagging, "DELETE", "/guarded?tagging", &[], "", (204, "")),
    (O::TagResource, "POST", "/v20180820/tags/arn:aws:s3:::guarded", ACCOUNT, ADDED_TAGS, (204, "")),
    (O::ListTagsForResource, "GET", "/v20180820/tags/arn:aws:s3:::guarded", ACCOUNT, "", (200, "")),
    (O::UntagResource, "DELETE", "/v20180820/tags/arn:aws:s3:::guarded?tagKeys=a", ACCOUNT, "", (204, "")),
    (O::PutAccountPublicAccessBlock, "PUT", "/v20180820/configuration/publicAccessBlock", ACCOUNT, BLOCK, (201, "")),
    (O::GetAccountPublicAccessBlock, "GET", "/v20180820/configuration/publicAccessBlock", ACCOUNT, "", (200, "")),
    (O::DeleteAccountPublicAccessBlock, "DELETE", "/v20180820/configuration/publicAccessBlock", ACCOUNT, "", (204, "")),
    (O::PutBucketCors, "PUT", "/guarded?cors", &[], CORS, (200, "")),
    (O::GetBucketCors, "GET", "/guarded?cors", &[], "", (200, "")),
    (O::DeleteBucketCors, "DELETE", "/guarded?cors", &[], "", (204, "")),
    (O::PutBucketNotificationConfiguration, "PUT", "/guarded?notification", &[], "<NotificationConfiguration/>", (200, "")),
    (O::PutBucketWebsite, "PUT", "/guarded?website", &[], WEBSITE, (200, "")),
    (O::GetBucketWebsite, "GET", "/guarded?website", &[], "", (200, "")),
    (O::DeleteBucketWebsite, "DELETE", "/guarded?website", &[], "", (204, "")),
    (O::PutBucketLogging, "PUT", "/guarded?logging", &[], "<BucketLoggingStatus/>", (200, "")),
    (O::PutBucketRequestPayment, "PUT", "/guarded?requestPayment", &[], PAYER, (200, "")),
    (O::PutBucketAccelerateConfiguration, "PUT", "/guarded?accelerate", &[], ACCELERATE, (200, "")),
    (O::PutBucketAnalyticsConfiguration, "PUT", "/guarded?analytics&id=i", &[], ANALYTICS, (204, "")),
    (O::GetBucketAnalyticsConfiguration, "GET", "/guarded?analytics&id=i", &[], "", (200, "")),
    (O::ListBucketAnalyticsConfigurations, "GET", "/guarded?analytics", &[], "", (200, "")),
    (O::DeleteBucketAnalyticsConfiguration, "DELETE", "/guarded?analytics&id=none", &[], "", NO_CONFIGURATION),
    (O::PutBucketIntelligentTieringConfiguration, "PUT", "/guarded?intelligent-tiering&id=i", &[], TIERING, (204, "")),
    (O::GetBucketIntelligentTieringConfiguration, "GET", "/guarded?intelligent-tiering&id=i", &[], "", (200, "")),
    (O::ListBucketIntelligentTieringConfigurations, "GET", "/guarded?intelligent-tiering", &[], "", (200, "")),
    (O::DeleteBucketIntelligentTieringConfiguration, "DELETE", "/guarded?intelligent-tiering&id=none", &[], "", NO_CONFIGURATION),
    (O::PutBucketInventoryConfiguration, "PUT", "/guarded?inventory&id=i", &[], INVENTORY, (204, "")),
    (O::GetBucketInventoryConfiguration, "GET", "/guarded?inventory&id=i", &[], "", (200, "")),
    (O::ListBucketInventoryConfigurations, "GET", "/guarded?inventory", &[], "", (200, "")),
    (O::DeleteBucketInventoryConfiguration, "DELETE", "/guarded?inventory&id=none", &[], "", NO_CONFIGURATION),
    (O::PutBucketMetricsConfiguration, "PUT", "/guarded?metrics&id=i", &[], METRICS, (204, "")),
    (O::GetBucketMetricsConfiguration, "GET", "/guarded?metrics&id=i", &[], "", (200, "")),
    (O::ListBucketMetricsConfigurations, "GET", "/guarded?metrics", &[], "", (200, "")),
    (O::DeleteBucketMetricsConfiguration, "DELETE", "/guarded?metrics&id=none", &[], "", NO_CONFIGURATION),
    (O::ListBuckets, "GET", "/", &[], "", (200, "")),
    (O::CreateBucket, "PUT", "/another", &[], "", (200, "")),
    (O::HeadBucket, "HEAD", "/guarded", &[], "", (200, "")),
    (O::DeleteBucket, "DELETE", "/guarded", &[], "", (409, "BucketNotEmpty")),
    (O::GetBucketLocation, "GET", "/guarded?location", &[], "", (200, "")),
    (O::ListObjects, "GET", "/guarded", &[], "", (200, "")),
    (O::ListObjectsV2, "GET", "/guarded?list-type=2", &[], "", (200, "")),
    (O::ListObjectVersions, "GET", "/guarded?versions", &[], "", (200, "")),
    (O::ListMultipartUploads, "GET", "/guarded?uploads", &[], "", (200, "")),
    (O::PutObject, "PUT", "/guarded/new", &[], "new", (200, "")),
    (O::GetObject, "GET", "/guarded/key", &[], "", (200, "")),
    (O::HeadObject, "HEAD", "/guarded/key", &[], "", (200, "")),
    (O::GetObjectAttributes, "GET", "/guarded/key?attributes", ETAG, "", (200, "")),
    (O::PutObjectAcl, "PUT", "/guarded/key?acl", PRIVATE, "", (200, "")),
    (O::GetObjectAcl, "GET", "/guarded/key?acl", &[], "", (200, "")),
    (O::PutObjectTagging, "PUT", "/guarded/key?tagging", &[], TAGS, (200, "")),
    (O::GetObjectTagging, "GET", "/guarded/key?tagging", &[], "", (200, "")),
    (O::DeleteObjectTagging, "DELETE", "/guarded/key?tagging", &[], "", (204, "")),
    (O::CopyObject, "PUT", "/guarded/copy", COPY, "", (200, "")),
    (O::DeleteObject, "DELETE", "/guarded/copy", &[], "", (204, "")),
    (O::DeleteObjects, "POST", "/guarded?delete", &[], GONE, (200, "")),
    (O::CreateMultipartUpload, "POST", "/guarded/new?uploads", &[], "", (200, "")),
    (O::UploadPart, "PUT", "/guarded/new?partNumber=1&uploadId=none", &[], "part", NO_UPLOAD),
    (O::UploadPartCopy, "PUT", "/guarded/new?partNumber=1&uploadId=none", COPY, "", NO_UPLOAD),
    (O::CompleteMultipartUpload, "POST", "/guarded/new?uploadId=none", &[], PARTS, NO_UPLOAD),
    (O::AbortMultipartUpload, "DELETE", "/guarded/new?uploadId=none", &[], "", NO_UPLOAD),
    (O::ListParts, "GET", "/guarded/new?uploadId=none", &[], "", NO_UPLOAD),

    (O::GetBucketVersioning, "GET", "/guarded?versioning", &[], "", (200, "")),
    (O::GetBucketLogging, "GET", "/guarded?logging", &[], "", (200, "")),
    (O::GetBucketNotificationConfiguration, "GET", "/guarded?notification", &[], "", (200, "")),
    (O::ListenBucketNotification, "GET", "/guarded?events=none", &[], "", (400, "InvalidArgument")),
    (O::GetBucketRequestPayment, "GET", "/guarded?requestPayment", &[], "", (200, "")),
    (O::GetBucketAccelerateConfiguration, "GET", "/guarded?accelerate", &[], "", (200, "")),
    (O::GetBucketEncryption, "GET", "/guarded?encryption", &[], "", (404, "ServerSideEncryptionConfigurationNotFoundError")),
    (O::GetBucketLifecycleConfiguration, "GET", "/guarded?lifecycle", &[], "", (404, "NoSuchLifecycleConfiguration")),
    (O::GetBucketReplication, "GET", "/guarded?replication", &[], "", (404, "ReplicationConfigurationNotFoundError")),
    (O::GetObjectLockConfiguration, "GET", "/guarded?object-lock", &[], "", (404, "ObjectLockConfigurationNotFoundError")),
    (O::GetObjectRetention, "GET", "/guarded/key?retention", &[], "", (400, "InvalidRequest")),
    (O::GetObjectLegalHold, "GET", "/guarded/key?legal-hold", &[], "", (400, "InvalidRequest")),

    (O::PutBucketVersioning, "PUT", "/guarded?versioning", &[], "", MALFORMED),
    (O::PutBucketEncryption, "PUT", "/guarded?encryption", &[], "", MALFORMED),
    (O::DeleteBucketEncryption, "DELETE", "/guarded?encryption", &[], "", (204, "")),
    (O::PutBucketLifecycleConfiguration, "PUT", "/guarded?lifecycle", &[], "", MALFORMED),
    (O::DeleteBucketLifecycle, "DELETE", "/guarded?lifecycle", &[], "", (204, "")),
    (O::PutBucketReplication, "PUT", "/guarded?replication", &[], "", MALFORMED),
    (O::DeleteBucketReplication, "DELETE", "/guarded?replication", &[], "", (204, "")),
    (O::PutObjectLockConfiguration, "PUT", "/guarded?object-lock", &[], "", MALFORMED),
    (O::BucketMetadata, "GET", "/guarded?metadataTable", &[], "", NOT_SUPPORTED),
    (O::BucketAbac, "GET", "/guarded?abac", &[], "", NOT_SUPPORTED),
    (O::BucketDefaultStorageClass, "GET", "/guarded?default-storage-class", &[], "", NOT_SUPPORTED),
    (O::CreateSession, "GET", "/guarded?session", &[], "", NOT_SUPPORTED),
    (O::PutObjectRetention, "PUT", "/guarded/key?retention", &[], "<Retention/>", (400, "InvalidRequest")),
    (O::PutObjectLegalHold, "PUT", "/guarded/key?legal-hold", &[], HOLD, (400, "InvalidRequest")),
    (O::GetPart, "GET", "/guarded/key?part&uploadId=u&partNumber=1", &[], "", NOT_SUPPORTED),
    (O::GetObjectTorrent, "GET", "/guarded/key?torrent", &[], "", NOT_SUPPORTED),
    (O::RestoreObject, "POST", "/guarded/key?restore", &[], "", MALFORMED),
    (O::SelectObjectContent, "POST", "/guarded/key?select&select-type=2", &[], QUERY, QUERIED),
    (O::RenameObject, "PUT", "/guarded/key?renameObject", &[], "", (400, "InvalidArgument")),
    (O::ObjectAnnotation, "GET", "/guarded/key?annotation", &[], "", NOT_SUPPORTED),
    (O::UpdateObjectEncryption, "PUT", "/guarded/key?encryption", &[], NEW_KEY, (400, "InvalidRequest")),
    (O::DeleteBucketOwnershipControls, "DELETE", "/guarded?ownershipControls", &[], "", (204, "")),
];

/// Type of the signature and of the signed payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SignatureType {
    Header,
    UnsignedBody,
    SignedChunks,
    SignedTrailer,
    UnsignedChunks,
    Query,
    Session,
    SessionInQuery,
}

const SIGNATURE_TYPES: [SignatureType; 8] = [
    SignatureType::Header,
    SignatureType::UnsignedBody,
    SignatureType::SignedChunks,
    SignatureType::SignedTrailer,
    SignatureType::UnsignedChunks,
    SignatureType::Query,
    SignatureType::Session,
    SignatureType::SessionInQuery,
];

/// Sender of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sender {
    /// A user with all permissions.
    Permitted,
    /// The same user with a wrong signature.
    Forger,
    /// The same user with an expired signature.
    Late,
    /// A user of the same account without any permissions.
    Powerless,
    /// A user of another account with all permissions there.
    Foreigner,
}

impl SignatureType {
    const fn is_query(self) -> bool {
        matches!(self, Self::Query | Self::SessionInQuery)
    }

    const fn payload(self) -> Option<SignedPayload> {
        match self {
            Self::UnsignedBody => Some(SignedPayload::Unsigned),
            Self::SignedChunks => Some(SignedPayload::SignedChunks { trailer: false }),
            Self::SignedTrailer => Some(SignedPayload::SignedChunks { trailer: true }),
            Self::UnsignedChunks => Some(SignedPayload::UnsignedChunks),
            _ => None,
        }
    }

    const fn is_chunked(self) -> bool {
        matches!(self, Self::SignedChunks | Self::SignedTrailer | Self::UnsignedChunks)
    }

    /// Returns the body with its framing.
    fn framed(self, body: &str, mut signer: Option<ChunkSigner>) -> String {
        if !self.is_chunked() {
            return body.to_owned();
        }
        let mut framed = String::new();
        for chunk in [body, ""].into_iter().skip(usize::from(body.is_empty())) {
            let signer = signer.as_mut().filter(|_| self != Self::UnsignedChunks);
            let signature = signer.map(|signer| {
                signer.update(chunk.as_bytes());
                format!(";chunk-signature={}", signer.finish())
            });
            let end = if chunk.is_empty() { "" } else { "\r\n" };
            framed += &format!("{:x}{}\r\n{chunk}{end}", chunk.len(), signature.unwrap_or_default());
        }
        if let (Self::SignedTrailer, Some(signer)) = (self, &mut signer) {
            let checksum = BASE64.encode(crc32fast::hash(body.as_bytes()).to_be_bytes());
            let trailer = format!("x-amz-checksum-crc32:{checksum}");
            let signature = signer.finish_trailer(format!("{trailer}\n").as_bytes());
            framed += &format!("{trailer}\r\nx-amz-trailer-signature:{signature}\r\n");
        }
        framed + "\r\n"
    }
}

/// Permanent and temporary credentials of a user.
struct UserCredentials {
    user: Client,
    session: Client,
}

impl UserCredentials {
    fn new(user: &Actor) -> Self {
        Self { user: user.0.clone(), session: user.with_credentials_of(&user.ok("GetSessionToken", &[])).0 }
    }
}

fn request(
    (_, method, target, headers, body, _): &Row,
    signature_type: SignatureType,
    sender: Sender,
    user: &UserCredentials,
) -> String {
    let now = SystemClock.now().as_millis() - if sender == Sender::Late { 3_600_000 } else { 0 };
    let now = Timestamp::from_millis(now);
    let client = if matches!(signature_type, SignatureType::Session | SignatureType::SessionInQuery) {
        &user.session
    } else {
        &user.user
    };
    let presigned = || client.presign_at(method, target, headers, (Duration::from_secs(60), now));
    let bare = client.with_keys("", "");
    let mut request = match signature_type.is_query() {
        true => bare.request(method, &presigned()).anonymous(),
        false => client.request(method, target).at(now),
    };
    for (name, value) in *headers {
        request = request.header(name, value);
    }
    if !body.is_empty() {
        request = request.header("content-md5", &BASE64.encode(md5::Md5::digest(body)));
    }
    let has_body = ["PUT", "POST"].contains(method);
    if let Some(payload) = signature_type.payload() {
        request = request.payload(payload);
        if signature_type.is_chunked() && has_body {
            request = request.header("content-encoding", "aws-chunked");
            request = request.header("x-amz-decoded-content-length", &body.len().to_string());
            if signature_type == SignatureType::SignedTrailer {
                request = request.header("x-amz-trailer", "x-amz-checksum-crc32");
            }
        }
    } else {
        request = request.body(*body);
    }
    if has_body {
        request = request.header("content-length", "?");
    }
    let (mut head, signer) = request.signed();
    if sender == Sender::Forger {
        head = with_wrong_signature(&head);
    }
    let body = if has_body { signature_type.framed(body, signer) } else { String::new() };
    head.replace("content-length: ?", &format!("content-length: {}", body.len())) + &body
}

const fn expected(
    (operation, .., permitted): &Row,
    signature_type: SignatureType,
    sender: Sender,
) -> ExpectedReply {
    match sender {
        Sender::Permitted => *permitted,
        Sender::Forger => (403, "SignatureDoesNotMatch"),
        Sender::Late if signature_type.is_query() => (403, "AccessDenied"),
        Sender::Late => (403, "RequestTimeTooSkewed"),
        // The reply lists the buckets of the other account, which has none.
        Sender::Foreigner if matches!(operation, O::ListBuckets) => (200, ""),
        // The reply contains a result for each object.
        _ if matches!(operation, O::DeleteObjects) => (200, "AccessDenied"),
        _ => (403, "AccessDenied"),
    }
}

/// A connection that is reused until the server closes it.
pub struct ReusedConnection {
    address: SocketAddr,
    open: Option<RawConnection>,
    /// Replies that differ from the expected ones.
    pub mismatches: Vec<String>,
}

impl ReusedConnection {
    pub fn new(server: &Server) -> Self {
        Self { address: server.address(), open: None, mismatches: Vec::new() }
    }

    pub fn send(&mut self, request: &str) -> Reply {
        let mut raw = self.open.take().unwrap_or_else(|| RawConnection::connect(self.address));
        let _ = raw.try_send(request);
        let reply = if request.starts_with("HEAD") { raw.reply_to_head() } else { raw.reply() };
        if reply.header("connection") != Some("close") {
            self.open = Some(raw);
        }
        reply
    }

    /// Sends a request and records a reply that differs from the expected one.
    pub fn expect(&mut self, request: &str, case: &str, (status, code): ExpectedReply) {
        let reply = self.send(request);
        // The reply to a query is binary.
        let text = String::from_utf8_lossy(&reply.body);
        let found = text.split("<Code>").nth(1).and_then(|rest| rest.split('<').next()).unwrap_or_default();
        let code = if request.starts_with("HEAD") { "" } else { code };
        if (reply.status, found) != (status, code) {
            self.mismatches
                .push(format!("{case}: {status} {code} is expected, not {} {found}", reply.status));
        }
    }

    /// Panics if there were unexpected replies.
    pub fn assert_no_mismatches(&self) {
        assert!(self.mismatches.is_empty(), "{}:\n{}", self.mismatches.len(), self.mismatches.join("\n"));
    }
}

/// Tries all operations without a signature, with different declarations of the payload, and with two
/// signatures.
fn try_without_valid_signature(connection: &mut ReusedConnection, client: &Client) {
    let bare = client.with_keys("", "");
    for (operation, method, target, headers, body, _) in ROWS {
        let has_body = ["PUT", "POST"].contains(method);
        let send = |mut request: RequestBuilder<'_>, signature_type: SignatureType| {
            for (name, value) in *headers {
                request = request.header(name, value);
            }
            let framed = if has_body { signature_type.framed(body, None) } else { String::new() };
            if !body.is_empty() {
                request = request.header("content-md5", &BASE64.encode(md5::Md5::digest(body)));
            }
            if signature_type.is_chunked() {
                request = request.header("x-amz-decoded-content-length", &body.len().to_string());
            }
            request.body(framed.as_str()).head() + &framed
        };
        let denied = (if *operation == O::DeleteObjects { 200 } else { 403 }, "AccessDenied");
        for (signature_type, content_sha256, expected_reply) in [
            (SignatureType::Header, "", denied),
            (SignatureType::UnsignedBody, "UNSIGNED-PAYLOAD", denied),
            (SignatureType::UnsignedChunks, "STREAMING-UNSIGNED-PAYLOAD-TRAILER", denied),
            (SignatureType::SignedChunks, "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", (400, "InvalidRequest")),
        ] {
            let mut request = bare.request(method, target).anonymous();
            if !content_sha256.is_empty() {
                request = request.header("x-amz-content-sha256", content_sha256);
            }
            connection.expect(
                &send(request, signature_type),
                &format!("{operation:?} anonymous, {signature_type:?}"),
                expected_reply,
            );
        }
        let twice = client.presign(method, target, Duration::from_secs(60));
        let request = send(client.request(method, &twice), SignatureType::Header);
        connection.expect(&request, &format!("{operation:?}, signed twice"), (400, "InvalidArgument"));
    }
}

#[test]
fn every_operation_is_authenticated_with_all_signature_types() {
    let server = Server::start();
    let root = Actor(server.client_with_bucket("guarded"));
    assert_eq!(root.0.put("/guarded/key", "secret").status, 200);
    // ACLs are evaluated, and public access is not blocked by other settings.
    for target in ["/guarded?ownershipControls", "/guarded?publicAccessBlock"] {
        assert_eq!(root.0.delete(target).status, 204);
    }
    let permitted = UserCredentials::new(&root.user("everything", ALL));
    root.ok("CreateUser", &[("UserName", "nothing")]);
    let powerless = UserCredentials::new(
        &root.with_credentials_of(&root.ok("CreateAccessKey", &[("UserName", "nothing")])),
    );
    let foreigner = UserCredentials::new(&Actor::of_new_account(&server, "green").user("everything", ALL));
    let mut connection = ReusedConnection::new(&server);
    let round = |connection: &mut ReusedConnection, sender: Sender| {
        let user = match sender {
            Sender::Powerless => &powerless,
            Sender::Foreigner => &foreigner,
            _ => &permitted,
        };
        for (row, signature_type) in
            ROWS.iter().flat_map(|row| SIGNATURE_TYPES.map(|signature_type| (row, signature_type)))
        {
            // Every account can create buckets.
            if sender == Sender::Foreigner && row.0 == O::CreateBucket {
                continue;
            }
            let case = format!("{:?} {signature_type:?} {sender:?}", row.0);
            connection.expect(
                &request(row, signature_type, sender, user),
                &case,
                expected(row, signature_type, sender),
            );
        }
    };
    for sender in [Sender::Forger, Sender::Late, Sender::Powerless, Sender::Foreigner] {
        round(&mut connection, sender);
    }
    try_without_valid_signature(&mut connection, &permitted.user);
    connection.assert_no_mismatches();
    assert_eq!(root.0.get("/guarded/key").body, b"secret");
    assert_eq!(root.0.get("/guarded?list-type=2").text().matches("<Key>").count(), 1);
    assert!(!root.0.get("/guarded?uploads").text().contains("<Upload>"));
    assert_eq!(root.0.get("/").text().matches("<Bucket>").count(), 1);
    for target in
        ["/guarded?policy", "/guarded?tagging", "/guarded?publicAccessBlock", "/guarded?ownershipControls"]
    {
        assert_eq!(root.0.get(target).status, 404, "{target}");
    }
    round(&mut connection, Sender::Permitted);
    connection.assert_no_mismatches();
    // The metrics show that each row was recognized as its operation.
    let metrics =
        RawConnection::request(server.admin_address(), "GET /metrics HTTP/1.1\r\nhost: h\r\n\r\n").text();
    for (operation, .., (status, _)) in ROWS {
        let counted =
            format!("holdall_requests_total{{operation=\"{}\",status=\"{status}\"}}", operation.name());
        assert!(metrics.contains(&counted), "{counted}");
    }
}

#[test]
fn every_operation_has_a_row() {
    let elsewhere = [O::PostObject.name(), O::Preflight.name(), O::Iam.name()];
    let rows: BTreeSet<_> = ROWS.iter().map(|row| row.0.name()).chain(elsewhere).collect();
    assert_eq!(rows, O::ALL.iter().map(|operation| operation.name()).collect());
    assert_eq!(ROWS.len() + elsewhere.len(), rows.len());
}
