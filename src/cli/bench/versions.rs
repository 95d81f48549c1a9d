//! Versions of objects: enables versioning, and lists and deletes versions.
//!
//! The versioned workload has its own bucket for two reasons. Versioning cannot be turned off again, only
//! suspended. And in a versioned bucket, a plain DELETE only adds a delete marker, so other workloads would
//! measure something else there and leave their objects behind.

use anyhow::Context as _;

use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::prepare;
use crate::cli::bench::progress;
use crate::cli::bench::target::Target;
use crate::cli::bench::workload::ObjectPath;
use holdall_core::auth::sign::encoded;
use holdall_core::s3::xml::read::Element;
use holdall_core::s3::xml::read::parse;

const ENABLED: &str = "<VersioningConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">\
                       <Status>Enabled</Status></VersioningConfiguration>";

/// A version of an object.
#[derive(Debug, Clone)]
pub struct Version {
    /// Number of the object.
    pub object: u64,
    /// Query that selects the version in a request.
    pub query: String,
    /// Length in bytes.
    pub length: u64,
}

impl Version {
    /// Returns a version with the server's version id.
    pub fn new(object: u64, id: &str, length: u64) -> Self {
        Self { object, query: format!("versionId={}", encoded(id)), length }
    }
}

/// Enables versioning for a bucket.
///
/// # Errors
/// The server rejects the request.
pub async fn enable(target: &Target, bucket: &str) -> anyhow::Result<()> {
    let (path, body) = (format!("/{bucket}"), Body::Bytes(ENABLED.as_bytes()));
    let call = Call { method: "PUT", path: &path, query: "versioning=", body, keep: Keep::Nothing };
    let enabled = target.connection(0).send(&call).await;
    enabled
        .map(drop)
        .with_context(|| format!("{}: cannot enable versioning, which this workload needs", target.name))
}

/// Lists all versions of the objects with this key prefix.
///
/// # Errors
/// The server cannot list them.
pub async fn list(target: &Target, bucket: &str, prefix: &str) -> anyhow::Result<Vec<Version>> {
    let (mut connection, mut versions) = (target.connection(0), Vec::new());
    let mut from = Some((String::new(), String::new()));
    while let Some((key, version)) = from {
        let listed = page(&mut connection, bucket, prefix, (&key, &version)).await;
        let page = listed.with_context(|| format!("{}: cannot list versions", target.name))?;
        for one in page.all("Version") {
            let version = read(one, prefix);
            versions.push(version.with_context(|| format!("{}: a listed version has no id", target.name))?);
        }
        let text = |name| page.text_of(name).unwrap_or_default().to_owned();
        from = (text("IsTruncated") == "true").then(|| (text("NextKeyMarker"), text("NextVersionIdMarker")));
    }
    Ok(versions)
}

/// Deletes all versions of the objects with this key prefix.
///
/// # Errors
/// A version cannot be deleted.
pub async fn clear(target: &Target, bucket: &str, prefix: &str, quiet: bool) -> anyhow::Result<()> {
    let versions = list(target, bucket, prefix).await?;
    let bar = progress::bar(versions.len() as u64, &format!("{}: clearing", target.name), quiet);
    let delete = async |connection: &mut Connection, version: Version| {
        let mut path = ObjectPath::new(bucket, prefix);
        connection.send(&Call::new("DELETE", path.of(version.object), &version.query)).await.map(drop)
    };
    let cleared = prepare::for_each(target, 0, versions, &bar, delete).await;
    cleared.with_context(|| format!("{}: cannot delete versions", target.name))
}

/// Requests the page of the listing that begins after a version of a key.
async fn page(
    connection: &mut Connection,
    bucket: &str,
    prefix: &str,
    (key, version): (&str, &str),
) -> Result<Element, Failure> {
    let mut query = format!("prefix={}&versions=", encoded(prefix));
    if !key.is_empty() {
        let (key, version) = (encoded(key), encoded(version));
        query = format!("key-marker={key}&prefix={}&version-id-marker={version}&versions=", encoded(prefix));
    }
    let path = format!("/{bucket}");
    let call = Call { method: "GET", path: &path, query: &query, body: Body::Empty, keep: Keep::Body };
    connection.send(&call).await?;
    parse(connection.body()).map_err(|_| Failure::Wrong("not an XML document"))
}

/// Reads an entry of the listing; `None` if key, version id or size are missing.
fn read(listed: &Element, prefix: &str) -> Option<Version> {
    let object = listed.text_of("Key")?.strip_prefix(prefix)?.parse().ok()?;
    let id = listed.text_of("VersionId").filter(|id| !id.is_empty())?;
    Some(Version::new(object, id, listed.text_of("Size")?.parse().ok()?))
}
