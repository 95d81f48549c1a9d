//! The identity file: the id of a volume and of its deployment.

use std::path::Path;

use crate::base::DATA_FORMAT;
use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::base::VolumeId;
use crate::sys::disk::Disk;
use crate::sys::disk::is_pool_marker;
use crate::sys::disk::read_file;
use crate::sys::disk::replace_file;

use super::Error;
use super::VolumeErrorKind;

/// Name of the file in the root directory of the volume.
pub(super) const NAME: &str = "holdall-volume.json";

/// Identity of a volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VolumeIdentity {
    /// Id of the volume.
    pub volume_id: VolumeId,
    /// Id of the deployment that the volume belongs to.
    pub deployment_id: DeploymentId,
    /// Time when the volume was formatted.
    pub created: Timestamp,
}

/// Contents of the file, as JSON.
#[derive(serde::Serialize, serde::Deserialize)]
struct Document {
    format: u16,
    volume_id: String,
    deployment_id: String,
    created_ms: u64,
}

/// Returns whether file systems, desktops or tools put this name into directories that are otherwise empty.
pub fn is_incidental(name: &str) -> bool {
    let known = [
        "lost+found",
        ".gitkeep",
        ".keep",
        ".DS_Store",
        ".fseventsd",
        ".Spotlight-V100",
        ".Trashes",
        "@eaDir",
        "#recycle",
        "#snapshot",
        "@Recycle",
        ".@__thumb",
        ".snapshot",
        ".snapshots",
        ".zfs",
        "@Recently-Snapshot",
        "@tmp",
        "aquota.user",
        "aquota.group",
        ".recycle",
        ".AppleDouble",
        ".TemporaryItems",
        "._.DS_Store",
        ".windows",
        "Thumbs.db",
        "desktop.ini",
        "$RECYCLE.BIN",
        "System Volume Information",
    ];
    known.contains(&name) || name.starts_with(".Trash-")
}

/// Returns whether a name in the root of a directory does not belong to Holdall. Such a directory must not
/// become a volume.
pub fn is_foreign(name: &str) -> bool {
    let ours = [
        "blobs",
        "meta",
        "quarantine",
        "probe",
        "credentials.toml",
        "credentials.new",
        "master-key.hex",
        "master-key.new",
        "holdall-volume.new",
        super::roster::NAME,
        super::roster::SPARE_NAME,
        super::roster::NEW_NAME,
        "lock",
    ];
    !ours.contains(&name) && !is_incidental(name) && !is_pool_marker(name)
}

impl VolumeIdentity {
    pub(super) fn write(&self, disk: &dyn Disk, root: &Path) -> Result<(), Error> {
        let document = Document {
            format: DATA_FORMAT,
            volume_id: self.volume_id.to_string(),
            deployment_id: self.deployment_id.to_string(),
            created_ms: self.created.as_millis(),
        };
        let path = root.join(NAME);
        let text = serde_json::to_string_pretty(&document).map_err(|_| {
            Error::new("write", &path, VolumeErrorKind::Corrupt("the identity cannot be written as JSON"))
        })?;
        replace_file(disk, &path, text.as_bytes()).map_err(|error| Error::io("write", &path, error))
    }

    /// Reads the identity of the volume at `root`. Fails with [`VolumeErrorKind::Missing`] if there is none.
    pub fn read(disk: &dyn Disk, root: &Path) -> Result<Self, Error> {
        Self::read_with_format(disk, root).map(|(identity, _)| identity)
    }

    /// Records the format of this release on the volume at `root`, so that earlier releases refuse it. The caller must have
    /// locked the volume.
    #[doc(hidden)]
    pub fn raise_format(disk: &dyn Disk, root: &Path) -> Result<(), Error> {
        match Self::read_with_format(disk, root)? {
            (_, DATA_FORMAT) => Ok(()),
            (identity, _) => identity.write(disk, root),
        }
    }

    /// Returns whether `root` is a volume that [`Self::raise_format`] would change.
    #[doc(hidden)]
    pub fn has_earlier_format(disk: &dyn Disk, root: &Path) -> bool {
        Self::read_with_format(disk, root).is_ok_and(|(_, format)| format < DATA_FORMAT)
    }

    fn read_with_format(disk: &dyn Disk, root: &Path) -> Result<(Self, u16), Error> {
        let path = root.join(NAME);
        let bytes = read_file(disk, &path).map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => Error::new("open", root, VolumeErrorKind::Missing),
            _ => Error::io("read", &path, error),
        })?;
        let corrupt =
            || Error::new("read", &path, VolumeErrorKind::Corrupt("the identity file is not readable"));
        let document: Document = serde_json::from_slice(&bytes).map_err(|_| corrupt())?;
        if document.format > DATA_FORMAT {
            return Err(Error::new("read", &path, VolumeErrorKind::Newer(document.format)));
        }
        let identity = Self {
            volume_id: document.volume_id.parse().map_err(|_| corrupt())?,
            deployment_id: document.deployment_id.parse().map_err(|_| corrupt())?,
            created: Timestamp::from_millis(document.created_ms),
        };
        Ok((identity, document.format))
    }
}
