//! Computes and compares hashes of passwords on threads of its own, a few at a time: each takes 19 MiB of memory, and a key for a
//! document 64 MiB. So guesses can neither use up the memory nor the CPU time of the server.
//!
//! Each client computes one hash at a time. Strangers wait in another queue than people whom the server knows, so they cannot
//! keep those from signing in.

use std::net::IpAddr;
use std::time::Duration;

use zeroize::Zeroizing;

use super::Error;
use super::IamService;
use crate::auth::Secret;
use crate::auth::decrypt_document;
use crate::auth::encrypt_document;
use crate::auth::hash_password;
use crate::auth::verify_password;
use crate::base::subscriber_address;
use crate::s3::error_code::ErrorCode;
use crate::store::ThreadPool;
use crate::store::budget::Budget;
use crate::store::budget::BudgetLimits;
use crate::store::budget::BudgetUnits;

/// Threads that compute hashes.
const THREADS_MAX: usize = 2;

/// Limits of each of the two queues.
const QUEUE: BudgetLimits = BudgetLimits {
    total: 2,
    share: 1,
    requests: 64,
    wait: Duration::from_secs(10),
    refusal: "The server checks two passwords at a time, and too many are waiting. Try again.",
};

/// Purpose of the hashes, for the master key.
const PURPOSE: &str = "password";

/// Threads that compute hashes of passwords, and keys from them.
pub(super) struct PasswordHasher {
    threads: ThreadPool,
    strangers: Budget,
    known: Budget,
}

/// The turn of a client to compute hashes.
pub(super) struct HashTurn<'a> {
    threads: &'a ThreadPool,
    _units: BudgetUnits,
}

impl PasswordHasher {
    pub(super) fn new() -> Self {
        Self {
            threads: ThreadPool::new("password", THREADS_MAX),
            strangers: Budget::new(QUEUE),
            known: Budget::new(QUEUE),
        }
    }

    /// Waits for the turn of a client that has proved nothing.
    pub(super) async fn turn_of_stranger(&self, address: Option<IpAddr>) -> Result<HashTurn<'_>, Error> {
        let units = self.strangers.reserve(&subscriber_address(address).to_string(), 1).await?;
        Ok(HashTurn { threads: &self.threads, _units: units })
    }

    /// Waits for the turn of an authenticated caller, of an invitation, or of a person who has signed in from the same address before.
    pub(super) async fn turn_of(&self, holder: &str) -> Result<HashTurn<'_>, Error> {
        Ok(HashTurn { threads: &self.threads, _units: self.known.reserve(holder, 1).await? })
    }
}

impl HashTurn<'_> {
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Error> {
        Ok(self.threads.run(work).await?)
    }
}

impl IamService {
    /// Waits for the turn of the caller with this secret key.
    async fn turn_of_secret(&self, secret: &Secret) -> Result<HashTurn<'_>, Error> {
        self.passwords.turn_of(&self.root.master_key.fingerprint(secret.expose()).to_string()).await
    }

    /// Encrypts a document for the caller with this secret key ([`encrypt_document`]).
    ///
    /// # Errors
    /// Too many requests compute keys.
    pub async fn encrypt_document(&self, secret: &Secret, document: Vec<u8>) -> Result<Vec<u8>, Error> {
        let turn = self.turn_of_secret(secret).await?;
        let (secret, entropy) = (secret.clone(), std::sync::Arc::clone(&self.entropy));
        let encrypted = turn.run(move || encrypt_document(&secret, &document, entropy.as_ref())).await?;
        encrypted.ok_or_else(|| Error::new(ErrorCode::InternalError))
    }

    /// Decrypts a document of the caller with this secret key.
    ///
    /// # Errors
    /// The document has another format or another password, or too many requests compute keys.
    pub async fn decrypt_document(
        &self,
        secret: &Secret,
        document: Vec<u8>,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        let (turn, secret) = (self.turn_of_secret(secret).await?, secret.clone());
        let decrypted = turn.run(move || decrypt_document(&secret, &document)).await?;
        decrypted.map_err(|error| Error::with(ErrorCode::InvalidRequest, error.to_string()))
    }

    /// Returns the hash of a new password, sealed for the user with this unique id.
    pub(super) async fn hash_password(
        &self,
        turn: &HashTurn<'_>,
        password: &Secret,
        user_id: &str,
    ) -> Result<Vec<u8>, Error> {
        let (password, entropy) = (password.clone(), std::sync::Arc::clone(&self.entropy));
        let hash = turn.run(move || hash_password(&password, entropy.as_ref())).await?;
        let hash = hash.ok_or_else(|| Error::new(ErrorCode::ValidationError))?;
        Ok(self.root.master_key.seal(hash.as_bytes(), &purpose(user_id), self.entropy.as_ref()))
    }

    /// Returns whether one of these sealed hashes belongs to the password. Without a hash, this takes as long as with one.
    pub(super) async fn verify_password(
        &self,
        turn: &HashTurn<'_>,
        password: &Secret,
        user_id: &str,
        hashes: &[&Vec<u8>],
    ) -> Result<bool, Error> {
        let mut opened = Vec::new();
        for sealed in hashes {
            let hash = self.root.master_key.open(sealed, &purpose(user_id)).map_err(|error| {
                tracing::error!(user_id, %error, "the hash of a password cannot be decrypted");
                Error::new(ErrorCode::InternalError)
            })?;
            opened.push(String::from_utf8_lossy(&hash).into_owned());
        }
        let password = password.clone();
        turn.run(move || match opened.is_empty() {
            true => verify_password(&password, None),
            false => opened.iter().any(|hash| verify_password(&password, Some(hash))),
        })
        .await
    }
}

pub(super) fn purpose(user_id: &str) -> String {
    format!("{PURPOSE}/{user_id}")
}
