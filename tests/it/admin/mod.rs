//! Admin API and command line, with a server in its own process.

mod api;
mod backup_status;
pub mod command;
mod compression;
mod confirmation;
mod crowd;
mod doctor;
mod erasure;
mod event_targets;
mod finding;
mod parity;
mod returning;
#[path = "../../../crates/front/src/api/admin/tests/schema.rs"]
mod schema;
mod settings;
mod state_directory;
mod terminal;
#[cfg(feature = "failpoints")]
mod upgrade;
