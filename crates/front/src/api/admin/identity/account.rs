//! Accounts.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::IdentityRequest;
use super::wire;
use crate::api::admin::body;
use crate::api::admin::endpoints::Operation;
use crate::api::admin::error::AdminError;
use crate::api::admin::handler::json;
use crate::base::AccountId;
use crate::iam::account;
use crate::iam::account::Names;
use crate::s3::date;
use crate::store::records::Account;

impl IdentityRequest<'_> {
    pub(super) async fn account(&self) -> Result<HttpResponse, AdminError> {
        let find = async || {
            let context = self.iam_context("iam:GetAccount")?;
            Ok::<_, AdminError>(account::find(&context, &self.path_parameter()?).await?)
        };
        let (status, account) = match self.request.operation {
            Operation::ListAccounts => {
                let accounts = account::list(&self.iam_context("iam:ListAccounts")?).await?;
                let accounts = accounts.into_iter().map(document).collect();
                return Ok(json(StatusCode::OK, &wire::Accounts { accounts }));
            }
            Operation::CreateAccount => {
                let context = self.iam_context("iam:CreateAccount")?;
                (StatusCode::CREATED, account::create(&context, &self.names()?).await?)
            }
            Operation::RenameAccount => {
                let (context, id) = (self.iam_context("iam:RenameAccount")?, find().await?.id);
                (StatusCode::OK, account::rename(&context, id, &self.names()?).await?)
            }
            Operation::DeleteAccount => {
                account::delete(&self.iam_context("iam:DeleteAccount")?, find().await?.id).await?;
                return Ok(HttpResponse::NoContent().finish());
            }
            _ => (StatusCode::OK, find().await?),
        };
        Ok(json(status, &document(account)))
    }

    fn names(&self) -> Result<Names, AdminError> {
        let wire::AccountNames { name, email } = body::parse(&self.request.body)?;
        Ok(Names { name, email })
    }
}

fn document(account: Account) -> wire::Account {
    wire::Account {
        id: account.id.to_string(),
        name: account.name,
        email: account.email,
        canonical_id: account.canonical_id,
        created: (account.id != AccountId::MAIN).then(|| date::iso(account.created)),
    }
}
