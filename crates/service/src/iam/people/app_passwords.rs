//! App passwords: one random password for each program or device. They work only for WebDAV, and there without a second factor.
//! Like an access key that a session makes, each ends with the password or key of that session.

use std::time::Duration;

use super::own_user;
use super::profile;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::document::limit_exceeded;
use crate::iam::id;
use crate::iam::load_caller::LoadedCaller;
use crate::iam::load_caller::PolicySet;
use crate::iam::login;
use crate::iam::transaction::IamTransaction;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::AppGrant;
use crate::store::records::AppPassword;
use crate::store::records::AppPasswords;

/// App passwords of one user.
const PASSWORDS_MAX: usize = 50;

/// Beginning of every app password. Six groups of four hexadecimal digits follow.
const PREFIX: &str = "app-";

/// Shortest time between two records of a use.
const USE_INTERVAL: Duration = Duration::from_secs(60 * 60);

/// Time in which an app must fetch the password that a person has granted.
const GRANT_TIME: Duration = Duration::from_secs(20 * 60);

/// Grants that a new grant looks at, to delete those that were never fetched.
const GRANTS_CHECKED: usize = 100;

/// Returns whether a secret looks like an app password.
pub(in crate::iam) fn has_form(secret: &Secret) -> bool {
    let is_group = |group: &str| group.len() == 4 && group.bytes().all(|byte| byte.is_ascii_hexdigit());
    let groups = secret.expose().strip_prefix(PREFIX).unwrap_or_default().split('-');
    groups.clone().count() == 6 && groups.clone().all(is_group)
}

/// Returns the name with which a user signs in over WebDAV.
pub fn login_name(caller: &Caller) -> String {
    match &caller.principal {
        Principal::User { name, .. } if caller.account == AccountId::MAIN => name.clone(),
        Principal::User { name, .. } => format!("{}/{name}", caller.account),
        _ => caller.access_key.clone(),
    }
}

/// Returns the caller's app passwords that still work.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<AppPassword>, Error> {
    read(&mut call.begin()).await
}

async fn read(transaction: &mut IamTransaction<'_>) -> Result<Vec<AppPassword>, Error> {
    let (call, mut working) = (transaction.call, Vec::new());
    let stored: Option<AppPasswords> =
        transaction.read(identity_keys::app_passwords(call.account, own_user(call)?.1)).await?;
    for password in stored.unwrap_or_default().0 {
        if call.service.check_lineage(&password.lineage).await?.is_some() {
            working.push(password);
        }
    }
    Ok(working)
}

async fn edit(
    call: &IamContext<'_>,
    edit: impl AsyncFn(&mut IamTransaction<'_>, &mut Vec<AppPassword>) -> Result<(), Error>,
) -> Result<(), Error> {
    // An app password has all permissions of its user, so credentials that have fewer cannot manage one.
    call.require_unlimited_key().await?;
    if call.caller.session.as_ref().is_none_or(|session| session.sign_in.is_none()) {
        return Err(Error::with(ErrorCode::AccessDenied, "App passwords need a sign-in to the console."));
    }
    change(call, edit).await
}

/// Changes the app passwords of the caller, who has been found to be allowed to.
async fn change(
    call: &IamContext<'_>,
    edit: impl AsyncFn(&mut IamTransaction<'_>, &mut Vec<AppPassword>) -> Result<(), Error>,
) -> Result<(), Error> {
    call.change(async |transaction| {
        transaction.authorize_for_self();
        let (mut passwords, user) = (read(transaction).await?, login::own_id(transaction).await?);
        edit(transaction, &mut passwords).await?;
        transaction.put_row(identity_keys::app_passwords(call.account, &user), &AppPasswords(passwords));
        // This row makes all servers load their callers again.
        let login = login::read(transaction, &user).await?;
        login::put(transaction, &user, &login);
        Ok(())
    })
    .await
}

/// Makes an app password for the caller, and returns it. With the digest of an app's token, that app can fetch it once.
pub async fn create(call: &IamContext<'_>, name: &str, grant: Option<&str>) -> Result<Secret, Error> {
    let invalid = |message| Error::with(ErrorCode::ValidationError, message);
    let name = profile::display_name(name).ok().flatten();
    let name =
        name.ok_or_else(|| invalid("The name of an app password has 1 to 64 characters in one line."))?;
    if grant.is_some_and(|digest| {
        digest.len() != id::of_secret("").len() || !digest.bytes().all(|byte| byte.is_ascii_alphanumeric())
    }) {
        return Err(invalid("The link from the app is incomplete. Start again in the app."));
    }
    let (service, mut random) = (call.service, [0; 12]);
    service.entropy.fill(&mut random);
    let secret =
        Secret::new(format!("{PREFIX}{}", random.chunks(2).map(hex::encode).collect::<Vec<_>>().join("-")));
    let password = AppPassword {
        id: id::unique("", service.entropy.as_ref()),
        name,
        digest: id::of_secret(secret.expose()),
        created: service.now(),
        used: None,
        lineage: call.lineage().lasting(),
    };
    edit(call, async |transaction, passwords| {
        transaction.does("iam:CreateAccessKey")?;
        if passwords.len() >= PASSWORDS_MAX {
            return Err(limit_exceeded("AppPasswordsPerUser", PASSWORDS_MAX));
        }
        passwords.push(password.clone());
        match grant {
            Some(digest) => leave_for_app(transaction, digest, &secret).await,
            None => Ok(()),
        }
    })
    .await?;
    Ok(secret)
}

async fn leave_for_app(
    transaction: &mut IamTransaction<'_>,
    digest: &str,
    secret: &Secret,
) -> Result<(), Error> {
    let (call, row) = (transaction.call, identity_keys::app_grant(digest));
    if transaction.read::<AppGrant>(row.clone()).await?.is_some() {
        return Err(Error::with(ErrorCode::EntityAlreadyExists, "This app already has access."));
    }
    let (service, now) = (call.service, call.service.now());
    for (old, grant) in transaction.scan::<AppGrant>(identity_keys::app_grant(""), GRANTS_CHECKED).await? {
        if grant.expires <= now {
            transaction.delete(old);
        }
    }
    let secret = service.root.master_key.seal(secret.expose().as_bytes(), digest, service.entropy.as_ref());
    transaction
        .put_row(row, &AppGrant { login: login_name(call.caller), secret, expires: now.plus(GRANT_TIME) });
    Ok(())
}

/// Ends an app password of the caller.
pub async fn revoke(call: &IamContext<'_>, id: &str) -> Result<(), Error> {
    edit(call, async |_, passwords| match passwords.extract_if(.., |password| password.id == id).count() {
        0 => Err(Error::with(ErrorCode::NoSuchEntity, "The app password is no longer valid.")),
        _ => Ok(()),
    })
    .await
}

impl IamService {
    /// Returns the digest of a new token, which an app gives to the browser, and the token, which it keeps. Nothing is stored.
    #[doc(hidden)]
    pub fn new_app_token(&self) -> (String, String) {
        let token = id::link_token(self.entropy.as_ref());
        (id::of_secret(&token), token)
    }

    /// Returns the name and the app password that a person has granted to the app with this token, once.
    #[doc(hidden)]
    pub async fn take_app_grant(&self, token: &str) -> Result<Option<(String, Secret)>, Error> {
        let digest = id::of_secret(token);
        let row = identity_keys::app_grant(&digest);
        let Some(grant) = self.store.identities().get::<AppGrant>(&row).await? else { return Ok(None) };
        let mut transaction = Transaction::new();
        transaction.expect_unchanged(row.clone(), Some(grant.revision));
        transaction.delete(row);
        match self.store.identities().commit(transaction).await? && grant.record.expires > self.now() {
            true => Ok(Some((grant.record.login, self.decrypt_secret(&digest, &grant.record.secret)?))),
            false => Ok(None),
        }
    }

    /// Ends the app password with which a request has signed in, as an app does that removes its account.
    #[doc(hidden)]
    pub async fn end_app_password(&self, context: &RequestContext<'_>, secret: &Secret) -> Result<(), Error> {
        let (call, digest) =
            (IamContext::new(self, context, "console:DeleteAppPassword")?, id::of_secret(secret.expose()));
        let end = async |_: &mut IamTransaction<'_>, passwords: &mut Vec<AppPassword>| match passwords
            .extract_if(.., |password| password.digest == digest)
            .count()
        {
            0 => Err(Error::with(ErrorCode::AccessDenied, "The request has no app password.")),
            _ => Ok(()),
        };
        change(&call, end).await
    }

    /// Loads a user if the secret is one of the user's app passwords, and records its use.
    pub(in crate::iam) async fn load_with_app_password(
        &self,
        account: AccountId,
        name: &str,
        secret: &Secret,
    ) -> Result<Option<LoadedCaller>, Error> {
        let Some(mut user) = self.load_user_by_name(account, name).await? else { return Ok(None) };
        let row = identity_keys::app_passwords(account, &user.caller.user_id());
        let Some(mut stored) = self.store.identities().get::<AppPasswords>(&row).await? else {
            return Ok(None);
        };
        let (digest, now) = (id::of_secret(secret.expose()), self.now());
        let Some(password) = stored.record.0.iter_mut().find(|password| password.digest == digest) else {
            return Ok(None);
        };
        let Some(limits) = self.check_lineage(&password.lineage).await? else { return Ok(None) };
        for policy in &limits.policies {
            user.limit(PolicySet::of(policy)?);
        }
        user.ends = limits.expires;
        if password.used.replace(now).is_none_or(|used| now.since(used) > USE_INTERVAL) {
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(row.clone(), Some(stored.revision));
            transaction.put(row, &stored.record);
            // A standby refuses this commit, and must still let the person read.
            let _ = self.store.identities().commit(transaction).await;
        }
        Ok(Some(user))
    }
}
