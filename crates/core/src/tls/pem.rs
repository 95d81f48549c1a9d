//! PEM files as people save them: with a byte order mark, other line ends, indentation, or text around the sections.

use std::io;
use std::path::Path;
use std::path::PathBuf;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem;
use rustls::pki_types::pem::PemObject;
use zeroize::Zeroizing;

use super::Error;
use crate::sys::disk::read_text_file;

/// Marks of an encrypted key, in the current format and in the old one of OpenSSL.
const ENCRYPTED: [&str; 2] = ["BEGIN ENCRYPTED PRIVATE KEY", "Proc-Type: 4,ENCRYPTED"];

/// Text of a PEM file, which can contain a key.
pub(super) struct PemFile {
    pub path: PathBuf,
    pub text: Zeroizing<String>,
}

impl PemFile {
    pub(super) fn read(path: &Path) -> Result<Self, Error> {
        let text = read_text_file(path).map(Zeroizing::new).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => Error::NotPem(path.to_owned()),
            _ => Error::Read { path: path.to_owned(), error },
        })?;
        let mut lines = Zeroizing::new(String::with_capacity(text.len() + 1));
        for line in text.lines() {
            lines.push_str(line.trim());
            lines.push('\n');
        }
        Ok(Self { path: path.to_owned(), text: lines })
    }

    /// Returns all certificates in the order of the file; at least one.
    pub(super) fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, Error> {
        let certificates: Vec<_> = self.sections()?;
        match certificates.is_empty() {
            true => Err(Error::NoCertificate(self.path.clone())),
            false => Ok(certificates),
        }
    }

    /// Returns the first private key.
    pub(super) fn key(&self) -> Result<PrivateKeyDer<'static>, Error> {
        if ENCRYPTED.iter().any(|mark| self.text.contains(mark)) {
            return Err(Error::EncryptedKey(self.path.clone()));
        }
        self.sections()?.into_iter().next().ok_or_else(|| Error::NoKey(self.path.clone()))
    }

    /// Returns all sections of one kind.
    pub(super) fn sections<T: PemObject>(&self) -> Result<Vec<T>, Error> {
        T::pem_slice_iter(self.text.as_bytes()).collect::<Result<_, pem::Error>>().map_err(|error| {
            let reason = match error {
                pem::Error::MissingSectionEnd { .. } => "its end is missing".to_owned(),
                // Other messages can contain lines of the file, and so a part of a key.
                pem::Error::IllegalSectionStart { .. } => "a -----BEGIN line is not complete".to_owned(),
                _ => "a section is not valid Base64".to_owned(),
            };
            Error::Damaged { path: self.path.clone(), reason }
        })
    }
}
