//! Basic value types: identifiers, identities, IP networks, timestamps and text.
//!
//! All modules can use them, and they depend on no other module. Callers create random identifiers from bytes
//! of `sys::entropy`.

pub mod erasure;
mod id;
mod identity;
mod lineage;
mod network;
mod printable;
mod redundancy;
mod signed_by;
mod text;
mod time;
mod version;

pub use id::BlobId;
pub use id::BucketId;
pub use id::DeploymentId;
pub use id::ParseIdError;
pub use id::RequestId;
pub use id::UploadId;
pub use id::VolumeId;
pub use identity::AccountId;
pub use identity::Caller;
pub use identity::Identity;
pub use identity::MAIN_CANONICAL_ID;
pub use identity::ParseAccountIdError;
pub use identity::Principal;
pub use identity::Session;
pub use identity::SignIn;
pub use identity::SignInMethod;
pub use lineage::CredentialSource;
pub use lineage::EntityKind;
pub use lineage::Lineage;
pub use network::Network;
pub use network::ParseNetworkError;
pub(crate) use network::is_public_address;
pub use network::subscriber_address;
pub use printable::Escaping;
pub use printable::printable;
pub use redundancy::ErasureCode;
pub use redundancy::VolumeClass;
pub use redundancy::VolumeLabel;
pub use redundancy::VolumeRole;
pub use signed_by::SignatureInfo;
pub use signed_by::Version2Requests;
pub use text::ascii_fields;
pub use text::decode_text;
pub use text::split_at_ascii;
pub use text::without_byte_order_mark;
pub use time::Timestamp;
pub use version::VersionId;

/// Format of the data that this release writes (`docs/internals/format.md`). Volumes, databases, backups and the messages to a standby
/// carry this number, and every release refuses a higher one than its own.
pub const DATA_FORMAT: u16 = 14;

/// An MD5 digest. It is the ETag of an object that was uploaded at once (RFC 1321).
pub type Md5Digest = [u8; 16];
/// A SHA-256 digest (FIPS 180-4).
pub type Sha256Digest = [u8; 32];
