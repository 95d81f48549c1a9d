//! The id of a running MinIO, and the space on its disks. Holdall answers the same request with the ids of its volumes.

use serde::Deserialize;

use super::s3_source::S3Source;
use super::s3_source::ServerKind;
use super::server::Request;
use super::server::RequestError;
use super::server::Server;
use super::server::retry;

/// Path of the document behind `mc admin info`.
const INFO: &str = "minio/admin/v3/info";

/// A deployment of MinIO.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct MinioDeployment {
    /// Id, which stays the same at another address.
    #[serde(rename = "deploymentID")]
    pub(crate) id: String,
    servers: Vec<MinioNode>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct MinioNode {
    drives: Vec<MinioDrive>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct MinioDrive {
    uuid: Option<String>,
    major: u32,
    minor: u32,
    totalspace: u64,
    availspace: u64,
}

/// The free space that two programs see on one disk differs by less than this part of it: one twentieth.
const DIFFERENCE_DIVISOR: u64 = 20;

impl MinioDeployment {
    /// Returns whether MinIO uses the file system with this device number and this free space. The number alone is not enough, because
    /// disks of other machines can have the same.
    pub(crate) fn uses(&self, device: &str, available_bytes: u64) -> bool {
        self.servers.iter().flat_map(|server| &server.drives).any(|drive| {
            format!("{}:{}", drive.major, drive.minor) == device
                && drive.availspace.abs_diff(available_bytes) <= drive.totalspace / DIFFERENCE_DIVISOR
        })
    }
}

impl S3Source {
    /// Returns the deployment, if this is a MinIO and the key may see it.
    ///
    /// # Errors
    /// The server cannot be reached, or its answer cannot be read.
    pub(crate) async fn deployment(&self) -> Result<Option<MinioDeployment>, RequestError> {
        if self.kind() != ServerKind::Minio {
            return Ok(None);
        }
        match retry(async || self.server.read(Request::new("GET", "", INFO)).await).await {
            Err(error) if error.has_status(403) => Ok(None),
            result => serde_json::from_slice(&result?).map_err(|error| RequestError::Disk(error.to_string())),
        }
    }
}

impl Server {
    /// Returns the ids of the volumes of a Holdall, which has none in shared mode. Returns `None` if it does not show them.
    pub(crate) async fn volume_ids(&self) -> Option<Vec<String>> {
        let info = retry(async || self.read(Request::new("GET", "", INFO)).await).await.ok()?;
        let deployment: MinioDeployment = serde_json::from_slice(&info).ok()?;
        deployment.servers.into_iter().flat_map(|server| server.drives).map(|drive| drive.uuid).collect()
    }
}
