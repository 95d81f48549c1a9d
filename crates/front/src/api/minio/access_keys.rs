//! Service accounts: more access keys of a user, which a policy can limit. `mc` also calls them access keys.
//!
//! Each has a policy. One that allows everything stands for the permissions of the user, which MinIO calls an implied policy.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::Serialize;
use serde_json::Value;

use super::call::Answer;
use super::call::Call;
use super::error::CallError;
use super::error::NO_SUCH_ACCESS_KEY;
use super::error::NO_SUCH_USER;
use super::error::missing;
use super::users;
use crate::base::AccountId;
use crate::base::Timestamp;
use crate::config::Dn;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::Name;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyChange;
use crate::iam::access_key::AccessKeyMetadata;
use crate::iam::access_key::CreateAccessKeyInput;
use crate::iam::access_key::TargetUser;
use crate::iam::aws_managed::EVERYTHING;
use crate::iam::aws_managed::allows_everything;
use crate::iam::external::mapping;
use crate::iam::minio_name::original;
use crate::iam::minio_name::stored;
use crate::policy::minio;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::store::records::User;

/// A service account to create.
#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct NewServiceAccount {
    policy: Option<Value>,
    pub(super) target_user: String,
    access_key: String,
    secret_key: String,
    name: String,
    description: String,
    /// Older name of the description.
    comment: String,
    expiration: Option<String>,
}

/// New properties of a service account. An empty field leaves its property unchanged.
#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct ServiceAccountChange {
    new_policy: Option<Value>,
    new_secret_key: String,
    new_status: String,
    new_name: String,
    new_description: String,
    new_expiration: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ServiceAccount {
    parent_user: String,
    account_status: &'static str,
    implied_policy: bool,
    access_key: String,
    /// The policy as text. Only replies about one service account have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    policy: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    description: String,
    /// End of validity. For a key that does not expire, `mc` expects [`NEVER`] in lists, and nothing in a reply about one key.
    #[serde(skip_serializing_if = "Option::is_none")]
    expiration: Option<String>,
}

/// Expiration that means that a key does not expire. Clients also send the year 0001 for this.
const NEVER: Timestamp = Timestamp::from_millis(0);

/// Parses the end of validity.
fn expiration(text: Option<&String>) -> Result<Option<Timestamp>, CallError> {
    let Some(text) = text.filter(|text| !text.starts_with("0001-")) else { return Ok(None) };
    let invalid =
        || CallError::invalid(format!("The expiration {text:?} is not a date such as 2030-01-31T12:00:00Z."));
    Ok(Some(date::parse_iso(text).ok_or_else(invalid)?).filter(|expires| *expires != NEVER))
}

/// Returns the policy of a service account as it is stored.
fn limit(policy: &Value) -> String {
    let text = policy.to_string();
    match minio::limits_nothing(policy) || allows_everything(&text) {
        true => EVERYTHING.to_owned(),
        false => minio::adopt(&text),
    }
}

/// Returns the owner of access keys with this name or distinguished name; without a name, the caller. Only a root user reaches the keys of root users.
async fn owner(call: &Call<'_>, iam: &IamContext<'_>, text: &str) -> Result<TargetUser, CallError> {
    let caller = iam.caller();
    let is_root =
        text == call.service.iam().root_access_key() || (caller.is_root() && text == caller.access_key);
    match text {
        "" => Ok(TargetUser::named_or_caller(None, iam)?),
        _ if is_root && caller.is_root() => Ok(TargetUser::Root),
        _ if is_root => Err(only_root()),
        _ if Dn::parse(text).is_some() && mapping::is_caller(iam, text) => {
            Ok(TargetUser::named_or_caller(None, iam)?)
        }
        _ => {
            let person = match Dn::parse(text).filter(|_| call.service.iam().has_directory()) {
                Some(dn) => mapping::known_user(iam, &dn).await?,
                None => None,
            };
            match person {
                Some(user) => Ok(TargetUser::User(user)),
                None => Ok(TargetUser::User(stored::<User>(iam, text).await?)),
            }
        }
    }
}

fn only_root() -> CallError {
    CallError::new(
        "AccessDenied",
        ErrorCode::AccessDenied,
        "Only the root user can manage its own access keys.",
    )
}

/// Gives the refusal to list all keys the text after which `mc` asks for the caller's own keys.
pub(super) fn with_plain_denial(error: CallError) -> CallError {
    match error.error.code {
        ErrorCode::AccessDenied => CallError::new("AccessDenied", ErrorCode::AccessDenied, "Access Denied."),
        _ => error,
    }
}

/// Returns the name of an owner, as `mc` shows it.
fn name_of(call: &Call<'_>, iam: &IamContext<'_>, owner: &TargetUser) -> String {
    match owner {
        TargetUser::User(name) => original(name).into_owned(),
        TargetUser::Root if iam.account() == AccountId::MAIN => {
            call.service.iam().root_access_key().to_owned()
        }
        TargetUser::Root => "root".to_owned(),
    }
}

/// Returns whether a key is a service account, and not the first key of its user.
fn is_service_account(owner: &TargetUser, id: &str) -> bool {
    !matches!(owner, TargetUser::User(name) if original(name) == id)
}

/// Finds a service account by its access key.
async fn find(iam: &IamContext<'_>, id: &str) -> Result<(TargetUser, AccessKeyMetadata), CallError> {
    let (owner, record) = access_key::get(iam, id).await.map_err(missing(NO_SUCH_ACCESS_KEY))?;
    if owner == TargetUser::Root && !iam.caller().is_root() {
        return Err(only_root());
    }
    match is_service_account(&owner, id) {
        true => Ok((owner, AccessKeyMetadata { id: id.to_owned(), record })),
        false => {
            let message = format!("There is no service account {id}.");
            Err(CallError::new(NO_SUCH_ACCESS_KEY, ErrorCode::NoSuchEntity, message))
        }
    }
}

fn document(key: AccessKeyMetadata, parent: &str) -> ServiceAccount {
    let AccessKeyMetadata { id, record } = key;
    ServiceAccount {
        parent_user: parent.to_owned(),
        account_status: if record.is_active { "on" } else { "off" },
        implied_policy: record.policies.iter().all(|policy| allows_everything(policy)),
        access_key: id,
        policy: None,
        name: record.name,
        description: record.description,
        expiration: Some(date::iso(record.expires.unwrap_or(NEVER))),
    }
}

pub(super) async fn add(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:CreateServiceAccount")?;
    let new: NewServiceAccount = call.document().await?;
    let owner = owner(call, &iam, &new.target_user).await?;
    add_for(call, &iam, &owner, new).await
}

/// Creates a service account of this owner.
pub(super) async fn add_for(
    call: &Call<'_>,
    iam: &IamContext<'_>,
    owner: &TargetUser,
    new: NewServiceAccount,
) -> Answer {
    let given = match (new.access_key.is_empty(), new.secret_key.is_empty()) {
        (true, true) => None,
        (false, false) => Some((new.access_key, users::secret(new.secret_key)?)),
        _ => return Err(CallError::invalid("Send both access key and secret key, or neither.")),
    };
    let input = CreateAccessKeyInput {
        given,
        name: new.name,
        description: if new.description.is_empty() { new.comment } else { new.description },
        policy: Some(new.policy.as_ref().map_or_else(|| EVERYTHING.to_owned(), limit)),
        expires: expiration(new.expiration.as_ref())?,
    };
    let created = access_key::create(iam, owner, &input).await.map_err(missing(NO_SUCH_USER))?;
    let mut credentials =
        serde_json::json!({ "accessKey": created.key.id, "secretKey": created.secret.expose() });
    if let Some(expires) = created.key.record.expires {
        credentials["expiration"] = date::iso(expires).into();
    }
    call.encrypted(&serde_json::json!({ "credentials": credentials })).await
}

pub(super) async fn edit(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:UpdateServiceAccount")?;
    let (owner, key) = find(&iam, call.parameter("accessKey")).await?;
    let new: ServiceAccountChange = call.document().await?;
    let text = |text: String| Some(text).filter(|text| !text.is_empty());
    let is_active = match new.new_status.as_str() {
        "" => None,
        "on" | "enabled" => Some(true),
        "off" | "disabled" => Some(false),
        other => {
            return Err(CallError::invalid(format!("The status {other:?} is not valid: it is on or off.")));
        }
    };
    let change = AccessKeyChange {
        secret: text(new.new_secret_key).map(users::secret).transpose()?,
        is_active,
        name: text(new.new_name),
        description: text(new.new_description),
        policy: new.new_policy.as_ref().map(limit),
        expires: new.new_expiration.as_ref().map(|text| expiration(Some(text))).transpose()?,
    };
    access_key::edit(&iam, &owner, &key.id, &change).await?;
    Ok(no_content())
}

pub(super) async fn info(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:ListServiceAccounts")?;
    let (owner, key) = find(&iam, call.parameter("accessKey")).await?;
    let policy = minio::unmark(key.record.policies.last().map_or(EVERYTHING, String::as_str)).into_owned();
    let (parent, expiration) = (name_of(call, &iam, &owner), key.record.expires.map(date::iso));
    call.encrypted(&ServiceAccount { policy: Some(policy), expiration, ..document(key, &parent) }).await
}

/// Returns the service accounts of a user.
pub(super) async fn of_user(
    call: &Call<'_>,
    iam: &IamContext<'_>,
    owner: &TargetUser,
) -> Result<Vec<ServiceAccount>, CallError> {
    let (keys, parent) = (access_key::list(iam, owner).await?, name_of(call, iam, owner));
    let keys = keys.into_iter().filter(|key| is_service_account(owner, &key.id));
    Ok(keys.map(|key| document(key, &parent)).collect())
}

pub(super) async fn list(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:ListServiceAccounts")?;
    let accounts = match of_user(call, &iam, &owner(call, &iam, call.parameter("user")).await?).await {
        Err(error) if error.error.code == ErrorCode::NoSuchEntity => Vec::new(),
        accounts => accounts?,
    };
    call.encrypted(&serde_json::json!({ "accounts": accounts })).await
}

/// Lists the service accounts of several users; without names, those of the caller.
pub(super) async fn list_all(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:ListServiceAccounts")?;
    let named: Vec<&str> = call.request.query.all("users").filter(|name| !name.is_empty()).collect();
    let mut owners = Vec::new();
    for name in named {
        owners.push(owner(call, &iam, name).await?);
    }
    if call.parameter("all") == "true" {
        let users = users::all(&iam).await.map_err(|error| with_plain_denial(error.into()))?;
        owners.extend(
            users.iter().filter_map(|user| Name::existing(&user.name, Name::LONG)).map(TargetUser::User),
        );
        owners.extend(iam.caller().is_root().then_some(TargetUser::Root));
    } else if owners.is_empty() {
        owners.push(owner(call, &iam, "").await?);
    }
    if call.parameter("listType") == "sts-only" {
        return Err(CallError::invalid("Holdall keeps no list of temporary credentials."));
    }
    let mut accounts = BTreeMap::new();
    for owner in &owners {
        let mut keys =
            of_user(call, &iam, owner).await.map_err(|error| missing(NO_SUCH_USER)(error.error))?;
        keys.retain(|_| call.parameter("listType") != "users-only");
        let keys = serde_json::json!({ "serviceAccounts": keys, "stsKeys": [] });
        accounts.insert(name_of(call, &iam, owner), keys);
    }
    call.encrypted(&accounts).await
}

pub(super) async fn remove(call: &Call<'_>) -> Answer {
    let iam = call.iam("admin:RemoveServiceAccount")?;
    let (owner, key) = find(&iam, call.parameter("accessKey")).await?;
    access_key::delete(&iam, &owner, &key.id).await?;
    Ok(no_content())
}

/// Builds the reply to a change of a service account.
fn no_content() -> Reply {
    Reply::empty(actix_web::http::StatusCode::NO_CONTENT)
}
