//! Endpoints for replication targets.

use actix_web::HttpResponse;
use actix_web::http::StatusCode;

use super::body;
use super::control::ReplicationCommand;
use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use super::handler::json;
use super::replication_report::drop_failures;
use super::replication_report::failures;
use super::replication_report::report;

/// Handles a request about replication targets.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let id = || request.parameter.to_owned();
    let (status, command) = match request.operation {
        Operation::AddReplicationTarget => {
            (StatusCode::CREATED, ReplicationCommand::Add(Box::new(body::parse(&request.body)?)))
        }
        Operation::CheckReplicationTarget => (StatusCode::OK, ReplicationCommand::Check(id())),
        Operation::BeginReplicationPass => {
            (StatusCode::ACCEPTED, ReplicationCommand::Pass(id(), body::parse(&request.body)?))
        }
        Operation::ListReplicationFailures => return Ok(json(StatusCode::OK, &failures(request).await?)),
        Operation::DropReplicationFailures => {
            return Ok(json(StatusCode::OK, &drop_failures(request).await?));
        }
        Operation::RemoveReplicationTarget => {
            (StatusCode::NO_CONTENT, ReplicationCommand::Remove(id(), request.force()?))
        }
        _ => (StatusCode::OK, ReplicationCommand::List),
    };
    let targets = request.state.backend.replication(command).await?;
    Ok(match status {
        StatusCode::NO_CONTENT => HttpResponse::NoContent().finish(),
        status => json(status, &report(request.state, targets).await?),
    })
}
