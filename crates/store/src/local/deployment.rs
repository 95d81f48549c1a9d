//! Makes sure that a start joins only metadata and volumes that belong together.

use crate::local::membership::DiscoveredVolumes;
use crate::meta::MetadataStore;
use crate::resources::Error;

/// Checks that metadata and volumes belong to the same deployment, and binds new metadata to it. New metadata
/// is refused if the volumes contain blobs, because the sweep would treat every blob as an orphan.
pub(crate) fn check_deployment(meta: &MetadataStore, discovered: &DiscoveredVolumes) -> Result<(), Error> {
    let deployment = discovered.roster.deployment;
    if discovered.present.is_empty() {
        return Err(Error::unavailable("there is no volume"));
    }
    if discovered.present.iter().any(|volume| volume.deployment() != deployment) {
        return Err(Error::unavailable("the volumes belong to different deployments"));
    }
    match meta.deployment()? {
        Some(bound) if bound == deployment => Ok(()),
        Some(_) => Err(Error::unavailable("metadata and volumes belong to different deployments")),
        None => {
            for volume in &discovered.present {
                let blobs = volume.list(None, 1).map_err(|error| Error::unavailable(error.to_string()))?;
                if !blobs.is_empty() {
                    return Err(Error::unavailable(
                        "the metadata is empty but the volumes contain blobs: was the metadata lost?",
                    ));
                }
            }
            meta.bind(deployment).map_err(|error| Error::unavailable(error.to_string()))
        }
    }
}
