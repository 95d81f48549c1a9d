//! Keeps setup files and exports from undoing `holdall user revoke`.
//!
//! A file can have any secret that the user ever had, and the server knows only the last ones. So there are two guards:
//! - No file brings back a secret that the user had at the revocation, under any name.
//! - A file gives the user's name another secret only if its entry has the time of the last revocation.
//!
//! An export also brings back no secret that was deleted since, alone or with its user, until the operator removes `exported` from
//! its entry. Files that people write have no such field, and create whatever they declare.

use zeroize::Zeroizing;

use super::Error;
use super::IamService;
use super::password_hasher::purpose;
use super::transaction::IamTransaction;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::s3::date;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::Compromise;
use crate::store::records::Login;
use crate::store::records::User;

/// A credential in the form in which a setup file has it.
#[derive(Clone, Copy)]
pub(crate) enum FileSecret<'a> {
    Key { id: &'a str, secret: &'a Secret },
    PasswordHash(&'a str),
}

impl FileSecret<'_> {
    fn text(self) -> Zeroizing<String> {
        Zeroizing::new(match self {
            Self::Key { id, secret } => format!("{id}\n{}", secret.expose()),
            Self::PasswordHash(hash) => hash.to_owned(),
        })
    }

    fn row(self, service: &IamService) -> RowKey {
        identity_keys::compromised_secret(service.root.master_key.fingerprint(&self.text()))
    }
}

/// Records that an intruder may know the secrets of a user. A secret that cannot be decrypted does not stop the revocation.
pub(super) async fn record(
    transaction: &mut IamTransaction<'_>,
    user: &User,
    login: &Login,
    key_ids: &[String],
) -> Result<(), Error> {
    let (service, compromise) = (transaction.call.service, outdate_files(transaction, &user.name).await?);
    for id in key_ids {
        if let Some(key) = transaction.read(identity_keys::access_key(id)).await? {
            record_key(transaction, id, &key);
        }
    }
    let sealed = login.password.iter().flat_map(|password| password.previous.iter().chain([&password.hash]));
    for hash in sealed.filter_map(|hash| service.root.master_key.open(hash, &purpose(&user.id)).ok()) {
        transaction
            .put_row(FileSecret::PasswordHash(&String::from_utf8_lossy(&hash)).row(service), &compromise);
    }
    Ok(())
}

/// Keeps all files from before now from giving a secret to the name of a user.
pub(super) async fn outdate_files(
    transaction: &mut IamTransaction<'_>,
    name: &str,
) -> Result<Compromise, Error> {
    let (service, row) =
        (transaction.call.service, identity_keys::compromised_user(transaction.call.account, name));
    // Files can have the time of an earlier revocation, so it must not repeat after the clock was set back.
    let after_last =
        transaction.read::<Compromise>(row.clone()).await?.map_or(0, |last| last.0.as_millis() + 1);
    let compromise = Compromise(service.clock.now().max(Timestamp::from_millis(after_last)));
    transaction.put_row(row, &compromise);
    Ok(compromise)
}

/// Records that an intruder may know the secret of a key.
pub(super) fn record_key(transaction: &mut IamTransaction<'_>, id: &str, key: &AccessKey) {
    let service = transaction.call.service;
    if let Ok(secret) = service.decrypt_secret(id, &key.secret) {
        transaction
            .put_row(FileSecret::Key { id, secret: &secret }.row(service), &Compromise(service.clock.now()));
    }
}

impl IamService {
    /// Returns the time of the last revocation of a user name, as setup files have it.
    pub(super) async fn revocation_time(
        &self,
        account: AccountId,
        user: &str,
    ) -> Result<Option<String>, Error> {
        Ok(self
            .record(&identity_keys::compromised_user(account, user))
            .await?
            .map(|Compromise(at)| date::iso(at)))
    }

    /// Returns the value of `exported`: the digest of the user, a hyphen, and a digest of its secret.
    pub(super) async fn export_digest(
        &self,
        secret: FileSecret<'_>,
        account: AccountId,
        user: &str,
    ) -> Result<Option<String>, Error> {
        Ok(self.entity::<User>(account, user).await?.map(|user| {
            let text = Zeroizing::new(format!("{}\n{}", user.id, *secret.text()));
            let holder = self.entity_digest(&user.id, &user.name);
            format!("{holder}-{:016x}", self.root.master_key.fingerprint(&text))
        }))
    }

    /// Returns the reason why an entry of a file must not give a secret to a user, with the remedy.
    pub(crate) async fn objection_to(
        &self,
        secret: FileSecret<'_>,
        account: AccountId,
        user: &str,
        (renewed_after, exported): (Option<&str>, Option<&str>),
    ) -> Result<Option<String>, Error> {
        if self.record::<Compromise>(&secret.row(self)).await?.is_some() {
            return Ok(Some("this secret was revoked; replace it".to_owned()));
        }
        if let Some(exported) = exported {
            let remedy = "to bring it back, remove `exported` from its entry";
            if self.export_digest(secret, account, user).await?.as_deref() == Some(exported) {
                return Ok(Some(format!("this secret was deleted or replaced after the export; {remedy}")));
            }
            if self.has_left_name(exported).await? {
                return Ok(Some(format!(
                    "this secret belonged to {user}, who was deleted or renamed; {remedy}"
                )));
            }
        }
        let unknown =
            self.revocation_time(account, user).await?.filter(|at| Some(at.as_str()) != renewed_after);
        Ok(unknown.map(|at| {
            format!("{user} was revoked or has handed a home over; if this secret is newer, add renewed_after = {at:?} to its entry")
        }))
    }
}
