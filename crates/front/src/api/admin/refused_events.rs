//! Endpoints for the events that a target has refused: list them, send them again, drop them.
//!
//! They only read and write rows, so they work through any server. Each request handles one page.

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use serde::Deserialize;
use serde::Serialize;

use super::endpoints::Operation;
use super::error::AdminError;
use super::handler::AdminRequest;
use super::handler::json;
use super::identity::percent_decode;
use super::wire;
use crate::base::Timestamp;
use crate::s3::date;
use crate::s3::event::MessageFormat;
use crate::store::EventId;
use crate::store::Store;
use crate::store::Stored;
use crate::store::records::RefusedEvent;

/// Maximum number of events that a request handles. A list of them with the longest keys and reasons fits into a reply.
const PAGE: usize = 200;

/// Bucket and key of test messages.
pub const TEST_OBJECT: &str = "test/";

/// Targets of event notifications, with the numbers of their refused events.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CountedEventTargets {
    pub targets: Vec<CountedEventTarget>,
}

/// A target with two parts of the events that wait for it. Servers of earlier releases do not have them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CountedEventTarget {
    #[serde(flatten)]
    pub target: wire::EventTarget,
    /// Number of events that the target has refused.
    #[serde(default)]
    pub refused: u64,
    /// Number of events that wait for a refused event of their object.
    #[serde(default)]
    pub held: u64,
}

/// The events that a request has listed, made due or dropped.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct RefusedEventList {
    pub events: Vec<ListedRefusedEvent>,
    /// Value of `after` for the next page; null on the last one.
    pub next: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedRefusedEvent {
    pub id: String,
    /// Name of the event in MinIO's format.
    pub event: String,
    pub bucket: String,
    pub key: String,
    pub version: Option<String>,
    pub time: String,
    /// Number of refusals; 0 if the event waits for an earlier one of its object.
    pub attempts: u32,
    pub(crate) last_attempt: Option<String>,
    pub reason: Option<String>,
}

/// The events that the query of a request names.
#[derive(Default)]
struct EventSelection {
    event: Option<EventId>,
    object: Option<u64>,
    after: Option<EventId>,
}

impl EventSelection {
    fn parse(query: &str) -> Result<Self, AdminError> {
        let mut selection = Self::default();
        let id = |text: &str| {
            EventId::parse(text)
                .ok_or_else(|| AdminError::invalid("the id of an event has 34 hexadecimal digits"))
        };
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let is_new = match pair.split_once('=') {
                Some(("event", text)) => query == pair && selection.event.replace(id(text)?).is_none(),
                Some(("after", text)) => selection.after.replace(id(text)?).is_none(),
                Some(("object", text)) => {
                    selection.object.replace(EventId::hash(&percent_decode(text)?)).is_none()
                }
                _ => false,
            };
            if !is_new {
                return Err(AdminError::invalid("the parameters are object and after, or event alone"));
            }
        }
        Ok(selection)
    }
}

fn store(request: &AdminRequest<'_>) -> Result<Arc<Store>, AdminError> {
    Ok(Arc::clone(request.state.backend.identities()?.store()))
}

/// Adds the numbers of refused events to targets.
pub(super) async fn counted(
    request: &AdminRequest<'_>,
    plain: Vec<wire::EventTarget>,
) -> Result<CountedEventTargets, AdminError> {
    let mut targets = Vec::new();
    for target in plain {
        let count = store(request)?.job_state().count_refused_events(&target.arn).await?;
        targets.push(CountedEventTarget { target, refused: count.refused, held: count.held });
    }
    Ok(CountedEventTargets { targets })
}

/// Deletes the test messages that a target has refused, because a new one would wait for them.
pub(super) async fn forget_tests(request: &AdminRequest<'_>, arn: &str) -> Result<(), AdminError> {
    let store = store(request)?;
    let tests = store.job_state().refused_events(arn, Some(EventId::hash(TEST_OBJECT)), None, PAGE).await?;
    if !tests.is_empty() {
        store.job_state().forget_events(tests.iter().map(|(id, _)| id.row(arn))).await?;
    }
    Ok(())
}

/// Handles a request about the refused events of a target.
pub(super) async fn handle(request: &AdminRequest<'_>) -> Result<HttpResponse, AdminError> {
    let selection = EventSelection::parse(request.query)?;
    let (arn, store) = (arn(request).await?, store(request)?);
    let state = store.job_state();
    let mut events = match selection.event {
        Some(id) => {
            let unknown = || AdminError::unknown(format!("there is no refused event {id} of {arn}"));
            vec![(id, state.refused_event(&arn, id).await?.ok_or_else(unknown)?)]
        }
        None => state.refused_events(&arn, selection.object, selection.after, PAGE).await?,
    };
    let next = events.get(PAGE - 1).map(|(id, _)| id.to_string());
    let list = RefusedEventList { events: events.iter().map(listed).collect(), next };
    match request.operation {
        Operation::RetryRefusedEvents => {
            events.iter_mut().for_each(|(_, row)| row.record.state.next = Timestamp::from_millis(0));
            state.update_refused_events(&arn, &events).await?;
        }
        Operation::DropRefusedEvents if !events.is_empty() => {
            state.forget_events(events.iter().map(|(id, _)| id.row(&arn))).await?;
            tracing::warn!(target = arn, count = events.len(), "an operator dropped refused events");
        }
        _ => {}
    }
    Ok(json(StatusCode::OK, &list))
}

/// Returns the ARN of the target that a request names. A webhook and a broker of the settings can have the same id. Then the
/// request must add the kind, as in the ARN: `ID:KIND`.
async fn arn(request: &AdminRequest<'_>) -> Result<String, AdminError> {
    let name = percent_decode(request.parameter)?;
    let mut targets = request.state.backend.event_targets().await?;
    targets.retain(|target| target.id == name || target.arn.strip_prefix("arn:minio:sqs::") == Some(&name));
    match targets.as_slice() {
        [] => Err(AdminError::unknown(format!("there is no event target {name:?}"))),
        [target] => Ok(target.arn.clone()),
        _ => Err(AdminError::invalid(format!(
            "several targets have this id; add the kind, such as {name}:webhook"
        ))),
    }
}

fn listed((id, row): &(EventId, Stored<RefusedEvent>)) -> ListedRefusedEvent {
    let (state, event) = (&row.record.state, &row.record.event.event);
    let is_refused = state.attempts > 0;
    ListedRefusedEvent {
        id: id.to_string(),
        event: row.record.event.name(MessageFormat::Minio).to_owned(),
        bucket: event.bucket.clone(),
        key: event.key.clone(),
        version: event.version.map(|version| version.to_string()),
        time: date::iso(event.at),
        attempts: state.attempts,
        last_attempt: is_refused.then(|| date::iso(state.last)),
        reason: is_refused.then(|| state.reason.clone()),
    }
}
