//! Managed policies: those of the account, and the AWS managed policies of all accounts.

use super::Error;
use super::attachment;
use super::attachment::PolicyUsage;
use super::aws_managed;
use super::aws_managed::AwsManaged;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document;
use super::entity::Entity;
use super::entity::arn;
use super::id;
use super::name::Name;
use super::name::Path;
use super::page;
use super::page::Page;
use super::page::Paging;
use super::tag;
use super::transaction::IamTransaction;
use crate::base::AccountId;
use crate::policy::PolicyType;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::ManagedPolicy;
use crate::store::records::PolicyVersion;
use crate::store::records::Tags;

/// Characters of a managed policy, without white space.
pub(super) const CHARS_MAX: usize = 6144;

/// A managed policy that can be attached.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttachablePolicy {
    /// ARN.
    pub arn: String,
    /// The stored policy.
    pub record: ManagedPolicy,
    /// True for AWS managed policies, which cannot be changed.
    pub is_aws: bool,
}

impl AttachablePolicy {
    fn own(account: AccountId, record: ManagedPolicy) -> Self {
        Self { arn: record.arn(account), record, is_aws: false }
    }

    /// Returns the key of the row that says that an entity uses the policy.
    pub(super) fn reference(&self, account: AccountId, kind: &str, name: &str) -> RowKey {
        identity_keys::attachment(account, &self.row_name(), kind, name)
    }

    /// Returns the name of the policy in reference rows.
    pub(super) fn row_name(&self) -> String {
        if self.is_aws { format!("aws/{}", self.record.name) } else { self.record.name.clone() }
    }
}

/// Input of CreatePolicy.
#[derive(Debug, Clone)]
pub struct CreatePolicyInput {
    /// Name.
    pub name: Name,
    /// Path.
    pub path: Path,
    /// Description, for people.
    pub description: String,
    /// The policy document.
    pub document: String,
    /// Tags.
    pub tags: Tags,
}

impl CreatePolicyInput {
    /// Returns the input for a policy without other properties.
    #[doc(hidden)]
    pub fn named(name: &Name, document: &str) -> Self {
        Self {
            name: name.clone(),
            path: Path::default(),
            description: String::new(),
            document: document.to_owned(),
            tags: Vec::new(),
        }
    }
}

/// CreatePolicy.
pub async fn create(call: &IamContext<'_>, new: &CreatePolicyInput) -> Result<AttachablePolicy, Error> {
    document::check(&new.document, PolicyType::Identity, CHARS_MAX)?;
    tag::check(&new.tags)?;
    call.change(async |transaction| {
        let arn = arn(call.account, ManagedPolicy::KIND, &new.path, &new.name);
        transaction.authorize_with(arn, &[], &ConditionKeys::tags(&new.tags))?;
        transaction.require_absent::<ManagedPolicy>(&new.name).await?;
        let policy = new_record(call, new);
        transaction.put(&policy);
        Ok(AttachablePolicy::own(call.account, policy))
    })
    .await
}

/// Returns the row of a new policy.
pub(super) fn new_record(call: &IamContext<'_>, new: &CreatePolicyInput) -> ManagedPolicy {
    let now = call.service.clock.now();
    ManagedPolicy {
        id: id::unique("ANPA", call.service.entropy.as_ref()),
        name: new.name.to_string(),
        path: new.path.to_string(),
        created: now,
        updated: now,
        description: new.description.clone(),
        tags: new.tags.clone(),
        versions: vec![PolicyVersion { number: 1, document: new.document.clone(), created: now }],
        default_version: 1,
        newest_version: 1,
    }
}

/// GetPolicy. Returns the policy, and the number of entities that use it.
pub async fn get(call: &IamContext<'_>, arn: &str) -> Result<(AttachablePolicy, PolicyUsage), Error> {
    let policy = find(&mut call.begin(), arn).await?;
    let usage = attachment::usage(call, &policy).await?;
    Ok((policy, usage))
}

/// DeletePolicy.
pub async fn delete(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let policy: ManagedPolicy = transaction.find(name).await?;
        refuse_built_in(call, &policy)?;
        if policy.versions.len() > 1 {
            let message = "This policy has more than one version. Before you delete a policy, you must delete the policy's \
                           versions. The default version is deleted with the policy.";
            return Err(Error::with(ErrorCode::DeleteConflict, message));
        }
        if attachment::is_used(call, &AttachablePolicy::own(call.account, policy)).await? {
            let message = "Cannot delete a policy attached to entities.";
            return Err(Error::with(ErrorCode::DeleteConflict, message));
        }
        transaction.does("iam:DeletePolicy")?;
        transaction.delete(ManagedPolicy::KEY(call.account, name));
        Ok(())
    })
    .await
}

/// Deletes a policy that no entity uses, with all of its versions.
pub async fn delete_with_versions(call: &IamContext<'_>, name: &Name) -> Result<(), Error> {
    call.change(async |transaction| {
        let policy: ManagedPolicy = transaction.find(name).await?;
        refuse_built_in(call, &policy)?;
        if policy.versions.len() > 1 {
            transaction.does("iam:DeletePolicyVersion")?;
        }
        if attachment::is_used(call, &AttachablePolicy::own(call.account, policy)).await? {
            return Err(Error::with(
                ErrorCode::DeleteConflict,
                "Cannot delete a policy attached to entities.",
            ));
        }
        transaction.does("iam:DeletePolicy")?;
        transaction.delete(ManagedPolicy::KEY(call.account, name));
        Ok(())
    })
    .await
}

/// Refuses to delete a policy in whose place the people of a provider would get a built-in one, which can allow more.
fn refuse_built_in(call: &IamContext<'_>, policy: &ManagedPolicy) -> Result<(), Error> {
    if call.account != AccountId::MAIN || !call.service.has_built_in_policy(&policy.name) {
        return Ok(());
    }
    let message = format!(
        "People of OpenID Connect would get the built-in policy {} instead. Change its document to take permissions away.",
        policy.name
    );
    Err(Error::with(ErrorCode::DeleteConflict, message))
}

/// Filter of ListPolicies.
#[derive(Debug, Clone)]
pub struct PolicyFilter {
    /// Includes the policies of the account.
    pub local: bool,
    /// Includes AWS managed policies.
    pub aws: bool,
    /// Only policies that an entity uses.
    pub attached: bool,
    /// Start of the policy's path.
    pub path_prefix: String,
}

/// ListPolicies. First the policies of the account, then AWS managed policies, each sorted by name.
pub async fn list(
    call: &IamContext<'_>,
    filter: &PolicyFilter,
    paging: &Paging,
) -> Result<Page<(AttachablePolicy, PolicyUsage)>, Error> {
    let resource = arn(call.account, ManagedPolicy::KIND, &filter.path_prefix, "");
    call.begin().authorize(resource)?;
    let mut page = Page::new(Vec::new(), None);
    if filter.local && !is_in_aws_part(paging) {
        let own = page::entities::<ManagedPolicy>(call, &filter.path_prefix, paging).await?;
        page = own.map(|policy| AttachablePolicy::own(call.account, policy));
    }
    if filter.aws && filter.path_prefix == "/" && page.next.is_none() {
        add_aws_managed(&mut page, paging);
    }
    let mut items = Vec::with_capacity(page.items.len());
    for policy in page.items {
        let usage = attachment::usage(call, &policy).await?;
        if !filter.attached || usage.is_used() {
            items.push((policy, usage));
        }
    }
    Ok(Page { items, next: page.next })
}

/// Returns whether the last page ended with an AWS managed policy. Then its marker is an ARN, otherwise a
/// name.
fn is_in_aws_part(paging: &Paging) -> bool {
    paging.after().is_some_and(|after| after.starts_with(aws_managed::ARN_PREFIX))
}

/// Fills the page with AWS managed policies.
fn add_aws_managed(page: &mut Page<AttachablePolicy>, paging: &Paging) {
    let after = paging.after().filter(|_| is_in_aws_part(paging)).unwrap_or(aws_managed::ARN_PREFIX);
    let mut rest =
        aws_managed::POLICIES.iter().map(AwsManaged::managed).filter(|policy| policy.arn.as_str() > after);
    page.items.extend(rest.by_ref().take(paging.limit() - page.items.len()));
    if rest.next().is_some() {
        let last = page.items.last().filter(|last| last.is_aws);
        let last = last.map_or(aws_managed::ARN_PREFIX, |last| &last.arn).to_owned();
        page.set_marker(&last);
    }
}

/// Returns the ARN of a policy that is given by ARN or by name. The name means an AWS managed policy, or a
/// policy of the account with the path `/`.
pub fn arn_of(account: AccountId, text: &str) -> String {
    let by_name = aws_managed::POLICIES.iter().find(|policy| policy.name == text);
    match by_name {
        Some(policy) => format!("{}{}", aws_managed::ARN_PREFIX, policy.name),
        None if text.starts_with("arn:") => text.to_owned(),
        None => arn(account, ManagedPolicy::KIND, "/", text),
    }
}

/// Returns the policy with this ARN, and authorizes the call for it.
pub(super) async fn find(transaction: &mut IamTransaction<'_>, arn: &str) -> Result<AttachablePolicy, Error> {
    let found = read(transaction, arn).await?;
    let tags = found.as_ref().map_or(&[][..], |found| &found.record.tags);
    transaction.authorize_with(arn.to_owned(), tags, &ConditionKeys::default())?;
    found.ok_or_else(|| no_such(arn))
}

/// Returns the policy with this ARN. `None` if it does not exist or belongs to another account.
pub(super) async fn read(
    transaction: &mut IamTransaction<'_>,
    arn: &str,
) -> Result<Option<AttachablePolicy>, Error> {
    if let Some(policy) = aws_managed::find(arn) {
        return Ok(Some(policy.managed()));
    }
    let account = transaction.call.account;
    let Ok(name) = name_in_arn(account, arn) else { return Ok(None) };
    let record = transaction.read::<ManagedPolicy>(ManagedPolicy::KEY(account, &name)).await?;
    Ok(record.map(|record| AttachablePolicy::own(account, record)).filter(|policy| policy.arn == arn))
}

/// Returns the name of a policy of this account from its ARN.
pub fn name_in_arn(account: AccountId, arn: &str) -> Result<Name, Error> {
    let path = arn.strip_prefix(&format!("arn:aws:iam::{account}:policy/"));
    let name = path.and_then(|path| path.rsplit('/').next());
    name.and_then(|name| Name::existing(name, Name::LONG)).ok_or_else(|| no_such(arn))
}

pub(super) fn no_such(arn: &str) -> Error {
    Error::with(ErrorCode::NoSuchEntity, format!("Policy {arn} was not found."))
}
