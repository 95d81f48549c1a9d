//! Connects to the storage of part files that a URL names.

use std::sync::Arc;

use holdall_core::auth::azure::AzureAccount;
use holdall_core::auth::sign::Credentials;
use holdall_core::client::storage::azure::AzureClient;
use holdall_core::client::storage::s3::BucketClient;
use holdall_core::client::storage::s3::RemoteBucket;
use holdall_core::client::storage::url::GOOGLE;
use holdall_core::client::storage::url::endpoint;
use holdall_core::client::storage::url::google_bucket_name;
use holdall_core::client::storage::url::prefix_of;
use holdall_core::client::storage::url::remote_bucket;
use holdall_core::sys::clock::Clock;
use holdall_store::store::CephPool;
use holdall_store::store::CephStorage;
use holdall_store::store::RemoteStorage;

/// Forms of the URL, for messages.
const FORMS: &str = "s3://bucket@endpoint/prefix, s3+http://bucket@endpoint/prefix, rados:/etc/ceph/ceph.conf#pool, \
                     hdfs://host:port/path, gs://bucket/prefix or az://account/container/prefix";

/// Storage that a URL names.
type Storage = Arc<dyn RemoteStorage>;

/// Returns the storage that `url` names. Sends no request. S3 endpoints and Google need an access key and a secret key. Azure needs
/// the key of the account as secret key.
///
/// # Errors
/// Returns what is wrong with the URL, or what is missing.
pub fn parse(url: &str, credentials: Option<Credentials>, clock: Arc<dyn Clock>) -> Result<Storage, String> {
    let (scheme, rest) = url.split_once(':').ok_or_else(|| format!("it has no scheme: use {FORMS}"))?;
    if scheme == "rados" {
        return rados(rest);
    }
    let rest = || rest.strip_prefix("//").ok_or_else(|| format!("// must follow the scheme: use {FORMS}"));
    match scheme {
        "s3" => s3("https", rest()?, credentials, clock),
        "s3+http" => s3("http", rest()?, credentials, clock),
        "gs" => google(rest()?, credentials, clock),
        "az" => azure(rest()?, credentials, clock),
        "az+http" => azure_emulator(rest()?, credentials, clock),
        "hdfs" => hdfs(rest()?),
        _ => Err(format!("the scheme {scheme} is unknown: use {FORMS}")),
    }
}

/// Opens a bucket of an S3 server: `bucket@endpoint/prefix`.
fn s3(
    scheme: &str,
    rest: &str,
    credentials: Option<Credentials>,
    clock: Arc<dyn Clock>,
) -> Result<Storage, String> {
    Ok(Arc::new(BucketClient::for_parts(remote_bucket(scheme, rest, credentials)?, clock)))
}

/// Opens a bucket of Google Cloud Storage, `bucket/prefix`, through its S3 interface.
fn google(rest: &str, credentials: Option<Credentials>, clock: Arc<dyn Clock>) -> Result<Storage, String> {
    let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
    let credentials =
        credentials.ok_or("an HMAC key of a service account is needed as access key and secret key")?;
    let bucket = RemoteBucket {
        endpoint: format!("https://{GOOGLE}"),
        bucket: google_bucket_name(bucket)?,
        prefix: prefix_of(prefix)?,
        credentials,
    };
    Ok(Arc::new(BucketClient::for_parts(bucket, clock).with_md5()))
}

/// Opens a container of Azure Blob Storage: `account/container/prefix`.
fn azure(rest: &str, credentials: Option<Credentials>, clock: Arc<dyn Clock>) -> Result<Storage, String> {
    let (account, path) = rest.split_once('/').unwrap_or((rest, ""));
    let host = format!("https://{account}.blob.core.windows.net");
    azure_container(account, (host, "/"), path, credentials, clock)
}

/// Opens a container of Azure's emulator: `account@endpoint/container/prefix`.
fn azure_emulator(
    rest: &str,
    credentials: Option<Credentials>,
    clock: Arc<dyn Clock>,
) -> Result<Storage, String> {
    let (account, place) = rest.split_once('@').ok_or("it has no @ between account and endpoint")?;
    let (host, path) = place.split_once('/').unwrap_or((place, ""));
    let host = format!("http://{}", endpoint(host)?);
    azure_container(account, (host, &format!("/{account}/")), path, credentials, clock)
}

fn azure_container(
    account: &str,
    (host, root): (String, &str),
    path: &str,
    credentials: Option<Credentials>,
    clock: Arc<dyn Clock>,
) -> Result<Storage, String> {
    if account.is_empty() || !account.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit()) {
        return Err(format!("{account:?} is not a valid Azure account name"));
    }
    let path = match prefix_of(path)? {
        path if path.is_empty() => {
            return Err("the container is missing, as in az://account/container".to_owned());
        }
        path => format!("{root}{path}"),
    };
    let key = credentials.map(|credentials| credentials.secret).filter(|key| !key.expose().is_empty());
    let key = key.ok_or("the key of the Azure account is needed as secret key")?;
    let account = AzureAccount::new(account.to_owned(), key)?;
    Ok(Arc::new(AzureClient::new(account, host, path, clock)))
}

/// Opens a directory in HDFS: `host:port/path`. Without a port, the host is a name service in the configuration of Hadoop.
#[cfg(feature = "hdfs")]
fn hdfs(rest: &str) -> Result<Storage, String> {
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let directory = format!("/{}", prefix_of(path)?);
    Ok(Arc::new(holdall_store::store::HdfsStorage::new(format!("hdfs://{}", endpoint(host)?), directory)?))
}

#[cfg(not(feature = "hdfs"))]
fn hdfs(_rest: &str) -> Result<Storage, String> {
    Err("this build of Holdall has no HDFS: build it with the cargo feature `hdfs`".to_owned())
}

/// Opens a pool of a Ceph cluster: `/path/of/ceph.conf?user=name#pool`. The user can also follow the pool.
fn rados(rest: &str) -> Result<Storage, String> {
    let (path, pool) =
        rest.split_once('#').ok_or("it has no # before the pool, as in rados:/etc/ceph/ceph.conf#pool")?;
    let ((path, before), (pool, after)) = (split_user(path)?, split_user(pool)?);
    if !path.starts_with('/') {
        return Err(format!("{path:?} is not an absolute path to a Ceph configuration file"));
    }
    if pool.is_empty() {
        return Err("the name of the pool is missing after #".to_owned());
    }
    let user = before.or(after).unwrap_or("admin");
    let (configuration, user, pool) = (path.to_owned(), user.to_owned(), pool.to_owned());
    Ok(Arc::new(CephStorage::new(CephPool { configuration, user, pool })?))
}

/// Splits `text?user=name` into the text and the name.
fn split_user(text: &str) -> Result<(&str, Option<&str>), String> {
    let Some((text, query)) = text.split_once('?') else { return Ok((text, None)) };
    match query.strip_prefix("user=") {
        Some(user) if !user.is_empty() => Ok((text, Some(user))),
        _ => Err(format!("{query:?} is unknown: only ?user=name can follow ?")),
    }
}

#[cfg(test)]
#[path = "part_store_tests.rs"]
mod tests;
