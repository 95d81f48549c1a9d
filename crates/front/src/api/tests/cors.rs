use super::Response;
use super::Server;

const CORS: &str = "<CORSConfiguration>\
    <CORSRule><ID>pages</ID><AllowedOrigin>https://*.example.com</AllowedOrigin><AllowedMethod>GET</AllowedMethod>\
    <AllowedMethod>PUT</AllowedMethod><AllowedHeader>x-amz-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader>\
    <ExposeHeader>x-amz-request-id</ExposeHeader><MaxAgeSeconds>3000</MaxAgeSeconds></CORSRule>\
    <CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>HEAD</AllowedMethod></CORSRule></CORSConfiguration>";
const PAGE: (&str, &str) = ("origin", "https://a.example.com");
const METHOD: &str = "access-control-request-method";

async fn with_rules() -> Server {
    let server = Server::with_bucket().await;
    assert_eq!(server.send("PUT", "/bkt?cors", &[], CORS.as_bytes()).await.status, 200);
    server
}

/// Returns the CORS headers of a reply without the prefix `access-control-`.
fn cors_headers(response: &Response) -> Vec<(&str, &str)> {
    let headers = response.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let mut cors_headers: Vec<(&str, &str)> =
        headers.filter_map(|(name, value)| Some((name.strip_prefix("access-control-")?, value))).collect();
    cors_headers.sort_unstable();
    cors_headers
}

#[actix_rt::test]
async fn cors_rules_are_stored_and_deleted() {
    let server = with_rules().await;
    let rules = server.send("GET", "/bkt?cors", &[], b"").await.xml();
    let first = rules.child("CORSRule").unwrap();
    assert_eq!((first.text_of("ID"), first.all("ExposeHeader").count()), (Some("pages"), 2));
    assert_eq!(server.send("DELETE", "/bkt?cors", &[], b"").await.status, 204);
    let none = server.send("GET", "/bkt?cors", &[], b"").await;
    assert_eq!(none.error(), (404, "NoSuchCORSConfiguration".to_owned()));
    let method = CORS.replace("PUT", "PATCH");
    let refused = server.send("PUT", "/bkt?cors", &[], method.as_bytes()).await;
    assert_eq!(refused.error(), (400, "InvalidRequest".to_owned()));
}

#[actix_rt::test]
async fn preflight_requests_are_answered() {
    let server = with_rules().await;
    let headers = ("access-control-request-headers", "X-Amz-Date, x-amz-acl");
    let allowed = server.raw("OPTIONS", "/bkt/k", &[PAGE, (METHOD, "PUT"), headers], b"").await;
    assert_eq!((allowed.status, allowed.body.len()), (200, 0));
    let expected = [
        ("allow-credentials", "true"),
        ("allow-headers", "x-amz-date, x-amz-acl"),
        ("allow-methods", "GET, PUT"),
        ("allow-origin", PAGE.1),
        ("expose-headers", "ETag, x-amz-request-id"),
        ("max-age", "3000"),
    ];
    assert_eq!(cors_headers(&allowed), expected);
    assert!(allowed.header("vary").is_some_and(|vary| vary.starts_with("Origin, ")));
    let anyone = server.raw("OPTIONS", "/bkt", &[("origin", "null"), (METHOD, "HEAD")], b"").await;
    assert_eq!(cors_headers(&anyone), [("allow-methods", "HEAD"), ("allow-origin", "*")]);
}

#[actix_rt::test]
async fn preflight_requests_without_a_matching_rule_are_denied() {
    let server = with_rules().await;
    assert_eq!(server.send("PUT", "/bare", &[], b"").await.status, 200);
    let header = ("access-control-request-headers", "content-type");
    for (uri, headers, status, message) in [
        ("/bkt/k", vec![], 400, "Insufficient information. Origin request header needed."),
        ("/bkt/k", vec![PAGE], 400, "Invalid Access-Control-Request-Method: null"),
        ("/bkt/k", vec![PAGE, (METHOD, "PATCH")], 400, "Invalid Access-Control-Request-Method: PATCH"),
        ("/bkt/k", vec![PAGE, (METHOD, "DELETE")], 403, "CORSResponse: This CORS request is not allowed."),
        (
            "/bkt/k",
            vec![PAGE, (METHOD, "PUT"), header],
            403,
            "CORSResponse: This CORS request is not allowed.",
        ),
        ("/bare", vec![PAGE, (METHOD, "GET")], 403, "CORSResponse: CORS is not enabled for this bucket."),
        ("/none", vec![PAGE, (METHOD, "GET")], 403, "CORSResponse: Bucket not found"),
    ] {
        let response = server.raw("OPTIONS", uri, &headers, b"").await;
        assert_eq!(response.status, status, "{uri} {headers:?}");
        assert!(response.element("Message").starts_with(message), "{}", response.text());
        assert!(cors_headers(&response).is_empty());
    }
    let object = server.raw("OPTIONS", "/bkt/k", &[PAGE, (METHOD, "DELETE")], b"").await;
    assert_eq!(
        (object.element("Method"), object.element("ResourceType")),
        ("DELETE".into(), "OBJECT".into())
    );
}

#[actix_rt::test]
async fn replies_and_errors_have_cors_headers() {
    let server = with_rules().await;
    assert_eq!(
        server.send("PUT", "/bkt/k", &[PAGE], b"body").await.header("access-control-max-age"),
        Some("3000")
    );
    let found = server.send("GET", "/bkt/k", &[PAGE], b"").await;
    assert_eq!((found.status, found.header("access-control-allow-origin")), (200, Some(PAGE.1)));
    let refused = server.raw("GET", "/bkt/k", &[PAGE], b"").await;
    assert_eq!((refused.status, refused.header("access-control-allow-origin")), (403, Some(PAGE.1)));
    for headers in [&[][..], &[("origin", "https://example.org")]] {
        let response = server.send("GET", "/bkt/k", headers, b"").await;
        assert_eq!((response.status, cors_headers(&response)), (200, vec![]));
    }
    assert!(cors_headers(&server.send("DELETE", "/bkt/k", &[PAGE], b"").await).is_empty());
}
