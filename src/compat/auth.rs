//! The released items of `auth`.

pub use holdall_core::auth::{
    AuthError, AuthenticatedForm, AuthenticatedRequest, AwsChunked, ChunkSigner, Claims, CredentialError,
    CredentialProvider, DecryptError, FormFields, IdToken, IdTokenError, Identity, KeySet,
    PayloadVerification, RequestHead, ResolvedCredentials, Secret, SessionSource, SessionToken, Settings,
    SignatureMismatch, UnverifiedCredentials, Verifier, decrypt_document, decrypt_segments, encrypt_document,
    hash_password, verify_password,
};
#[doc(hidden)]
pub use holdall_core::crypto::{
    BodyKey, DataKey, MasterKey, Sealing, Tampered, UnsealError, Window, opened_bytes, sealed_bytes, windows,
};

pub mod azure {
    pub use holdall_core::auth::azure::{AzureAccount, AzureRequest};
}

pub mod sign {
    pub use holdall_core::auth::sign::{
        Credentials, SignedHead, SignedPayload, encoded, presign, sign_for, sign_head,
    };
}
