//! The query API of IAM and STS: `POST /` with a form that contains an action and its parameters, answered with an XML document
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/programming.html>).
//!
//! The signature covers the body, so the body is read before the caller is authenticated. Its size is limited.
//!
//! `action` has the names of all actions, and `dispatch` the function that answers each of them. These functions read
//! parameters and write replies; `iam` does the work.

mod access_keys;
mod account;
pub mod action;
mod attached_policies;
mod dispatch;
pub mod error;
mod external_sign_in;
mod groups;
mod inline_policies;
mod login_profiles;
mod named_entity;
mod oidc_providers;
mod parameters;
mod policies;
mod policy_versions;
mod roles;
mod simulation;
mod sts;
mod tags;
mod users;
mod xml;

use tokio::sync::Semaphore;

use super::s3::pipeline::Pipeline;
use super::s3::pipeline::report_unread;
use crate::auth::PayloadVerification;
use crate::auth::UnverifiedCredentials;
use crate::gateway::Entrance;
use crate::gateway::proof::BodySignature;
use crate::gateway::request::Request;
use crate::gateway::request::latin1;
use crate::gateway::request_log::RequestLog;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::target::Route;
use crate::s3::target::Target;
use crate::s3::xml::write::Writer;

use action::IamAction;
use action::StsAction;
use external_sign_in::MinioStsAction;
use parameters::Parameters;
use xml::within;

/// The largest form, in bytes. It has room for the longest policy document that AWS allows, percent-encoded.
const BYTES_MAX: usize = 1 << 20;

/// The largest form of an anonymous request, in bytes. It has room for the token of an identity provider. Larger forms are
/// read only if the request names an access key, and only [`LARGE_FORMS_MAX`] at once.
const BYTES_MAX_ANONYMOUS: usize = 64 << 10;

/// Large forms that are read at the same time.
const LARGE_FORMS_MAX: usize = 16;

/// Limits how many large forms are read at the same time.
pub struct LargeFormLimit(Semaphore);

impl Default for LargeFormLimit {
    fn default() -> Self {
        Self(Semaphore::new(LARGE_FORMS_MAX))
    }
}

/// The service that a request is for. Both have the same endpoint.
#[derive(Clone, Copy)]
enum QueryApi {
    /// Also answers unknown actions, with an error.
    Iam,
    Sts(StsAction),
    MinioSts(MinioStsAction),
}

impl QueryApi {
    fn of(action: &str) -> Self {
        let minio = || MinioStsAction::named(action).map_or(Self::Iam, Self::MinioSts);
        action.parse().map_or_else(|_| minio(), Self::Sts)
    }

    /// The XML namespace of its documents.
    const fn namespace(self) -> &'static str {
        match self {
            Self::Iam => "xmlns=\"https://iam.amazonaws.com/doc/2010-05-08/\"",
            Self::Sts(_) | Self::MinioSts(_) => "xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"",
        }
    }
}

/// A signed request, and the writer of its reply.
struct IamRequest<'a> {
    call: &'a IamContext<'a>,
    parameters: &'a Parameters<'a>,
    xml: &'a mut Writer,
}

/// Answers a request.
pub async fn serve(
    pipeline: &Pipeline,
    request: &Request<'_>,
    body: &mut RequestBody,
    log: &mut RequestLog,
) -> Result<Reply, Error> {
    let mut _permit = None;
    let proof = BodySignature(async {
        let length = request.text("content-length")?.and_then(|length| length.parse().ok());
        let is_large = request.with_head(UnverifiedCredentials::of).is_some()
            && length.is_none_or(|length: usize| length > BYTES_MAX_ANONYMOUS);
        let busy = |_| {
            Error::with(
                ErrorCode::SlowDown,
                format!("Too many calls with more than {BYTES_MAX_ANONYMOUS} bytes are under way."),
            )
        };
        _permit = is_large.then(|| pipeline.large_forms.0.try_acquire()).transpose().map_err(busy)?;
        let bytes_max = if is_large { BYTES_MAX } else { BYTES_MAX_ANONYMOUS };
        body.text_document(request, PayloadVerification::Unsigned, bytes_max).await
    });
    let entrance = if is_signed_for_sts(request) { Entrance::Sts } else { Entrance::Iam };
    let route = Route { operation: Operation::Iam, target: Target::default() };
    let (admitted, body) = pipeline.gateway.admit(entrance, request, Some(&route), proof, log).await?;
    let form = std::str::from_utf8(&body).map_err(|_| Error::new(ErrorCode::InvalidURI))?;
    let parameters = Parameters::parse(if form.is_empty() { request.raw_query } else { form })?;
    let action = parameters.text("Action").ok_or_else(|| Error::new(ErrorCode::MissingAction))?;
    let answered = admitted.call(action, async |service, context| {
        document(service.iam(), &context, QueryApi::of(action), &parameters).await
    });
    let mut reply = Reply::document(answered.await?);
    report_unread(request, || parameters.unread(), &mut reply);
    Ok(reply)
}

/// Returns whether the scope of the signature names STS. The action is not known before the body is read.
fn is_signed_for_sts(request: &Request<'_>) -> bool {
    let in_header = request.bytes("authorization").map(latin1);
    let scope = in_header.as_deref().or_else(|| request.query.peek("X-Amz-Credential"));
    scope.is_some_and(|scope| scope.contains("/sts/aws4_request"))
}

/// Returns the XML document of the reply.
async fn document(
    service: &IamService,
    context: &RequestContext<'_>,
    api: QueryApi,
    parameters: &Parameters<'_>,
) -> Result<Vec<u8>, Error> {
    let name = context.operation;
    let (response, result) = (format!("{name}Response"), format!("{name}Result"));
    let mut writer = Writer::bare(1024);
    let xml = &mut writer;
    xml.open_with(&response, api.namespace()).open(&result);
    match api {
        QueryApi::Sts(action) => sts::answer(action, service, context, parameters, xml).await?,
        QueryApi::MinioSts(action) => {
            Box::pin(external_sign_in::answer(action, service, context, parameters, xml)).await?;
        }
        QueryApi::Iam => {
            let permission = format!("iam:{name}");
            let call = &IamContext::new(service, context, &permission)?;
            let unknown =
                |_| Error::with(ErrorCode::NotImplemented, format!("The action {name} is not supported."));
            let action: IamAction = name.parse().map_err(unknown)?;
            dispatch::answer(action, IamRequest { call, parameters, xml }).await?;
        }
    }
    writer.close(&result);
    within(&mut writer, "ResponseMetadata", |xml| {
        xml.text("RequestId", &context.request_id.to_string());
    });
    Ok(writer.finish(&response))
}
