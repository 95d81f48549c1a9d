//! GetObjectAcl and PutObjectAcl (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObjectAcl.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectAcl.html>).

use crate::base::VersionId;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::acl;
use crate::ops::bucket::acl::NewAcl;
use crate::ops::bucket::acl::Output;
use crate::ops::bucket::acl::check_owner;

use super::ObjectRef;
use super::public_version;

/// Returns the owner and the ACL of an object, and its version id unless the bucket was never versioned.
pub async fn get(
    call: &OperationContext<'_>,
    name: &ObjectRef,
) -> Result<(Output, Option<VersionId>), Error> {
    let (bucket, object) = call.object(name).await?;
    let access_control = call.service.access_control(&bucket).await?;
    let owner = access_control.owner_of(&object.record).to_owned();
    let version = public_version(&bucket, object.record.head.version)?;
    let stored = object.record.body.acl.filter(|_| access_control.acls_enabled());
    Ok((Output { grants: acl::visible_grants(stored, &owner), owner }, version))
}

/// Replaces the ACL of an object.
pub async fn put(
    call: &OperationContext<'_>,
    name: &ObjectRef,
    new_acl: &NewAcl,
) -> Result<Option<VersionId>, Error> {
    call.update_metadata(name, async |bucket, object| {
        let access_control = call.service.access_control(bucket).await?;
        let owner = access_control.owner_of(&object.record).to_owned();
        check_owner(new_acl, &owner)?;
        let acl = call.checked_acl(&access_control, &new_acl.acl, &owner).await?;
        call.authorize_acl(acl.as_deref(), &owner, access_control.owner()).await?;
        // If ACLs are disabled, the request can only repeat that the bucket owner has full control. The
        // stored ACL is kept, and applies again if ACLs are enabled.
        if access_control.acls_enabled() {
            object.record.body.acl = acl;
        }
        Ok(())
    })
    .await
}
