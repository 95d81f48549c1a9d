//! The released items of `base`.

pub use holdall_core::base::{
    AccountId, BlobId, BucketId, Caller, DeploymentId, Identity, Lineage, MAIN_CANONICAL_ID, Md5Digest,
    Network, ParseAccountIdError, ParseIdError, ParseNetworkError, Principal, RequestId, Session,
    Sha256Digest, SignIn, SignInMethod, SignatureInfo, Timestamp, UploadId, Version2Requests, VersionId,
    VolumeId, decode_text, without_byte_order_mark,
};
