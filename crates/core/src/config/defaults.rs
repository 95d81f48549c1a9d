//! Other defaults for a container, and for a server that replaces MinIO.
//!
//! They apply last, and only to settings that no source has. So they never override the operator.

use super::Console;
use super::listen::all_addresses;
use super::load;
use super::loaded::Loaded;
use super::origin::Origin;

const HTTPS_PORT: u16 = 443;

/// Key of the setting that selects the defaults of MinIO.
pub(super) const MINIO: &str = "defaults.minio";

/// Key of the setting that selects the defaults of a container.
pub(super) const CONTAINER: &str = "defaults.container";

/// Settings whose defaults differ from the behaviour of MinIO, with the values that are like it.
const LIKE_MINIO: [(&str, &str); 3] =
    [("s3.cors_origins", "*"), ("s3.signature_v2", "true"), ("s3.block_public_access", "false")];

impl Loaded {
    /// Returns the source that has turned a setting on.
    fn turned_on_by(&self, key: &str) -> Option<Origin> {
        self.origin(key).filter(|_| self.text(key).is_some_and(|text| text.trim() == "true")).cloned()
    }

    /// Returns the source that has selected the defaults of MinIO.
    pub(super) fn minio_defaults(&self) -> Option<Origin> {
        self.turned_on_by(MINIO)
    }

    /// Returns whether the defaults are those of MinIO.
    pub(super) fn has_minio_defaults(&self) -> bool {
        self.minio_defaults().is_some()
    }

    /// Returns whether the defaults are those of a container.
    pub fn has_container_defaults(&self) -> bool {
        self.turned_on_by(CONTAINER).is_some()
    }
}

/// Applies the selected defaults. Returns the problems.
pub(super) fn apply(loaded: &mut Loaded) -> Vec<String> {
    let mut problems = Vec::new();
    let minio = loaded.minio_defaults();
    let selected = minio.clone().or_else(|| loaded.turned_on_by(CONTAINER));
    if let Some(origin) = &selected {
        let s3 = all_addresses(loaded.config.listen.address.port());
        problems.extend(load::apply_default(loaded, "listen.address", vec![s3.to_string()], origin));
        let console = all_addresses(free_port(loaded, Console::DEFAULT_ADDRESS.port()));
        problems.extend(load::apply_default(loaded, "console.address", vec![console.to_string()], origin));
    }
    if loaded.config.acme().is_some()
        && let Some(origin) = loaded.origin("listen.public_url").cloned()
    {
        let port = loaded.config.site.public_url.as_ref().and_then(|url| url.port()).unwrap_or(HTTPS_PORT);
        problems.extend(load::apply_default(
            loaded,
            "listen.address",
            vec![all_addresses(port).to_string()],
            &origin,
        ));
        problems.extend(load::apply_default(loaded, "tls.admin", vec!["false".to_owned()], &origin));
        if loaded.config.tls.admin {
            problems.push(
                "tls.admin needs tls.certificate, because with ACME the admin listener also accepts plain HTTP".to_owned(),
            );
        }
    }
    // Commands of MinIO give the console the port of the admin listener.
    let of_console = loaded.origin("console.address").filter(|origin| matches!(origin, Origin::Flag(_)));
    if let Some(origin) = selected.or(of_console.cloned()) {
        problems.extend(place_admin_listener(loaded, &origin));
    }
    let Some(origin) = &minio else { return problems };
    for (key, text) in LIKE_MINIO {
        problems.extend(load::apply_default(loaded, key, vec![text.to_owned()], origin));
    }
    if loaded.config.listen.admin_address.ip().is_loopback() && loaded.config.tls.client_ca.is_none() {
        problems.extend(load::apply_default(loaded, "tls.admin", vec!["false".to_owned()], origin));
    }
    if loaded.config.storage.volumes.iter().any(|path| path.to_string_lossy().contains("://")) {
        problems.push(format!("storage.volumes has URLs: {SEVERAL_SERVERS}"));
    }
    if loaded.config.credentials.access_key.is_none() {
        let warning = "no root user is set, and there is no default such as minioadmin, so the server uses generated credentials; \
                       set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD";
        loaded.warnings.push(warning.to_owned());
    }
    problems
}

/// Advice for the operator of a distributed MinIO.
pub(super) const SEVERAL_SERVERS: &str = "servers of Holdall do not share their disks; start one server with local \
                                          directories, or several with storage.engines (docs/guides/scale-out.md)";

/// Gives the admin listener the first port that no other listener has. Other machines reach it only at its usual port in a
/// container, because the operator may have published another port for something else.
fn place_admin_listener(loaded: &mut Loaded, origin: &Origin) -> Option<String> {
    const KEY: &str = "listen.admin_address";
    if loaded.origin(KEY).is_some() {
        return None;
    }
    let mut address = loaded.config.listen.admin_address;
    let (usual, port) = (address.port(), free_port(loaded, address.port()));
    if port != usual {
        address.set_port(port);
        loaded
            .notes
            .push(format!("the admin listener is at {address}, because another listener has port {usual}"));
    } else if loaded.has_container_defaults() && !loaded.has_minio_defaults() {
        address = all_addresses(port);
    } else {
        return None;
    }
    load::apply_default(loaded, KEY, vec![address.to_string()], origin)
}

/// Returns the first port from `first` on that no source has given to a listener.
fn free_port(loaded: &Loaded, first: u16) -> u16 {
    let config = &loaded.config;
    let listeners = [
        ("listen.address", Some(config.listen.address)),
        ("listen.admin_address", Some(config.listen.admin_address)),
        ("website.address", config.website.address),
        ("console.address", config.console.address),
        ("webdav.address", config.webdav.address),
    ];
    let given = listeners.into_iter().filter_map(|(key, address)| loaded.origin(key).and(address));
    let taken: Vec<u16> = given.map(|address| address.port()).collect();
    (first..u16::MAX).find(|port| !taken.contains(port)).unwrap_or(first)
}

#[cfg(test)]
#[path = "defaults_tests.rs"]
mod tests;
