//! Authorization of the requests that reach the admin API through the console.
//!
//! Each operation has an action, `holdall:` with the name of the operation. The policies of the caller decide, with three limits:
//!
//! - Volumes, jobs, targets, quotas, compression, the trash and restores belong to the main account. No policy of another account reaches them.
//! - Operations that could give the caller more permissions than IAM does are for the root user alone: accounts, their users and
//!   keys, setups, backups, the standby, and the migration to another database.
//!   So are the logs, which name objects, people and keys of all accounts; a key of root with a policy of its own does not read them.
//! - A replication target receives the content of a bucket, so the caller also needs the permission of S3 to replicate it.

use super::body;
use super::control::ReplicationCommand;
use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::Sender;
use super::identity::percent_decode;
use super::labels::LabelChange;
use super::recovery::owner_if_allowed;
use super::status::is_root;
use super::wire;
use crate::base::MAIN_CANONICAL_ID;
use crate::base::VolumeId;
use crate::config::names_credential_source;
use crate::ops::RequestContext;
use crate::ops::Service;
use crate::ops::quota::BucketScope;
use crate::policy::RequiredPermission;
use crate::policy::Resource;
use crate::s3::error_code::ErrorCode;
use crate::s3::name::BucketName;

/// Action and resource that a request needs permission for. The audit log records both.
pub(super) struct Permission {
    action: String,
    resource: Resource<'static>,
}

impl Permission {
    fn required(&self) -> RequiredPermission<'_> {
        let resource = match &self.resource {
            Resource::Arn(arn) => Resource::Arn(arn.clone()),
            _ => Resource::Any,
        };
        RequiredPermission { action: &self.action, resource, version: None }
    }
}

/// Checks that the sender may use the operation. Returns the permission if the operation changes something that is not in the
/// audit log otherwise.
pub(super) async fn authorize(request: &AdminRequest<'_>) -> Result<Option<Permission>, AdminError> {
    let permission =
        Permission { action: format!("holdall:{}", request.name), resource: resource(request).await? };
    if let Sender::Administrator(caller) = request.sender {
        let service = request.state.backend.identities()?;
        check(request, &service, caller, &permission).await?;
    }
    Ok(is_recorded(request.operation).then_some(permission))
}

/// Writes a successful change to the audit log.
pub(super) fn record_change(request: &AdminRequest<'_>, permission: &Permission) {
    // Without the service, the server is stopping.
    if let Ok(service) = request.state.backend.identities() {
        request.context(&service).entry(&permission.action, &permission.resource.arn()).changed();
    }
}

async fn check(
    request: &AdminRequest<'_>,
    service: &Service,
    caller: &RequestContext<'_>,
    permission: &Permission,
) -> Result<(), AdminError> {
    let identity = caller.identity.caller().ok_or_else(AdminError::unsigned)?;
    let context = request.context(service);
    let required = permission.required();
    let is_log = matches!(request.operation, Operation::GetLog | Operation::GetAuditLog);
    if is_reserved_for_root(request.operation) && !identity.is_operator()
        || is_log && !is_root(request.sender)
    {
        context.log_denial(&required);
        return Err(AdminError::new(
            AdminErrorKind::Forbidden,
            "only the root user of the deployment can do this; other administrators manage the users and keys of their account with IAM",
        ));
    }
    let owner = match request.operation {
        // The reply has only the buckets that the caller may see.
        Operation::ListBuckets => return Ok(()),
        // The usage is that of the caller's account. For the main account, it covers all accounts.
        Operation::GetUsage => identity.canonical_id.to_string(),
        Operation::GetBucket
        | Operation::GetBucketUsage
        | Operation::GetCompression
        | Operation::GetTrash => {
            let owner = owner_of_bucket(service, &percent_decode(request.parameter)?).await?;
            owner_for(caller, &owner).to_owned()
        }
        Operation::EmptyTrash => {
            let owner =
                owner_if_allowed(service.store(), &percent_decode(request.parameter)?, request.query).await?;
            owner_for(caller, owner.as_deref().unwrap_or(MAIN_CANONICAL_ID)).to_owned()
        }
        // The preview shows the names of objects.
        Operation::PreviewLifecycle => owner_of_bucket(service, &percent_decode(request.parameter)?).await?,
        _ => MAIN_CANONICAL_ID.to_owned(),
    };
    service.authorize_administration(&context, &required, &owner)?;
    if request.operation == Operation::SetVolumeLabels {
        // A role can empty a volume like a drain, so a denial for one volume counts.
        let LabelChange { volumes, .. } = body::parse(&request.body)?;
        for id in volumes.iter().filter_map(|text| text.parse::<VolumeId>().ok()) {
            let resource = Resource::Arn(volume_arn(&id.to_string()));
            let permission = RequiredPermission { action: &permission.action, resource, version: None };
            service.require_not_denied(&context, &permission)?;
        }
    }
    if request.operation == Operation::AddReplicationTarget {
        let new: wire::NewReplicationTarget = body::parse(&request.body)?;
        if new.secret_key.is_empty() && names_credential_source(&new.access_key) && !identity.is_operator() {
            context.log_denial(&required);
            let message =
                "only the root user can let a target use the credentials of the server; give a secret key";
            return Err(AdminError::new(AdminErrorKind::Forbidden, message));
        }
        let bucket = BucketName::new(&new.bucket).map_err(|error| AdminError::invalid(error.to_string()))?;
        service.authorize_for_bucket(&context, "s3:PutReplicationConfiguration", &bucket).await?;
    }
    Ok(())
}

/// Returns whether a caller may see the size and the quota of a bucket.
pub(super) fn may_see_bucket(request: &AdminRequest<'_>, service: &Service, name: &str, owner: &str) -> bool {
    let Sender::Administrator(caller) = request.sender else { return true };
    let permission = RequiredPermission::named("holdall:GetBucket", bucket_arn(name));
    service.may_administer(&request.context(service), &permission, owner_for(caller, owner))
}

/// Returns the buckets among which [`may_see_bucket`] chooses.
pub(super) fn bucket_scope<'a>(request: &AdminRequest<'a>, service: &Service) -> BucketScope<'a> {
    let Sender::Administrator(context) = request.sender else {
        return BucketScope { owner: None, prefixes: vec![String::new()] };
    };
    let owner =
        context.identity.caller().map(|caller| &*caller.canonical_id).filter(|id| *id != MAIN_CANONICAL_ID);
    BucketScope {
        owner,
        prefixes: service.administered_prefixes(&request.context(service), "holdall:GetBucket"),
    }
}

/// Administrators of the main account see the size of all buckets, others that of their own.
fn owner_for<'a>(caller: &RequestContext<'_>, owner: &'a str) -> &'a str {
    let is_main = caller.identity.caller().is_some_and(|caller| *caller.canonical_id == *MAIN_CANONICAL_ID);
    if is_main { MAIN_CANONICAL_ID } else { owner }
}

/// Returns the owner of a bucket. Buckets that do not exist count as those of the main account, so that others cannot find out
/// which names are free.
async fn owner_of_bucket(service: &Service, bucket: &str) -> Result<String, AdminError> {
    match service.holding(bucket).await {
        Ok(usage) => Ok(usage.owner),
        Err(error) if error.code == ErrorCode::NoSuchBucket => Ok(MAIN_CANONICAL_ID.to_owned()),
        Err(error) => Err(error.into()),
    }
}

fn volume_arn(id: &str) -> String {
    format!("arn:aws:holdall:::volume/{id}")
}

fn bucket_arn(name: &str) -> String {
    format!("arn:aws:s3:::{name}")
}

/// Returns the resource of an operation, as policies name it.
async fn resource(request: &AdminRequest<'_>) -> Result<Resource<'static>, AdminError> {
    let name = percent_decode(request.parameter)?;
    let arn = match request.operation {
        Operation::GetVolume
        | Operation::RemoveVolume
        | Operation::DrainVolume
        | Operation::UndrainVolume
        | Operation::ReplaceVolume => volume_arn(&name),
        Operation::GetJob
        | Operation::StartJob
        | Operation::PauseJob
        | Operation::ResumeJob
        | Operation::SetJobRate => format!("arn:aws:holdall:::job/{name}"),
        Operation::GetBucket
        | Operation::GetBucketUsage
        | Operation::SetQuota
        | Operation::GetCompression
        | Operation::SetCompression
        | Operation::GetImportSource
        | Operation::SetImportSource
        | Operation::PreviewLifecycle
        | Operation::GetTrash
        | Operation::SetTrash
        | Operation::ListTrashEntries
        | Operation::EmptyTrash
        | Operation::RestoreTrashEntry
        | Operation::PreviewRestore
        | Operation::StartRestore => bucket_arn(&name),
        Operation::PutEventTarget | Operation::DeleteEventTarget | Operation::TestEventTarget => {
            format!("arn:aws:holdall:::event-target/{name}")
        }
        Operation::ListRefusedEvents | Operation::RetryRefusedEvents | Operation::DropRefusedEvents => {
            // The name can be `ID:KIND`.
            format!("arn:aws:holdall:::event-target/{}", name.split(':').next().unwrap_or_default())
        }
        Operation::AddReplicationTarget => {
            bucket_arn(&body::parse::<wire::NewReplicationTarget>(&request.body)?.bucket)
        }
        Operation::RemoveReplicationTarget
        | Operation::CheckReplicationTarget
        | Operation::ListReplicationFailures
        | Operation::DropReplicationFailures
        | Operation::BeginReplicationPass => {
            let targets = request.state.backend.replication(ReplicationCommand::List).await?;
            let target = targets.into_iter().find(|target| target.id == name);
            target.map_or_else(|| "arn:aws:s3:::".to_owned(), |target| bucket_arn(&target.bucket))
        }
        _ => return Ok(Resource::Any),
    };
    Ok(Resource::Arn(arn))
}

/// Returns whether no policy can allow the operation.
const fn is_reserved_for_root(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::GetImportSource
            | Operation::SetImportSource
            | Operation::ListAccounts
            | Operation::CreateAccount
            | Operation::GetAccount
            | Operation::RenameAccount
            | Operation::DeleteAccount
            | Operation::ListUsers
            | Operation::CreateUser
            | Operation::DeleteUser
            | Operation::HandOverFiles
            | Operation::ListKeys
            | Operation::CreateKey
            | Operation::SetKeyState
            | Operation::DeleteKey
            | Operation::ApplySetup
            | Operation::ListIdentities
            | Operation::ImportIdentity
            | Operation::Migrate
            | Operation::Trace
            | Operation::ExportSetup
            | Operation::StartBackup
            | Operation::DeleteBackupPlan
            | Operation::RestoreFromBackup
            | Operation::AddStandby
            | Operation::RemoveStandby
            | Operation::PromoteSite
            | Operation::SendSiteMessage
    )
}

/// Returns whether an operation makes a change that [`record_change`] must record. IAM and event targets write records of their
/// own.
const fn is_recorded(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::AddVolume
            | Operation::RemoveVolume
            | Operation::DrainVolume
            | Operation::UndrainVolume
            | Operation::ReplaceVolume
            | Operation::SetVolumeLabels
            | Operation::StartJob
            | Operation::PauseJob
            | Operation::ResumeJob
            | Operation::SetJobRate
            | Operation::SetQuota
            | Operation::SetCompression
            | Operation::SetImportSource
            | Operation::Migrate
            | Operation::RetryRefusedEvents
            | Operation::DropRefusedEvents
            | Operation::AddReplicationTarget
            | Operation::RemoveReplicationTarget
            | Operation::BeginReplicationPass
            | Operation::DropReplicationFailures
            | Operation::SetTrash
            | Operation::EmptyTrash
            | Operation::RestoreTrashEntry
            | Operation::StartRestore
            | Operation::CancelRestore
            | Operation::StartBackup
            | Operation::DeleteBackupPlan
            | Operation::RestoreFromBackup
            | Operation::AddStandby
            | Operation::RemoveStandby
            | Operation::PromoteSite
            | Operation::SendTestMail
    )
}
