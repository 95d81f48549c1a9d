//! Waits while a migration fills the database of this server. Meanwhile, all requests get status 503, so a load balancer sends
//! them to the source of the migration.

use std::net::TcpListener as StdListener;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;
use tokio::net::TcpStream;

use super::Error;
use super::listeners::bind_for_now;
use holdall_core::config::Config;
use holdall_core::sys::timer::sleep;
use holdall_core::sys::timer::timeout;
use holdall_engines::meta::SqlMetadataStore;
use holdall_front::http;
use holdall_store::recovery::migration::has_ended;
use holdall_store::recovery::migration::is_incoming;

/// Interval between two looks at the database.
const INTERVAL: Duration = Duration::from_millis(250);

/// Maximum time and length of a request that is refused.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);
const REQUEST_BYTES_MAX: usize = 1 << 20;

/// Reason in the replies.
const REASON: &str = "the data of this deployment is still being copied to this server";

/// Waits until no migration to the database of this configuration is running.
///
/// # Errors
/// A listener cannot use its address.
pub(crate) async fn wait_for_migration(config: &Config) -> Result<(), Error> {
    let Some(url) =
        config.storage.engines.metadata.as_ref().filter(|_| config.storage.engines.are_distributed())
    else {
        return Ok(());
    };
    // The start connects again, and reports errors.
    let Ok(metadata) = SqlMetadataStore::connect(url) else { return Ok(()) };
    if !matches!(is_incoming(&metadata).await, Ok(true)) {
        return Ok(());
    }
    let s3 = bind_for_now("S3", config.listen.address, http::server::bind)?;
    let admin = bind_for_now("admin", config.listen.admin_address, http::server::bind)?;
    tracing::info!("waiting for a migration to this database to finish");
    tokio::select! {
        () = refuse(s3, false) => {}
        () = refuse(admin, true) => {}
        () = ended(&metadata) => {}
    }
    Ok(())
}

async fn ended(metadata: &SqlMetadataStore) {
    // While the database does not answer, the end is unknown.
    while !matches!(has_ended(metadata).await, Ok(true)) {
        sleep(INTERVAL).await;
    }
}

/// Refuses all requests of a listener. Ends only if the listener fails.
async fn refuse(listener: StdListener, is_admin: bool) {
    let listener = listener.set_nonblocking(true).and_then(|()| TcpListener::from_std(listener));
    let listener = match listener {
        Ok(listener) => listener,
        Err(error) => return tracing::warn!(%error, "requests cannot be refused while the server waits"),
    };
    loop {
        match listener.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(timeout(REQUEST_TIME_MAX, reply(stream, is_admin)))),
            Err(_) => sleep(INTERVAL).await,
        }
    }
}

/// Reads the head of a request, replies, and reads the rest, so that the client gets the reply.
async fn reply(mut stream: TcpStream, is_admin: bool) {
    let mut head = Vec::new();
    while !head.windows(4).any(|end| end == b"\r\n\r\n") && head.len() < REQUEST_BYTES_MAX {
        if !matches!(stream.read_buf(&mut head).await, Ok(1..)) {
            return;
        }
    }
    if stream.write_all(response(&head, is_admin).as_bytes()).await.is_err()
        || stream.shutdown().await.is_err()
    {
        return;
    }
    let mut rest = vec![0; 16 << 10];
    while matches!(stream.read(&mut rest).await, Ok(1..)) {}
}

fn response(head: &[u8], is_admin: bool) -> String {
    let is_live = is_admin && head.split(|byte| *byte == b' ').nth(1) == Some(b"/health/live");
    let (status, kind, body) = match (is_live, is_admin) {
        (true, _) => ("200 OK", "application/json", r#"{"status":"live"}"#.to_owned()),
        (_, true) => {
            let body = format!(
                r#"{{"status":"not ready","code":"ServiceUnavailable","message":"{REASON}","reason":"{REASON}"}}"#
            );
            ("503 Service Unavailable", "application/json", body)
        }
        _ => {
            let body = format!("<Error><Code>ServiceUnavailable</Code><Message>{REASON}</Message></Error>");
            ("503 Service Unavailable", "application/xml", body)
        }
    };
    let length = body.len();
    let body = if head.starts_with(b"HEAD ") { String::new() } else { body };
    format!(
        "HTTP/1.1 {status}\r\ncontent-type: {kind}\r\ncontent-length: {length}\r\nretry-after: 1\r\nconnection: close\r\n\r\n{body}"
    )
}

#[cfg(test)]
#[path = "waiting_tests.rs"]
mod tests;
