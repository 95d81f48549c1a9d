//! Endpoints that `holdall import` needs: the space on the volumes, and the source of each imported bucket.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use serde::Deserialize;
use serde::Serialize;

use super::body;
use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use super::handler::json;
use super::identity::percent_decode;
use super::protection::PoolReport;
use crate::store::VolumeClass;
use crate::store::VolumeRole;
use crate::store::VolumeState;
use crate::store::VolumeStatus;

/// Maximum length of the name of a source. It is enough for a URL with the longest host name.
const SOURCE_BYTES_MAX: usize = 300;

/// Maximum length of the names of all imported settings of a bucket. An import has six short ones.
const SETTINGS_BYTES_MAX: usize = 300;

/// The volumes that take new data. Shared mode has none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WritableVolumes {
    pub volumes: Vec<VolumeSpace>,
    /// The pool for the storage class STANDARD. Servers of earlier releases do not send it.
    #[serde(default)]
    pub pool: Option<PoolReport>,
}

/// Space on the file system of a volume.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeSpace {
    pub path: String,
    /// `MAJOR:MINOR`. Volumes with the same device share their space.
    pub device: Option<String>,
    pub capacity_bytes: u64,
    pub available_bytes: u64,
    /// `true` if the volume has a replica of the metadata.
    pub has_metadata: bool,
    /// `true` if the volume takes no part files of the storage class STANDARD, because of its role or its class.
    #[serde(default)]
    pub is_outside_pool: bool,
}

/// The server from which a bucket was imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BucketSource {
    pub source: Option<String>,
    /// Names of the imported settings. A request without them leaves them as they are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<Vec<String>>,
}

/// Handles a request to one of these endpoints.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    if request.operation == Operation::GetSpace {
        return Ok(json(StatusCode::OK, &space(request)));
    }
    let (service, bucket) = (request.state.backend.identities()?, percent_decode(request.parameter)?);
    if request.operation == Operation::SetImportSource {
        let BucketSource { source, settings } = body::parse(&request.body)?;
        if source.as_ref().is_some_and(|source| source.len() > SOURCE_BYTES_MAX) {
            return Err(AdminError::invalid(format!(
                "source must not have more than {SOURCE_BYTES_MAX} bytes"
            )));
        }
        if settings.as_ref().is_some_and(|names| names.join(",").len() > SETTINGS_BYTES_MAX) {
            return Err(AdminError::invalid(format!(
                "settings must not have more than {SETTINGS_BYTES_MAX} bytes"
            )));
        }
        service.set_import_source(&bucket, source.as_deref(), settings).await?;
    }
    let settings = Some(service.imported_settings(&bucket).await?).filter(|names| !names.is_empty());
    Ok(json(StatusCode::OK, &BucketSource { source: service.import_source(&bucket).await?, settings }))
}

fn space(request: &AdminRequest<'_>) -> WritableVolumes {
    let Some(store) = request.state.store.upgrade() else { return WritableVolumes::default() };
    let pool = request.state.backend.identities().ok().and_then(|service| service.standard_pool());
    let is_on_hdd = pool.as_ref().and_then(|pool| pool.class).map(|class| class == VolumeClass::Hdd);
    let space = |volume: VolumeStatus| {
        let label = store.volumes().label(volume.id);
        let has_other_class =
            is_on_hdd.is_some_and(|is_on_hdd| is_on_hdd != (label.class == Some(VolumeClass::Hdd)));
        Some(VolumeSpace {
            path: volume.path.display().to_string(),
            device: store.volumes().device(volume.id),
            capacity_bytes: volume.capacity_bytes,
            available_bytes: volume.available_bytes?,
            has_metadata: volume.metadata.is_some(),
            is_outside_pool: label.role == VolumeRole::Metadata || has_other_class,
        })
    };
    let takes_data = |volume: &VolumeStatus| volume.state == VolumeState::Active && volume.health.is_usable();
    WritableVolumes {
        volumes: store.volumes().list().into_iter().filter(takes_data).filter_map(space).collect(),
        pool: pool.map(PoolReport::from),
    }
}
