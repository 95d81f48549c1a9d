//! Versioning state of a bucket (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/Versioning.html>).

/// Versioning state of a bucket. Once it has changed, it never becomes `Never` again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Versioning {
    /// Versioning was never enabled. Objects that are overwritten or deleted are lost.
    #[default]
    Never,
    /// Every write creates a new version.
    Enabled,
    /// Every write replaces the null version. Other versions are kept.
    Suspended,
}

impl Versioning {
    /// Returns `Status` of `VersioningConfiguration`; `None` if versioning was never enabled.
    pub const fn status(self) -> Option<&'static str> {
        match self {
            Self::Never => None,
            Self::Enabled => Some("Enabled"),
            Self::Suspended => Some("Suspended"),
        }
    }
}
