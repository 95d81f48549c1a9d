//! Managed policies attached to users, groups and roles.
//!
//! Each attachment is stored twice: the ARN in the row of the entity, for authorization, and a reference row
//! below the policy, to list its entities.

use super::Error;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document::limit_exceeded;
use super::entity::Entity;
use super::entity::HasPolicies;
use super::name::Name;
use super::page::Page;
use super::page::Paging;
use super::policy;
use super::policy::AttachablePolicy;
use super::transaction::IamTransaction;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::Group;
use crate::store::records::Role;
use crate::store::records::User;

/// Managed policies of one entity: the maximum quota of AWS.
const ATTACHED_MAX: usize = 20;

/// Managed policies of one entity for MinIO's admin API. Each request of a user evaluates all of them.
const MINIO_ATTACHED_MAX: usize = 500;

/// Reference rows that are read at once.
const BATCH: usize = 1000;

/// Marks the references of permissions boundaries. It follows the kind of the entity.
const BOUNDARY_SUFFIX: &str = "-boundary";

/// AttachUserPolicy, AttachGroupPolicy, AttachRolePolicy. No change if the policy is already attached.
pub async fn attach<E: HasPolicies>(call: &IamContext<'_>, name: &Name, arn: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut entity: E = transaction.find_with(name, &ConditionKeys::key("iam:PolicyARN", arn)).await?;
        if !entity.policies().attached.iter().any(|attached| attached == arn) {
            transaction.does(&action::<E>("Attach"))?;
            add(transaction, &mut entity, arn).await?;
            transaction.put(&entity);
        }
        Ok(())
    })
    .await
}

/// Returns an action such as `iam:AttachUserPolicy`.
pub(super) fn action<E: HasPolicies>(verb: &str) -> String {
    let (first, rest) = E::KIND.split_at(1);
    format!("iam:{verb}{}{rest}Policy", first.to_ascii_uppercase())
}

/// Attaches a policy to an entity. The caller of this function writes the entity.
pub(super) async fn add<E: HasPolicies>(
    transaction: &mut IamTransaction<'_>,
    entity: &mut E,
    arn: &str,
) -> Result<(), Error> {
    let policy = find_attachable(transaction, arn).await?;
    let attached = &mut entity.policies_mut().attached;
    let attached_max = if transaction.call.is_of_minio() { MINIO_ATTACHED_MAX } else { ATTACHED_MAX };
    if attached.len() >= attached_max {
        return Err(limit_exceeded("PoliciesPerEntity", attached_max));
    }
    attached.push(policy.arn.clone());
    add_reference(transaction, &policy, E::KIND, entity.info().name);
    Ok(())
}

/// DetachUserPolicy, DetachGroupPolicy, DetachRolePolicy.
pub async fn detach<E: HasPolicies>(call: &IamContext<'_>, name: &Name, arn: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        let mut entity: E = transaction.find_with(name, &ConditionKeys::key("iam:PolicyARN", arn)).await?;
        transaction.does(&action::<E>("Detach"))?;
        let attached = &mut entity.policies_mut().attached;
        let before = attached.len();
        attached.retain(|attached| attached != arn);
        if attached.len() == before {
            return Err(policy::no_such(arn));
        }
        transaction.put(&entity);
        remove_reference(transaction, arn, E::KIND, name).await
    })
    .await
}

/// ListAttachedUserPolicies, ListAttachedGroupPolicies, ListAttachedRolePolicies. Returns ARNs.
pub async fn list<E: HasPolicies>(
    call: &IamContext<'_>,
    name: &Name,
    path_prefix: &str,
    paging: &Paging,
) -> Result<Page<String>, Error> {
    let entity: E = call.begin().find(name).await?;
    let is_below = |arn: &String| {
        let path = arn.split_once(":policy").map_or("", |(_, path)| path);
        path.starts_with(path_prefix)
    };
    let attached = entity.policies().attached.iter().filter(|arn| is_below(arn)).cloned();
    Ok(Page::of(attached.collect(), paging))
}

/// Number of entities that use a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PolicyUsage {
    /// Users, groups and roles that the policy is attached to.
    pub attached: u64,
    /// Users and roles that have the policy as permissions boundary.
    pub bounds: u64,
}

impl PolicyUsage {
    /// Returns whether any entity uses the policy.
    pub const fn is_used(self) -> bool {
        self.attached + self.bounds > 0
    }
}

/// Counts the entities that use a policy.
pub(super) async fn usage(call: &IamContext<'_>, policy: &AttachablePolicy) -> Result<PolicyUsage, Error> {
    let mut usage = PolicyUsage::default();
    let count = |key: &RowKey, _: Empty| match identity_keys::names(key).get(1) {
        Some(kind) if kind.ends_with(BOUNDARY_SUFFIX) => usage.bounds += 1,
        _ => usage.attached += 1,
    };
    call.service.for_each_row(identity_keys::attachments(call.account, &policy.row_name()), count).await?;
    Ok(usage)
}

/// Returns whether any entity uses a policy.
pub(super) async fn is_used(call: &IamContext<'_>, policy: &AttachablePolicy) -> Result<bool, Error> {
    let prefix = identity_keys::attachments(call.account, &policy.row_name());
    Ok(!call.service.store.identities().scan::<Empty>(prefix, None, 1).await?.is_empty())
}

/// An entity that uses a policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PolicyEntity {
    /// `user`, `group` or `role`.
    pub kind: &'static str,
    /// Name.
    pub name: String,
    /// Unique id.
    pub id: String,
}

/// Filter of ListEntitiesForPolicy.
#[derive(Debug, Clone, Default)]
pub struct EntityFilter {
    /// `user`, `group` or `role`. `None` means all.
    pub kind: Option<&'static str>,
    /// `true`: only entities with the policy as permissions boundary. `false`: only entities that it is
    /// attached to. `None`: all.
    pub is_boundary: Option<bool>,
    /// Start of the entity's path.
    pub path_prefix: String,
}

/// ListEntitiesForPolicy.
pub async fn entities(
    call: &IamContext<'_>,
    arn: &str,
    filter: &EntityFilter,
    paging: &Paging,
) -> Result<Page<PolicyEntity>, Error> {
    let policy = policy::find(&mut call.begin(), arn).await?;
    let (account, row_name) = (call.account, policy.row_name());
    let mut last = paging.after().map(str::to_owned);
    let mut page = Page::new(Vec::new(), None);
    loop {
        let place = last.as_deref().and_then(|last| last.split_once('/'));
        let after = place.map(|(kind, name)| identity_keys::attachment(account, &row_name, kind, name));
        let prefix = identity_keys::attachments(account, &row_name);
        let rows = call.service.store.identities().scan::<Empty>(prefix, after, BATCH).await?;
        for (key, _) in &rows {
            let [_, kind, name] = identity_keys::names(key)[..] else { continue };
            if page.items.len() == paging.limit() {
                page.set_marker(last.as_deref().unwrap_or_default());
                return Ok(page);
            }
            last = Some(format!("{kind}/{name}"));
            page.items.extend(entity_in_row(call, kind, name, filter).await?);
        }
        if rows.len() < BATCH {
            return Ok(page);
        }
    }
}

/// Returns the entity of a reference row, if the filter selects it.
async fn entity_in_row(
    call: &IamContext<'_>,
    kind: &str,
    name: &str,
    filter: &EntityFilter,
) -> Result<Option<PolicyEntity>, Error> {
    let (kind, is_boundary) = kind.strip_suffix(BOUNDARY_SUFFIX).map_or((kind, false), |kind| (kind, true));
    if filter.is_boundary.is_some_and(|wanted| wanted != is_boundary)
        || filter.kind.is_some_and(|wanted| wanted != kind)
    {
        return Ok(None);
    }
    match kind {
        User::KIND => load_entity::<User>(call, name, filter, |user| &user.id).await,
        Group::KIND => load_entity::<Group>(call, name, filter, |group| &group.id).await,
        _ => load_entity::<Role>(call, name, filter, |role| &role.id).await,
    }
}

async fn load_entity<E: Entity>(
    call: &IamContext<'_>,
    name: &str,
    filter: &EntityFilter,
    id: fn(&E) -> &String,
) -> Result<Option<PolicyEntity>, Error> {
    let found: Option<E> = call.begin().read(E::KEY(call.account, name)).await?;
    let wanted = found.filter(|entity| entity.info().path.starts_with(&filter.path_prefix));
    Ok(wanted.map(|entity| PolicyEntity {
        kind: E::KIND,
        name: entity.info().name.to_owned(),
        id: id(&entity).clone(),
    }))
}

/// Returns the policy with this ARN, to attach it.
pub(super) async fn find_attachable(
    transaction: &mut IamTransaction<'_>,
    arn: &str,
) -> Result<AttachablePolicy, Error> {
    policy::read(transaction, arn).await?.ok_or_else(|| {
        let message = format!("Policy {arn} does not exist or is not attachable.");
        Error::with(ErrorCode::NoSuchEntity, message)
    })
}

/// Adds the reference row of an entity that uses the policy.
pub(super) fn add_reference(
    transaction: &mut IamTransaction<'_>,
    policy: &AttachablePolicy,
    kind: &str,
    name: &str,
) {
    transaction.put_empty(policy.reference(transaction.call.account, kind, name));
    if !policy.is_aws {
        transaction.put(&policy.record);
    }
}

/// Deletes the row that [`add_reference`] has written.
pub(super) async fn remove_reference(
    transaction: &mut IamTransaction<'_>,
    arn: &str,
    kind: &str,
    name: &str,
) -> Result<(), Error> {
    if let Some(policy) = policy::read(transaction, arn).await? {
        transaction.delete(policy.reference(transaction.call.account, kind, name));
    }
    Ok(())
}

/// Moves all references of an entity to its new name.
pub(super) async fn rename<E: HasPolicies>(
    transaction: &mut IamTransaction<'_>,
    entity: &E,
    old: &str,
    new: &str,
) -> Result<(), Error> {
    let attached = entity.policies().attached.iter().map(|arn| (arn.as_str(), E::KIND.to_owned()));
    let boundary = entity.info().boundary.map(|arn| (arn, boundary_kind(E::KIND)));
    for (arn, kind) in attached.chain(boundary) {
        remove_reference(transaction, arn, &kind, old).await?;
        let policy = find_attachable(transaction, arn).await?;
        add_reference(transaction, &policy, &kind, new);
    }
    Ok(())
}

/// Returns the kind in reference rows of permissions boundaries.
pub(super) fn boundary_kind(kind: &str) -> String {
    format!("{kind}{BOUNDARY_SUFFIX}")
}
