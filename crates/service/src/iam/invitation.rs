//! Invitations: links that let people create their own user, once. The link contains a secret code; the server stores only its
//! digest.
//!
//! A caller who may create a user with everything that an invitation gives may also create the invitation. It ends with the
//! credentials and these permissions of that caller, and with the groups and policies that it gives. To read an invitation
//! does not use it up, because mail programs open links before people do.
//!
//! A new user, its password, its groups and policies, and the claim to a home folder are one transaction, which also deletes
//! the invitation.

use std::time::Duration;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::attachment;
use super::aws_managed;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity as _;
use super::entity::arn;
use super::group;
use super::home;
use super::id;
use super::lineage;
use super::login;
use super::login_profile;
use super::name::Name;
use super::password_policy;
use super::policy::name_in_arn;
use super::principal_ids;
use super::transaction::IamTransaction;
use super::user;
use crate::auth::Secret;
use crate::base::AccountId;
use crate::base::CredentialSource;
use crate::base::EntityKind;
use crate::base::Lineage;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::Group;
use crate::store::records::Invitation;
use crate::store::records::Login;
use crate::store::records::ManagedPolicy;
use crate::store::records::TaskOrigin;
use crate::store::records::User;
use crate::store::records::UserProfile;
use crate::sys::timer;

/// Digits of the account at the beginning of a code.
const ACCOUNT_DIGITS: usize = 12;

/// Invitations of an account.
const INVITATIONS_MAX: usize = 1000;

/// Groups of an invitation, and policies of an invitation.
const GIFTS_MAX: usize = 50;

/// Names that people cannot choose for themselves, because others would take them for the operator.
const RESERVED_NAMES: [&str; 10] = [
    "root",
    "admin",
    "administrator",
    "operator",
    "main",
    "holdall",
    "system",
    "support",
    "anonymous",
    "minioadmin",
];

/// Longest validity of an invitation.
const VALIDITY_MAX: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// Properties of a new invitation.
#[derive(Debug, Clone)]
pub struct InvitationInput {
    /// Name of the new user. `None`: the invited person chooses it.
    pub name: Option<Name>,
    /// Time until the invitation ends.
    pub validity: Duration,
    /// Names of groups.
    pub groups: Vec<Name>,
    /// ARNs of managed policies.
    pub policies: Vec<String>,
    /// Quota of the home folder in bytes, or `None` for no quota. The outer `None`: the user gets no home folder.
    pub home: Option<Option<u64>>,
}

/// An invitation as its list shows it.
pub struct ListedInvitation {
    /// Digest of the code, which names the invitation.
    pub id: String,
    /// The invitation.
    pub record: Invitation,
}

/// Creates an invitation. Returns its code, which nobody can read again.
pub async fn create(call: &IamContext<'_>, input: &InvitationInput) -> Result<(String, Invitation), Error> {
    if input.validity.is_zero() || input.validity > VALIDITY_MAX {
        return Err(Error::with(ErrorCode::ValidationError, "An invitation is valid for 1 to 90 days."));
    }
    let lineage = authorize_gifts(call, input).await?;
    // The row has no session, so permissions that depend on its claims or tags cannot be checked again.
    let creator = call.service.task_origin(call.context, call.caller);
    let is_checked = creator.checks_policies
        && Box::pin(may_give(call.service, &creator, input, input.home.flatten())).await?;
    let creator = is_checked.then(|| Box::new(creator));
    let code = format!("{}{}", call.account, id::secret(call.service.entropy.as_ref()));
    call.change(async |transaction| {
        authorize(transaction, input.name.as_ref())?;
        let listed =
            transaction.scan::<Invitation>(identity_keys::invitations(call.account), INVITATIONS_MAX).await?;
        let now = call.service.clock.now();
        let (expired, valid): (Vec<_>, Vec<_>) =
            listed.iter().partition(|(_, invitation)| invitation.expires <= now);
        for (key, _) in expired {
            remove(transaction, identity_keys::names(key).first().copied().unwrap_or_default());
        }
        if valid.len() >= INVITATIONS_MAX {
            return Err(super::document::limit_exceeded("Invitations", INVITATIONS_MAX));
        }
        if let Some(name) = &input.name {
            transaction.require_absent::<User>(name).await?;
        }
        let invitation = Invitation {
            name: input.name.as_ref().map(ToString::to_string),
            created: now,
            expires: now.plus(input.validity),
            creator: call.caller.arn.clone(),
            groups: input.groups.iter().map(ToString::to_string).collect(),
            policies: input.policies.clone(),
            has_home: input.home.is_some(),
            quota: input.home.flatten(),
        };
        let id = id::of_secret(&code);
        transaction.put_row(identity_keys::invitation(call.account, &id), &invitation);
        let state = identity_keys::invitation_state(call.account, &id);
        transaction
            .edit_state(state, |state| (state.lineage, state.creator) = (lineage.clone(), creator.clone()))
            .await?;
        Ok((code.clone(), invitation))
    })
    .await
}

/// Checks that the caller may create the user.
fn authorize(transaction: &mut IamTransaction<'_>, name: Option<&Name>) -> Result<(), Error> {
    let account = transaction.call.account;
    // Without a name, the caller must be allowed to create users with every name.
    let name = name.map_or("*", |name| name);
    transaction.authorize(arn(account, User::KIND, "/", name))
}

/// Checks that the caller may give a user everything that the invitation gives. Returns the lineage of the invitation.
async fn authorize_gifts(call: &IamContext<'_>, input: &InvitationInput) -> Result<Lineage, Error> {
    let (service, account) = (call.service, call.account);
    let check_user = |action: &str, conditions: ConditionKeys<'_>| {
        let call = IamContext { action, ..*call };
        let user = arn(account, User::KIND, "/", input.name.as_ref().map_or("*", |name| name));
        call.authorize(&user, &[], &conditions)?;
        match input.name {
            Some(_) => Ok(()),
            None => call.require_no_deny_below(&arn(account, User::KIND, "/", ""), &conditions),
        }
    };
    check_user(call.action, ConditionKeys::default())?;
    check_user("iam:CreateLoginProfile", ConditionKeys::default())?;
    call.require_unlimited_key().await?;
    if input.groups.len().max(input.policies.len()) > GIFTS_MAX {
        return Err(super::document::limit_exceeded("GroupsOrPoliciesPerInvitation", GIFTS_MAX));
    }
    if input.home.is_some() {
        check_user("iam:PutUserPolicy", ConditionKeys::default())?;
    }
    let mut lineage = lineage::with_principal(call.lineage(), call.caller).lasting();
    for name in &input.groups {
        let group: Group = IamContext { action: "iam:AddUserToGroup", ..*call }.begin().find(name).await?;
        lineage = lineage.with(lineage::entity_source(account, EntityKind::Group, &group.name, &group.id));
    }
    for arn in &input.policies {
        check_user("iam:AttachUserPolicy", ConditionKeys::key("iam:PolicyARN", arn))?;
        if aws_managed::document(arn).is_none() {
            let found = service.entity::<ManagedPolicy>(account, &name_in_arn(account, arn)?).await?;
            let policy = found
                .filter(|policy| policy.arn(account) == *arn)
                .ok_or_else(|| super::policy::no_such(arn))?;
            lineage =
                lineage.with(lineage::entity_source(account, EntityKind::Policy, &policy.name, &policy.id));
        }
    }
    Ok(lineage)
}

/// Returns whether the creator of an invitation could create it now, from the same address.
async fn may_give(
    service: &IamService,
    creator: &TaskOrigin,
    input: &InvitationInput,
    default_quota: Option<u64>,
) -> Result<bool, Error> {
    let authorize = async |call: &IamContext<'_>| {
        input.home.map_or(Ok(()), |quota| call.authorize_new_home(quota, default_quota))?;
        authorize_gifts(call, input).await.map(drop)
    };
    service.authorizes_again(creator, ("CheckInvitation", "iam:CreateUser"), authorize).await
}

/// Returns the input that an invitation was created with.
fn input_of(invitation: &Invitation) -> InvitationInput {
    InvitationInput {
        name: invitation.name.as_deref().and_then(|name| Name::new(name, Name::SHORT)),
        validity: invitation.expires.since(invitation.created),
        groups: invitation.groups.iter().filter_map(|name| Name::existing(name, Name::LONG)).collect(),
        policies: invitation.policies.clone(),
        home: invitation.has_home.then_some(invitation.quota),
    }
}

/// Deletes the rows of an invitation.
fn remove(transaction: &mut IamTransaction<'_>, id: &str) {
    transaction.delete(identity_keys::invitation(transaction.call.account, id));
    transaction.delete(identity_keys::invitation_state(transaction.call.account, id));
}

/// Deletes the invitations for a name that its user gives up. Otherwise a spare one would work again.
pub(super) async fn delete_for(transaction: &mut IamTransaction<'_>, name: &str) -> Result<(), Error> {
    let all = identity_keys::invitations(transaction.call.account);
    for (key, invitation) in transaction.scan::<Invitation>(all, INVITATIONS_MAX).await? {
        if invitation.name.is_some_and(|invited| invited.eq_ignore_ascii_case(name)) {
            remove(transaction, &identity_keys::names(&key).concat());
        }
    }
    Ok(())
}

/// Deletes the invitations that derive from the user with this unique id and this ARN.
pub(super) async fn delete_all(
    transaction: &mut IamTransaction<'_>,
    user_id: &str,
    user_arn: &str,
) -> Result<(), Error> {
    let (service, account) = (transaction.call.service, transaction.call.account);
    let is_user =
        |source: &CredentialSource| matches!(source, CredentialSource::Entity { id, .. } if id == user_id);
    for (key, invitation) in
        transaction.scan::<Invitation>(identity_keys::invitations(account), INVITATIONS_MAX).await?
    {
        let id = identity_keys::names(&key).concat();
        let state = service.credential_state(&identity_keys::invitation_state(account, &id)).await?;
        if invitation.creator == user_arn || state.lineage.sources.iter().any(is_user) {
            remove(transaction, &id);
        }
    }
    Ok(())
}

/// Lists the invitations that have not ended, for callers who may list users.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<ListedInvitation>, Error> {
    let mut transaction = call.begin();
    transaction.authorize(arn(call.account, User::KIND, "/", ""))?;
    let rows =
        transaction.scan::<Invitation>(identity_keys::invitations(call.account), INVITATIONS_MAX).await?;
    let now = call.service.clock.now();
    let is_valid = |(_, invitation): &(_, Invitation)| invitation.expires > now;
    let rows = rows.into_iter().filter(is_valid);
    let listed = |(key, record)| {
        let id = identity_keys::names(&key).first().map(|id| (*id).to_owned()).unwrap_or_default();
        ListedInvitation { id, record }
    };
    Ok(rows.map(listed).collect())
}

/// Revokes an invitation.
pub async fn revoke(call: &IamContext<'_>, id: &str) -> Result<(), Error> {
    call.change(async |transaction| {
        let key = identity_keys::invitation(call.account, id);
        let invitation = transaction.read::<Invitation>(key).await?;
        let name = invitation.as_ref().and_then(|invitation| invitation.name.as_deref());
        authorize(transaction, name.and_then(|name| Name::new(name, Name::SHORT)).as_ref())?;
        invitation.ok_or_else(ended)?;
        remove(transaction, id);
        Ok(())
    })
    .await
}

/// Returns the invitation with this code, unless it has ended. It does not evaluate the policies of the creator, because
/// its future is `Send` in the released interface.
pub async fn read(service: &IamService, code: &str) -> Result<Invitation, Error> {
    let invitation = service.record(&identity_key(code)?).await?;
    let invitation = if service.has_ended(&state_key(code)?).await? { None } else { invitation };
    invitation.filter(|found: &Invitation| found.expires > service.clock.now()).ok_or_else(ended)
}

/// Returns the invitation with this code if it can be used now, for the person who has the link.
pub async fn read_usable(
    service: &IamService,
    code: &str,
    default_quota: Option<u64>,
) -> Result<Invitation, Error> {
    let invitation = read(service, code).await?;
    match service.credential_state(&state_key(code)?).await?.creator {
        Some(creator)
            if !Box::pin(may_give(service, &creator, &input_of(&invitation), default_quota)).await? =>
        {
            Err(ended())
        }
        _ => Ok(invitation),
    }
}

fn ended() -> Error {
    let message = "The invitation was used or revoked, or has expired. Ask for a new one.";
    Error::with(ErrorCode::NoSuchEntity, message)
}

/// How a person becomes a user.
pub struct Registration<'a> {
    /// Code of an invitation. `None` if people can register without one.
    pub code: Option<&'a str>,
    /// Name, if the invitation has none.
    pub name: Option<&'a str>,
    /// Password.
    pub password: &'a Secret,
    /// Quota of the home folder of a person without an invitation.
    pub quota: Option<u64>,
}

/// Creates the user of a person who has an invitation, or who may register without one. Returns the account and the name.
pub async fn register(
    service: &IamService,
    context: &RequestContext<'_>,
    input: &Registration<'_>,
) -> Result<(AccountId, Name), Error> {
    let (account, name, _) = register_with(service, context, input, &UserProfile::default()).await?;
    Ok((account, name))
}

/// Like [`register`], with the profile of the new user. Also returns the sealed hash of the password.
pub async fn register_with(
    service: &IamService,
    context: &RequestContext<'_>,
    input: &Registration<'_>,
    profile: &UserProfile,
) -> Result<(AccountId, Name, Vec<u8>), Error> {
    let invitation = match input.code {
        Some(code) => Some((code, read_usable(service, code, input.quota).await?)),
        None => None,
    };
    let invited = invitation.as_ref().and_then(|(_, invitation)| invitation.name.as_deref());
    let name = new_name(service, invited, input.name)?;
    let account = input.code.and_then(account_of).unwrap_or(AccountId::MAIN);
    let policy = service.password_policy(account).await?;
    password_policy::check(policy.as_ref(), input.password, &name)?;
    if invitation.is_none() {
        service.password_attempts.register(context.source_ip, timer::now())?;
    }
    // The server acts for the person who has created the invitation, or has enabled the registration.
    let root = service.root_caller.as_ref();
    let context = &RequestContext { identity: &root.identity, permissions: &root.permissions, ..*context };
    let call = &IamContext::new(service, context, "iam:CreateUser")?.about(account)?;
    call.begin().require_absent::<User>(&name).await?;
    // Otherwise the new user would take the sign-ins of the person who has this address.
    if service.name_for(account, &name).await?.is_some_and(|owner| !owner.eq_ignore_ascii_case(&name)) {
        return Err(Error::with(ErrorCode::EntityAlreadyExists, format!("The name {name} is taken.")));
    }
    let mut new = user::new_record(call, &user::CreateUserInput::named(name.clone()));
    if invited.is_some() {
        // Only to learn the id, for which the hash is sealed.
        principal_ids::take_awaited::<User>(&mut call.begin(), ("/", &name), &mut new.id).await?;
    }
    let turn = match input.code {
        // The people of one office share their address, and each has proved to have an invitation.
        Some(code) => service.passwords.turn_of(&id::of_secret(code)).await?,
        None => service.passwords.turn_of_stranger(context.source_ip).await?,
    };
    let hash = service.hash_password(&turn, input.password, &new.id).await?;
    drop(turn);
    call.change(async |transaction| {
        transaction.authorize(new.arn(account))?;
        transaction.require_absent::<User>(&name).await?;
        let mut user = new.clone();
        if invited.is_some() {
            principal_ids::take_awaited::<User>(transaction, ("/", &name), &mut String::new()).await?;
        }
        let password = Some(login_profile::new_password(service, &hash, false));
        let mut login = Login { password, ..Login::default() };
        let quota = match &invitation {
            Some((code, invitation)) => {
                // Another person may have used it meanwhile.
                transaction.read::<Invitation>(identity_key(code)?).await?.ok_or_else(ended)?;
                remove(transaction, &id::of_secret(code));
                if let Some(name) = invited {
                    delete_for(transaction, name).await?;
                }
                give(transaction, &mut user, invitation).await?;
                invitation.has_home.then_some(invitation.quota)
            }
            None => Some(input.quota),
        };
        if let Some(quota) = quota {
            login.home = Some(home::give(&mut user, quota));
        }
        login::put(transaction, &user.id, &login);
        let profile = UserProfile { has_chosen_name: invited.is_none(), ..profile.clone() };
        if profile != UserProfile::default() {
            super::people::profile::put(transaction, &user.name, &profile);
        }
        transaction.put(&user);
        Ok(())
    })
    .await?;
    Ok((account, name, hash))
}

/// Returns the name in the invitation, or else the name that the person has chosen.
fn new_name(service: &IamService, invited: Option<&str>, chosen: Option<&str>) -> Result<Name, Error> {
    let name = invited.or(chosen).and_then(|name| Name::new(name, Name::SHORT)).ok_or_else(|| {
        let message = "A name has 1 to 64 letters, digits, and characters of _+=,.@-";
        Error::with(ErrorCode::ValidationError, message)
    })?;
    let mut reserved = RESERVED_NAMES.into_iter().chain([service.root_access_key()]);
    match invited.is_none() && reserved.any(|reserved| reserved.eq_ignore_ascii_case(&name)) {
        true => Err(Error::with(
            ErrorCode::EntityAlreadyExists,
            format!("The name {name} is reserved. Choose another one."),
        )),
        false => Ok(name),
    }
}

/// Adds the groups and policies of an invitation to a new user.
async fn give(
    transaction: &mut IamTransaction<'_>,
    user: &mut User,
    invitation: &Invitation,
) -> Result<(), Error> {
    for name in invitation.groups.iter().filter_map(|name| Name::existing(name, Name::LONG)) {
        let group: Group = transaction.find(&name).await?;
        group::join(transaction, &group, user)?;
    }
    for policy in &invitation.policies {
        attachment::add(transaction, user, policy).await?;
    }
    Ok(())
}

fn identity_key(code: &str) -> Result<crate::store::RowKey, Error> {
    let account = account_of(code).ok_or_else(ended)?;
    Ok(identity_keys::invitation(account, &id::of_secret(code)))
}

fn state_key(code: &str) -> Result<crate::store::RowKey, Error> {
    let account = account_of(code).ok_or_else(ended)?;
    Ok(identity_keys::invitation_state(account, &id::of_secret(code)))
}

fn account_of(code: &str) -> Option<AccountId> {
    code.get(..ACCOUNT_DIGITS)?.parse().ok()
}
