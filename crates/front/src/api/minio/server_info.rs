//! `mc admin info`: the server, its volumes, and the size of its contents.
//!
//! `mc` shows `EC:` with the number of drives that can fail. Here it is the smaller one of the numbers for data and for metadata.

use serde_json::Value;
use serde_json::json;

use super::call::Answer;
use super::call::Call;
use crate::http::reply::Reply;
use crate::store::VolumeHealth;
use crate::store::VolumeStatus;

pub(super) async fn info(call: &Call<'_>) -> Answer {
    call.authorize("admin:ServerInfo", None)?;
    let info = call.service.server_info().await?;
    let host = call.request.bytes("host").map(String::from_utf8_lossy).unwrap_or_default();
    let voters =
        info.volumes.iter().filter(|volume| volume.metadata.as_ref().is_some_and(|replica| replica.voter));
    let tolerated = info.copies.saturating_sub(1).min(voters.count().saturating_sub(1) / 2);
    let online = info.volumes.iter().filter(|volume| state(volume) == OK).count();
    let sizes: Vec<u64> = info.volumes.iter().map(|volume| volume.capacity_bytes).collect();
    let usable = call.service.pools().iter().map(|pool| pool.usable_bytes).sum();
    let indexes = first_index(&sizes[..sizes.len() - tolerated], usable)..;
    let drives: Vec<Value> = indexes.zip(&info.volumes).map(|(index, volume)| drive(index, volume)).collect();
    let uptime = call.service.clock().now().since(call.started).as_secs();
    Ok(Reply::json(&json!({
        "mode": "online",
        "region": call.service.region(),
        "buckets": { "count": info.buckets },
        "objects": { "count": info.objects },
        "usage": { "size": info.bytes },
        "backend": {
            "backendType": "Erasure",
            "onlineDisks": online,
            "offlineDisks": info.volumes.len() - online,
            "standardSCParity": tolerated,
            "rrSCParity": tolerated,
            "totalSets": [1],
            "totalDrivesPerSet": [info.volumes.len()],
        },
        "servers": [{
            "state": "online",
            "endpoint": host,
            "scheme": if call.context.is_secure { "https" } else { "http" },
            "uptime": uptime,
            "version": concat!("Holdall ", env!("CARGO_PKG_VERSION")),
            "network": { host.as_ref(): "online" },
            "drives": drives,
            "poolNumber": 1,
            "poolNumbers": [1],
        }],
    })))
}

/// Returns the index for the first drive. `mc` shows the sum of the drives with an index below `sizes.len()` as the usable
/// space, so a higher first index leaves out the last ones. The result brings that sum as near to `usable` as whole drives allow.
fn first_index(sizes: &[u64], usable: u64) -> usize {
    let error = |skipped: &usize| sizes[..sizes.len() - skipped].iter().sum::<u64>().abs_diff(usable);
    (0..sizes.len()).min_by_key(error).unwrap_or(0)
}

/// State of a drive that works.
pub(super) const OK: &str = "ok";

pub(super) fn state(volume: &VolumeStatus) -> &'static str {
    match volume.health {
        VolumeHealth::Healthy | VolumeHealth::Suspect => OK,
        VolumeHealth::ReadOnly | VolumeHealth::Failed | VolumeHealth::Probing => "faulty",
        VolumeHealth::Absent => "offline",
    }
}

fn drive(index: usize, volume: &VolumeStatus) -> Value {
    let available = volume.available_bytes.unwrap_or_default();
    json!({
        "endpoint": volume.path,
        "path": volume.path,
        "state": state(volume),
        "uuid": volume.id.to_string(),
        "totalspace": volume.capacity_bytes,
        "usedspace": volume.capacity_bytes.saturating_sub(available),
        "availspace": available,
        "local": true,
        "pool_index": 0,
        "set_index": 0,
        "disk_index": index,
    })
}

#[cfg(test)]
#[path = "server_info_tests.rs"]
mod tests;
