//! Authorizes the read of a version that no request of S3 can name, such as one in the trash.

use super::Authorizer;
use super::RequestedChange;
use crate::ops::Error;
use crate::policy;
use crate::policy::Authorized;
use crate::policy::RequiredPermission;
use crate::s3::error_code::ErrorCode;
use crate::store::records;

impl Authorizer<'_> {
    /// Requires a permission as if this version were the object at its key, so that its own tags and its ACL decide.
    /// No policy may deny `s3:GetObjectVersion`.
    pub(in crate::ops) async fn require_for_version(
        &self,
        permission: &RequiredPermission<'_>,
        version: &records::Object,
    ) -> Result<Authorized, Error> {
        let change = RequestedChange::default();
        let mut target = self.load_target(permission, change).await?;
        if let Some(target) = &mut target {
            target.state.object = Some(version.clone());
        }
        let of_versions = RequiredPermission { action: "s3:GetObjectVersion", ..permission.clone() }
            .of_version(Some(version.head.version));
        let is_not_denied =
            self.with_request(&of_versions, target.as_ref(), change, &[], policy::is_not_denied);
        self.evaluate(permission, target.as_ref(), change).await?.filter(|_| is_not_denied).ok_or_else(|| {
            self.context.log_denial(permission);
            Error::new(ErrorCode::AccessDenied)
        })
    }
}
