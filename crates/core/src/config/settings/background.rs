//! Settings of the archive, the source of an import, event notifications, background jobs, logs, traces and the set-up file.

use crate::config::Level;
use crate::config::Records;
use crate::config::setting::PLAIN;
use crate::config::setting::Setting;

pub(super) const BACKGROUND: &[Setting] = &[
    Setting {
        key: "archive.endpoint",
        variable: "HOLDALL_ARCHIVE_ENDPOINT",
        meaning: "S3 server that stores the content of objects in archive.storage_classes; reads pass through to it",
        default: "none: all objects are on the volumes",
        allowed: "a URL without a path, such as https://s3.example.com",
        apply: crate::config::archive::apply_endpoint,
        ..PLAIN
    },
    Setting {
        key: "archive.bucket",
        variable: "HOLDALL_ARCHIVE_BUCKET",
        meaning: "Bucket on the archive server; nothing but Holdall may write to it",
        default: "none",
        allowed: "letters, digits, hyphens, dots and underscores",
        apply: crate::config::archive::apply_bucket,
        ..PLAIN
    },
    Setting {
        key: "archive.prefix",
        variable: "HOLDALL_ARCHIVE_PREFIX",
        meaning: "Prefix of all object keys in the archive bucket",
        default: "none",
        allowed: "a path of letters, digits, hyphens, dots and underscores",
        apply: crate::config::archive::apply_prefix,
        ..PLAIN
    },
    Setting {
        key: "archive.region",
        variable: "HOLDALL_ARCHIVE_REGION",
        meaning: "Region for signing requests to the archive server",
        default: "us-east-1",
        allowed: "letters, digits and hyphens",
        apply: crate::config::archive::apply_region,
        ..PLAIN
    },
    Setting {
        key: "archive.access_key",
        variable: "HOLDALL_ARCHIVE_ACCESS_KEY",
        meaning: "Access key for the archive server, with permission to read, write, list and delete",
        default: "none",
        allowed: "visible ASCII characters; without a secret key, environment or profile:NAME for the credentials of the process",
        is_secret: true,
        apply: crate::config::archive::apply_access_key,
        ..PLAIN
    },
    Setting {
        key: "archive.secret_key",
        variable: "HOLDALL_ARCHIVE_SECRET_KEY",
        meaning: "Secret key for the archive server",
        default: "none",
        allowed: "visible ASCII characters",
        is_secret: true,
        apply: crate::config::archive::apply_secret_key,
        ..PLAIN
    },
    Setting {
        key: "archive.storage_classes",
        variable: "HOLDALL_ARCHIVE_STORAGE_CLASSES",
        meaning: "Storage classes whose objects are stored in the archive",
        default: "GLACIER_IR, GLACIER, DEEP_ARCHIVE",
        allowed: "storage classes of S3 other than STANDARD",
        many: true,
        apply: crate::config::archive::apply_storage_classes,
        ..PLAIN
    },
    Setting {
        key: "archive.remote_storage_class",
        variable: "HOLDALL_ARCHIVE_REMOTE_STORAGE_CLASS",
        meaning: "Storage class of the objects in the archive bucket",
        default: "none: the default of that bucket",
        allowed: "a class that can be read at once, such as STANDARD_IA or GLACIER_IR; not GLACIER or DEEP_ARCHIVE",
        apply: crate::config::archive::apply_remote_storage_class,
        ..PLAIN
    },
    Setting {
        key: "import.source",
        variable: "HOLDALL_IMPORT_SOURCE",
        meaning: "Source server of an import: Holdall reads objects that are not imported yet from it, and forwards deletes to it",
        default: "none",
        allowed: "a URL without a path, such as http://minio.example.com:9000",
        apply: crate::config::import::apply_source,
        ..PLAIN
    },
    Setting {
        key: "import.region",
        variable: "HOLDALL_IMPORT_REGION",
        meaning: "Region for signing requests to the source",
        default: "us-east-1",
        allowed: "letters, digits and hyphens",
        apply: crate::config::import::apply_region,
        ..PLAIN
    },
    Setting {
        key: "import.access_key",
        variable: "HOLDALL_IMPORT_ACCESS_KEY",
        meaning: "Access key for the source, with permission to read and delete everything",
        default: "none",
        allowed: "visible ASCII characters; without a secret key, environment or profile:NAME for the credentials of the process",
        is_secret: true,
        apply: crate::config::import::apply_access_key,
        ..PLAIN
    },
    Setting {
        key: "import.secret_key",
        variable: "HOLDALL_IMPORT_SECRET_KEY",
        meaning: "Secret key for the source",
        default: "none",
        allowed: "visible ASCII characters",
        is_secret: true,
        apply: crate::config::import::apply_secret_key,
        ..PLAIN
    },
    Setting {
        key: "events.targets",
        variable: "HOLDALL_EVENT_TARGETS",
        meaning: "Targets of event notifications; bucket rules refer to them as arn:minio:sqs::ID:KIND",
        default: "none",
        allowed: "ID=URL, where the URL begins with http, https, kafka, amqp, nats, mqtt or redis",
        many: true,
        is_secret: true,
        apply: crate::config::events::apply_targets,
        ..PLAIN
    },
    Setting {
        key: "events.keep",
        variable: "HOLDALL_EVENTS_KEEP",
        meaning: "Time for which events are kept for an unreachable target",
        default: "7d",
        allowed: "a duration from 1m to 365d",
        is_live: true,
        apply: |config, given| given.duration(60..=365 * 86_400).map(|keep| config.events.keep = keep),
        ..PLAIN
    },
    Setting {
        key: "events.waiting_max",
        variable: "HOLDALL_EVENTS_WAITING_MAX",
        meaning: "Number of events queued per target; at 10% above it, the oldest are dropped. A million take about 500 MB",
        default: "1000000",
        allowed: "a number from 1000 to 1000000000",
        is_live: true,
        apply: |config, given| given.number(1000..=1_000_000_000).map(|max| config.events.waiting_max = max),
        ..PLAIN
    },
    Setting {
        key: "jobs.sweep_interval",
        variable: "HOLDALL_SWEEP_INTERVAL",
        meaning: "Interval between searches for files that a crash left behind",
        default: "6h",
        allowed: "a duration from 1m to 30d",
        is_live: true,
        apply: |config, given| given.duration(60..=30 * 86_400).map(|span| config.jobs.sweep_interval = span),
        ..PLAIN
    },
    Setting {
        key: "jobs.scrub_interval",
        variable: "HOLDALL_SCRUB_INTERVAL",
        meaning: "Period over which the scrub reads and verifies every copy once",
        default: "7d",
        allowed: "a duration from 1h to 365d",
        is_live: true,
        apply: |config, given| {
            given.duration(3600..=365 * 86_400).map(|span| config.jobs.scrub_interval = span)
        },
        ..PLAIN
    },
    Setting {
        key: "jobs.lifecycle_day",
        variable: "HOLDALL_LIFECYCLE_DAY",
        meaning: "Length of a day for lifecycle rules; shorten it only to test rules, never with real data",
        default: "1d",
        allowed: "a duration from 1s to 1d",
        apply: |config, given| given.duration(1..=86_400).map(|span| config.jobs.lifecycle_day = span),
        ..PLAIN
    },
    Setting {
        key: "jobs.access_log_interval",
        variable: "HOLDALL_ACCESS_LOG_INTERVAL",
        meaning: "Interval at which the server access logs of buckets are written",
        default: "5m",
        allowed: "a duration from 1s to 1h",
        is_live: true,
        apply: |config, given| given.duration(1..=3600).map(|span| config.jobs.access_log_interval = span),
        ..PLAIN
    },
    Setting {
        key: "log.level",
        variable: "HOLDALL_LOG_LEVEL",
        flag: Some("--log-level"),
        meaning: "Lowest severity that is logged",
        default: "info",
        allowed: "error, warn, info, debug or trace",
        is_live: true,
        apply: |config, given| given.choice(LEVELS).map(|level| config.log.level = level),
        ..PLAIN
    },
    Setting {
        key: "log.format",
        variable: "HOLDALL_LOG_FORMAT",
        flag: Some("--log-format"),
        meaning: "Format of the log on standard error",
        default: "text",
        allowed: "text or json",
        apply: |config, given| {
            given.choice(&[("text", false), ("json", true)]).map(|json| config.log.json = json)
        },
        ..PLAIN
    },
    Setting {
        key: "log.access",
        variable: "HOLDALL_LOG_ACCESS",
        meaning: "Log one line for every request, at any log level",
        default: "false",
        allowed: "true or false",
        is_live: true,
        apply: |config, given| given.truth().map(|access| config.log.access = access),
        ..PLAIN
    },
    Setting {
        key: "traces.endpoint",
        variable: "HOLDALL_TRACES_ENDPOINT",
        meaning: "OTLP/HTTP endpoint that receives traces, such as Jaeger or an OpenTelemetry Collector",
        default: "none: there are no traces",
        allowed: "a URL, such as http://localhost:4318",
        apply: crate::config::traces::apply_endpoint,
        ..PLAIN
    },
    Setting {
        key: "traces.sample",
        variable: "HOLDALL_TRACES_SAMPLE",
        meaning: "Fraction of requests that are traced; a client's own sampling decision takes precedence",
        default: "100%",
        allowed: "a number from 0 to 1, or a percentage",
        apply: |config, given| given.parsed().map(|share| config.traces.sample = share),
        ..PLAIN
    },
    Setting {
        key: "audit.records",
        variable: "HOLDALL_AUDIT_RECORDS",
        meaning: "Events in the audit log: changes to users, keys and policies, and denied requests",
        default: "all with audit.file, otherwise changes",
        allowed: "off, changes, refusals or all",
        is_live: true,
        apply: |config, given| given.choice(RECORDS).map(|records| config.audit.records = Some(records)),
        ..PLAIN
    },
    Setting {
        key: "audit.deletes",
        variable: "HOLDALL_AUDIT_DELETES",
        meaning: "Count each permanent delete of an object or a version as a change for the audit log",
        default: "false",
        allowed: "true or false",
        apply: crate::config::recovery::apply_audit_deletes,
        ..PLAIN
    },
    Setting {
        key: "audit.file",
        variable: "HOLDALL_AUDIT_FILE",
        meaning: "File for audit records, one JSON object per line",
        default: "none: audit records go to the log",
        allowed: "a path in a directory that exists",
        is_path: true,
        apply: |config, given| {
            given.text().filter(|path| !path.is_empty()).map(|path| config.audit.file = Some(path.into()))
        },
        ..PLAIN
    },
    Setting {
        key: "audit.file_size",
        variable: "HOLDALL_AUDIT_FILE_SIZE",
        meaning: "Size at which the audit file is rotated",
        default: "100MiB",
        allowed: "a size from 1MiB to 1TiB",
        apply: |config, given| given.size(1 << 20..=1 << 40).map(|bytes| config.audit.file_size = bytes),
        ..PLAIN
    },
    Setting {
        key: "audit.files",
        variable: "HOLDALL_AUDIT_FILES",
        meaning: "Number of audit files that are kept, including the current one",
        default: "10",
        allowed: "a number from 2 to 1000",
        apply: |config, given| given.number(2..=1000).map(|number| config.audit.files = number),
        ..PLAIN
    },
    Setting {
        key: "setup.file",
        variable: "HOLDALL_SETUP_FILE",
        meaning: "File with accounts, policies, users, keys, buckets and event targets that every start creates or updates",
        default: "none",
        allowed: "the path of a file in the format of holdall apply",
        is_path: true,
        apply: |config, given| {
            given.text().filter(|path| !path.is_empty()).map(|path| config.setup_file = Some(path.into()))
        },
        ..PLAIN
    },
    Setting {
        key: crate::config::default_buckets::KEY,
        variable: "HOLDALL_BUCKETS",
        flag: Some("--bucket"),
        meaning: "Buckets that every start creates if they are missing; :download, :upload or :public after a name allows anonymous requests to the new bucket",
        default: "",
        allowed: "up to 1,000 names, such as backups or assets:download",
        many: true,
        apply: crate::config::default_buckets::apply,
        ..PLAIN
    },
];

const RECORDS: &[(&str, Records)] = &[
    ("off", Records::Off),
    ("changes", Records::Changes),
    ("refusals", Records::Refusals),
    ("all", Records::All),
];

const LEVELS: &[(&str, Level)] = &[
    ("error", Level::Error),
    ("warn", Level::Warn),
    ("info", Level::Info),
    ("debug", Level::Debug),
    ("trace", Level::Trace),
];
