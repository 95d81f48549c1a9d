//! Released items that name the released event target. The server uses none of this.

use std::pin::Pin;
use std::sync::Arc;

use super::EventDeliveryJob;
use super::EventSender;
use super::EventTargets;
use crate::config;
use crate::config::released::EventTarget;
use crate::meta::records::EventDelivery;
use crate::store::Error;
use crate::store::Store;

/// Creates the client of a target. It connects when it sends the first message.
pub type Connect = Box<dyn Fn(&EventTarget) -> Result<Box<dyn EventSender>, String>>;

/// Reads the targets that administrators have added: [`EventTargets::update`].
pub type ReadEventTargets = Box<dyn Fn() -> Pin<Box<dyn Future<Output = Result<Definitions, Error>>>>>;

/// Each target, or the reason why it cannot be used.
type Definitions = Vec<Result<EventTarget, String>>;

/// Status of a target, for operators.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventTargetStatus {
    /// Definition by the administrator.
    pub definition: EventTarget,
    /// Delivery by this server.
    pub delivery: EventDelivery,
    /// `true` if another server delivers to the target now.
    pub is_elsewhere: bool,
}

fn internal(definitions: Definitions) -> Vec<Result<config::EventTarget, String>> {
    definitions.into_iter().map(|definition| definition.map(|target| target.internal())).collect()
}

impl EventTargets {
    /// Creates the list of targets that the settings define.
    pub fn new(definitions: &[EventTarget]) -> Self {
        Self::of_settings(&definitions.iter().map(EventTarget::internal).collect::<Vec<_>>())
    }

    /// Replaces the targets that administrators have added. An error is the reason why one of them cannot be used.
    pub fn update(&self, definitions: Definitions) {
        self.replace_added(internal(definitions));
    }

    /// Returns the status of all targets.
    pub fn status(&self) -> Vec<EventTargetStatus> {
        let released = |super::EventTargetStatus { definition, delivery, is_elsewhere }| EventTargetStatus {
            definition: definition.into(),
            delivery,
            is_elsewhere,
        };
        self.statuses().into_iter().map(released).collect()
    }
}

impl EventDeliveryJob {
    /// Creates the job.
    pub fn new(
        store: Arc<Store>,
        targets: Arc<EventTargets>,
        read_targets: ReadEventTargets,
        connect: Connect,
    ) -> Self {
        let read_targets: super::ReadEventTargets = Box::new(move || {
            let read = read_targets();
            Box::pin(async move { read.await.map(internal) })
        });
        Self::with_clients(
            store,
            targets,
            read_targets,
            Box::new(move |target| connect(&target.clone().into())),
        )
    }
}
