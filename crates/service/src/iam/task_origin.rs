//! The sender of work that outlasts its request. The work ends when the sender could no longer begin it.

use std::sync::Arc;

use super::Error;
use super::IamService;
use super::RequestContext;
use super::caller_cache::LookupError;
use super::context::IamContext;
use super::load_caller::LoadedCaller;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Principal;
use crate::policy::PrincipalPolicies;
use crate::s3::error_code::ErrorCode;
use crate::store::identity_keys;
use crate::store::records::TaskOrigin;
use crate::store::records::User;

impl IamService {
    /// Describes the sender of a request, for the row of its task.
    pub(crate) fn task_origin(&self, context: &RequestContext<'_>, caller: &Caller) -> TaskOrigin {
        let (entity, role_session) = match &caller.principal {
            Principal::User { name, id, .. } => (Some((name.clone(), id.clone())), None),
            Principal::AssumedRole { name, id, session, .. } => {
                (Some((name.clone(), id.clone())), Some(session.clone()))
            }
            Principal::Root | Principal::FederatedUser { .. } => (None, None),
        };
        TaskOrigin {
            account: caller.account,
            arn: caller.arn.clone(),
            checks_policies: entity.is_some(),
            entity,
            role_session,
            lineage: self.lineage_of(context).lasting(),
            address: context.source_ip,
            is_secure: context.is_secure,
        }
    }

    /// Loads the sender of a task, with its policies. Returns `None` if it is disabled, or its credentials have ended.
    pub(crate) async fn load_task_origin(
        &self,
        origin: &TaskOrigin,
    ) -> Result<Option<(Identity, PrincipalPolicies)>, Error> {
        let (Some(canonical_id), Some(_)) =
            (self.canonical_id(origin.account).await?, self.check_lineage(&origin.lineage).await?)
        else {
            return Ok(None);
        };
        let sender = match (&origin.entity, &origin.role_session) {
            (Some((name, id)), Some(session)) => {
                match self.load_role(origin.account, (name, id), session).await {
                    Ok(role) => Some(role),
                    Err(LookupError::Credential(_)) => None,
                    Err(LookupError::Store(error)) => return Err(error),
                }
            }
            (Some((name, id)), None) => match self.present_name(origin.account, name, id).await? {
                Some(name) => self.load_user(origin.account, canonical_id, &name).await?,
                None => None,
            },
            (None, _) => {
                let root = Caller::root(origin.account, canonical_id, "");
                Some(LoadedCaller::root(Caller { arn: origin.arn.clone(), ..root }))
            }
        };
        Ok(sender.map(|sender| (Identity::Authenticated(Arc::new(sender.caller)), sender.policies)))
    }

    /// Returns whether the sender of stored work would be authorized for it now, from the same address. `request` names the check in
    /// the audit log.
    pub(super) async fn authorizes_again(
        &self,
        origin: &TaskOrigin,
        (request, action): (&'static str, &'static str),
        authorize: impl AsyncFnOnce(&IamContext<'_>) -> Result<(), Error>,
    ) -> Result<bool, Error> {
        let Some((identity, permissions)) = self.load_task_origin(origin).await? else { return Ok(false) };
        let context = RequestContext {
            identity: &identity,
            permissions: &permissions,
            is_secure: origin.is_secure,
            ..self.operator(request, origin.address)
        };
        match authorize(&IamContext::new(self, &context, action)?).await {
            Err(error) if matches!(error.code, ErrorCode::AccessDenied | ErrorCode::NoSuchEntity) => {
                Ok(false)
            }
            outcome => outcome.map(|()| true),
        }
    }

    /// Returns the name of the user with this unique id, which once had the name `known`.
    async fn present_name(&self, account: AccountId, known: &str, id: &str) -> Result<Option<String>, Error> {
        let mut found = self.entity::<User>(account, known).await?.filter(|user| user.id == id);
        if found.is_none() {
            // Users have no index by id. This is rare: one was renamed or deleted while its task ran.
            let keep = |_: &_, user: User| found = found.take().or(Some(user).filter(|user| user.id == id));
            self.for_each_row(identity_keys::users(account), keep).await?;
        }
        Ok(found.map(|user| user.name))
    }
}
