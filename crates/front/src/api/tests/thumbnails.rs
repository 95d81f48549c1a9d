//! Thumbnails: they show the current content of a file, to those who may read it.

use serde_json::json;

use super::Response;
use super::Server;
use super::files::Person;
use super::files::path_of;
use super::sharing::Caller;
use crate::auth::sign::encoded;

/// Returns a BMP file of one grey pixel.
pub(super) fn picture(grey: u8) -> Vec<u8> {
    let words = [58, 0, 54, 40, 1, 1, 24 << 16 | 1, 0, 4, 0, 0, 0, 0, u32::from(grey) * 0x01_01_01];
    b"BM".iter().copied().chain(words.into_iter().flat_map(u32::to_le_bytes)).collect()
}

impl Server {
    pub(super) async fn thumbnail(
        &self,
        caller: &Caller,
        (bucket, key): (&str, &str),
        headers: &[(&str, &str)],
    ) -> Response {
        let uri = format!("/-/thumbnail?bucket={bucket}&key={}&size=small", encoded(key));
        self.on_console(Some(caller), "GET", &uri, headers, b"").await
    }
}

impl Person<'_> {
    pub(super) async fn put_picture(&self, key: &str, grey: u8) {
        let (uri, file) = (path_of((&self.home, key)), picture(grey));
        assert_eq!(self.server.on_console(Some(&self.caller), "PUT", &uri, &[], &file).await.status, 200);
    }
}

#[actix_rt::test]
async fn a_thumbnail_changes_and_ends_with_its_file() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    ada.put_picture("照片", 0).await;
    let black = server.thumbnail(&ada.caller, (&ada.home, "照片"), &[]).await;
    assert_eq!((black.status, black.header("content-type")), (200, Some("image/jpeg")));
    let known = [("if-none-match", black.header("etag").unwrap())];
    assert_eq!(server.thumbnail(&ada.caller, (&ada.home, "照片"), &known).await.status, 304);
    ada.put_picture("照片", 255).await;
    let white = server.thumbnail(&ada.caller, (&ada.home, "照片"), &known).await;
    assert!(white.status == 200 && white.body != black.body);
    ada.put(&["照片"]).await;
    assert_eq!(server.thumbnail(&ada.caller, (&ada.home, "照片"), &[]).await.status, 400);
    ada.s3("DELETE", (&ada.home, "照片"), "").await;
    assert_eq!(server.thumbnail(&ada.caller, (&ada.home, "照片"), &known).await.status, 404);
}

#[actix_rt::test]
async fn a_known_thumbnail_ends_with_the_share() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1000).await);
    ada.put_picture("a", 0).await;
    let share = ada.call("PUT", "shares", json!({ "key": "a", "name": "bob", "access": "read" })).await;
    let seen = server.thumbnail(&bob.caller, (&ada.home, "a"), &[]).await;
    ada.call("DELETE", "shares", json!({ "key": "a", "id": share["id"] })).await;
    let known = [("if-none-match", seen.header("etag").unwrap())];
    for key in ["a", "missing"] {
        assert_eq!(server.thumbnail(&bob.caller, (&ada.home, key), &known).await.status, 403, "{key}");
    }
}
