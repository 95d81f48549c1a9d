//! GetBucketPolicy, PutBucketPolicy, DeleteBucketPolicy and GetBucketPolicyStatus
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketPolicy.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteBucketPolicy.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketPolicyStatus.html>).

use crate::base::decode_text;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::old_server::READ_THROUGH_HEADER;
use crate::policy::IdentityReference;
use crate::policy::PolicyDocument;
use crate::policy::PolicyType;
use crate::policy::minio;
use crate::s3::error_code::ErrorCode;
use crate::s3::is_minio_client;
use crate::s3::name::BucketName;
use crate::store::records::BucketPolicy;
use crate::store::records::PrincipalIds;

use super::configured;

/// Maximum length of a bucket policy, in bytes: 20 KiB.
pub const POLICY_BYTES_MAX: usize = 20 << 10;

/// Returns the policy text as the client sent it, without a byte order mark. Users and roles that were deleted
/// since appear as their unique ids. Only the import sees the mark of a policy from MinIO, because tools compare the text with
/// their own.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<String, Error> {
    let row = &call.bucket(bucket).await?.record;
    let missing = || Error::new(ErrorCode::NoSuchBucketPolicy).element("BucketName", bucket.as_str());
    let text = configured::<BucketPolicy>(row)?.ok_or_else(missing)?.0;
    let is_import = call.context.request.header(READ_THROUGH_HEADER).is_some();
    let text = if is_import { text } else { minio::unmark(&text).into_owned() };
    let ids = configured::<PrincipalIds>(row)?.unwrap_or_default();
    call.service.iam.show_bucket_policy(text, &ids, &row.owner).await
}

/// Replaces the policy.
pub async fn put(call: &OperationContext<'_>, bucket: &BucketName, text: &[u8]) -> Result<(), Error> {
    let malformed = |message: String| Error::with(ErrorCode::MalformedPolicy, message);
    let text = decode_text(text).ok_or_else(|| malformed("Policies must be valid JSON".to_owned()))?;
    if minio::unmark(&text).len() > POLICY_BYTES_MAX {
        return Err(malformed("Policy exceeds the maximum allowed document size.".to_owned()));
    }
    let row = call.bucket(bucket).await?;
    let current = configured::<BucketPolicy>(&row.record)?.map(|current| current.0).unwrap_or_default();
    // A tool that writes back what it has read must not change the meaning.
    if minio::is_marked_form(&current, &text) {
        return Ok(call.store().buckets().confirm(&row).await?);
    }
    // Neither must `mc anonymous`, which adds statements to a policy. A `Deny` for everyone would then stop all users.
    let is_from_minio =
        call.context.request.header("user-agent").is_some_and(|agent| is_minio_client(&agent));
    let keeps_mark = is_from_minio && minio::unmark(&current) != current;
    let text = if keeps_mark { minio::mark(&minio::unmark(&text)).into() } else { text };
    let policy =
        PolicyDocument::parse(&text, PolicyType::Bucket(bucket)).map_err(|error| malformed(error.message))?;
    policy.check_new(bucket).map_err(|error| malformed(error.message))?;
    check_identities(call, &policy, &row.record.owner).await?;
    if policy.is_public() && call.service.access_control(&row).await?.block().block_policy {
        let message = "Access Denied because public policies are prevented by the BlockPublicPolicy setting of the \
                       public access block of the bucket or its account";
        return Err(Error::with(ErrorCode::AccessDenied, message));
    }
    let policy_row = BucketPolicy(text.into_owned());
    let ids = call.service.iam.bucket_principal_ids(&policy, &row.record.owner).await?;
    call.configure(bucket, |row| {
        row.configure(&policy_row);
        if ids.0.is_empty() { row.forget::<PrincipalIds>() } else { row.configure(&ids) }
    })
    .await
}

/// Checks that all identities exist that a policy names. A statement with a misspelt name would protect nothing.
async fn check_identities(
    call: &OperationContext<'_>,
    policy: &PolicyDocument,
    owner: &str,
) -> Result<(), Error> {
    for identity in policy.identities() {
        if !call.service.iam.has_identity(identity, owner).await? {
            let (message, name) = match identity {
                IdentityReference::Claims(provider) => {
                    ("Policy has an invalid condition key", provider.to_owned())
                }
                IdentityReference::Account(account) => {
                    ("Invalid principal in policy", account.map(|id| id.to_string()).unwrap_or_default())
                }
                IdentityReference::CanonicalUser(name) | IdentityReference::Arn(_, name) => {
                    ("Invalid principal in policy", name.to_owned())
                }
            };
            return Err(Error::with(ErrorCode::MalformedPolicy, message).element("Detail", name));
        }
    }
    Ok(())
}

/// Deletes the policy. This succeeds if there is none.
pub async fn delete(call: &OperationContext<'_>, bucket: &BucketName) -> Result<(), Error> {
    call.configure(bucket, |row| {
        row.forget::<BucketPolicy>();
        row.forget::<PrincipalIds>();
    })
    .await
}

/// Returns whether the policy or the bucket ACL gives access to the public.
pub async fn status(call: &OperationContext<'_>, bucket: &BucketName) -> Result<bool, Error> {
    let bucket = call.bucket(bucket).await?;
    Ok(call.service.access_control(&bucket).await?.is_public())
}
