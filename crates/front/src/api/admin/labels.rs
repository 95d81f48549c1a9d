//! Roles and classes of volumes in the admin API, as `docs/openapi.json` describes them.

use std::path::PathBuf;
use std::sync::Arc;

use serde::Deserialize;
use serde::Serialize;

use super::body;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::no_volume;
use super::server_control::membership_error;
use super::server_control::stopping;
use super::wire::Volume;
use crate::base::VolumeId;
use crate::store::LabelError;
use crate::store::Store;
use crate::store::VolumeClass;
use crate::store::VolumeLabel;
use crate::store::VolumeRole;

/// Name in requests that removes the class of a volume.
const NO_CLASS: &str = "none";

/// A volume with its label.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LabelledVolume {
    #[serde(flatten)]
    pub volume: Volume,
    /// Servers of earlier releases send no role.
    #[serde(default = "default_role")]
    pub role: String,
    #[serde(default)]
    pub class: Option<String>,
}

/// List of volumes with their labels.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LabelledVolumes {
    pub volumes: Vec<LabelledVolume>,
}

/// A volume to add. Fields without a value are not sent, because servers of earlier releases refuse them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VolumeAddition {
    pub path: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
}

/// A new role, a new class, or both, for some volumes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LabelChange {
    /// Ids of the volumes.
    pub volumes: Vec<String>,
    #[serde(default)]
    pub role: Option<String>,
    #[serde(default)]
    pub class: Option<String>,
}

fn default_role() -> String {
    VolumeRole::default().name().to_owned()
}

/// Adds its label to a volume.
pub(super) fn labelled(request: &AdminRequest<'_>, volume: Volume) -> LabelledVolume {
    let known = request.state.store.upgrade().zip(volume.id.parse::<VolumeId>().ok());
    let VolumeLabel { role, class } = known.map(|(store, id)| store.volumes().label(id)).unwrap_or_default();
    LabelledVolume { volume, role: role.name().to_owned(), class: class.map(|class| class.name().to_owned()) }
}

/// Returns all volumes with their labels.
pub(super) async fn list(request: &AdminRequest<'_>) -> Result<LabelledVolumes, AdminError> {
    let volumes = request.state.volumes().await?.into_iter();
    Ok(LabelledVolumes { volumes: volumes.map(|volume| labelled(request, volume)).collect() })
}

/// Returns `label` with the role and the class of a request, as far as it names them.
pub(super) fn changed(
    mut label: VolumeLabel,
    role: Option<&str>,
    class: Option<&str>,
) -> Result<VolumeLabel, AdminError> {
    if let Some(role) = role {
        label.role = VolumeRole::parse(role)
            .ok_or_else(|| AdminError::invalid("role must be both, data or metadata"))?;
    }
    if let Some(class) = class {
        label.class = VolumeClass::parse(class);
        if label.class.is_none() && class != NO_CLASS {
            return Err(AdminError::invalid("class must be ssd, hdd or none"));
        }
    }
    Ok(label)
}

/// Adds a volume with a label, or by force.
pub(super) async fn add(
    store: Option<Arc<Store>>,
    path: PathBuf,
    label: VolumeLabel,
    force: bool,
) -> Result<VolumeId, AdminError> {
    let store = store.ok_or_else(stopping)?;
    store.volumes().add_labelled(&path, label, force).await.map_err(membership_error)
}

/// Changes the labels of all volumes in the request, or of none.
pub(super) async fn set(request: &AdminRequest<'_>) -> Result<LabelledVolumes, AdminError> {
    let LabelChange { volumes, role, class } = body::parse(&request.body)?;
    if volumes.is_empty() || (role.is_none() && class.is_none()) {
        return Err(AdminError::invalid("name at least one volume, and a role or a class"));
    }
    let store = request.state.store.upgrade().ok_or_else(stopping)?;
    let (known, mut labels) = (store.volumes().ids(), Vec::new());
    for text in &volumes {
        let id =
            text.parse::<VolumeId>().ok().filter(|id| known.contains(id)).ok_or_else(|| no_volume(text))?;
        labels.push((id, changed(store.volumes().label(id), role.as_deref(), class.as_deref())?));
    }
    // The change runs in its own task, so that it also finishes when the client closes the connection.
    match actix_web::rt::spawn(async move { store.volumes().set_labels(labels).await }).await {
        Ok(Ok(())) => list(request).await,
        Ok(Err(LabelError::Refused(reason))) => Err(AdminError::new(AdminErrorKind::Conflict, reason)),
        Ok(Err(LabelError::Membership(error))) => Err(membership_error(error)),
        Err(_) => Err(interrupted()),
    }
}

/// Returns the error of a change whose task has ended early.
pub(super) fn interrupted() -> AdminError {
    AdminError::new(
        AdminErrorKind::Internal,
        "the change was interrupted; check its result in the list of volumes",
    )
}
