//! Creates buckets and objects before a run, and deletes them after it.

use std::cell::RefCell;
use std::ops::Range;

use anyhow::Context as _;
use anyhow::anyhow;
use futures_util::future::try_join_all;
use indicatif::ProgressBar;

use crate::cli::bench::args::ClientArgs;
use crate::cli::bench::args::Operation;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::progress;
use crate::cli::bench::target::Target;
use crate::cli::bench::versions;
use crate::cli::bench::workload::ObjectPath;
use crate::cli::bench::workload::Workload;

/// Number of connections that create and delete objects.
const WORKERS: usize = 16;

/// Creates the bucket of a workload if it does not exist. Returns whether it was created.
///
/// # Errors
/// The server cannot be reached, or it rejects a request.
pub async fn bucket(target: &Target, workload: &Workload, client: &ClientArgs) -> anyhow::Result<bool> {
    let bucket = workload.bucket(&client.bucket);
    let created = create_bucket(target, &bucket).await?;
    if workload.operation == Operation::Versioned
        && let Err(error) = versions::enable(target, &bucket).await
    {
        if created {
            remove_bucket(target, &bucket).await?;
        }
        return Err(error);
    }
    Ok(created)
}

/// Creates a bucket if it does not exist. Returns whether it was created. Anonymous clients cannot create
/// buckets, so the bucket is then expected to exist. This also allows measurements of plain web servers.
async fn create_bucket(target: &Target, bucket: &str) -> anyhow::Result<bool> {
    if target.is_anonymous() {
        return Ok(false);
    }
    let mut connection = target.connection(0);
    let path = format!("/{bucket}");
    let call = |method, body| Call { method, path: &path, query: "", body, keep: Keep::Nothing };
    match connection.send(&call("HEAD", Body::Empty)).await {
        Ok(_) => return Ok(false),
        Err(Failure::Status(404, _)) => {}
        Err(error) => return Err(anyhow!(error).context(format!("{}: bucket {bucket}", target.name))),
    }
    let document = match target.region() {
        "us-east-1" => String::new(),
        region => format!(
            "<CreateBucketConfiguration><LocationConstraint>{region}</LocationConstraint></CreateBucketConfiguration>"
        ),
    };
    let created = connection.send(&call("PUT", Body::Bytes(document.as_bytes()))).await;
    created.with_context(|| format!("{}: cannot create bucket {bucket}", target.name))?;
    Ok(true)
}

/// Deletes an empty bucket.
///
/// # Errors
/// The server rejects the request.
pub async fn remove_bucket(target: &Target, bucket: &str) -> anyhow::Result<()> {
    let removed = target.connection(0).send(&Call::new("DELETE", &format!("/{bucket}"), "")).await;
    removed.map(drop).with_context(|| format!("{}: cannot delete bucket {bucket}", target.name))
}

/// Writes the objects that a workload needs.
///
/// # Errors
/// An object cannot be written.
pub async fn objects(target: &Target, workload: &Workload, client: &ClientArgs) -> anyhow::Result<()> {
    let bar = progress::bar(workload.objects, &format!("{}: preparing", target.name), client.quiet);
    let (bucket, prefix) = (workload.bucket(&client.bucket), workload.prefix());
    let write = async |connection: &mut Connection, index: u64| {
        let body =
            Body::Generated { body_id: workload.prepared_body(index), length: workload.sizes.of(index) };
        let mut path = ObjectPath::new(&bucket, &prefix);
        connection.send(&Call { body, ..Call::new("PUT", path.of(index), "") }).await.map(drop)
    };
    let written = for_each(target, workload.sizes.most(), 0..workload.objects, &bar, write).await;
    written.with_context(|| format!("{}: cannot prepare objects", target.name))
}

/// Deletes the objects with these numbers and this key prefix. Missing objects are ignored.
///
/// # Errors
/// An object cannot be deleted.
pub async fn clear(
    target: &Target,
    bucket: &str,
    prefix: &str,
    numbers: Range<u64>,
    quiet: bool,
) -> anyhow::Result<()> {
    let bar = progress::bar(numbers.end - numbers.start, &format!("{}: clearing", target.name), quiet);
    let delete = async |connection: &mut Connection, number: u64| {
        let mut path = ObjectPath::new(bucket, prefix);
        match connection.send(&Call::new("DELETE", path.of(number), "")).await {
            Ok(_) | Err(Failure::Status(404, _)) => Ok(()),
            Err(failure) => Err(failure),
        }
    };
    let cleared = for_each(target, 0, numbers, &bar, delete).await;
    cleared.with_context(|| format!("{}: cannot delete objects", target.name))
}

/// Calls `work` for each item on several connections, which can generate bodies of up to `length_max` bytes.
pub async fn for_each<T>(
    target: &Target,
    length_max: u64,
    items: impl IntoIterator<Item = T>,
    bar: &ProgressBar,
    work: impl AsyncFn(&mut Connection, T) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let items = RefCell::new(items.into_iter());
    let next = || items.borrow_mut().next();
    let worker = async |_| {
        let mut connection = target.connection(length_max);
        while let Some(item) = next() {
            work(&mut connection, item).await?;
            bar.inc(1);
        }
        Ok::<_, Failure>(())
    };
    try_join_all((0..WORKERS).map(worker)).await?;
    bar.finish_and_clear();
    Ok(())
}
