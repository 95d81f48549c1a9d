//! Calls of MinIO's admin API, one line for each.

use super::access_keys;
use super::call::Answer;
use super::call::Call;
use super::directory;
use super::entities;
use super::groups;
use super::policies;
use super::quota;
use super::remote_targets;
use super::server_info;
use super::trace;
use super::unsupported;
use super::usage;
use super::users;

/// Answers a call. `path` is what follows `/minio/`.
pub(super) async fn answer(call: &Call<'_>, path: &str) -> Answer {
    let name = path.strip_prefix("admin/v3/").or_else(|| path.strip_prefix("admin/v4/")).unwrap_or_default();
    match (call.request.method, name) {
        ("GET", "info") => server_info::info(call).await,
        ("GET", "datausageinfo") => usage::info(call).await,
        ("GET", "trace") => trace::follow(call),
        ("PUT", "add-user") => users::add(call).await,
        ("GET", "list-users") => users::list(call).await,
        ("GET", "user-info") => users::info(call).await,
        ("PUT", "set-user-status") => users::set_status(call).await,
        ("DELETE", "remove-user") => users::remove(call).await,
        ("PUT", "update-group-members") => groups::update_members(call).await,
        ("GET", "groups") => groups::list(call).await,
        ("GET", "group") => groups::info(call).await,
        ("PUT", "set-group-status") => groups::set_status(call).await,
        ("PUT", "add-canned-policy") => policies::put(call).await,
        ("GET", "info-canned-policy") => policies::info(call).await,
        ("GET", "list-canned-policies") => policies::list(call).await,
        ("DELETE", "remove-canned-policy") => policies::remove(call).await,
        ("POST", "idp/builtin/policy/attach") => policies::change_attachments(call, true).await,
        ("POST", "idp/builtin/policy/detach") => policies::change_attachments(call, false).await,
        ("PUT", "set-user-or-group-policy") => policies::set(call).await,
        ("GET", "idp/builtin/policy-entities") => entities::list(call).await,
        _ if name.starts_with("idp/ldap/") && call.service.iam().has_directory() => {
            Box::pin(directory::answer(call, path, name)).await
        }
        ("PUT", "add-service-account") => access_keys::add(call).await,
        ("POST", "update-service-account") => access_keys::edit(call).await,
        ("GET", "info-service-account") => access_keys::info(call).await,
        ("GET", "info-access-key") => access_keys::info(call).await,
        ("GET", "list-service-accounts") => access_keys::list(call).await,
        ("GET", "list-access-keys-bulk") => access_keys::list_all(call).await,
        ("DELETE", "delete-service-account") => access_keys::remove(call).await,
        ("GET", "get-bucket-quota") => quota::get(call).await,
        ("PUT", "set-bucket-quota") => quota::set(call).await,
        ("PUT", "set-remote-target") => remote_targets::add(call).await,
        ("GET", "list-remote-targets") => remote_targets::list(call).await,
        ("DELETE", "remove-remote-target") => remote_targets::remove(call).await,
        _ => Err(unsupported::error(path)),
    }
}
