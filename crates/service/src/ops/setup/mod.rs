//! Applies a setup file: creates accounts, policies, groups, users, roles, access keys, buckets and event targets that do not exist, and
//! updates those that differ. Users and groups lose policies and memberships that the file does not list. Entities that the file does not
//! name are not changed. Each change is a transaction of its own, so the same
//! file can be applied again, also after an interruption.

pub mod buckets;
mod entities;

use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::config::setup;
use crate::config::setup::Setup;
use crate::config::setup_file::SetupFile;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::Path;
use crate::iam::access_key;
use crate::iam::access_key::TargetUser;
use crate::iam::account;
use crate::iam::policy;
use crate::iam::policy_version;
use crate::iam::setup_key::SetupKey;
use crate::ops::Error;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::event_target::PutEventTargetOutcome;
use crate::s3::date;
use crate::s3::error::existing;
use crate::s3::error_code::ErrorCode;
use crate::store::records;

/// Action in the audit log for the record of a key that the file has applied.
const RECORD_KEY: &str = "holdall:RecordSetupKey";

/// Begins the description of an entry whose secret or home was revoked.
const REFUSED: &str = "not used after a revocation:";

/// Describes an expired entry that would have replaced a secret.
const NOT_REPLACED: &str = "not used, because it has expired; the key keeps its other secret";

/// Returns whether a line of the result reports an entry that was refused.
pub fn is_refusal(change: &str) -> bool {
    change.contains(REFUSED) || change.ends_with(NOT_REPLACED)
}

/// Applies a setup file with the permissions of the operator. Returns one line of text for each change.
pub async fn apply(
    service: &Service,
    operator: &RequestContext<'_>,
    setup: &Setup,
) -> Result<Vec<String>, Error> {
    apply_file(service, operator, &setup.into()).await
}

/// Like [`apply`], with all that a setup file can contain.
pub async fn apply_file(
    service: &Service,
    operator: &RequestContext<'_>,
    setup: &SetupFile,
) -> Result<Vec<String>, Error> {
    setup.check().map_err(|reason| Error::with(ErrorCode::ValidationError, reason))?;
    let mut run = SetupRun { service, operator, changes: Vec::new() };
    for account in &setup.accounts {
        run.account(account).await?;
    }
    for policy in &setup.policies {
        run.policy(policy).await?;
    }
    for group in &setup.groups {
        run.group(group).await?;
    }
    for user in &setup.users {
        run.user(user).await?;
    }
    for provider in &setup.providers {
        run.provider(provider).await?;
    }
    for role in &setup.roles {
        run.role(role).await?;
    }
    for key in &setup.keys {
        run.access_key(key).await?;
    }
    for bucket in &setup.buckets {
        run.bucket(bucket).await?;
    }
    for target in &setup.event_targets {
        run.event_target(target).await?;
    }
    for bucket in &setup.buckets {
        run.bucket_settings(bucket).await?;
    }
    Ok(run.changes)
}

struct SetupRun<'a> {
    service: &'a Service,
    operator: &'a RequestContext<'a>,
    changes: Vec<String>,
}

fn parse_name(text: &str) -> Result<Name, Error> {
    let invalid = || {
        Error::with(
            ErrorCode::ValidationError,
            format!(
                "{text:?} is not a valid name of a user, group or policy: it must have 1 to 64 letters, digits and characters of _+=,.@-"
            ),
        )
    };
    Name::existing(text, Name::SHORT).ok_or_else(invalid)
}

fn parse_path(text: Option<&str>) -> Result<Path, Error> {
    let parse = |text| {
        Path::new(text)
            .ok_or_else(|| Error::with(ErrorCode::ValidationError, format!("{text:?} is not a valid path.")))
    };
    text.map_or_else(|| Ok(Path::default()), parse)
}

impl<'a> SetupRun<'a> {
    fn call(&self, action: &'static str, account: AccountId) -> Result<IamContext<'a>, Error> {
        IamContext::new(self.service.iam(), self.operator, action)?.about(account)
    }

    async fn find_account(&self, text: &str) -> Result<records::Account, Error> {
        account::find(&self.call("iam:GetAccount", AccountId::MAIN)?, text).await
    }

    fn add_change(&mut self, kind: &str, name: &str, change: &str) {
        self.changes.push(format!("{kind} {name}: {change}"));
    }

    async fn policy(&mut self, wanted: &setup::Policy) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?.id;
        let (name, path) = (parse_name(&wanted.name)?, parse_path(wanted.path.as_deref())?);
        let arn = match &wanted.path {
            Some(path) => crate::iam::entity::arn(account, "policy", path, &wanted.name),
            None => policy::arn_of(account, &wanted.name),
        };
        let current = existing(policy::get(&self.call("iam:GetPolicy", account)?, &arn).await)?;
        let Some((current, _)) = current else {
            let description = wanted.description.clone().unwrap_or_default();
            let new = policy::CreatePolicyInput {
                path,
                description,
                ..policy::CreatePolicyInput::named(&name, &wanted.document)
            };
            policy::create(&self.call("iam:CreatePolicy", account)?, &new).await?;
            self.add_change("policy", &wanted.name, "created");
            return Ok(());
        };
        if current.record.document() == Some(&wanted.document) {
            return Ok(());
        }
        let versions = &current.record.versions;
        let oldest = versions.iter().find(|version| version.number != current.record.default_version);
        if let Some(oldest) = oldest.filter(|_| versions.len() >= policy_version::VERSIONS_MAX) {
            let call = self.call("iam:DeletePolicyVersion", account)?;
            policy_version::delete(&call, &name, oldest.number).await?;
        }
        let call = self.call("iam:CreatePolicyVersion", account)?;
        policy_version::create(&call, &name, &wanted.document, true).await?;
        self.add_change("policy", &wanted.name, "updated");
        Ok(())
    }

    async fn access_key(&mut self, wanted: &setup::Key) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?.id;
        let owner = match &wanted.user {
            Some(user) => TargetUser::User(parse_name(user)?),
            None => TargetUser::Root,
        };
        let (id, secret) = (&wanted.access_key, Secret::new(wanted.secret_key.to_string()));
        let call = self.call("iam:GetAccessKey", account)?;
        let invalid = || {
            Error::with(
                ErrorCode::ValidationError,
                format!("The expiry date of the key {id} is not a date with a time zone."),
            )
        };
        let expires =
            wanted.expires.as_deref().map(|text| date::parse_iso(text).ok_or_else(invalid)).transpose()?;
        let key = SetupKey { owner: &owner, id, secret: &secret };
        if expires.is_some_and(|expires| expires <= self.service.clock.now()) {
            let change = if key.has_other_secret(&call).await? {
                NOT_REPLACED
            } else {
                "not used, because it has expired"
            };
            self.add_change("key", id, change);
            return self.only_deactivate(account, &owner, wanted).await;
        }
        access_key::check_import(&call, id, &secret)?;
        if let Some(reason) = key.objection(&call, wanted).await? {
            self.add_change("key", id, &format!("{REFUSED} {reason}"));
            return Ok(());
        }
        self.put_key(account, &key, wanted, expires).await?;
        // A server with full disks must start.
        if let Err(error) = key.record_applied(&self.call(RECORD_KEY, account)?).await {
            tracing::warn!(id, %error, "a key of the setup file was not recorded; the next run tries again");
        }
        self.key_state(account, &owner, wanted).await
    }

    /// Applies the part of an unused entry that takes access away.
    async fn only_deactivate(
        &mut self,
        account: AccountId,
        owner: &TargetUser,
        wanted: &setup::Key,
    ) -> Result<(), Error> {
        match wanted.active {
            Some(false) => existing(self.key_state(account, owner, wanted).await).map(drop),
            _ => Ok(()),
        }
    }

    /// Creates a key, or replaces one that has another secret or policy.
    async fn put_key(
        &mut self,
        account: AccountId,
        key: &SetupKey<'_>,
        wanted: &setup::Key,
        expires: Option<Timestamp>,
    ) -> Result<(), Error> {
        let (SetupKey { owner, id, secret }, call) = (*key, self.call("iam:GetAccessKey", account)?);
        let current = existing(access_key::owner(&call, id).await)?;
        let mut replacement = None;
        if let Some(current) = current {
            let is_same_owner = match (&current.1, owner) {
                (TargetUser::User(current), TargetUser::User(wanted)) => current.eq_ignore_ascii_case(wanted),
                (current, wanted) => current == wanted,
            };
            if current.0 != account || !is_same_owner {
                let message = format!("The access key {id} belongs to another user or account.");
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
            if access_key::matches(&call, id, secret, wanted.policy.as_ref()).await? {
                return Ok(());
            }
            // A new policy must not enable a secret that was disabled.
            let old = access_key::get(&call, id).await?.1;
            let is_active = wanted.active.unwrap_or(old.is_active || !key.is_secret_of(&call, &old)?);
            replacement = Some(access_key::SuccessorKey { is_active });
        }
        let new = access_key::CreateAccessKeyInput {
            given: Some((id.to_owned(), secret.clone())),
            policy: wanted.policy.clone(),
            name: wanted.name.clone(),
            description: wanted.description.clone(),
            expires,
        };
        access_key::put(&self.call("iam:CreateAccessKey", account)?, owner, &new, replacement).await?;
        self.add_change("key", id, if replacement.is_some() { "updated" } else { "created" });
        Ok(())
    }

    /// Activates or deactivates a key, if the file says so.
    async fn key_state(
        &mut self,
        account: AccountId,
        owner: &TargetUser,
        wanted: &setup::Key,
    ) -> Result<(), Error> {
        let (id, Some(is_active)) = (&wanted.access_key, wanted.active) else { return Ok(()) };
        if access_key::get(&self.call("iam:GetAccessKey", account)?, id).await?.1.is_active != is_active {
            access_key::update(&self.call("iam:UpdateAccessKey", account)?, owner, id, is_active).await?;
            self.add_change("key", id, if is_active { "activated" } else { "deactivated" });
        }
        Ok(())
    }

    /// The settings win over the setup file, so that a server with both starts.
    async fn event_target(&mut self, wanted: &setup::AddedTarget) -> Result<(), Error> {
        let id = &wanted.id;
        if let Some(setting) = self.service.setting_of_event_target(id) {
            tracing::warn!(
                id,
                setting,
                "an event target of the setup file is not used, because the settings define it"
            );
            self.add_change("event target", id, &format!("not used, because {setting} defines it"));
            return Ok(());
        }
        match self.service.put_event_target(self.operator, (id, &wanted.url), false).await? {
            PutEventTargetOutcome::Created => self.add_change("event target", id, "created"),
            PutEventTargetOutcome::Updated => self.add_change("event target", id, "updated"),
            PutEventTargetOutcome::Unchanged => {}
        }
        Ok(())
    }
}
