//! The released items of `config`.

pub use super::settings::{Config, Events, Loaded, load, load_checked};
pub use holdall_core::config::released::EventTarget;
pub use holdall_core::config::{
    ACCESS_KEY_LENGTH, Allowance, Archive, Audit, Console, Credentials, DefaultEncryption, EffectiveSetting,
    Encryption, Engines, Error, Import, Jobs, Level, Limits, Listen, LiveSetting, Log, MINIO_VARIABLES,
    Memory, ObjectOwnership, Origin, Position, Provider, Rate, ReadCacheMemory, Records, Report, S3,
    SECRET_KEY_LENGTH, SETTINGS, Setting, Share, Sources, Storage, TargetKind, Tls, Traces, Website,
    default_state_directories, expand_folders, minio_root_credentials, parse_duration, parse_size,
    read_credentials_file, read_setup, show_duration, show_size, unquoted, write_credentials_file,
};

pub mod setup {
    pub use holdall_core::config::setup::{
        Account, AddedTarget, Bucket, Group, Key, Policy, Setup, User, read_setup,
    };
}
