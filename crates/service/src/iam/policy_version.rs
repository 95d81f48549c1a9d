//! Versions of managed policies. A policy has one to five, and the default version is in effect
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_managed-versioning.html>).

use super::Error;
use super::context::IamContext;
use super::document;
use super::document::limit_exceeded;
use super::entity::Entity as _;
use super::entity::arn;
use super::name::Name;
use super::policy;
use crate::base::Timestamp;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;
use crate::store::records::ManagedPolicy;
use crate::store::records::PolicyVersion;

/// Versions of a policy.
pub const VERSIONS_MAX: usize = 5;

/// CreatePolicyVersion.
pub async fn create(
    call: &IamContext<'_>,
    name: &Name,
    document: &str,
    is_default: bool,
) -> Result<PolicyVersion, Error> {
    document::check(document, PolicyType::Identity, policy::CHARS_MAX)?;
    call.edit(name, |policy: &mut ManagedPolicy| {
        if policy.versions.len() >= VERSIONS_MAX {
            return Err(limit_exceeded("VersionsPerPolicy", VERSIONS_MAX));
        }
        Ok(add(policy, document, is_default, call.service.clock.now()))
    })
    .await
}

/// Creates a policy, or replaces its document with a new default version. Of the maximum number of versions, the oldest one is deleted.
pub async fn put(call: &IamContext<'_>, name: &Name, document: &str) -> Result<(), Error> {
    document::check(document, PolicyType::Identity, policy::CHARS_MAX)?;
    call.change(async |transaction| {
        let row = transaction.read::<ManagedPolicy>(ManagedPolicy::KEY(call.account, name)).await?;
        let Some(mut policy) = row else {
            transaction.authorize(arn(call.account, ManagedPolicy::KIND, "/", name))?;
            transaction.does("iam:CreatePolicy")?;
            transaction.put(&policy::new_record(call, &policy::CreatePolicyInput::named(name, document)));
            return Ok(());
        };
        transaction.authorize_entity(&policy)?;
        if policy.document() == Some(document) {
            return Ok(());
        }
        transaction.does("iam:CreatePolicyVersion")?;
        let oldest = policy.versions.iter().position(|version| version.number != policy.default_version);
        if let Some(oldest) = oldest.filter(|_| policy.versions.len() >= VERSIONS_MAX) {
            policy.versions.remove(oldest);
        }
        add(&mut policy, document, true, call.service.clock.now());
        transaction.put(&policy);
        Ok(())
    })
    .await
}

/// SetDefaultPolicyVersion.
pub async fn set_default(call: &IamContext<'_>, name: &Name, number: u32) -> Result<(), Error> {
    call.edit(name, |policy: &mut ManagedPolicy| {
        find(policy, number)?;
        (policy.default_version, policy.updated) = (number, call.service.clock.now());
        Ok(())
    })
    .await
}

/// DeletePolicyVersion.
pub async fn delete(call: &IamContext<'_>, name: &Name, number: u32) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut policy: ManagedPolicy = transaction.find(name).await?;
        transaction.does("iam:DeletePolicyVersion")?;
        find(&policy, number)?;
        if policy.default_version == number {
            let message = "Cannot delete the default version of a policy.";
            return Err(Error::with(ErrorCode::DeleteConflict, message));
        }
        policy.versions.retain(|version| version.number != number);
        transaction.put(&policy);
        Ok(())
    })
    .await
}

/// GetPolicyVersion. Returns the version, and whether it is the default version.
pub async fn get(call: &IamContext<'_>, arn: &str, number: u32) -> Result<(PolicyVersion, bool), Error> {
    let policy = policy::find(&mut call.begin(), arn).await?.record;
    Ok((find(&policy, number)?.clone(), policy.default_version == number))
}

/// ListPolicyVersions. Returns the policy with its versions.
pub async fn list(call: &IamContext<'_>, arn: &str) -> Result<ManagedPolicy, Error> {
    Ok(policy::find(&mut call.begin(), arn).await?.record)
}

/// Adds a version to a policy and returns it.
fn add(policy: &mut ManagedPolicy, document: &str, is_default: bool, now: Timestamp) -> PolicyVersion {
    policy.newest_version += 1;
    let version =
        PolicyVersion { number: policy.newest_version, document: document.to_owned(), created: now };
    policy.versions.push(version.clone());
    if is_default {
        (policy.default_version, policy.updated) = (version.number, now);
    }
    version
}

fn find(policy: &ManagedPolicy, number: u32) -> Result<&PolicyVersion, Error> {
    policy.versions.iter().find(|version| version.number == number).ok_or_else(|| {
        let message =
            format!("Policy {} version v{number} does not exist or is not attachable.", policy.name);
        Error::with(ErrorCode::NoSuchEntity, message)
    })
}
