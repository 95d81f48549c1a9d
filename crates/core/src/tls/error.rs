//! Errors of certificate and key files, with advice for the operator.

use std::io;
use std::path::PathBuf;

/// Reason why a file cannot be used for TLS.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file cannot be read.
    #[error("{} cannot be read: {error}", path.display())]
    Read {
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        error: io::Error,
    },
    /// The file contains something else than text.
    #[error(
        "{} is not a PEM file, which is text with the line -----BEGIN CERTIFICATE-----; convert it with openssl x509 -inform der, \
         or with openssl pkcs12 for a .p12 or .pfx file",
        .0.display()
    )]
    NotPem(PathBuf),
    /// A part of the file is damaged.
    #[error("{} is damaged: {reason}", path.display())]
    Damaged {
        /// Path of the file.
        path: PathBuf,
        /// Reason.
        reason: String,
    },
    /// The file has no certificate.
    #[error("{} contains no certificate (-----BEGIN CERTIFICATE-----)", .0.display())]
    NoCertificate(PathBuf),
    /// The file has no private key.
    #[error("{} contains no private key (-----BEGIN PRIVATE KEY-----)", .0.display())]
    NoKey(PathBuf),
    /// The private key needs a password.
    #[error(
        "the private key in {} is encrypted with a password; decrypt it with openssl pkey -in FILE -out NEW_FILE, and let only \
         the user of the server read the new file",
        .0.display()
    )]
    EncryptedKey(PathBuf),
    /// Certificate and key are from different pairs.
    #[error("the private key in {} does not belong to any certificate in {}", key.display(), certificate.display())]
    OtherKey {
        /// Path of the key.
        key: PathBuf,
        /// Path of the certificate.
        certificate: PathBuf,
    },
    /// TLS cannot be set up with these files.
    #[error("TLS cannot be set up: {0}")]
    Setup(String),
}

impl From<rustls::Error> for Error {
    fn from(error: rustls::Error) -> Self {
        Self::Setup(error.to_string())
    }
}
