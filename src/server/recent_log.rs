//! Copies the events of the logs into the buffers that the admin API shows.

use std::collections::BTreeMap;
use std::fmt;
use std::fmt::Write as _;

use tracing::Event;
use tracing::Level;
use tracing::Subscriber;
use tracing::field::Field;
use tracing::field::Visit;
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

use super::telemetry::ACCESS;
use holdall_core::base::Escaping;
use holdall_core::s3::date;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_front::api::admin::logs;
use holdall_front::api::admin::logs::RecentEntry;
use holdall_service::iam::audit;

/// Bytes of a message or field: enough for the ARN of an object.
const VALUE_BYTES_MAX: usize = 1200;

/// Takes the events that any log takes, except those that each request can cause.
pub(super) struct RecentLog;

impl<S: Subscriber> Layer<S> for RecentLog {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let level = *event.metadata().level();
        let buffer = match event.metadata().target() {
            audit::CHANGES => &logs::CHANGES,
            audit::REFUSALS => &logs::REFUSALS,
            target if target == ACCESS || level > Level::INFO => return,
            _ => &logs::SERVER,
        };
        let mut fields = ShortFields::default();
        event.record(&mut fields);
        let (time, message) = (date::iso(SystemClock.now()), fields.0.remove("message").unwrap_or_default());
        buffer.push(RecentEntry { time, level: level.as_str(), message, fields: fields.0 });
    }
}

#[derive(Default)]
struct ShortFields(BTreeMap<&'static str, String>);

impl Visit for ShortFields {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.record_debug(field, &format_args!("{value}"));
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        let mut text = String::new();
        // A string accepts every write.
        let _ = write!(Escaping(&mut text), "{value:?}");
        if text.len() > VALUE_BYTES_MAX {
            text = format!("{}…", &text[..text.floor_char_boundary(VALUE_BYTES_MAX)]);
        }
        self.0.insert(field.name(), text);
    }
}
