use super::HOST;
use super::Response;
use super::Server;
use crate::auth::Secret;
use crate::auth::sign::Credentials;
use crate::auth::sign::SignedPayload;

/// Creates a user with this inline policy, and returns its access key.
pub(super) async fn user_with_policy(server: &Server, policy: &str) -> Credentials {
    let policy = crate::auth::sign::encoded(policy);
    server.call("iam", "Action=CreateUser&UserName=u").await;
    let form = format!("Action=PutUserPolicy&UserName=u&PolicyName=p&PolicyDocument={policy}");
    assert_eq!(server.call("iam", &form).await.status, 200);
    let key = server.call("iam", "Action=CreateAccessKey&UserName=u").await.xml();
    let key = key.child("CreateAccessKeyResult").unwrap().child("AccessKey").unwrap();
    Credentials {
        access_key: key.text_of("AccessKeyId").unwrap().to_owned(),
        secret: Secret::new(key.text_of("SecretAccessKey").unwrap().to_owned()),
        region: "us-east-1".to_owned(),
    }
}

fn tags(response: &Response) -> Vec<(String, String)> {
    let root = response.xml();
    let text = |tag: &crate::s3::xml::read::Element, name: &str| tag.text_of(name).unwrap().to_owned();
    root.child("TagSet").unwrap().all("Tag").map(|tag| (text(tag, "Key"), text(tag, "Value"))).collect()
}

fn document(pairs: &[(&str, &str)]) -> String {
    let tag = |(key, value): &(&str, &str)| format!("<Tag><Key>{key}</Key><Value>{value}</Value></Tag>");
    format!("<Tagging><TagSet>{}</TagSet></Tagging>", pairs.iter().map(tag).collect::<String>())
}

fn owned(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

#[actix_rt::test]
async fn the_last_tags_of_an_object_are_returned() {
    let server = Server::with_bucket().await;
    let put =
        server.send("PUT", "/bkt/k", &[("x-amz-tagging", "b=2&a=1"), ("x-amz-meta-n", "v")], b"x").await;
    assert_eq!(put.status, 200, "{}", put.text());
    assert_eq!(tags(&server.send("GET", "/bkt/k?tagging", &[], b"").await), owned(&[("a", "1"), ("b", "2")]));
    let head = server.send("HEAD", "/bkt/k", &[], b"").await;
    assert_eq!(head.header("x-amz-tagging-count"), Some("2"));
    let new = document(&[("c", "3")]);
    assert_eq!(server.send("PUT", "/bkt/k?tagging", &[], new.as_bytes()).await.status, 200);
    let get = server.send("GET", "/bkt/k", &[], b"").await;
    assert_eq!((get.header("x-amz-tagging-count"), get.header("x-amz-meta-n")), (Some("1"), Some("v")));
    assert_eq!(
        (get.header("etag"), get.header("last-modified")),
        (put.header("etag"), head.header("last-modified"))
    );
    assert_eq!(server.send("DELETE", "/bkt/k?tagging", &[], b"").await.status, 204);
    assert!(tags(&server.send("GET", "/bkt/k?tagging", &[], b"").await).is_empty());
    assert_eq!(server.send("HEAD", "/bkt/k", &[], b"").await.header("x-amz-tagging-count"), None);
    for (body, refusal) in [
        (document(&[("k", "1"), ("k", "2")]), "InvalidTag"),
        (document(&[("", "1")]), "InvalidTag"),
        ("<Tagging><Tag/></Tagging>".to_owned(), "MalformedXML"),
    ] {
        let refused = server.send("PUT", "/bkt/k?tagging", &[], body.as_bytes()).await;
        assert_eq!(refused.error(), (400, refusal.to_owned()));
    }
    let missing = server.send("PUT", "/bkt/none?tagging", &[], new.as_bytes()).await;
    assert_eq!(missing.error(), (404, "NoSuchKey".to_owned()));
}

#[actix_rt::test]
async fn a_copy_keeps_or_replaces_tags() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[("x-amz-tagging", "a=1")], b"x").await;
    let source = ("x-amz-copy-source", "/bkt/k");
    let directive = |name| ("x-amz-tagging-directive", name);
    for (headers, expected) in [
        (vec![source], vec![("a", "1")]),
        (vec![source, ("x-amz-tagging", "b=2")], vec![("a", "1")]),
        (vec![source, ("x-amz-tagging", "b=2"), directive("REPLACE")], vec![("b", "2")]),
        (vec![source, directive("REPLACE")], vec![]),
    ] {
        assert_eq!(server.send("PUT", "/bkt/copy", &headers, b"").await.status, 200);
        let copied = tags(&server.send("GET", "/bkt/copy?tagging", &[], b"").await);
        assert_eq!(copied, owned(&expected), "{headers:?}");
    }
    let unknown = server.send("PUT", "/bkt/copy", &[source, directive("KEEP")], b"").await;
    assert_eq!(unknown.error(), (400, "InvalidArgument".to_owned()));
}

#[actix_rt::test]
async fn an_object_gets_the_tags_of_its_upload() {
    let server = Server::with_bucket().await;
    let id =
        server.send("POST", "/bkt/k?uploads", &[("x-amz-tagging", "a=1")], b"").await.element("UploadId");
    let part = server.send("PUT", &format!("/bkt/k?partNumber=1&uploadId={id}"), &[], b"x").await;
    let etag = part.header("etag").unwrap().replace('"', "");
    let parts = format!(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    );
    let done = server.send("POST", &format!("/bkt/k?uploadId={id}"), &[], parts.as_bytes()).await;
    assert_eq!(done.status, 200, "{}", done.text());
    assert_eq!(tags(&server.send("GET", "/bkt/k?tagging", &[], b"").await), owned(&[("a", "1")]));
}

#[actix_rt::test]
async fn a_bucket_has_tags_or_none() {
    let server = Server::with_bucket().await;
    let none = || async { server.send("GET", "/bkt?tagging", &[], b"").await.error() };
    assert_eq!(none().await, (404, "NoSuchTagSet".to_owned()));
    let new = document(&[("a", "1")]);
    assert_eq!(server.send("PUT", "/bkt?tagging", &[], new.as_bytes()).await.status, 204);
    assert_eq!(tags(&server.send("GET", "/bkt?tagging", &[], b"").await), owned(&[("a", "1")]));
    assert_eq!(server.send("DELETE", "/bkt?tagging", &[], b"").await.status, 204);
    assert_eq!(none().await, (404, "NoSuchTagSet".to_owned()));
}

fn new_bucket(pairs: &[(&str, &str)]) -> String {
    document(pairs).replace("Tagging>", "CreateBucketConfiguration>").replace("TagSet>", "Tags>")
}

#[actix_rt::test]
async fn a_bucket_is_created_with_tags() {
    let server = Server::new();
    let tagged = new_bucket(&[("b", "2"), ("a", "1")]);
    for _ in 0..2 {
        assert_eq!(server.send("PUT", "/bkt", &[], tagged.as_bytes()).await.status, 200);
        let stored = tags(&server.send("GET", "/bkt?tagging", &[], b"").await);
        assert_eq!(stored, owned(&[("a", "1"), ("b", "2")]));
    }
    let other = new_bucket(&[("a", "2")]);
    let refused = server.send("PUT", "/bkt", &[], other.as_bytes()).await;
    assert_eq!(refused.error(), (409, "BucketAlreadyOwnedByYou".to_owned()));
    let invalid = new_bucket(&[("aws:x", "1")]);
    let refused = server.send("PUT", "/other", &[], invalid.as_bytes()).await;
    assert_eq!(refused.error(), (400, "InvalidTag".to_owned()));
    assert_eq!(server.send("HEAD", "/other", &[], b"").await.status, 404);
}

#[actix_rt::test]
async fn a_policy_can_require_tags_on_new_buckets() {
    let server = Server::new();
    let policy = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Resource":"*",
        "Action":["s3:CreateBucket","s3:PutBucketTagging"],
        "Condition":{"StringEquals":{"aws:RequestTag/team":"a"}}}]}"#;
    let user = user_with_policy(&server, policy).await;
    for (body, status) in
        [(String::new(), 403), (new_bucket(&[("team", "b")]), 403), (new_bucket(&[("team", "a")]), 200)]
    {
        let payload = SignedPayload::of(body.as_bytes());
        let created = server.send_by((&user, payload), "PUT", "/bkt", &[], body.as_bytes()).await;
        assert_eq!(created.status, status, "{body}: {}", created.text());
    }
    let anonymous = server.raw("PUT", "/new", &[("host", HOST), ("content-length", "0")], b"").await;
    assert_eq!(anonymous.error(), (403, "AccessDenied".to_owned()));
}

/// Returns status and code of an error document of S3 Control.
fn control_error(response: &Response) -> (u16, String) {
    let root = response.xml();
    assert_eq!(root.name, "ErrorResponse", "{}", response.text());
    assert_eq!(root.text_of("HostId"), Some("holdall"));
    (response.status, root.child("Error").unwrap().text_of("Code").unwrap().to_owned())
}

#[actix_rt::test]
async fn s3_control_changes_single_tags_of_a_bucket() {
    let server = Server::with_bucket().await;
    let account = [("x-amz-account-id", "000000000000")];
    let path = "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Abkt";
    let list = || async {
        let listed = server.send("GET", path, &account, b"").await;
        assert_eq!((listed.status, listed.xml().name.as_str()), (200, "ListTagsForResourceResult"));
        let root = listed.xml();
        let text = |tag: &crate::s3::xml::read::Element, name: &str| tag.text_of(name).unwrap().to_owned();
        let tags = root.child("Tags").unwrap().all("Tag");
        tags.map(|tag| (text(tag, "Key"), text(tag, "Value"))).collect::<Vec<_>>()
    };
    let add = |pairs: &[(&str, &str)]| {
        let document = document(pairs).replace("Tagging>", "TagResourceRequest>").replace("TagSet>", "Tags>");
        let (server, account) = (&server, &account);
        async move { server.send("POST", path, account, document.as_bytes()).await }
    };
    assert!(list().await.is_empty());
    assert_eq!(
        server.send("PUT", "/bkt?tagging", &[], document(&[("a", "1"), ("b", "2")]).as_bytes()).await.status,
        204
    );
    assert_eq!(add(&[("b", "3"), ("c", "4")]).await.status, 204);
    assert_eq!(list().await, owned(&[("a", "1"), ("b", "3"), ("c", "4")]));
    assert_eq!(control_error(&add(&[("aws:x", "3")]).await), (400, "InvalidTag".to_owned()));
    let many: Vec<String> = (0..48).map(|number| format!("n{number}")).collect();
    let many: Vec<(&str, &str)> = many.iter().map(|key| (key.as_str(), "")).collect();
    assert_eq!(control_error(&add(&many).await), (400, "InvalidTag".to_owned()), "51 tags");
    let remove = |query: &str| {
        let (target, server, account) = (format!("{path}{query}"), &server, &account);
        async move { server.send("DELETE", &target, account, b"").await }
    };
    assert_eq!(control_error(&remove("").await), (400, "InvalidRequest".to_owned()));
    assert_eq!(remove("?tagKeys=a&tagKeys=c&tagKeys=none").await.status, 204);
    assert_eq!(tags(&server.send("GET", "/bkt?tagging", &[], b"").await), owned(&[("b", "3")]));
    assert_eq!(remove("?tagKeys=b").await.status, 204);
    assert_eq!(server.send("GET", "/bkt?tagging", &[], b"").await.error(), (404, "NoSuchTagSet".to_owned()));
    let missing = server.send("GET", "/v20180820/tags/arn:aws:s3:::none", &account, b"").await;
    assert_eq!(control_error(&missing), (404, "NoSuchBucket".to_owned()));
    let refused = server.send("GET", "/v20180820/accesspoint/a", &account, b"").await;
    assert_eq!(control_error(&refused), (501, "NotImplemented".to_owned()));
}

#[actix_rt::test]
async fn clients_of_minio_get_its_status_for_new_bucket_tags() {
    let server = Server::with_bucket().await;
    let tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    for (agent, status) in [("MinIO (linux; x64) minio-js/8.0.7", 200), ("Boto3/1.40.0", 204)] {
        assert_eq!(server.send("PUT", "/bkt?tagging", &[("user-agent", agent)], tags).await.status, status);
    }
}
