use super::HOST;
use super::Response;
use super::Server;
use crate::base::MAIN_CANONICAL_ID;

const PUBLIC: &[u8] = br#"{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
    "Action": "s3:GetObject", "Resource": "arn:aws:s3:::bkt/*"}]}"#;

async fn anonymous(server: &Server, method: &str, uri: &str, body: &[u8]) -> Response {
    let length = body.len().to_string();
    server.raw(method, uri, &[("host", HOST), ("content-length", length.as_str())], body).await
}

/// Returns a server with a bucket that has ACLs enabled and no public access block.
async fn open() -> Server {
    let server = Server::with_bucket().await;
    assert_eq!(server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await.status, 204);
    assert_eq!(server.send("DELETE", "/bkt?ownershipControls", &[], b"").await.status, 204);
    server
}

fn code(response: &Response) -> String {
    response.error().1
}

#[actix_rt::test]
async fn a_policy_comes_back_as_it_was_sent() {
    let server = open().await;
    assert_eq!(code(&server.send("GET", "/bkt?policy", &[], b"").await), "NoSuchBucketPolicy");
    assert_eq!(server.send("PUT", "/bkt?policy", &[], PUBLIC).await.status, 204);
    let policy = server.send("GET", "/bkt?policy", &[], b"").await;
    assert_eq!((policy.body.as_slice(), policy.header("content-type")), (PUBLIC, Some("application/json")));
    let long = [PUBLIC, &b" ".repeat(20 << 10)].concat();
    for wrong in [&b"{"[..], b"", &long] {
        assert_eq!(
            server.send("PUT", "/bkt?policy", &[], wrong).await.error(),
            (400, "MalformedPolicy".to_owned())
        );
    }
    // Clients can parse the reply, because the byte order mark is not part of it.
    let marked = [b"\xef\xbb\xbf", PUBLIC].concat();
    assert_eq!(server.send("PUT", "/bkt?policy", &[], &marked).await.status, 204);
    assert_eq!(server.send("GET", "/bkt?policy", &[], b"").await.body, PUBLIC);
    assert_eq!(server.send("DELETE", "/bkt?policy", &[], b"").await.status, 204);
    assert_eq!(server.send("DELETE", "/bkt?policy", &[], b"").await.status, 204);
    assert_eq!(code(&server.send("GET", "/bkt?policy", &[], b"").await), "NoSuchBucketPolicy");
    assert_eq!(code(&server.send("PUT", "/none?policy", &[], PUBLIC).await), "NoSuchBucket");
}

/// A `Deny` with a misspelt name would protect nothing.
#[actix_rt::test]
async fn a_policy_can_only_name_identities_that_exist() {
    let server = Server::with_bucket().await;
    server.call("iam", "Action=CreateUser&UserName=ann&Path=/staff/").await;
    let put = async |principal: &str, condition: &str| {
        let policy = format!(
            r#"{{"Version":"2012-10-17","Statement":{{"Effect":"Deny","Principal":{{{principal}}},"Action":"s3:DeleteObject",
            "Resource":"arn:aws:s3:::bkt/*","Condition":{{"StringEquals":{{{condition}}}}}}}}}"#
        );
        server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await
    };
    let ann = r#""AWS":"arn:aws:iam::000000000000:user/staff/ann""#;
    let own = format!(r#""CanonicalUser":"{MAIN_CANONICAL_ID}""#);
    // Policies from AWS name accounts that are unknown here.
    let elsewhere = r#""AWS":["arn:aws:iam::111122223333:root","111122223333"]"#;
    for right in
        [ann, r#""AWS":"000000000000""#, r#""AWS":"*""#, &own, r#""Service":"s3.amazonaws.com""#, elsewhere]
    {
        assert_eq!(put(right, "").await.status, 204, "{right}");
    }
    let unknown = format!(r#""CanonicalUser":"{}""#, "a".repeat(64));
    for wrong in [
        r#""AWS":"arn:aws:iam::000000000000:user/ann""#,
        r#""AWS":"arn:aws:iam::000000000000:user/staff/Ann""#,
        r#""AWS":"arn:aws:iam::000000000000:role/ann""#,
        r#""AWS":"arn:aws:sts::000000000000:assumed-role/ann/s""#,
        r#""Federated":"arn:aws:iam::000000000000:oidc-provider/login.example.com""#,
        &unknown,
    ] {
        let refused = put(wrong, "").await;
        assert_eq!(refused.error(), (400, "MalformedPolicy".to_owned()), "{wrong}");
        assert_eq!(refused.element("Message"), "Invalid principal in policy");
    }
    for (key, status) in
        [("asw:SourceIp", 400), ("lambda:SourceFunctionArn", 204), ("login.example.com:sub", 204)]
    {
        assert_eq!(put(ann, &format!(r#""{key}":"x""#)).await.status, status, "{key}");
    }
    // A stored policy stays in effect when its user is deleted.
    server.call("iam", "Action=DeleteUser&UserName=ann").await;
    assert_eq!(server.send("GET", "/bkt?policy", &[], b"").await.status, 200);
    assert_eq!(server.send("PUT", "/bkt/k", &[], b"x").await.status, 200);
    assert_eq!(code(&put(ann, "").await), "MalformedPolicy");
}

#[actix_rt::test]
async fn a_public_policy_opens_a_bucket_unless_that_is_blocked() {
    let server = open().await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 403);
    assert_eq!(server.send("PUT", "/bkt?policy", &[], PUBLIC).await.status, 204);
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.body, b"x");
    assert_eq!(server.send("GET", "/bkt?policyStatus", &[], b"").await.element("IsPublic"), "true");
    let block = |name: &str| {
        format!("<PublicAccessBlockConfiguration><{name}>true</{name}></PublicAccessBlockConfiguration>")
    };
    let restrict = block("RestrictPublicBuckets");
    assert_eq!(server.send("PUT", "/bkt?publicAccessBlock", &[], restrict.as_bytes()).await.status, 200);
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 403);
    let refuse = block("BlockPublicPolicy");
    assert_eq!(server.send("PUT", "/bkt?publicAccessBlock", &[], refuse.as_bytes()).await.status, 200);
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 200, "what is there stays");
    assert_eq!(code(&server.send("PUT", "/bkt?policy", &[], PUBLIC).await), "AccessDenied");
}

#[actix_rt::test]
async fn the_public_access_block_of_an_account_applies_to_its_buckets() {
    let server = open().await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], PUBLIC).await.status, 204);
    let uri = "/v20180820/configuration/publicAccessBlock";
    let main = [("x-amz-account-id", "000000000000")];
    let set = async |name: &str| {
        let block =
            format!("<PublicAccessBlockConfiguration><{name}>true</{name}></PublicAccessBlockConfiguration>");
        server.send("PUT", uri, &main, block.as_bytes()).await.status
    };
    assert_eq!(server.send("GET", uri, &main, b"").await.status, 404);
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 200);
    assert_eq!(set("RestrictPublicBuckets").await, 201);
    assert_eq!(server.send("GET", uri, &main, b"").await.element("RestrictPublicBuckets"), "true");
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 403);
    assert_eq!(
        server.send("GET", "/bkt?publicAccessBlock", &[], b"").await.status,
        404,
        "the bucket has none"
    );
    assert_eq!(set("BlockPublicPolicy").await, 201);
    assert_eq!(anonymous(&server, "GET", "/bkt/k", b"").await.status, 200);
    assert_eq!(code(&server.send("PUT", "/bkt?policy", &[], PUBLIC).await), "AccessDenied");
    assert_eq!(set("BlockPublicAcls").await, 201);
    let public = [("x-amz-acl", "public-read")];
    assert_eq!(code(&server.send("PUT", "/bkt?acl", &public, b"").await), "AccessDenied");
    assert_eq!(server.send("DELETE", uri, &main, b"").await.status, 204);
    assert_eq!(server.send("PUT", "/bkt?acl", &public, b"").await.status, 200);
    for method in ["GET", "PUT", "DELETE"] {
        let other = [("x-amz-account-id", "000000000001")];
        let body: &[u8] = if method == "PUT" { b"<PublicAccessBlockConfiguration/>" } else { b"" };
        assert_eq!(server.send(method, uri, &other, body).await.status, 403, "{method} for another account");
        let headers = [("host", HOST), ("content-length", "0"), main[0]];
        assert_eq!(server.raw(method, uri, &headers, b"").await.status, 403, "{method} without a signature");
    }
}

#[actix_rt::test]
async fn a_new_bucket_is_closed_to_the_public() {
    let server = Server::with_bucket().await;
    let block = server.send("GET", "/bkt?publicAccessBlock", &[], b"").await.xml();
    assert!(block.children.len() == 4 && block.children.iter().all(|switch| switch.text == "true"));
    assert_eq!(server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await.status, 204);
    let gone = server.send("GET", "/bkt?publicAccessBlock", &[], b"").await;
    assert_eq!(gone.error(), (404, "NoSuchPublicAccessBlockConfiguration".to_owned()));
}

#[actix_rt::test]
async fn ownership_decides_whether_acls_are_enabled() {
    let server = Server::with_bucket().await;
    let ownership = server.send("GET", "/bkt?ownershipControls", &[], b"").await.xml();
    assert_eq!(ownership.child("Rule").unwrap().text_of("ObjectOwnership"), Some("BucketOwnerEnforced"));
    server.send("PUT", "/bkt/k", &[("x-amz-acl", "bucket-owner-full-control")], b"x").await;
    for (uri, acl, status) in [
        ("/bkt/k", "private", 200),
        ("/bkt/k", "public-read", 400),
        ("/bkt/k?acl", "private", 200),
        ("/bkt/k?acl", "authenticated-read", 400),
        ("/bkt?acl", "private", 200),
        ("/bkt?acl", "public-read", 400),
    ] {
        let response = server.send("PUT", uri, &[("x-amz-acl", acl)], b"").await;
        assert_eq!(response.status, status, "{uri} {acl}");
        assert!(status == 200 || code(&response) == "AccessControlListNotSupported");
    }
    let new = [("x-amz-object-ownership", "ObjectWriter"), ("x-amz-acl", "public-read")];
    let refused = server.send("PUT", "/new", &new, b"").await;
    assert_eq!(code(&refused), "InvalidBucketAclWithBlockPublicAccessError");
    let refused = server.send("PUT", "/new", &new[1..], b"").await;
    assert_eq!(code(&refused), "InvalidBucketAclWithObjectOwnership");
    assert_eq!(server.send("PUT", "/new", &new[..1], b"").await.status, 200);
    let writer = server.send("GET", "/new?ownershipControls", &[], b"").await.xml();
    assert_eq!(writer.child("Rule").unwrap().text_of("ObjectOwnership"), Some("ObjectWriter"));
}

fn permissions(response: &Response) -> Vec<String> {
    let list = response.xml();
    let grants = list.child("AccessControlList").unwrap().all("Grant");
    grants.map(|grant| grant.text_of("Permission").unwrap().to_owned()).collect()
}

#[actix_rt::test]
async fn acls_are_set_by_headers_and_documents() {
    let server = open().await;
    let read = format!("id={MAIN_CANONICAL_ID}");
    let full = "id=000000000000";
    server.send("PUT", "/bkt/k", &[("x-amz-acl", "public-read")], b"x").await;
    assert_eq!(permissions(&server.send("GET", "/bkt/k?acl", &[], b"").await), ["FULL_CONTROL", "READ"]);
    server.send("PUT", "/bkt/copy", &[("x-amz-copy-source", "/bkt/k")], b"").await;
    assert_eq!(permissions(&server.send("GET", "/bkt/copy?acl", &[], b"").await), ["FULL_CONTROL"]);
    let headers = [("x-amz-grant-read", read.as_str()), ("x-amz-grant-full-control", full)];
    assert_eq!(server.send("PUT", "/bkt?acl", &headers, b"").await.status, 200);
    let list = server.send("GET", "/bkt?acl", &[], b"").await;
    assert_eq!(permissions(&list), ["READ", "FULL_CONTROL"]);
    // The returned ACL can be sent back unchanged.
    assert_eq!(server.send("PUT", "/bkt/k?acl", &[], &list.body).await.status, 200);
    assert_eq!(server.send("GET", "/bkt/k?acl", &[], b"").await.body, list.body);
    let unknown = server.send("PUT", "/bkt?acl", &[("x-amz-grant-read", "id=nobody")], b"").await;
    assert_eq!(unknown.error(), (400, "InvalidArgument".to_owned()));
    let unknown = server.send("PUT", "/bkt?acl", &[("x-amz-grant-read", "emailAddress=a@b.c")], b"").await;
    assert_eq!(unknown.error(), (400, "UnresolvableGrantByEmailAddress".to_owned()));
    let other = String::from_utf8(list.body).unwrap().replacen(MAIN_CANONICAL_ID, &"0".repeat(64), 1);
    assert_eq!(code(&server.send("PUT", "/bkt?acl", &[], other.as_bytes()).await), "AccessDenied");
    let enforced = b"<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>";
    let refused = server.send("PUT", "/bkt?ownershipControls", &[], enforced).await;
    assert_eq!(refused.error(), (400, "InvalidBucketAclWithObjectOwnership".to_owned()));
    server.send("PUT", "/bkt?acl", &[("x-amz-acl", "private")], b"").await;
    assert_eq!(server.send("PUT", "/bkt?ownershipControls", &[], enforced).await.status, 200);
    assert_eq!(permissions(&server.send("GET", "/bkt/k?acl", &[], b"").await), ["FULL_CONTROL"]);
}

#[actix_rt::test]
async fn public_lists_open_what_they_say() {
    let server = open().await;
    server.send("PUT", "/bkt?acl", &[("x-amz-acl", "public-read-write")], b"").await;
    server.send("PUT", "/bkt/open", &[("x-amz-acl", "public-read")], b"x").await;
    server.send("PUT", "/bkt/closed", &[], b"x").await;
    for (method, uri, status) in [
        ("GET", "/bkt/open", 200),
        ("GET", "/bkt/closed", 403),
        ("GET", "/bkt/none", 404),
        ("GET", "/bkt", 200),
        ("GET", "/bkt?acl", 403),
        ("PUT", "/bkt/new", 200),
        ("DELETE", "/bkt/new", 204),
        ("DELETE", "/bkt/closed", 403),
    ] {
        assert_eq!(anonymous(&server, method, uri, b"").await.status, status, "{method} {uri}");
    }
    let ignore = b"<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?publicAccessBlock", &[], ignore).await.status, 200);
    for uri in ["/bkt/open", "/bkt", "/bkt/none"] {
        assert_eq!(anonymous(&server, "GET", uri, b"").await.status, 403, "{uri}");
    }
    let block = b"<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?publicAccessBlock", &[], block).await.status, 200);
    for uri in ["/bkt?acl", "/bkt/open?acl", "/bkt/other"] {
        let refused = server.send("PUT", uri, &[("x-amz-acl", "public-read")], b"").await;
        assert_eq!(refused.error(), (403, "AccessDenied".to_owned()), "{uri}");
    }
}

#[actix_rt::test]
async fn an_expected_owner_must_own_the_bucket() {
    let server = Server::with_bucket().await;
    let source = ("x-amz-copy-source", "/bkt/k");
    server.send("PUT", "/bkt/k", &[], b"x").await;
    for (expected, status) in [
        (MAIN_CANONICAL_ID, 200),
        ("000000000000", 200),
        ("111122223333", 403),
        ("00000000000", 400),
        ("", 400),
    ] {
        let get = server.send("GET", "/bkt/k", &[("x-amz-expected-bucket-owner", expected)], b"").await;
        assert_eq!(get.status, status, "{expected:?}");
        let headers = [source, ("x-amz-source-expected-bucket-owner", expected)];
        assert_eq!(server.send("PUT", "/bkt/copy", &headers, b"").await.status, status, "{expected:?}");
    }
}
