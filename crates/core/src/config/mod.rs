//! Settings: one typed struct per topic, read from defaults, file, environment and flags, then checked once.
//!
//! Invariants:
//! - Each setting has exactly one entry in [`SETTINGS`] with its key, variable, flag, meaning and bounds. All sources use the same code and the same error messages.
//! - Each setting also has the variable that [`variable_for_key`] derives. If both are set, [`Setting::variable`] wins.
//! - All values are parsed at the start: a [`Config`] contains typed values within their bounds.
//! - [`Config::check`] rejects settings that contradict each other, and reports values that were derived from the size of the machine.
//! - Secret keys appear in no `Debug` output and in no message.
//!
//! `cli` loads the settings, and every module reads the struct of its topic. A [`Config`] does not change while the server
//! runs. The few settings with [`Setting::is_live`] are loaded again after SIGHUP; their users have a [`LiveSetting`].

pub mod acme;
mod archive;
mod audit;
mod braces;
mod certificate_directory;
mod check;
pub mod connection_string;
mod console;
mod credentials;
mod databases;
mod default_buckets;
mod defaults;
mod encryption;
mod engines;
mod error;
mod event_parameters;
mod events;
mod given;
mod import;
mod layout;
mod ldap;
mod limits;
mod listen;
mod live;
mod load;
mod loaded;
mod memory;
mod minio_root;
mod minio_targets;
mod minio_variables;
mod openid;
mod origin;
mod outgoing;
mod paths;
mod public_url;
mod rate;
mod recovery;
pub mod released;
mod setting;
mod settings;
pub mod setup;
pub mod setup_file;
mod sign_in;
pub mod site;
mod storage;
mod suggestion;
mod temporary;
mod tls;
mod traces;
mod typography;
mod units;
mod variable;
mod webdav;
mod webhook_options;
mod website;
mod wire;

pub use archive::Archive;
pub(crate) use archive::PROFILE_PREFIX;
pub use archive::names_credential_source;
pub use audit::Audit;
pub use audit::Records;
pub use braces::expand_folders;
pub use check::Report;
pub use console::Console;
pub use console::Provider;
pub use credentials::ACCESS_KEY_LENGTH;
pub use credentials::Credentials;
pub use credentials::SECRET_KEY_LENGTH;
pub use credentials::read_credentials_file;
pub use credentials::write_credentials_file;
pub use databases::DATABASES;
pub use databases::NamedDatabase;
pub use default_buckets::AnonymousAccess;
pub use default_buckets::DefaultBucket;
pub use encryption::DefaultEncryption;
pub use encryption::Encryption;
pub use engines::Engines;
pub use error::Error;
pub use events::EventTarget;
pub use events::Events;
pub use events::TargetKind;
pub use import::Import;
pub use layout::DataLayout;
pub use layout::MINIO_PARITY;
pub use layout::PARITY_MAX;
pub use ldap::Dn;
pub(crate) use ldap::LdapSettings;
pub(crate) use ldap::LdapTls;
pub(crate) use ldap::LoginAttribute;
pub(crate) use ldap::MatchKind;
pub(crate) use ldap::SearchFilter;
pub use limits::Limits;
pub use listen::Listen;
pub use live::LiveSetting;
pub use load::Sources;
pub use load::load;
pub use load::load_checked;
pub use loaded::EffectiveSetting;
pub use loaded::Loaded;
pub use memory::Memory;
pub use memory::ReadCacheMemory;
pub use minio_root::root_credentials as minio_root_credentials;
pub use minio_variables::PREFIX as MINIO_VARIABLES;
pub use openid::OpenIdPolicies;
pub use openid::OpenIdSettings;
pub use origin::Origin;
pub use origin::Position;
pub use outgoing::OutgoingFiles;
pub use rate::Allowance;
pub use rate::Rate;
pub use recovery::RecoverySettings;
pub use recovery::TRASH_SECONDS_MAX;
pub use setting::Setting;
pub use settings::SETTINGS;
pub use setup::read_setup;
pub use sign_in::SignInSettings;
pub use storage::Jobs;
pub use storage::Storage;
pub use storage::default_state_directories;
pub use temporary::TemporarySettings;
pub use tls::Tls;
pub use traces::Share;
pub use traces::Traces;
pub use units::about_size;
pub use units::parse_duration;
pub use units::parse_size;
pub use units::show_duration;
pub use units::show_size;
pub use variable::setting_variable;
pub use variable::unquoted;
pub use variable::variable_for_key;
pub use webdav::WebDavSettings;
pub use webhook_options::WebhookOptions;
pub use website::Website;
pub use wire::Level;
pub use wire::Log;
pub use wire::ObjectOwnership;
pub use wire::S3;

use std::path::PathBuf;

use crate::sys::machine::Machine;

/// All settings. The released sections cannot get fields, so a later setting has a field of its own here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// Addresses of the listeners, and their threads.
    pub listen: Listen,
    /// Certificates of the listeners.
    pub tls: Tls,
    /// Volumes, and the number of copies.
    pub storage: Storage,
    /// The memory budget.
    pub memory: Memory,
    /// Memory for content that is read often.
    pub read_cache: ReadCacheMemory,
    /// Limits for each client.
    pub limits: Limits,
    /// Rate limits.
    pub rate: Rate,
    /// Region, domains and defaults of the S3 API.
    pub s3: S3,
    /// Buckets that are served as websites.
    pub website: Website,
    /// The page for people.
    pub console: Console,
    /// The root user.
    pub credentials: Credentials,
    /// Server-side encryption, and the source of the keys.
    pub encryption: Encryption,
    /// The archive tier.
    pub archive: Archive,
    /// The source of an import.
    pub import: Import,
    /// Event notifications.
    pub events: Events,
    /// Background jobs.
    pub jobs: Jobs,
    /// The server log.
    pub log: Log,
    /// Traces of requests.
    pub traces: Traces,
    /// The audit log.
    pub audit: Audit,
    /// File with accounts, users and buckets that must exist ([`setup`]). It is applied at every start.
    pub setup_file: Option<PathBuf>,
    /// Buckets that every start creates if they are missing.
    pub default_buckets: Vec<DefaultBucket>,
    /// Parity, compression and classes of volumes.
    pub layout: DataLayout,
    /// Further databases of the metadata.
    pub databases: Vec<NamedDatabase>,
    /// The trash, and the audit of deletes.
    pub recovery: RecoverySettings,
    /// Storage class that objects get in the bucket of the archive.
    pub remote_storage_class: Option<String>,
    /// File into which the server writes its addresses.
    pub address_file: Option<PathBuf>,
    /// Origins that may use buckets without CORS rules, in the form that browsers send.
    pub cors_origins: Vec<String>,
    /// The console as a public site, and its mail server.
    pub site: site::GivenSite,
    /// Certificates by ACME.
    pub acme: acme::GivenAcme,
    /// The listener for WebDAV and sync clients.
    pub webdav: WebDavSettings,
    /// The directory and the identity providers.
    pub sign_in: SignInSettings,
    /// TLS of connections to other servers.
    pub outgoing: OutgoingFiles,
    /// `true` if the server was started as a replacement of MinIO.
    pub is_like_minio: bool,
    /// Behaviour of mocks, for a temporary server.
    pub temporary: TemporarySettings,
    /// The configured sign-ins and targets that are left out. The server starts without them, and its status says so.
    pub left_out: Vec<String>,
}

impl Config {
    /// Returns the defaults for `machine`.
    pub fn defaults(machine: &Machine) -> Self {
        Self {
            listen: Listen::defaults(machine),
            tls: Tls::default(),
            storage: Storage::default(),
            memory: Memory::defaults(machine),
            read_cache: ReadCacheMemory::defaults(machine),
            limits: Limits::defaults(machine),
            rate: Rate::default(),
            s3: S3::default(),
            website: Website::default(),
            console: Console::default(),
            credentials: Credentials::default(),
            encryption: Encryption::default(),
            archive: Archive::default(),
            import: Import::default(),
            events: Events::default(),
            jobs: Jobs::default(),
            log: Log::default(),
            traces: Traces::default(),
            audit: Audit::default(),
            setup_file: None,
            default_buckets: Vec::new(),
            layout: DataLayout::default(),
            databases: Vec::new(),
            recovery: RecoverySettings::default(),
            remote_storage_class: None,
            address_file: None,
            cors_origins: Vec::new(),
            site: site::GivenSite::default(),
            acme: acme::GivenAcme::default(),
            webdav: WebDavSettings::default(),
            sign_in: SignInSettings::default(),
            outgoing: OutgoingFiles::default(),
            is_like_minio: false,
            temporary: TemporarySettings::default(),
            left_out: Vec::new(),
        }
    }
}
