use std::sync::Arc;

use actix_web::test::TestRequest;

use super::Response;
use super::Server;
use crate::config;
use crate::console::Console;

impl Server {
    /// Sends a request to the console, without a signature.
    async fn open(&self, method: &str, uri: &str) -> Response {
        self.open_with(method, uri, &[]).await
    }

    async fn open_with(&self, method: &str, uri: &str, headers: &[(&str, &str)]) -> Response {
        let console = Console::new(Arc::clone(&self.pipeline), config::Console::default());
        let mut request = TestRequest::with_uri(uri).method(method.parse().unwrap());
        for header in [("host", "localhost:9002")].iter().chain(headers) {
            request = request.append_header(*header);
        }
        let (request, payload) = request.to_http_parts();
        Response::of(method, console.serve(request, payload).await).await
    }
}

#[actix_rt::test]
async fn the_page_permits_only_its_own_scripts() {
    let server = Server::new();
    let mut scripts = Vec::new();
    for _ in 0..2 {
        let page = server.open("GET", "/").await;
        let policy = page.header("content-security-policy").unwrap().to_owned();
        let (_, nonce) = policy.split_once("script-src 'nonce-").unwrap();
        let nonce = nonce.split('\'').next().unwrap().to_owned();
        assert!(page.text().contains(&format!("nonce=\"{nonce}\"")), "{}", page.text());
        scripts.push(nonce);
    }
    assert_ne!(scripts[0], scripts[1]);
    let script = server.open("GET", "/-/app.js").await;
    assert_eq!((script.status, script.header("content-type")), (200, Some("text/javascript; charset=utf-8")));
    assert_eq!(server.open("GET", "/-/../calls.rs").await.status, 404);
}

#[actix_rt::test]
async fn browsers_load_files_compressed_and_only_once() {
    let server = Server::new();
    let (plain, gzip) = (server.open("GET", "/-/ui.js").await, ("accept-encoding", "br, gzip"));
    let compressed = server.open_with("GET", "/-/ui.js", &[gzip]).await;
    assert_eq!(compressed.header("content-encoding"), Some("gzip"));
    let text = std::io::read_to_string(flate2::read::GzDecoder::new(&compressed.body[..])).unwrap();
    assert_eq!(text, plain.text());
    let known = ("if-none-match", compressed.header("etag").unwrap());
    assert_eq!(server.open_with("GET", "/-/ui.js", &[gzip, known]).await.status, 304);
}

#[actix_rt::test]
async fn objects_cannot_run_scripts() {
    let server = Server::with_bucket().await;
    let html = ("content-type", "text/html");
    server.send("PUT", "/bkt/page.html", &[html], b"<script>alert(1)</script>").await;
    let denied = server.open("GET", "/bkt/page.html").await;
    assert_eq!(denied.status, 403);
    let policy = denied.header("content-security-policy").unwrap();
    assert!(policy.starts_with("sandbox;"), "{policy}");
    assert_eq!(denied.header("x-content-type-options"), Some("nosniff"));
}

#[actix_rt::test]
async fn calls_are_answered_with_json() {
    let server = Server::new();
    let settings = server.open("GET", "/-/api/settings").await;
    assert_eq!((settings.status, settings.header("content-type")), (200, Some("application/json")));
    assert!(settings.text().contains("\"region\":\"us-east-1\""), "{}", settings.text());
    let unknown = server.open("GET", "/-/api/none").await;
    assert_eq!(unknown.status, 405);
    assert!(unknown.text().contains("\"code\":\"MethodNotAllowed\""), "{}", unknown.text());
}
