//! Chooses the client for each target of event notifications, and connects the jobs with the service that has the targets.

use std::sync::Arc;

use crate::brokers;
use crate::brokers::webhook;
use crate::brokers::webhook::Webhook;
use crate::client::HttpClient;
use crate::config::EventTarget;
use crate::config::LiveSetting;
use crate::jobs::Connect;
use crate::jobs::EventDeliveryJob;
use crate::jobs::EventLimits;
use crate::jobs::EventRetentionJob;
use crate::jobs::EventSender;
use crate::jobs::EventTargets;
use crate::jobs::ReadEventTargets;
use crate::jobs::worker::Job;
use crate::ops::Service;
use crate::store::Store;
use crate::sys::clock::Clock;
use crate::tls::ClientFiles;
use crate::tls::Connector;

/// Returns the jobs that deliver events and limit their queues.
pub(super) fn jobs(
    limits: &LiveSetting<EventLimits>,
    targets: &Arc<EventTargets>,
    service: &Arc<Service>,
    store: &Arc<Store>,
    clock: &Arc<dyn Clock>,
) -> impl FnOnce() -> [Box<dyn Job>; 2] + Send + 'static {
    let limits = limits.clone();
    let (targets, service) = (Arc::clone(targets), Arc::clone(service));
    let (store, clock) = (Arc::clone(store), Arc::clone(clock));
    move || {
        let http_client = HttpClient::default();
        let connect: Connect = Box::new(move |target| connect(target, &http_client));
        let read_targets: ReadEventTargets = Box::new(move || {
            let service = Arc::clone(&service);
            Box::pin(async move { service.added_event_targets().await })
        });
        let delivery = EventDeliveryJob::new(Arc::clone(&store), Arc::clone(&targets), read_targets, connect);
        [Box::new(delivery), Box::new(EventRetentionJob::new(store, clock, targets, limits))]
    }
}

/// Checks that there is a client for a target, without a connection.
pub(super) fn check(target: &EventTarget, http_client: &HttpClient) -> Result<(), String> {
    match brokers::client(target, http_client.tls()?)? {
        Some(_) => Ok(()),
        None => webhook::url(target).map(drop),
    }
}

/// Returns a client with the certificates of a target, if it has its own.
fn own_client(target: &EventTarget) -> Result<Option<HttpClient>, String> {
    let [ca, certificate, key] = target.tls_files();
    if ca.is_none() && certificate.is_none() {
        return Ok(None);
    }
    let connector =
        Connector::new(&ClientFiles { ca, certificate, key }).map_err(|error| error.to_string())?;
    Ok(Some(HttpClient::new(connector)))
}

fn connect(target: &EventTarget, http_client: &HttpClient) -> Result<Box<dyn EventSender>, String> {
    let own = own_client(target)?;
    let http_client = own.as_ref().unwrap_or(http_client);
    match brokers::client(target, http_client.tls()?)? {
        Some(client) => Ok(client),
        None => Ok(Box::new(Webhook::new(target, http_client)?)),
    }
}
