//! Bucket websites on their own listener.

use crate::harness::client::Client;
use crate::harness::raw::RawConnection;
use crate::harness::raw::Reply;
use crate::harness::server::Server;

const WEBSITE: &str = "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument>\
    </WebsiteConfiguration>";
const OPEN: &str = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*",
    "Action":"s3:GetObject","Resource":"arn:aws:s3:::pages/*"}]}"#;

fn start() -> (Server, Client) {
    let server = Server::with(1, |config| {
        config.s3.block_public_access = false;
        config.website.address = Some("127.0.0.1:0".parse().unwrap());
    });
    let client = server.client_with_bucket("pages");
    assert_eq!(client.put("/pages?website", WEBSITE).status, 200);
    (server, client)
}

fn head(host: &str, path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nhost: {host}\r\n\r\n")
}

#[test]
fn publicly_readable_objects_are_served() {
    let (server, client) = start();
    let address = server.websites().unwrap();
    client.put("/pages/index.html", "hello");
    let large = vec![7; 3 << 20];
    client.put("/pages/large", large.clone());
    let get = |path: &str| -> Reply { RawConnection::request(address, head("pages.localhost", path)) };
    assert_eq!(get("/").status, 403, "the bucket is not public");
    assert_eq!(client.put("/pages?policy", OPEN).status, 204);
    assert_eq!(get("/").text(), "hello");
    assert!(get("/large").body == large);
    // The connection can be reused, even after an error.
    let mut raw = RawConnection::connect(address);
    for (path, status) in [("/none", 404), ("/", 200), ("/index.html", 200)] {
        raw.send(head("pages.localhost", path));
        assert_eq!(raw.reply().status, status, "{path}");
    }
    // The S3 listener serves no websites, and the website listener has no S3 API.
    assert_eq!(RawConnection::request(server.address(), head("pages.localhost", "/")).status, 403);
    assert!(get("/?policy").text().contains("hello"));
}

#[test]
fn by_default_there_is_no_website_listener() {
    assert_eq!(Server::start().websites(), None);
}
