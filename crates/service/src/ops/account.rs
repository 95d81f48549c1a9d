//! GetPublicAccessBlock, PutPublicAccessBlock and DeletePublicAccessBlock of S3 Control, which are for an account
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_PutPublicAccessBlock.html>).

use super::Error;
use super::OperationContext;
use crate::base::AccountId;
use crate::s3::error_code::ErrorCode;
use crate::s3::public_access::PublicAccessBlock;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::AccountPublicAccess;

/// Returns the public access block of an account.
pub async fn public_access(
    call: &OperationContext<'_>,
    account: Option<AccountId>,
) -> Result<PublicAccessBlock, Error> {
    let row = call.store().identities().get::<AccountPublicAccess>(&key(call, account)?).await?;
    row.map(|row| row.record.0).ok_or_else(|| Error::new(ErrorCode::NoSuchPublicAccessBlockConfiguration))
}

/// Replaces the public access block of an account, or deletes it.
pub async fn set_public_access(
    call: &OperationContext<'_>,
    account: Option<AccountId>,
    block: Option<PublicAccessBlock>,
) -> Result<(), Error> {
    let key = key(call, account)?;
    let mut transaction = Transaction::new();
    match block {
        Some(block) => transaction.put(key, &AccountPublicAccess(block)),
        None => transaction.delete(key),
    }
    call.store().identities().commit(transaction).await?;
    Ok(())
}

/// Returns the key of the row. Callers can only use it for their own account.
fn key(call: &OperationContext<'_>, account: Option<AccountId>) -> Result<RowKey, Error> {
    let caller = call.context.identity.caller().filter(|caller| Some(caller.account) == account);
    let caller = caller.ok_or_else(|| Error::new(ErrorCode::AccessDenied))?;
    Ok(identity_keys::public_access(&caller.canonical_id))
}
