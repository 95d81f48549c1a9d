//! The released items of `config`.

pub use holdall_core::config::{
    ACCESS_KEY_LENGTH, Allowance, Archive, Audit, Config, Console, Credentials, DefaultEncryption,
    EffectiveSetting, Encryption, Engines, Error, EventTarget, Events, Import, Jobs, Level, Limits, Listen,
    LiveSetting, Loaded, Log, MINIO_VARIABLES, Memory, ObjectOwnership, Origin, Position, Provider, Rate,
    ReadCacheMemory, Records, Report, S3, SECRET_KEY_LENGTH, SETTINGS, Setting, Share, Sources, Storage,
    TargetKind, Tls, Traces, Website, default_state_directories, expand_folders, load, load_checked,
    minio_root_credentials, parse_duration, parse_size, read_credentials_file, read_setup, show_duration,
    show_size, unquoted, write_credentials_file,
};

pub mod setup {
    pub use holdall_core::config::setup::{
        Account, AddedTarget, Bucket, Group, Key, Policy, Setup, User, read_setup,
    };
}
