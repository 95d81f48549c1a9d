//! Users of an account.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use super::name;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::base::AccountId;
use crate::iam::Paging;
use crate::iam::entity::Entity as _;
use crate::iam::handover;
use crate::iam::policy;
use crate::iam::revocation;
use crate::iam::user;
use crate::s3::date;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::records::User;

impl IdentityRequest<'_> {
    pub(super) async fn user(&self) -> Result<HttpResponse, AdminError> {
        let account = self.queried_account().await?.id;
        match self.request.operation {
            Operation::CreateUser => {
                let new: wire::NewUser = body::parse(&self.request.body)?;
                let policies = new.policies.iter().map(|policy| policy::arn_of(account, policy)).collect();
                let new =
                    user::CreateUserInput { policies, ..user::CreateUserInput::named(name(&new.name)?) };
                let created =
                    user::create(&self.iam_context("iam:CreateUser")?.about(account)?, &new).await?;
                Ok(json(StatusCode::CREATED, &document(account, created)))
            }
            Operation::DeleteUser => {
                let (force, name) = (self.query_flag("force")?, name(&self.path_parameter()?)?);
                if self.query_flag("only_access")? {
                    let context = self.iam_context(revocation::ACTION)?.about(account)?;
                    Box::pin(revocation::revoke(&context, &name)).await?;
                } else {
                    let context = self.iam_context("iam:DeleteUser")?.about(account)?;
                    user::delete(&context, &name, force).await.map_err(name_force)?;
                }
                Ok(HttpResponse::NoContent().finish())
            }
            Operation::HandOverFiles => {
                let missing = || AdminError::invalid("the parameter to must name the new owner");
                let (from, to) =
                    (name(&self.path_parameter()?)?, name(self.query_parameter("to").ok_or_else(missing)?)?);
                let context = self.iam_context(handover::ACTION)?.about(account)?;
                let buckets = Box::pin(handover::hand_over(&context, &from, &to)).await?;
                Ok(json(StatusCode::OK, &wire::HandedOverHomes { buckets }))
            }
            _ => {
                let paging = Paging::new(self.query_parameter("after"), Some(Paging::LIMIT_MAX))?;
                let page =
                    user::list(&self.iam_context("iam:ListUsers")?.about(account)?, "/", &paging).await?;
                let users = page.items.into_iter().map(|user| document(account, user)).collect();
                Ok(json(StatusCode::OK, &wire::Users { users, next: page.next }))
            }
        }
    }
}

fn document(account: AccountId, user: User) -> wire::User {
    wire::User {
        arn: user.arn(account),
        name: user.name,
        created: date::iso(user.created),
        groups: user.groups,
        policies: user.policies.attached,
        inline_policies: user.policies.inline.into_keys().collect(),
        disabled: user.is_disabled,
    }
}

/// Adds the way out to the error of a user who still has keys, a password, groups or policies.
fn name_force(mut error: Error) -> Error {
    if error.code == ErrorCode::DeleteConflict {
        error.message = format!("{} With --force (force=true), the server does that.", error.message).into();
    }
    error
}
