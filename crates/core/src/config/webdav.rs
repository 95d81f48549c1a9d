//! Settings of WebDAV. [`Config`](super::Config) has no fields for them.

use std::net::SocketAddr;

use super::Loaded;
use super::given::Given;
use super::setting::PLAIN;
use super::setting::Setting;
use super::site::url;

pub(super) const WEBDAV: [Setting; 3] = [
    Setting {
        key: "webdav.address",
        variable: "HOLDALL_WEBDAV_ADDRESS",
        meaning: "Address and port of the listener for WebDAV and sync clients",
        default: "off",
        allowed: "an IP address with a port, such as 0.0.0.0:9003, or off",
        apply: |_, given| address(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "webdav.url",
        variable: "HOLDALL_WEBDAV_URL",
        meaning: "Address at which people reach the WebDAV listener, if it is not the host of the console with the port of webdav.address",
        default: "none",
        allowed: "a URL without a path, such as https://dav.example.com/",
        apply: |_, given| origin(given).map(drop),
        ..PLAIN
    },
    Setting {
        key: "webdav.fingerprint",
        variable: "HOLDALL_WEBDAV_FINGERPRINT",
        meaning: "Give it a new value after you have put back a snapshot of the disks, so that sync clients keep their newer files",
        default: "none",
        allowed: "a text without spaces, such as the date",
        apply: |_, given| given.visible().map(drop),
        ..PLAIN
    },
];

fn address(given: &Given) -> Option<Option<SocketAddr>> {
    if given.text()?.trim() == "off" { Some(None) } else { given.address().map(Some) }
}

/// Replies name files by their paths on the listener, so a proxy cannot put a path in front.
fn origin(given: &Given) -> Option<String> {
    url(given).filter(|url| url.matches('/').count() == 3)
}

impl Loaded {
    /// Returns the address of the WebDAV listener, if there is one.
    #[doc(hidden)]
    pub fn webdav_address(&self) -> Option<SocketAddr> {
        address(&self.given("webdav.address")?).flatten()
    }

    /// Returns the setting `webdav.fingerprint`, or an empty text.
    #[doc(hidden)]
    pub fn webdav_fingerprint(&self) -> &str {
        self.text("webdav.fingerprint").unwrap_or_default()
    }

    /// Returns the addresses at which people reach WebDAV and the console, if the settings name them.
    #[doc(hidden)]
    pub fn public_urls(&self) -> (Option<String>, Option<String>) {
        (
            self.given("webdav.url").and_then(|given| origin(&given)),
            self.given("console.url").and_then(|given| url(&given)),
        )
    }
}
