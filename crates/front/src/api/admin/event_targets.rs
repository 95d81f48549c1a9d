//! Endpoints for the targets of event notifications.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::body;
use super::endpoints::Operation;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::json;
use super::identity::percent_decode;
use super::refused_events;
use super::wire;

/// Handles a request about event targets.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let (backend, id) = (&request.state.backend, percent_decode(request.parameter)?);
    match request.operation {
        Operation::PutEventTarget => put(request, &id).await,
        Operation::DeleteEventTarget => {
            let service = backend.identities()?;
            let operator = request.context(&service);
            service.remove_event_target(&operator, &id, request.force()?).await?;
            Ok(HttpResponse::NoContent().finish())
        }
        Operation::TestEventTarget => {
            // A webhook and a broker of the settings can have the same id.
            let mut targets = backend.event_targets().await?;
            targets.retain(|target| target.id == id);
            if targets.is_empty() {
                return Err(AdminError::unknown(format!("there is no event target {id:?}")));
            }
            for target in &targets {
                refused_events::forget_tests(request, &target.arn).await?;
                backend.send_test_event(target.arn.clone()).await?;
            }
            Ok(json(StatusCode::ACCEPTED, &wire::EventTargets { targets }))
        }
        _ => {
            Ok(json(StatusCode::OK, &refused_events::counted(request, backend.event_targets().await?).await?))
        }
    }
}

async fn put(request: &AdminRequest<'_>, id: &str) -> Result<HttpResponse, AdminError> {
    let wire::EventTargetUrl { url } = body::parse(&request.body)?;
    let service = request.state.backend.identities()?;
    let operator = request.context(&service);
    service.put_event_target(&operator, (id, &url), request.force()?).await?;
    let targets = request.state.backend.event_targets().await?;
    let added = targets.iter().find(|target| target.id == id && target.setting.is_none());
    let removed = || {
        AdminError::new(
            AdminErrorKind::Conflict,
            format!("the event target {id} was removed at the same time"),
        )
    };
    Ok(json(StatusCode::OK, added.ok_or_else(removed)?))
}
