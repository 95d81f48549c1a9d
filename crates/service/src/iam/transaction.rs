//! Transactions on IAM data. A commit fails if any row that the transaction has read was changed since.

use super::Error;
use super::IamService;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::entity::Entity;
use super::entity::EntityInfo;
use super::entity::arn;
use super::name::Name;
use crate::base::AccountId;
use crate::s3::error_code::ErrorCode;
use crate::store::Expect;
use crate::store::ReadEpoch;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Account;
use crate::store::records::CredentialState;
use crate::store::records::Empty;
use crate::store::records::Record;
use crate::store::records::Tags;

/// Attempts to commit a change. If many calls change the same row, one succeeds in each round, so this many
/// calls can run at once.
const ATTEMPTS_MAX: usize = 64;

/// Rows that are read at once.
const BATCH: usize = 1000;

/// Reads that need no transaction.
impl IamService {
    /// Reads the record of a row.
    pub(super) async fn record<R: Record>(&self, key: &RowKey) -> Result<Option<R>, Error> {
        Ok(self.store.identities().get(key).await?.map(|row| row.record))
    }

    /// Returns up to `limit` ids from an index, such as that of the access keys of a user.
    pub(super) async fn indexed_ids(&self, prefix: RowKey, limit: usize) -> Result<Vec<String>, Error> {
        let rows = self.store.identities().scan::<Empty>(prefix, None, limit).await?;
        let id = |key| identity_keys::names(key).get(1).map(|id| (*id).to_owned());
        Ok(rows.iter().filter_map(|(key, _)| id(key)).collect())
    }

    /// Calls `visit` for each row with this prefix, in the order of the keys.
    pub(super) async fn for_each_row<R: Record>(
        &self,
        prefix: RowKey,
        mut visit: impl FnMut(&RowKey, R),
    ) -> Result<(), Error> {
        let mut after = None;
        loop {
            let rows = self.store.identities().scan::<R>(prefix.clone(), after, BATCH).await?;
            after = rows.get(BATCH - 1).map(|(key, _)| key.clone());
            rows.into_iter().for_each(|(key, row)| visit(&key, row.record));
            if after.is_none() {
                return Ok(());
            }
        }
    }
}

/// A transaction on IAM data. Calls that only read use it without a commit.
pub(super) struct IamTransaction<'a> {
    pub(super) call: &'a IamContext<'a>,
    changes: Transaction,
    epoch: ReadEpoch,
    is_change: bool,
    /// `true` if a transaction without changes is a read, which also works while the metadata accepts no commits.
    pub(super) may_only_read: bool,
    /// ARN of the last resource that the call was authorized for. Without one, the commit is denied.
    allowed: Option<String>,
    /// Tags of this resource, and the condition keys of its authorization.
    allowed_with: (Tags, Tags),
    /// `true` after [`Self::does`]. Without it, a call of MinIO's admin API is not committed.
    has_iam_action: bool,
    /// States of credentials as this transaction has written them.
    pub(super) states: Vec<(RowKey, CredentialState)>,
}

impl IamContext<'_> {
    /// Begins a transaction. It needs no commit if it only reads.
    pub(super) fn begin(&self) -> IamTransaction<'_> {
        IamTransaction {
            call: self,
            changes: Transaction::new(),
            epoch: self.service.store.read_epoch(),
            is_change: false,
            may_only_read: false,
            allowed: None,
            allowed_with: Default::default(),
            has_iam_action: false,
            states: Vec::new(),
        }
    }

    /// Runs `plan` in a transaction and commits it. Runs `plan` again if a row that it has read was changed
    /// meanwhile.
    pub(super) async fn change<T>(
        &self,
        plan: impl AsyncFn(&mut IamTransaction<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        for _ in 0..ATTEMPTS_MAX {
            let mut transaction = self.begin();
            let outcome = plan(&mut transaction).await?;
            if transaction.commit().await? {
                return Ok(outcome);
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Loads an entity, authorizes the call for it, and commits it as `edit` leaves it.
    pub(super) async fn edit<E: Entity, T>(
        &self,
        name: &Name,
        edit: impl Fn(&mut E) -> Result<T, Error>,
    ) -> Result<T, Error> {
        self.change(async |transaction| {
            let mut entity: E = transaction.find(name).await?;
            let outcome = edit(&mut entity)?;
            transaction.put(&entity);
            Ok(outcome)
        })
        .await
    }
}

impl IamTransaction<'_> {
    /// Authorizes the call for the resource with this ARN, which has no tags.
    pub(super) fn authorize(&mut self, arn: String) -> Result<(), Error> {
        self.authorize_with(arn, &[], &ConditionKeys::default())
    }

    /// Authorizes the call for an entity with its tags.
    pub(super) fn authorize_entity(&mut self, entity: &impl Entity) -> Result<(), Error> {
        self.authorize_with(entity.arn(self.call.account), entity.info().tags, &ConditionKeys::default())
    }

    /// Authorizes the call for the resource with this ARN and these tags.
    pub(super) fn authorize_with(
        &mut self,
        arn: String,
        tags: &[(String, String)],
        conditions: &ConditionKeys<'_>,
    ) -> Result<(), Error> {
        self.call.authorize(&arn, tags, conditions)?;
        self.allowed = Some(arn);
        let keys = conditions.keys.iter().map(|(key, value)| ((*key).to_owned(), value.clone()));
        self.allowed_with = (tags.to_vec(), keys.collect());
        Ok(())
    }

    /// Names the action of IAM that the transaction does to the authorized resource. A Deny for it refuses the call, even
    /// if the call has another action.
    pub(super) fn does(&mut self, action: &str) -> Result<(), Error> {
        self.has_iam_action = true;
        let ((tags, keys), resource) = (&self.allowed_with, self.allowed.as_deref().unwrap_or("*"));
        let conditions = ConditionKeys {
            tags: &[],
            keys: keys.iter().map(|(key, value)| (key.as_str(), value.clone())).collect(),
        };
        match action == self.call.action
            || (IamContext { action, ..*self.call }).is_not_denied(resource, tags, &conditions)
        {
            true => Ok(()),
            false => Err(self.call.deny(action, resource)),
        }
    }

    /// Permits a change of something that every caller may change for itself.
    pub(super) fn authorize_for_self(&mut self) {
        self.allowed = Some(self.call.caller.arn.clone());
    }

    /// Loads an entity and authorizes the call for it. Only allowed callers get `NoSuchEntity`; others get
    /// `AccessDenied` either way.
    pub(super) async fn find<E: Entity>(&mut self, name: &Name) -> Result<E, Error> {
        self.find_with(name, &ConditionKeys::default()).await
    }

    /// As [`Self::find`], for calls whose input sets condition keys.
    pub(super) async fn find_with<E: Entity>(
        &mut self,
        name: &Name,
        conditions: &ConditionKeys<'_>,
    ) -> Result<E, Error> {
        let account = self.call.account;
        let found: Option<E> = self.read(E::KEY(account, name)).await?;
        let Some(entity) = found else {
            self.authorize_with(arn(account, E::KIND, "/", name), &[], conditions)?;
            return Err(no_such(E::KIND, name));
        };
        let EntityInfo { tags, boundary, .. } = entity.info();
        self.authorize_with(entity.arn(account), tags, &conditions.with_boundary(boundary))?;
        Ok(entity)
    }

    /// Checks that no entity has this name.
    pub(super) async fn require_absent<E: Entity>(&mut self, name: &Name) -> Result<(), Error> {
        match self.read::<E>(E::KEY(self.call.account, name)).await? {
            None => Ok(()),
            Some(_) => {
                let message = format!("The {} with name {name} already exists.", E::KIND);
                Err(Error::with(ErrorCode::EntityAlreadyExists, message))
            }
        }
    }

    /// Reads a row and adds a precondition: the commit fails if the row has been created, changed or deleted
    /// since.
    pub(super) async fn read<R: Record>(&mut self, key: RowKey) -> Result<Option<R>, Error> {
        let row = self.call.service.store.identities().get::<R>(&key).await?;
        self.changes.expect(match &row {
            Some(row) => Expect::Revision(key, row.revision),
            None => Expect::Absent(key),
        });
        Ok(row.map(|row| row.record))
    }

    /// Reads up to `limit` rows with this prefix. Adds no precondition: a change that adds such a row also
    /// writes the row of its parent.
    pub(super) async fn scan<R: Record>(
        &self,
        prefix: RowKey,
        limit: usize,
    ) -> Result<Vec<(RowKey, R)>, Error> {
        let rows = self.call.service.store.identities().scan::<R>(prefix, None, limit).await?;
        Ok(rows.into_iter().map(|(key, row)| (key, row.record)).collect())
    }

    /// Writes an entity under its name.
    pub(super) fn put<E: Entity>(&mut self, entity: &E) {
        self.put_row(E::KEY(self.call.account, entity.info().name), entity);
    }

    /// Writes a row.
    pub(super) fn put_row<R: Record>(&mut self, key: RowKey, record: &R) {
        self.is_change = true;
        self.changes.put(key, record);
    }

    /// Writes a row without a record.
    pub(super) fn put_empty(&mut self, key: RowKey) {
        self.is_change = true;
        self.changes.put_empty(key);
    }

    /// Deletes a row.
    pub(super) fn delete(&mut self, key: RowKey) {
        self.is_change = true;
        self.changes.delete(key);
    }

    /// Commits the changes, if there are any. Returns `false` if a row was changed meanwhile.
    async fn commit(mut self) -> Result<bool, Error> {
        if !self.is_change {
            if !self.may_only_read {
                self.call.service.store.confirm_unchanged(self.epoch, None).await?;
            }
            return Ok(true);
        }
        let Some(resource) = self.allowed.take() else { return Err(Error::new(ErrorCode::AccessDenied)) };
        if self.call.action.starts_with("admin:") && !self.has_iam_action {
            return Err(self.call.deny(self.call.action, &resource));
        }
        let account = self.call.account;
        // Nothing can be added to an account that is being deleted.
        if account != AccountId::MAIN
            && self.read::<Account>(identity_keys::account(account)).await?.is_none()
        {
            return Err(no_such("account", &account.to_string()));
        }
        let is_done = self.call.service.store.identities().commit(self.changes).await?;
        if is_done {
            self.call.context.entry(self.call.action, &resource).changed();
        }
        Ok(is_done)
    }
}

/// Returns the error for an entity that does not exist.
pub(super) fn no_such(what: &str, name: &str) -> Error {
    Error::with(ErrorCode::NoSuchEntity, format!("The {what} with name {name} cannot be found."))
}
