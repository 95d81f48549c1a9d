//! Applies a setup file: creates accounts, policies, groups, users, access keys, buckets and event targets that do not exist, and
//! updates those that differ. Users and groups lose policies and memberships that the file does not list. Entities that the file does not
//! name are not changed. Each change is a transaction of its own, so the same
//! file can be applied again, also after an interruption.

use std::sync::Arc;

use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::config::setup;
use crate::config::setup::Setup;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::Paging;
use crate::iam::Path;
use crate::iam::access_key;
use crate::iam::access_key::TargetUser;
use crate::iam::account;
use crate::iam::attachment;
use crate::iam::entity::HasPolicies;
use crate::iam::group;
use crate::iam::policy;
use crate::iam::policy_version;
use crate::iam::user;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::bucket::create;
use crate::ops::event_target::PutEventTargetOutcome;
use crate::s3::error::existing;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;
use crate::s3::operation::Operation;
use crate::store::records;

/// Applies a setup file with the permissions of the operator. Returns one line of text for each change.
pub async fn apply(
    service: &Service,
    operator: &RequestContext<'_>,
    setup: &Setup,
) -> Result<Vec<String>, Error> {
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
    for key in &setup.keys {
        run.access_key(key).await?;
    }
    for bucket in &setup.buckets {
        run.bucket(bucket).await?;
    }
    for target in &setup.event_targets {
        run.event_target(target).await?;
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

    async fn account(&mut self, wanted: &setup::Account) -> Result<(), Error> {
        if existing(self.find_account(&wanted.name).await)?.is_none() {
            let names = account::Names { name: wanted.name.clone(), email: wanted.email.clone() };
            account::create(&self.call("iam:CreateAccount", AccountId::MAIN)?, &names).await?;
            self.add_change("account", &wanted.name, "created");
        }
        Ok(())
    }

    async fn policy(&mut self, wanted: &setup::Policy) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?.id;
        let (name, arn) = (parse_name(&wanted.name)?, policy::arn_of(account, &wanted.name));
        let current = existing(policy::get(&self.call("iam:GetPolicy", account)?, &arn).await)?;
        let Some((current, _)) = current else {
            let new = policy::CreatePolicyInput::named(&name, &wanted.document);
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

    async fn group(&mut self, wanted: &setup::Group) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?.id;
        let name = parse_name(&wanted.name)?;
        let current = group::get(&self.call("iam:GetGroup", account)?, &name, &Paging::all()).await;
        let current = existing(current)?.map(|(group, _)| group);
        if current.is_none() {
            group::create(&self.call("iam:CreateGroup", account)?, &name, &Path::default()).await?;
            self.add_change("group", &wanted.name, "created");
        }
        let is_disabled = current.is_some_and(|group| group.is_disabled);
        if let Some(disabled) = wanted.disabled.filter(|disabled| *disabled != is_disabled) {
            group::set_disabled(&self.call("iam:UpdateGroup", account)?, &name, disabled).await?;
            self.add_change("group", &wanted.name, if disabled { "disabled" } else { "enabled" });
        }
        self.set_policies::<records::Group>(account, &name, &wanted.policies).await
    }

    async fn user(&mut self, wanted: &setup::User) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?.id;
        let name = parse_name(&wanted.name)?;
        let current = existing(user::get(&self.call("iam:GetUser", account)?, &name).await)?;
        if current.is_none() {
            let new = user::CreateUserInput::named(name.clone());
            user::create(&self.call("iam:CreateUser", account)?, &new).await?;
            self.add_change("user", &wanted.name, "created");
        }
        let is_disabled = current.as_ref().is_some_and(|user| user.is_disabled);
        if let Some(disabled) = wanted.disabled.filter(|disabled| *disabled != is_disabled) {
            user::set_disabled(&self.call("iam:UpdateUser", account)?, &name, disabled).await?;
            self.add_change("user", &wanted.name, if disabled { "disabled" } else { "enabled" });
        }
        let groups = current.map(|user| user.groups).unwrap_or_default();
        let contains =
            |list: &[String], group: &str| list.iter().any(|other| other.eq_ignore_ascii_case(group));
        for group in wanted.groups.iter().filter(|group| !contains(&groups, group)) {
            let call = self.call("iam:AddUserToGroup", account)?;
            group::add_user(&call, &parse_name(group)?, &name).await?;
            self.add_change("user", &wanted.name, &format!("added to {group}"));
        }
        for group in groups.iter().filter(|group| !contains(&wanted.groups, group)) {
            let call = self.call("iam:RemoveUserFromGroup", account)?;
            group::remove_user(&call, &parse_name(group)?, &name).await?;
            self.add_change("user", &wanted.name, &format!("removed from {group}"));
        }
        self.set_policies::<records::User>(account, &name, &wanted.policies).await
    }

    /// Attaches exactly these managed policies to a user or group.
    async fn set_policies<E: HasPolicies>(
        &mut self,
        account: AccountId,
        name: &Name,
        policies: &[String],
    ) -> Result<(), Error> {
        let [list, attach, detach] = match E::KIND {
            "group" => ["iam:ListAttachedGroupPolicies", "iam:AttachGroupPolicy", "iam:DetachGroupPolicy"],
            _ => ["iam:ListAttachedUserPolicies", "iam:AttachUserPolicy", "iam:DetachUserPolicy"],
        };
        let wanted: Vec<String> = policies.iter().map(|text| policy::arn_of(account, text)).collect();
        let attached =
            attachment::list::<E>(&self.call(list, account)?, name, "/", &Paging::all()).await?.items;
        for arn in wanted.iter().filter(|arn| !attached.contains(arn)) {
            attachment::attach::<E>(&self.call(attach, account)?, name, arn).await?;
            self.add_change(E::KIND, name, &format!("attached {arn}"));
        }
        for arn in attached.iter().filter(|arn| !wanted.contains(arn)) {
            attachment::detach::<E>(&self.call(detach, account)?, name, arn).await?;
            self.add_change(E::KIND, name, &format!("detached {arn}"));
        }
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
        // An existing key is deleted only if its replacement is valid.
        access_key::check_import(&call, id, &secret)?;
        let current = existing(access_key::owner(&call, id).await)?;
        let change = if current.is_some() { "updated" } else { "created" };
        if let Some(current) = current {
            let is_same_owner = match (&current.1, &owner) {
                (TargetUser::User(current), TargetUser::User(wanted)) => current.eq_ignore_ascii_case(wanted),
                (current, wanted) => current == wanted,
            };
            if current.0 != account || !is_same_owner {
                let message = format!("The access key {id} belongs to another user or account.");
                return Err(Error::with(ErrorCode::EntityAlreadyExists, message));
            }
            if access_key::matches(&call, id, &secret, wanted.policy.as_ref()).await? {
                return Ok(());
            }
            access_key::delete(&self.call("iam:DeleteAccessKey", account)?, &owner, id).await?;
        }
        let new = access_key::CreateAccessKeyInput {
            given: Some((id.clone(), secret)),
            policy: wanted.policy.clone(),
            ..access_key::CreateAccessKeyInput::default()
        };
        access_key::create(&self.call("iam:CreateAccessKey", account)?, &owner, &new).await?;
        self.add_change("key", id, change);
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

    async fn bucket(&mut self, wanted: &setup::Bucket) -> Result<(), Error> {
        let account = self.find_account(&wanted.account).await?;
        let bucket = BucketName::new(&wanted.name)
            .map_err(|_| Error::new(ErrorCode::InvalidBucketName).element("BucketName", &wanted.name))?;
        if let Some(current) = self.service.store.buckets().get(&bucket).await? {
            return match current.record.owner == account.canonical_id {
                true => Ok(()),
                false => Err(Error::new(ErrorCode::BucketAlreadyExists).element("BucketName", &wanted.name)),
            };
        }
        // The account that creates a bucket owns it, so the request is sent as root user of that account.
        let root = Caller::root(account.id, account.canonical_id.into(), "");
        // The policies of the operator's access key still apply.
        let identity = Identity::Authenticated(Arc::new(root));
        let context = RequestContext { identity: &identity, ..*self.operator };
        let operation_request = OperationRequest::new(Operation::CreateBucket, &bucket, None);
        let buckets = self.service.request_buckets(Some(&bucket)).await?;
        let call = self.service.call(&context, operation_request, buckets).await?;
        let input = create::Input {
            bucket: bucket.clone(),
            location: None,
            tags: Vec::new(),
            ownership: None,
            acl: None,
            object_lock: false,
        };
        create::run(&call, input).await?;
        self.add_change("bucket", &wanted.name, "created");
        Ok(())
    }
}
