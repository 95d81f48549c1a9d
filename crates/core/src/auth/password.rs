//! Hashes of passwords: Argon2id (RFC 9106) with the parameters that OWASP recommends
//! (<https://cheatsheetseries.owasp.org/cheatsheets/Password_Storage_Cheat_Sheet.html#argon2id>).
//!
//! One computation takes 19 MiB of memory and about 20 ms.

use argon2::Algorithm;
use argon2::Argon2;
use argon2::Params;
use argon2::Version;
use argon2::password_hash::PasswordHasher as _;
use argon2::password_hash::PasswordVerifier as _;

use super::Secret;
use crate::sys::entropy::Entropy;

/// Memory of one computation in KiB.
const MEMORY_KIB: u32 = 19 << 10;
/// Passes over the memory.
const PASSES: u32 = 2;

/// Hash that no password has. It costs as much time as every other.
const NO_PASSWORD: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// Returns the hash of a password in PHC format, with a random salt. `None` if the password is longer than 4 GiB.
pub fn hash_password(password: &Secret, entropy: &dyn Entropy) -> Option<String> {
    let mut salt = [0; 16];
    entropy.fill(&mut salt);
    let params = Params::new(MEMORY_KIB, PASSES, 1, None).ok()?;
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let hash = argon2.hash_password_with_salt(password.expose().as_bytes(), &salt);
    Some(hash.ok()?.to_string())
}

/// Returns whether a password has this hash. Without a hash, this takes the same time and returns `false`.
pub fn verify_password(password: &Secret, hash: Option<&str>) -> bool {
    let hash = hash.unwrap_or(NO_PASSWORD);
    Argon2::default().verify_password(password.expose().as_bytes(), hash).is_ok()
}

/// Memory and passes for the key of a backup. A backup can be attacked offline, and its key is derived seldom.
const KEY_MEMORY_KIB: u32 = 64 << 10;
const KEY_PASSES: u32 = 3;

/// Derives a key from a passphrase. Returns `None` if the salt is too short.
pub fn key_of_passphrase(passphrase: &Secret, salt: &[u8]) -> Option<zeroize::Zeroizing<[u8; 32]>> {
    let params = Params::new(KEY_MEMORY_KIB, KEY_PASSES, 1, None).ok()?;
    let mut key = zeroize::Zeroizing::new([0; 32]);
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    argon2.hash_password_into(passphrase.expose().as_bytes(), salt, &mut *key).ok().map(|()| key)
}

#[cfg(test)]
#[path = "password_tests.rs"]
mod tests;
