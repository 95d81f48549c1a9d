//! Settings of WebDAV.

use std::net::SocketAddr;

use super::given::Given;
use super::setting::PLAIN;
use super::setting::Setting;
use super::site::url;
use super::wire::cors_origins;

/// Settings of the listener for WebDAV and sync clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WebDavSettings {
    /// Address of the listener, if there is one.
    pub address: Option<SocketAddr>,
    /// `true` if the operator has set the address to `off`, which also takes WebDAV from the public URL.
    pub is_off: bool,
    /// Address at which people reach it.
    pub url: Option<String>,
    /// Text that tells sync clients that the data was rolled back; empty without the setting.
    pub fingerprint: String,
    /// Origins whose web pages may use the listener.
    pub cors_origins: Vec<String>,
}

pub(super) const WEBDAV: [Setting; 4] = [
    Setting {
        key: "webdav.address",
        variable: "HOLDALL_WEBDAV_ADDRESS",
        meaning: "Address and port of the listener for WebDAV and sync clients; an explicit off also turns WebDAV off at listen.public_url",
        default: "off",
        allowed: "an IP address with a port, such as 0.0.0.0:9003, or off",
        apply: |config, given| {
            address(given)
                .map(|address| (config.webdav.address, config.webdav.is_off) = (address, address.is_none()))
        },
        ..PLAIN
    },
    Setting {
        key: "webdav.url",
        variable: "HOLDALL_WEBDAV_URL",
        meaning: "Public address of the WebDAV listener, if it is not the console's host with the port of webdav.address",
        default: "none",
        allowed: "a URL without a path, such as https://dav.example.com/",
        apply: |config, given| origin(given).map(|url| config.webdav.url = Some(url)),
        ..PLAIN
    },
    Setting {
        key: "webdav.fingerprint",
        variable: "HOLDALL_WEBDAV_FINGERPRINT",
        meaning: "Value to change after you roll the disks back to a snapshot, so that sync clients keep their newer files",
        default: "none",
        allowed: "a text without spaces, such as the date",
        apply: |config, given| given.visible().map(|text| config.webdav.fingerprint = text.to_owned()),
        ..PLAIN
    },
    Setting {
        key: "webdav.cors_origins",
        variable: "HOLDALL_WEBDAV_CORS_ORIGINS",
        meaning: "Origins whose web pages may use WebDAV with a password that the user gives them",
        default: "off",
        allowed: "origins with at most one * each, such as https://*.example.com, or off",
        many: true,
        apply: |config, given| cors_origins(given).map(|origins| config.webdav.cors_origins = origins),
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
