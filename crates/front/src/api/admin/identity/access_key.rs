//! Access keys of accounts, users and service accounts.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use super::name;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::auth::Secret;
use crate::iam::access_key;
use crate::iam::access_key::AccessKeyMetadata;
use crate::iam::access_key::TargetUser;
use crate::s3::date;
use crate::store::records::AccessKeyOwner;

impl IdentityRequest<'_> {
    pub(super) async fn access_key(&self) -> Result<HttpResponse, AdminError> {
        match self.request.operation {
            Operation::CreateKey => self.create_key().await,
            Operation::ListKeys => {
                let context =
                    self.iam_context("iam:ListAccessKeys")?.about(self.queried_account().await?.id)?;
                let keys = access_key::list(&context, &owner(self.query_parameter("user"))?).await?;
                let keys = keys.into_iter().map(document).collect();
                Ok(json(StatusCode::OK, &wire::AccessKeys { keys }))
            }
            operation => {
                let id = self.path_parameter()?;
                let (account, owner) =
                    access_key::owner(&self.iam_context("iam:ListAccessKeys")?, &id).await?;
                if operation == Operation::DeleteKey {
                    let context = self.iam_context("iam:DeleteAccessKey")?.about(account)?;
                    access_key::delete(&context, &owner, &id).await?;
                    return Ok(HttpResponse::NoContent().finish());
                }
                let wire::KeyState { active } = body::parse(&self.request.body)?;
                let context = self.iam_context("iam:UpdateAccessKey")?.about(account)?;
                let record = access_key::update(&context, &owner, &id, active).await?;
                Ok(json(StatusCode::OK, &document(AccessKeyMetadata { id: id.into_owned(), record })))
            }
        }
    }

    async fn create_key(&self) -> Result<HttpResponse, AdminError> {
        let new: wire::NewAccessKey = body::parse(&self.request.body)?;
        let owner = owner(new.user.as_deref())?;
        let imported = match (new.access_key, new.secret_key) {
            (Some(id), Some(secret)) => Some((id, Secret::new(secret))),
            (None, None) => None,
            _ => {
                return Err(AdminError::invalid(
                    "send both access_key and secret_key to import a key, or neither to generate one",
                ));
            }
        };
        let date = |text: &String| {
            let invalid = || AdminError::invalid("expires must be a date such as 2026-01-31T12:00:00Z");
            date::parse_iso(text).ok_or_else(invalid)
        };
        let expires = new.expires.as_ref().map(date).transpose()?;
        let new = access_key::CreateAccessKeyInput {
            given: imported,
            name: String::new(),
            description: new.description,
            policy: new.policy,
            expires,
        };
        let context = self.iam_context("iam:CreateAccessKey")?.about(self.queried_account().await?.id)?;
        let created = access_key::create(&context, &owner, &new).await?;
        let secret_key = Some(created.secret.expose().to_owned());
        Ok(json(StatusCode::CREATED, &wire::AccessKey { secret_key, ..document(created.key) }))
    }
}

fn owner(user: Option<&str>) -> Result<TargetUser, AdminError> {
    user.map_or(Ok(TargetUser::Root), |user| name(user).map(TargetUser::User))
}

fn document(AccessKeyMetadata { id, record }: AccessKeyMetadata) -> wire::AccessKey {
    wire::AccessKey {
        access_key: id,
        secret_key: None,
        user: match record.holder {
            AccessKeyOwner::User(name) => Some(name),
            AccessKeyOwner::Root => None,
        },
        active: record.is_active,
        created: date::iso(record.created),
        expires: record.expires.map(date::iso),
        description: record.description,
        limited: !record.policies.is_empty(),
    }
}
