//! Remembers which secret a setup file has given to an access key, so that the file does not bring back a revoked key.

use super::Error;
use super::access_key::TargetUser;
use super::compromise::FileSecret;
use super::context::IamContext;
use crate::auth::Secret;
use crate::config::setup;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::AccessKey;
use crate::store::records::Account;
use crate::store::records::ImportOrigin;
use crate::store::records::User;

/// An access key as a setup file describes it. The calls are those of the operator.
#[derive(Clone, Copy)]
pub(crate) struct SetupKey<'a> {
    pub(crate) owner: &'a TargetUser,
    pub(crate) id: &'a str,
    pub(crate) secret: &'a Secret,
}

impl SetupKey<'_> {
    /// Returns the reason why a file must not set this secret: its user was revoked, or deleted after an export, or a
    /// setup file has applied it or an export has read it before, and the key was deleted or got another secret since.
    pub(crate) async fn objection(
        &self,
        call: &IamContext<'_>,
        entry: &setup::Key,
    ) -> Result<Option<String>, Error> {
        let (service, Self { owner, id, secret }) = (call.service, *self);
        if let Some(key) = service.record::<AccessKey>(&identity_keys::access_key(id)).await?
            && self.is_secret_of(call, &key)?
        {
            return Ok(None);
        }
        if service.record::<ImportOrigin>(&self.row()).await? == Some(self.origin(call).await?) {
            return Ok(Some("this secret was revoked; give the key a new one".to_owned()));
        }
        service
            .objection_to(
                FileSecret::Key { id, secret },
                call.account,
                owner.row_name(),
                (entry.renewed_after.as_deref(), entry.exported.as_deref()),
            )
            .await
    }

    /// Returns whether a key with this id accepts another secret now.
    pub(crate) async fn has_other_secret(&self, call: &IamContext<'_>) -> Result<bool, Error> {
        let (service, now) = (call.service, call.service.clock.now());
        let key = service.record::<AccessKey>(&identity_keys::access_key(self.id)).await?;
        let Some(key) = key.filter(|key| key.is_active && key.expires.is_none_or(|expires| expires > now))
        else {
            return Ok(false);
        };
        Ok(!self.is_secret_of(call, &key)?)
    }

    pub(crate) fn is_secret_of(&self, call: &IamContext<'_>, key: &AccessKey) -> Result<bool, Error> {
        Ok(call.service.decrypt_secret(self.id, &key.secret)?.matches(self.secret))
    }

    /// Records that the key has the secret of the file.
    pub(crate) async fn record_applied(&self, call: &IamContext<'_>) -> Result<(), Error> {
        let wanted = self.origin(call).await?;
        call.change(async |transaction| {
            transaction.may_only_read = true;
            transaction.authorize(format!("arn:aws:iam::{}:access-key/{}", call.account, self.id))?;
            if transaction.read::<ImportOrigin>(self.row()).await?.as_ref() != Some(&wanted) {
                transaction.put_row(self.row(), &wanted);
            }
            Ok(())
        })
        .await
    }

    fn row(&self) -> RowKey {
        identity_keys::import_origin("setup-key", self.id)
    }

    /// Returns the record of the key. It names the owner by its unique id, so it does not apply to a user who is created again.
    async fn origin(&self, call: &IamContext<'_>) -> Result<ImportOrigin, Error> {
        let (service, account) = (call.service, call.account);
        let owner = match self.owner {
            TargetUser::User(name) => service.entity::<User>(account, name).await?.map(|user| user.id),
            TargetUser::Root => {
                let found = service.record::<Account>(&identity_keys::account(account)).await?;
                found.map(|account| account.created.as_millis().to_string())
            }
        };
        Ok(ImportOrigin {
            id: owner.unwrap_or_default(),
            source: String::new(),
            entry: format!("{:016x}", service.root.master_key.fingerprint(self.secret.expose())),
            state: String::new(),
        })
    }
}
