//! Endpoints for the state of the mail queue, and for a test mail. They show no recipient and no content.

use std::time::Duration;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use serde::Deserialize;
use serde::Serialize;

use super::body;
use super::error::AdminError;
use super::error::AdminErrorKind;
use super::handler::AdminRequest;
use super::handler::json;
use crate::config::site::is_mail_address;
use crate::s3::date;
use crate::store::mail::Coalescing;
use crate::store::mail::MailQueue;
use crate::store::mail::NewMail;

/// Long enough to correct the settings and restart the server.
const TEST_LIFETIME: Duration = Duration::from_secs(3600);

#[derive(Serialize)]
struct MailDocument {
    configured: bool,
    held: bool,
    waiting: usize,
    last_accepted: Option<String>,
    last_failed: Option<String>,
    last_error: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TestMail {
    to: String,
}

pub(super) async fn state(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    Ok(json(StatusCode::OK, &describe(request.state.backend.identities()?.mail_queue()).await?))
}

/// Queues a mail with a fixed text, so it takes the path of all other mail.
pub(super) async fn send_test(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let TestMail { to } = body::parse(&request.body)?;
    if !is_mail_address(&to) {
        return Err(AdminError::invalid("the recipient must look like name@example.com"));
    }
    let service = request.state.backend.identities()?;
    let queue = service.mail_queue();
    let site = queue.site().ok_or_else(|| {
        AdminError::new(AdminErrorKind::Conflict, "this server sends no mail; set mail.server and mail.from")
    })?;
    let mail = NewMail {
        to,
        subject: "Test mail".to_owned(),
        text: format!("An administrator has sent this mail to test the settings of {}\n", site.url),
        lifetime: TEST_LIFETIME,
        coalescing: Some(Coalescing { key: "test".to_owned(), delay: Duration::ZERO }),
    };
    queue.add(&mail).await?;
    Ok(json(StatusCode::ACCEPTED, &describe(queue).await?))
}

async fn describe(queue: MailQueue<'_>) -> Result<MailDocument, AdminError> {
    let configured = queue.site().is_some();
    let waiting = queue.waiting().await?.len();
    let history = queue.history().await?;
    let (last_failed, last_error) = history.last_failure.unzip();
    Ok(MailDocument {
        configured,
        held: queue.is_held().await?,
        waiting,
        last_accepted: history.last_accepted.map(date::iso),
        last_failed: last_failed.map(date::iso),
        last_error,
    })
}
