//! Table of the endpoints, and the lookup of a request in it. `docs/openapi.json` describes the same
//! endpoints, and a test compares the two. Pure.

/// Operation of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    Live,
    Ready,
    ReadyForReads,
    ReadyForWrites,
    Metrics,
    Document,
    GetStatus,
    GetRedundancy,
    ListServers,
    ListVolumes,
    AddVolume,
    GetVolume,
    RemoveVolume,
    DrainVolume,
    UndrainVolume,
    ReplaceVolume,
    SetVolumeLabels,
    ListJobs,
    GetJob,
    StartJob,
    PauseJob,
    ResumeJob,
    SetJobRate,
    ListBuckets,
    GetBucket,
    SetQuota,
    GetCompression,
    SetCompression,
    PreviewLifecycle,
    GetUsage,
    GetBucketUsage,
    GetSpace,
    GetImportSource,
    SetImportSource,
    ListAccounts,
    CreateAccount,
    GetAccount,
    RenameAccount,
    DeleteAccount,
    ListUsers,
    CreateUser,
    DeleteUser,
    HandOverFiles,
    ListKeys,
    CreateKey,
    SetKeyState,
    DeleteKey,
    ApplySetup,
    ListIdentities,
    ImportIdentity,
    Migrate,
    ListEventTargets,
    PutEventTarget,
    DeleteEventTarget,
    TestEventTarget,
    ListRefusedEvents,
    RetryRefusedEvents,
    DropRefusedEvents,
    ListReplicationTargets,
    AddReplicationTarget,
    RemoveReplicationTarget,
    CheckReplicationTarget,
    BeginReplicationPass,
    ListReplicationFailures,
    DropReplicationFailures,
    Trace,
    ExportSetup,
    ListTrash,
    GetTrash,
    SetTrash,
    ListTrashEntries,
    EmptyTrash,
    RestoreTrashEntry,
    PreviewRestore,
    StartRestore,
    ListRestores,
    GetRestore,
    CancelRestore,
    ListBackupPlans,
    StartBackup,
    DeleteBackupPlan,
    RestoreFromBackup,
    GetSite,
    AddStandby,
    RemoveStandby,
    PromoteSite,
    SendSiteMessage,
    GetMail,
    SendTestMail,
    GetSettings,
    GetLog,
    GetAuditLog,
}

impl Operation {
    /// Returns whether the operation can change the deployment, its disks or a target.
    pub(super) fn is_change(self) -> bool {
        !matches!(
            self,
            Self::PreviewLifecycle
                | Self::PreviewRestore
                | Self::TestEventTarget
                | Self::CheckReplicationTarget
        ) && ENDPOINTS.iter().any(|endpoint| endpoint.operation == self && endpoint.method != "GET")
    }

    /// Returns whether the operation needs no credentials. It then changes nothing and shows nothing about
    /// the stored data.
    pub(super) const fn is_public(self) -> bool {
        matches!(
            self,
            Self::Live
                | Self::Ready
                | Self::ReadyForReads
                | Self::ReadyForWrites
                | Self::Metrics
                | Self::Document
        )
    }

    /// Returns whether the operation has query parameters. Its handler checks their names and values.
    pub(super) const fn takes_query(self) -> bool {
        matches!(
            self,
            Self::ResumeJob
                | Self::RemoveVolume
                | Self::DrainVolume
                | Self::ReplaceVolume
                | Self::RemoveReplicationTarget
                | Self::PutEventTarget
                | Self::DeleteEventTarget
                | Self::ListRefusedEvents
                | Self::RetryRefusedEvents
                | Self::DropRefusedEvents
                | Self::ListBuckets
                | Self::ListUsers
                | Self::CreateUser
                | Self::DeleteUser
                | Self::HandOverFiles
                | Self::ListKeys
                | Self::CreateKey
                | Self::Trace
                | Self::ExportSetup
                | Self::ListTrash
                | Self::ListTrashEntries
                | Self::EmptyTrash
                | Self::RestoreTrashEntry
                | Self::PromoteSite
                | Self::DeleteBackupPlan
        )
    }

    /// Returns whether the operation requires a body. All but one have a JSON document.
    pub(super) const fn takes_body(self) -> bool {
        matches!(
            self,
            Self::AddVolume
                | Self::ReplaceVolume
                | Self::SetVolumeLabels
                | Self::SetJobRate
                | Self::SetQuota
                | Self::SetCompression
                | Self::PreviewLifecycle
                | Self::SetImportSource
                | Self::CreateAccount
                | Self::RenameAccount
                | Self::CreateUser
                | Self::CreateKey
                | Self::SetKeyState
                | Self::ApplySetup
                | Self::ImportIdentity
                | Self::Migrate
                | Self::AddReplicationTarget
                | Self::BeginReplicationPass
                | Self::PutEventTarget
                | Self::SetTrash
                | Self::RestoreTrashEntry
                | Self::PreviewRestore
                | Self::StartRestore
                | Self::StartBackup
                | Self::RestoreFromBackup
                | Self::AddStandby
                | Self::SendSiteMessage
                | Self::SendTestMail
        )
    }
}

/// An HTTP method on a path. A segment in braces matches any text.
pub(super) struct Endpoint {
    pub method: &'static str,
    pub path: &'static str,
    pub operation: Operation,
}

const fn endpoint(method: &'static str, path: &'static str, operation: Operation) -> Endpoint {
    Endpoint { method, path, operation }
}

/// All endpoints. HEAD is allowed wherever GET is.
pub(super) const ENDPOINTS: &[Endpoint] = &[
    endpoint("GET", "/health/live", Operation::Live),
    endpoint("GET", "/health/ready", Operation::Ready),
    endpoint("GET", "/health/ready/read", Operation::ReadyForReads),
    endpoint("GET", "/health/ready/write", Operation::ReadyForWrites),
    endpoint("GET", "/metrics", Operation::Metrics),
    endpoint("GET", "/admin/v1/openapi.json", Operation::Document),
    endpoint("GET", "/admin/v1/status", Operation::GetStatus),
    endpoint("GET", "/admin/v1/redundancy", Operation::GetRedundancy),
    endpoint("GET", "/admin/v1/servers", Operation::ListServers),
    endpoint("GET", "/admin/v1/volumes", Operation::ListVolumes),
    endpoint("POST", "/admin/v1/volumes", Operation::AddVolume),
    endpoint("GET", "/admin/v1/volumes/{id}", Operation::GetVolume),
    endpoint("DELETE", "/admin/v1/volumes/{id}", Operation::RemoveVolume),
    endpoint("POST", "/admin/v1/volumes/{id}/drain", Operation::DrainVolume),
    endpoint("POST", "/admin/v1/volumes/{id}/undrain", Operation::UndrainVolume),
    endpoint("POST", "/admin/v1/volumes/{id}/replace", Operation::ReplaceVolume),
    endpoint("POST", "/admin/v1/volume-labels", Operation::SetVolumeLabels),
    endpoint("GET", "/admin/v1/jobs", Operation::ListJobs),
    endpoint("GET", "/admin/v1/jobs/{name}", Operation::GetJob),
    endpoint("POST", "/admin/v1/jobs/{name}/start", Operation::StartJob),
    endpoint("POST", "/admin/v1/jobs/{name}/pause", Operation::PauseJob),
    endpoint("POST", "/admin/v1/jobs/{name}/resume", Operation::ResumeJob),
    endpoint("PUT", "/admin/v1/jobs/{name}/rate", Operation::SetJobRate),
    endpoint("GET", "/admin/v1/buckets", Operation::ListBuckets),
    endpoint("GET", "/admin/v1/buckets/{name}", Operation::GetBucket),
    endpoint("PUT", "/admin/v1/buckets/{name}/quota", Operation::SetQuota),
    endpoint("GET", "/admin/v1/buckets/{name}/compression", Operation::GetCompression),
    endpoint("PUT", "/admin/v1/buckets/{name}/compression", Operation::SetCompression),
    endpoint("POST", "/admin/v1/buckets/{name}/lifecycle", Operation::PreviewLifecycle),
    endpoint("GET", "/admin/v1/usage", Operation::GetUsage),
    endpoint("GET", "/admin/v1/buckets/{name}/usage", Operation::GetBucketUsage),
    endpoint("GET", "/admin/v1/space", Operation::GetSpace),
    endpoint("GET", "/admin/v1/buckets/{name}/import-source", Operation::GetImportSource),
    endpoint("PUT", "/admin/v1/buckets/{name}/import-source", Operation::SetImportSource),
    endpoint("GET", "/admin/v1/accounts", Operation::ListAccounts),
    endpoint("POST", "/admin/v1/accounts", Operation::CreateAccount),
    endpoint("GET", "/admin/v1/accounts/{name}", Operation::GetAccount),
    endpoint("PUT", "/admin/v1/accounts/{name}", Operation::RenameAccount),
    endpoint("DELETE", "/admin/v1/accounts/{name}", Operation::DeleteAccount),
    endpoint("GET", "/admin/v1/users", Operation::ListUsers),
    endpoint("POST", "/admin/v1/users", Operation::CreateUser),
    endpoint("DELETE", "/admin/v1/users/{name}", Operation::DeleteUser),
    endpoint("POST", "/admin/v1/users/{name}/handover", Operation::HandOverFiles),
    endpoint("GET", "/admin/v1/keys", Operation::ListKeys),
    endpoint("POST", "/admin/v1/keys", Operation::CreateKey),
    endpoint("PUT", "/admin/v1/keys/{id}", Operation::SetKeyState),
    endpoint("DELETE", "/admin/v1/keys/{id}", Operation::DeleteKey),
    endpoint("POST", "/admin/v1/setup", Operation::ApplySetup),
    endpoint("GET", "/admin/v1/identities", Operation::ListIdentities),
    endpoint("POST", "/admin/v1/identities", Operation::ImportIdentity),
    endpoint("POST", "/admin/v1/migration", Operation::Migrate),
    endpoint("GET", "/admin/v1/event-targets", Operation::ListEventTargets),
    endpoint("PUT", "/admin/v1/event-targets/{id}", Operation::PutEventTarget),
    endpoint("DELETE", "/admin/v1/event-targets/{id}", Operation::DeleteEventTarget),
    endpoint("POST", "/admin/v1/event-targets/{id}/test", Operation::TestEventTarget),
    endpoint("GET", "/admin/v1/event-targets/{id}/refused", Operation::ListRefusedEvents),
    endpoint("DELETE", "/admin/v1/event-targets/{id}/refused", Operation::DropRefusedEvents),
    endpoint("POST", "/admin/v1/event-targets/{id}/refused/retry", Operation::RetryRefusedEvents),
    endpoint("GET", "/admin/v1/replication-targets", Operation::ListReplicationTargets),
    endpoint("POST", "/admin/v1/replication-targets", Operation::AddReplicationTarget),
    endpoint("DELETE", "/admin/v1/replication-targets/{id}", Operation::RemoveReplicationTarget),
    endpoint("POST", "/admin/v1/replication-targets/{id}/check", Operation::CheckReplicationTarget),
    endpoint("POST", "/admin/v1/replication-targets/{id}/passes", Operation::BeginReplicationPass),
    endpoint("GET", "/admin/v1/replication-targets/{id}/failures", Operation::ListReplicationFailures),
    endpoint("DELETE", "/admin/v1/replication-targets/{id}/failures", Operation::DropReplicationFailures),
    endpoint("GET", "/admin/v1/trace", Operation::Trace),
    endpoint("GET", "/admin/v1/setup", Operation::ExportSetup),
    endpoint("GET", "/admin/v1/trash", Operation::ListTrash),
    endpoint("GET", "/admin/v1/buckets/{name}/trash", Operation::GetTrash),
    endpoint("PUT", "/admin/v1/buckets/{name}/trash", Operation::SetTrash),
    endpoint("GET", "/admin/v1/buckets/{name}/trash/entries", Operation::ListTrashEntries),
    endpoint("DELETE", "/admin/v1/buckets/{name}/trash/entries", Operation::EmptyTrash),
    endpoint("POST", "/admin/v1/buckets/{name}/trash/restore", Operation::RestoreTrashEntry),
    endpoint("POST", "/admin/v1/buckets/{name}/restore-preview", Operation::PreviewRestore),
    endpoint("POST", "/admin/v1/buckets/{name}/restores", Operation::StartRestore),
    endpoint("GET", "/admin/v1/restores", Operation::ListRestores),
    endpoint("GET", "/admin/v1/restores/{id}", Operation::GetRestore),
    endpoint("DELETE", "/admin/v1/restores/{id}", Operation::CancelRestore),
    endpoint("GET", "/admin/v1/backups", Operation::ListBackupPlans),
    endpoint("POST", "/admin/v1/backups", Operation::StartBackup),
    endpoint("DELETE", "/admin/v1/backups/{id}", Operation::DeleteBackupPlan),
    endpoint("POST", "/admin/v1/backup-restores", Operation::RestoreFromBackup),
    endpoint("GET", "/admin/v1/site", Operation::GetSite),
    endpoint("PUT", "/admin/v1/site/standby", Operation::AddStandby),
    endpoint("DELETE", "/admin/v1/site/standby", Operation::RemoveStandby),
    endpoint("POST", "/admin/v1/site/promote", Operation::PromoteSite),
    endpoint("POST", "/admin/v1/site/messages", Operation::SendSiteMessage),
    endpoint("GET", "/admin/v1/mail", Operation::GetMail),
    endpoint("POST", "/admin/v1/mail/test", Operation::SendTestMail),
    endpoint("GET", "/admin/v1/settings", Operation::GetSettings),
    endpoint("GET", "/admin/v1/log", Operation::GetLog),
    endpoint("GET", "/admin/v1/audit-log", Operation::GetAuditLog),
];

/// Result of the lookup of a method and a path.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum EndpointMatch<'a> {
    /// The operation, and the text that matched the segment in braces.
    Operation(Operation, &'a str),
    /// The path exists, but only with these methods, formatted for the `Allow` header.
    WrongMethod(String),
    /// No endpoint has this path.
    NotFound,
}

/// Finds the endpoint of a request. `path` is compared as it was sent: a path with percent-encoding matches
/// no fixed segment.
pub(super) fn find<'a>(method: &str, path: &'a str) -> EndpointMatch<'a> {
    let method = if method == "HEAD" { "GET" } else { method };
    let mut allowed = Vec::new();
    for endpoint in ENDPOINTS {
        let Some(parameter) = match_path(endpoint.path, path) else { continue };
        if endpoint.method == method {
            return EndpointMatch::Operation(endpoint.operation, parameter);
        }
        allowed.push(if endpoint.method == "GET" { "GET, HEAD" } else { endpoint.method });
    }
    if allowed.is_empty() { EndpointMatch::NotFound } else { EndpointMatch::WrongMethod(allowed.join(", ")) }
}

/// Returns the text that matches the segment in braces, or an empty text if the template has none. Returns
/// `None` if the path does not match.
fn match_path<'a>(template: &str, path: &'a str) -> Option<&'a str> {
    let (mut expected, mut given) = (template.split('/'), path.split('/'));
    let mut parameter = "";
    loop {
        match (expected.next(), given.next()) {
            (None, None) => return Some(parameter),
            (Some(segment), Some(text)) if segment.starts_with('{') && !text.is_empty() => parameter = text,
            (Some(segment), Some(text)) if segment == text => {}
            _ => return None,
        }
    }
}

#[cfg(test)]
#[path = "endpoints_tests.rs"]
mod tests;
