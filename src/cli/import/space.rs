//! Prints how much space an import needs and how much there is, and refuses what does not fit.

use std::net::IpAddr;

use anyhow::bail;

use crate::cli::human;
use crate::cli::remote::AdminClient;
use crate::cli::terminal::say;
use crate::import::minio_deployment::MinioDeployment;
use crate::import::space::Shortage;
use crate::import::space::SpaceNeed;
use crate::import::space::StoredForm;
use holdall_core::client::Uri;
use holdall_front::api::admin::import::VolumeSpace;
use holdall_front::api::admin::import::WritableVolumes;
use holdall_front::api::admin::protection::PoolReport;
use holdall_front::api::admin::wire::Redundancy;

/// Advice for the operator if the space is not enough.
const ADVICE: &str = "Nothing was copied. Add volumes, use a parity or fewer copies, or move one bucket after the other (docs/guides/import.md). \
                      --ignore-space begins anyway";

/// Prints the estimate.
///
/// # Errors
/// The import does not fit, or would fill a disk of the old server.
pub(super) fn check(
    admin: &mut AdminClient,
    need: SpaceNeed,
    source: &str,
    endpoint: &str,
    deployment: Option<&MinioDeployment>,
) -> anyhow::Result<()> {
    let (volumes, pool) = match read(admin) {
        Ok(read) => read,
        Err(reason) => {
            say!(
                "Space: needs {} for each copy. The free space is unknown: {reason}",
                human::size(need.bytes())
            );
            return Ok(());
        }
    };
    let is_shared = |volume: &VolumeSpace| match deployment {
        Some(minio) => {
            volume.device.as_ref().is_some_and(|device| minio.uses(device, volume.available_bytes))
        }
        None => is_same_machine(source, endpoint),
    };
    let estimate_with = |data_shards: u8| {
        let form = StoredForm { data_shards: data_shards.into(), parity: pool.parity.into() };
        need.estimate(&volumes, form, is_shared)
    };
    let estimate = estimate_with(pool.data_shards);
    let (needed, free) = (human::size(estimate.needed), human::size(estimate.free));
    let beside = match (estimate.is_shared, deployment) {
        (false, _) => "",
        (true, Some(_)) => " The source uses the same disks, so a reserve for it is not counted.",
        (true, None) => " The source may use the same disks, so a reserve for it is not counted.",
    };
    say!("Space: needs {needed} with {}, and {free} are free.{beside}", pool.scheme());
    if let Some(class) = &pool.class {
        say!("All objects are counted on the {class} volumes, which take the storage class STANDARD.");
    }
    let with_parity = pool.with_parity.map(|gain| estimate_with(gain.data_shards));
    if let Some(coded) = with_parity.filter(|coded| coded.needed < estimate.needed) {
        let fits = if estimate.shortage.is_some() && coded.shortage.is_none() { ", and fit" } else { "" };
        let (parity, needed) = (pool.parity, human::size(coded.needed));
        say!(
            "With --parity {parity} on the server, it would need {needed}{fits} (docs/guides/erasure-coding.md)."
        );
    }
    match estimate.shortage {
        None => Ok(()),
        Some(Shortage::Volumes) if estimate.needed <= estimate.free => {
            bail!(
                "the space is not enough: each copy or shard needs a volume of its own, and too few have room. {ADVICE}"
            )
        }
        Some(Shortage::Volumes) => bail!("the space is not enough. {ADVICE}"),
        Some(Shortage::OldServer(path)) => {
            bail!("the import would fill the disk of {path}, and the old server needs space there. {ADVICE}")
        }
    }
}

/// Returns the volumes and the pool that takes the objects.
fn read(admin: &mut AdminClient) -> anyhow::Result<(Vec<VolumeSpace>, PoolReport)> {
    let WritableVolumes { volumes, pool } = admin.get("/admin/v1/space")?;
    if volumes.is_empty() {
        bail!(
            "this server has no volumes that take data. In shared mode, look at its part store and its database."
        );
    }
    if let Some(pool) = pool {
        return Ok((volumes, pool));
    }
    // Servers of earlier releases have only copies.
    let copies = admin.get::<Redundancy>("/admin/v1/redundancy")?.replicas;
    let parity = u8::try_from(copies.saturating_sub(1)).unwrap_or(u8::MAX);
    Ok((volumes, PoolReport { data_shards: 1, parity, ..PoolReport::default() }))
}

/// Returns whether two URLs name one machine. Folders do not, because no server writes to them.
fn is_same_machine(source: &str, target: &str) -> bool {
    let host = |url: &str| {
        let uri = url.parse::<Uri>().ok().filter(|uri| uri.scheme().is_some())?;
        let host = uri.host()?.trim_matches(['[', ']']);
        let is_loopback = host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
        Some(if is_loopback { "localhost".to_owned() } else { host.to_ascii_lowercase() })
    };
    host(source).is_some_and(|source| Some(source) == host(target))
}
