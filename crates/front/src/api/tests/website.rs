use std::sync::Arc;

use actix_web::test::TestRequest;

use super::Response;
use super::Server;
use crate::api::s3::website::Websites;

pub(super) const PAGES: &str = "<IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>error.html</Key>\
    </ErrorDocument>";

/// Returns a server with a public website that has the pages `index.html` and `docs/index.html`.
pub(super) async fn website(inside: &str) -> Server {
    let server = Server::with_bucket().await;
    let document = format!("<WebsiteConfiguration>{inside}</WebsiteConfiguration>");
    assert_eq!(server.send("PUT", "/bkt?website", &[], document.as_bytes()).await.status, 200);
    server.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
    let open =
        br#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
        "Resource":"arn:aws:s3:::bkt/*"}]}"#;
    assert_eq!(server.send("PUT", "/bkt?policy", &[], open).await.status, 204);
    for key in ["index.html", "docs/index.html"] {
        let html = ("content-type", "text/html");
        assert_eq!(server.send("PUT", &format!("/bkt/{key}"), &[html], key.as_bytes()).await.status, 200);
    }
    server
}

impl Server {
    pub(super) async fn request_page(
        &self,
        method: &str,
        host: &str,
        path: &str,
        headers: &[(&str, &str)],
    ) -> Response {
        let websites = Websites::new(Arc::clone(&self.pipeline), &["web.example.com".to_owned()]);
        let mut request = TestRequest::with_uri(path).method(method.parse().unwrap());
        for header in [("host", host)].iter().chain(headers) {
            request = request.append_header(*header);
        }
        let (request, payload) = request.to_http_parts();
        Response::of(method, websites.serve(&request, payload).await).await
    }

    pub(super) async fn get_page(&self, path: &str) -> Response {
        self.request_page("GET", "bkt.web.example.com:8080", path, &[]).await
    }
}

fn status_and_location(response: &Response) -> (u16, Option<&str>) {
    (response.status, response.header("location"))
}

#[actix_rt::test]
async fn folders_have_an_index_document() {
    let server = website(PAGES).await;
    for (path, expected) in [
        ("/", "index.html"),
        ("/index.html?versionId=x", "index.html"),
        ("/docs/", "docs/index.html"),
        ("/docs/index.html", "docs/index.html"),
    ] {
        let page = server.get_page(path).await;
        assert_eq!((page.status, page.text()), (200, expected), "{path}");
        assert_eq!(page.header("content-type"), Some("text/html"));
    }
    assert_eq!(status_and_location(&server.get_page("/docs").await), (302, Some("/docs/")));
    let etag = server.get_page("/").await.header("etag").unwrap().to_owned();
    let again = server.request_page("GET", "bkt.web.example.com", "/", &[("if-none-match", &etag)]).await;
    assert_eq!(again.status, 304);
    let head = server.request_page("HEAD", "bkt.web.example.com", "/none", &[]).await;
    assert_eq!((head.status, head.body.len()), (404, 0));
}

#[actix_rt::test]
async fn errors_are_html_pages() {
    let server = website(PAGES).await;
    let missing = server.get_page("/%3Cscript%3E/").await;
    assert_eq!((missing.status, missing.header("x-amz-error-code")), (404, Some("NoSuchKey")));
    for part in [
        "<h1>404 Not Found</h1>",
        "<li>Key: &lt;script&gt;/index.html</li>",
        "Custom Error Document",
        "error.html",
    ] {
        assert!(missing.text().contains(part), "{part}: {}", missing.text());
    }
    server.send("PUT", "/bkt/error.html", &[], b"sorry").await;
    let missing = server.get_page("/none").await;
    assert_eq!((missing.status, missing.text()), (404, "sorry"));
    let method = server.request_page("DELETE", "bkt.web.example.com", "/index.html", &[]).await;
    assert_eq!(method.status, 405);
    assert!(method.text().contains("<li>ResourceType: OBJECT</li>"), "{}", method.text());
    server.send("DELETE", "/bkt?policy", &[], b"").await;
    let closed = server.get_page("/").await;
    assert_eq!((closed.status, closed.header("x-amz-error-code")), (403, Some("AccessDenied")));
    server.send("DELETE", "/bkt?website", &[], b"").await;
    let none = server.get_page("/").await;
    assert_eq!((none.status, none.header("x-amz-error-code")), (404, Some("NoSuchWebsiteConfiguration")));
}

#[actix_rt::test]
async fn a_host_without_a_configured_domain_is_a_bucket_name() {
    let server = website(PAGES).await;
    for (host, expected) in
        [("BKT:80", 200), ("bkt.web.example.com.", 200), ("other", 404), ("127.0.0.1", 404)]
    {
        assert_eq!(server.request_page("GET", host, "/", &[]).await.status, expected, "{host}");
    }
}

#[actix_rt::test]
async fn rules_and_objects_redirect_visitors() {
    let rule = |condition: &str, redirect: &str| {
        format!(
            "<RoutingRule><Condition>{condition}</Condition><Redirect>{redirect}</Redirect></RoutingRule>"
        )
    };
    let rules = [
        rule("<KeyPrefixEquals>old/</KeyPrefixEquals>", "<ReplaceKeyPrefixWith>new/</ReplaceKeyPrefixWith>"),
        rule(
            "<KeyPrefixEquals>far/</KeyPrefixEquals>",
            "<HostName>example.org</HostName><Protocol>https</Protocol><HttpRedirectCode>307</HttpRedirectCode>",
        ),
        rule(
            "<KeyPrefixEquals>lost/</KeyPrefixEquals><HttpErrorCodeReturnedEquals>404</HttpErrorCodeReturnedEquals>",
            "<ReplaceKeyWith>found</ReplaceKeyWith>",
        ),
    ];
    let server = website(&format!("{PAGES}<RoutingRules>{}</RoutingRules>", rules.concat())).await;
    let kept = server.send("GET", "/bkt?website", &[], b"").await;
    assert!(
        rules.iter().all(|rule| kept.text().contains("<RoutingRule>") && !rule.is_empty()),
        "{}",
        kept.text()
    );
    let redirect = ("x-amz-website-redirect-location", "https://example.org/x");
    server.send("PUT", "/bkt/moved", &[redirect], b"").await;
    let here = |path: &str| format!("http://bkt.web.example.com:8080{path}");
    for (path, status, location) in [
        ("/old/a%20b?q=1", 301, here("/new/a%20b?q=1")),
        ("/far/a", 307, "https://example.org/far/a".to_owned()),
        ("/lost/a", 301, here("/found")),
        ("/moved", 301, "https://example.org/x".to_owned()),
    ] {
        assert_eq!(
            status_and_location(&server.get_page(path).await),
            (status, Some(location.as_str())),
            "{path}"
        );
    }
    let all = "<WebsiteConfiguration><RedirectAllRequestsTo><HostName>example.org</HostName></RedirectAllRequestsTo>\
        </WebsiteConfiguration>";
    assert_eq!(server.send("PUT", "/bkt?website", &[], all.as_bytes()).await.status, 200);
    assert_eq!(status_and_location(&server.get_page("/a").await), (301, Some("http://example.org/a")));
}

#[actix_rt::test]
async fn a_plus_in_a_path_is_a_space_unless_only_the_literal_page_exists() {
    let server = website(PAGES).await;
    for key in ["a%20b", "a%2Bb", "c%2Bd", "c%2B%2B/index.html"] {
        server.send("PUT", &format!("/bkt/{key}"), &[], key.as_bytes()).await;
    }
    for (path, key) in
        [("/a+b", "a%20b"), ("/a%2Bb", "a%2Bb"), ("/c+d", "c%2Bd"), ("/c++/", "c%2B%2B/index.html")]
    {
        assert_eq!(server.get_page(path).await.text(), key);
        assert_eq!(
            server
                .raw("GET", &format!("/bkt{}", path.replace("++/", "++/index.html")), &[], b"")
                .await
                .text(),
            key
        );
    }
    assert_eq!(server.get_page("/c++").await.status, 302);
}
