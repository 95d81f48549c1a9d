//! Chooses the client for each target of event notifications, and connects the jobs with the service that has the targets.

use std::sync::Arc;

use holdall_core::client::HttpClient;
use holdall_core::config::EventTarget;
use holdall_core::config::LiveSetting;
use holdall_core::sys::clock::Clock;
use holdall_core::tls::ClientFiles;
use holdall_core::tls::Connector;
use holdall_jobs::brokers;
use holdall_jobs::brokers::webhook;
use holdall_jobs::brokers::webhook::Webhook;
use holdall_jobs::jobs::Connect;
use holdall_jobs::jobs::EventDeliveryJob;
use holdall_jobs::jobs::EventLimits;
use holdall_jobs::jobs::EventRetentionJob;
use holdall_jobs::jobs::EventSender;
use holdall_jobs::jobs::EventTargets;
use holdall_jobs::jobs::ReadEventTargets;
use holdall_jobs::jobs::worker::Job;
use holdall_service::ops::Service;
use holdall_store::store::Store;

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
            Box::pin(async move { service.event_targets_of_administrators().await })
        });
        let delivery =
            EventDeliveryJob::with_clients(Arc::clone(&store), Arc::clone(&targets), read_targets, connect);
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
    let [ca, certificate, key] = target.tls_files.clone();
    if ca.is_none() && certificate.is_none() {
        return Ok(None);
    }
    let connector =
        Connector::with_dates(&ClientFiles { ca, certificate, key }).map_err(|error| error.to_string())?;
    Ok(Some(HttpClient::new(connector)))
}

fn connect(target: &EventTarget, http_client: &HttpClient) -> Result<Box<dyn EventSender>, String> {
    let own = own_client(target)?;
    let http_client = own.as_ref().unwrap_or(http_client);
    match brokers::client(target, http_client.tls()?)? {
        Some(client) => Ok(client),
        None => Ok(Box::new(Webhook::of(target, http_client)?)),
    }
}
