//! Settings of listeners, storage, memory, limits and rates.

use crate::config::given::Given;
use crate::config::setting::PLAIN;
use crate::config::setting::Setting;

pub(super) const MACHINE: &[Setting] = &[
    Setting {
        key: crate::config::defaults::MINIO,
        variable: "HOLDALL_MINIO_DEFAULTS",
        flag: Some("--minio-defaults"),
        meaning: "Use MinIO's defaults for settings that you do not set, as holdall server does",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|is_on| config.is_like_minio = is_on),
        ..PLAIN
    },
    Setting {
        key: crate::config::defaults::CONTAINER,
        variable: "HOLDALL_CONTAINER",
        meaning: "Listen on all addresses by default for S3, the console and the admin listener; the container image sets this",
        default: "false",
        allowed: "true or false",
        apply: |_, given| given.truth().map(drop),
        ..PLAIN
    },
    Setting {
        key: "listen.address",
        variable: "HOLDALL_ADDRESS",
        flag: Some("--address"),
        meaning: "Address and port of the S3 listener; with port 0 the system chooses a free port",
        default: "127.0.0.1:9000",
        allowed: "an IP address with a port, such as 0.0.0.0:9000, or :9000 for all IPv4 and IPv6 addresses",
        apply: |config, given| given.address().map(|address| config.listen.address = address),
        ..PLAIN
    },
    Setting {
        key: "listen.admin_address",
        variable: "HOLDALL_ADMIN_ADDRESS",
        flag: Some("--admin-address"),
        meaning: "Address and port of the admin listener: health, metrics and the admin API",
        default: "127.0.0.1:9001",
        allowed: "an IP address with a port, such as 127.0.0.1:9001",
        apply: |config, given| given.address().map(|address| config.listen.admin_address = address),
        ..PLAIN
    },
    Setting {
        key: "listen.address_file",
        variable: "HOLDALL_ADDRESS_FILE",
        meaning: "File to which the server writes its S3 and admin URLs; commands read it to find the server if the variable is set",
        default: "none",
        allowed: "the path of a file",
        is_path: true,
        apply: |config, given| given.path().map(|path| config.address_file = Some(path)),
        ..PLAIN
    },
    Setting {
        key: "listen.workers",
        variable: "HOLDALL_WORKERS",
        meaning: "Number of threads that serve requests",
        default: "one per core, and at most one for each 64 MiB of memory",
        allowed: "a number from 1 to 256",
        apply: |config, given| given.number(1..=256).map(|workers| config.listen.workers = workers),
        ..PLAIN
    },
    Setting {
        key: "listen.shutdown_grace",
        variable: "HOLDALL_SHUTDOWN_GRACE",
        meaning: "Time allowed for running requests to finish after SIGTERM",
        default: "30s",
        allowed: "a duration from 0s to 10m",
        apply: |config, given| given.duration(0..=600).map(|span| config.listen.shutdown_grace = span),
        ..PLAIN
    },
    Setting {
        key: "listen.trusted_proxies",
        variable: "HOLDALL_TRUSTED_PROXIES",
        meaning: "Proxies whose X-Forwarded-For and X-Forwarded-Proto headers are trusted",
        default: "",
        allowed: "IP addresses and ranges, such as 10.0.0.0/8",
        many: true,
        is_live: true,
        apply: crate::config::listen::apply_trusted_proxies,
        ..PLAIN
    },
    Setting {
        key: "tls.certificate",
        variable: "HOLDALL_TLS_CERTIFICATE",
        flag: Some("--tls-certificate"),
        meaning: "PEM files with certificate and chain, for TLS on all listeners; with several, the client's server name (SNI) selects one, and the first is the default",
        default: "none: plain HTTP",
        allowed: "the paths of files, such as /etc/holdall/tls/fullchain.pem",
        many: true,
        is_path: true,
        apply: crate::config::tls::apply_certificates,
        ..PLAIN
    },
    Setting {
        key: "tls.key",
        variable: "HOLDALL_TLS_KEY",
        flag: Some("--tls-key"),
        meaning: "PEM file with the private key of each certificate, in the same order",
        default: "the files of the certificates",
        allowed: "the paths of files, such as /etc/holdall/tls/privkey.pem",
        many: true,
        is_path: true,
        apply: crate::config::tls::apply_keys,
        ..PLAIN
    },
    Setting {
        key: crate::config::certificate_directory::KEY,
        variable: "HOLDALL_TLS_DIRECTORY",
        flag: Some("--certs-dir"),
        meaning: "Directory with public.crt and private.key in MinIO's layout, instead of tls.certificate and tls.key",
        default: "none",
        allowed: "the path of a directory",
        is_path: true,
        apply: |_, given| given.path().map(drop),
        ..PLAIN
    },
    Setting {
        key: "tls.admin",
        variable: "HOLDALL_TLS_ADMIN",
        meaning: "Use TLS on the admin listener, too",
        default: "true",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|admin| config.tls.admin = admin),
        ..PLAIN
    },
    Setting {
        key: "tls.client_ca",
        variable: "HOLDALL_TLS_CLIENT_CA",
        meaning: "PEM file with CA certificates; clients of the admin listener must then present a certificate issued by one of them",
        default: "none",
        allowed: "the path of a file",
        is_path: true,
        apply: crate::config::tls::apply_client_ca,
        ..PLAIN
    },
    Setting {
        key: "storage.volumes",
        variable: "HOLDALL_VOLUMES",
        flag: Some("VOLUME"),
        meaning: "Directories that hold the data, each on its own disk; /mnt/disk{1...4} stands for four directories",
        default: "./data",
        allowed: "one or more paths",
        many: true,
        is_path: true,
        apply: crate::config::storage::apply_volumes,
        ..PLAIN
    },
    Setting {
        key: "storage.replicas",
        variable: "HOLDALL_REPLICAS",
        flag: Some("--replicas"),
        meaning: "Number of copies of each part; each copy is on a different volume",
        default: "3, or the number of volumes when that is less",
        allowed: "a number from 1 to the number of volumes",
        apply: |config, given| given.number(1..=256).map(|replicas| config.storage.replicas = Some(replicas)),
        ..PLAIN
    },
    Setting {
        key: "storage.parity",
        variable: "HOLDALL_PARITY",
        flag: Some("--parity"),
        meaning: "Number of parity shards of each large part, which is the number of volumes that may fail; 0 keeps whole copies",
        default: "0",
        allowed: "a number from 0 to 4, less than the number of volumes",
        apply: crate::config::layout::apply_parity,
        ..PLAIN
    },
    Setting {
        key: "storage.compression",
        variable: "HOLDALL_COMPRESSION",
        flag: Some("--compression"),
        meaning: "Compression of new objects in buckets without a setting of their own",
        default: "off",
        allowed: "off or zstd",
        apply: crate::config::layout::apply_compression,
        ..PLAIN
    },
    Setting {
        key: "storage.trash",
        variable: "HOLDALL_TRASH",
        meaning: "Retention period of deleted and overwritten objects in buckets without a setting of their own",
        default: "off",
        allowed: "off, or 1s to 3650d",
        apply: crate::config::recovery::apply_trash,
        ..PLAIN
    },
    Setting {
        key: "storage.hdd_classes",
        variable: "HOLDALL_HDD_CLASSES",
        meaning: "Storage classes whose objects are stored on the volumes of the class hdd",
        default: crate::config::layout::HDD_CLASSES_DEFAULT,
        allowed: "storage classes of S3",
        many: true,
        apply: crate::config::layout::apply_hdd_classes,
        ..PLAIN
    },
    Setting {
        key: "storage.durability",
        variable: "HOLDALL_DURABILITY",
        flag: Some("--durability"),
        meaning: "strict: acknowledged writes survive a power cut; relaxed: a power cut can lose the writes of the last seconds",
        default: "strict",
        allowed: "strict or relaxed",
        apply: |config, given| {
            given.choice(&[("strict", true), ("relaxed", false)]).map(|strict| config.storage.strict = strict)
        },
        ..PLAIN
    },
    Setting {
        key: "storage.inline_limit",
        variable: "HOLDALL_INLINE_LIMIT",
        meaning: "Largest object that is stored with its metadata instead of in a part file; with storage.parity or storage.engines, the default is 4KiB",
        default: "64KiB",
        allowed: "a size from 0 to 256KiB",
        apply: |config, given| {
            given.size(0..=256 << 10).map(|bytes| config.storage.inline_limit = Some(bytes as usize))
        },
        ..PLAIN
    },
    Setting {
        key: "storage.volume_out_after",
        variable: "HOLDALL_VOLUME_OUT_AFTER",
        meaning: "Time after which the data of a missing or failed volume is repaired onto other volumes",
        default: "10m",
        allowed: "a duration from 10s to 30d",
        apply: |config, given| {
            given.duration(10..=30 * 86_400).map(|span| config.storage.volume_out_after = span)
        },
        ..PLAIN
    },
    Setting {
        key: "storage.state_directory",
        variable: "HOLDALL_STATE_DIRECTORY",
        meaning: "Directory outside the volumes, in which the server remembers which volumes it used",
        default: "$STATE_DIRECTORY, $XDG_STATE_HOME/holdall or ~/.local/state/holdall",
        allowed: "a path",
        apply: crate::config::storage::apply_state_directory,
        ..PLAIN
    },
    Setting {
        key: "storage.new_deployment",
        variable: "HOLDALL_NEW_DEPLOYMENT",
        flag: Some("--new-deployment"),
        meaning: "Create a new deployment in empty directories even if the server remembers an earlier one; no effect on directories that contain volumes",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|create| config.storage.new_deployment = create),
        ..PLAIN
    },
    Setting {
        key: "storage.engines.metadata",
        variable: "HOLDALL_ENGINES_METADATA",
        meaning: "Database for the metadata, which several servers share",
        default: "none: the metadata is on the volumes",
        allowed: "a URL such as postgresql://holdall@db/holdall, or a list such as host=db user=holdall",
        is_secret: true,
        apply: crate::config::engines::apply_metadata,
        ..PLAIN
    },
    Setting {
        key: crate::config::DATABASES,
        variable: "HOLDALL_ENGINES_DATABASES",
        meaning: "Additional metadata databases; holdall database add moves buckets to them",
        default: "none: all metadata is in storage.engines.metadata",
        allowed: "up to 31 entries such as second=postgresql://holdall@db2/holdall, with different names of up to 32 lowercase letters, digits and hyphens, but not first",
        many: true,
        is_secret: true,
        apply: crate::config::databases::apply,
        ..PLAIN
    },
    Setting {
        key: "storage.engines.parts",
        variable: "HOLDALL_ENGINES_PARTS",
        meaning: "Part store, which several servers share",
        default: "none: the part files are on the volumes",
        allowed: "a URL such as s3://bucket@endpoint, rados:/etc/ceph/ceph.conf#pool or hdfs://namenode:8020/holdall",
        apply: crate::config::engines::apply_parts,
        ..PLAIN
    },
    Setting {
        key: "storage.engines.access_key",
        variable: "HOLDALL_ENGINES_ACCESS_KEY",
        meaning: "Access key for the part store, if it is an S3 bucket",
        default: "none",
        allowed: "visible ASCII characters; without a secret key, environment or profile:NAME for the credentials of the process",
        is_secret: true,
        apply: crate::config::engines::apply_access_key,
        ..PLAIN
    },
    Setting {
        key: "storage.engines.secret_key",
        variable: "HOLDALL_ENGINES_SECRET_KEY",
        meaning: "Secret key for the part store, if it is an S3 bucket",
        default: "none",
        allowed: "visible ASCII characters",
        is_secret: true,
        apply: crate::config::engines::apply_secret_key,
        ..PLAIN
    },
    Setting {
        key: "storage.engines.region",
        variable: "HOLDALL_ENGINES_REGION",
        meaning: "Region for signing requests to the part store, if it is an S3 bucket",
        default: "us-east-1",
        allowed: "letters, digits and hyphens",
        apply: crate::config::engines::apply_region,
        ..PLAIN
    },
    Setting {
        key: "storage.engines.reclaim_delay",
        variable: "HOLDALL_ENGINES_RECLAIM_DELAY",
        meaning: "Delay before unreferenced parts are deleted from the part store; running transfers extend it",
        default: "15m",
        allowed: "a duration from 3s to 30d",
        apply: |config, given| {
            given.duration(3..=30 * 86_400).map(|span| config.storage.engines.reclaim_delay = span)
        },
        ..PLAIN
    },
    Setting {
        key: "memory.budget",
        variable: "HOLDALL_MEMORY_BUDGET",
        meaning: "Memory for caches, write buffers, uploads and downloads together",
        default: "1/48 of the memory, at least 128MiB and at most 4GiB",
        allowed: "a size from 64MiB to 1TiB",
        apply: |config, given| given.size(64 << 20..=1 << 40).map(|bytes| config.memory.budget_bytes = bytes),
        ..PLAIN
    },
    Setting {
        key: "memory.read_cache",
        variable: "HOLDALL_READ_CACHE",
        meaning: "Memory for content that is read often, in addition to the budget",
        default: "1/16 of the memory, at most 4GiB; 0 if memory.budget is set",
        allowed: "a size from 0 to 1TiB",
        apply: |config, given| {
            given.size(0..=1 << 40).map(|bytes| config.read_cache.chosen_bytes = Some(bytes))
        },
        ..PLAIN
    },
    Setting {
        key: "limits.connections_max",
        variable: "HOLDALL_CONNECTIONS_MAX",
        meaning: "Maximum number of open connections to the S3 listener",
        default: "one for each 100 KiB of memory and at least 10000, as far as open files allow",
        allowed: "a number from 16 to 1000000",
        apply: |config, given| {
            given.number(16..=1_000_000).map(|number| config.limits.connections_max = number)
        },
        ..PLAIN
    },
    Setting {
        key: "limits.header_bytes_max",
        variable: "HOLDALL_HEADER_BYTES_MAX",
        meaning: "Maximum size of the request line and headers together",
        default: "64KiB",
        allowed: "a size from 16KiB to 128KiB",
        apply: |config, given| {
            given.size(16 << 10..=128 << 10).map(|bytes| config.limits.header_bytes_max = bytes as usize)
        },
        ..PLAIN
    },
    Setting {
        key: "limits.headers_max",
        variable: "HOLDALL_HEADERS_MAX",
        meaning: "Maximum number of headers in a request",
        default: "200",
        allowed: "a number from 32 to 256",
        apply: |config, given| given.number(32..=256).map(|number| config.limits.headers_max = number),
        ..PLAIN
    },
    Setting {
        key: "limits.header_timeout",
        variable: "HOLDALL_HEADER_TIMEOUT",
        meaning: "Maximum time from the first byte of a request to the end of its headers",
        default: "30s",
        allowed: "a duration from 1s to 10m",
        apply: |config, given| given.duration(1..=600).map(|span| config.limits.header_timeout = span),
        ..PLAIN
    },
    Setting {
        key: "limits.body_idle_timeout",
        variable: "HOLDALL_BODY_IDLE_TIMEOUT",
        meaning: "Maximum time that a request or response body may stall",
        default: "30s",
        allowed: "a duration from 1s to 1h",
        apply: |config, given| given.duration(1..=3600).map(|span| config.limits.body_idle_timeout = span),
        ..PLAIN
    },
    Setting {
        key: "limits.keep_alive",
        variable: "HOLDALL_KEEP_ALIVE",
        meaning: "Time after which an idle connection is closed",
        default: "75s",
        allowed: "a duration from 1s to 1h",
        apply: |config, given| given.duration(1..=3600).map(|span| config.limits.keep_alive = span),
        ..PLAIN
    },
    Setting {
        key: "rate.requests",
        variable: "HOLDALL_RATE_REQUESTS",
        meaning: "Requests per second, all clients together",
        default: "unlimited",
        allowed: REQUESTS,
        is_live: true,
        apply: |config, given| requests(given).map(|limit| config.rate.all.requests = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.bytes",
        variable: "HOLDALL_RATE_BYTES",
        meaning: "Bytes of request and response bodies per second, all clients together",
        default: "unlimited",
        allowed: BYTES,
        is_live: true,
        apply: |config, given| bytes(given).map(|limit| config.rate.all.bytes = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.requests_per_key",
        variable: "HOLDALL_RATE_REQUESTS_PER_KEY",
        meaning: "Requests per second for each access key",
        default: "unlimited",
        allowed: REQUESTS,
        is_live: true,
        apply: |config, given| requests(given).map(|limit| config.rate.per_key.requests = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.bytes_per_key",
        variable: "HOLDALL_RATE_BYTES_PER_KEY",
        meaning: "Bytes per second for each access key",
        default: "unlimited",
        allowed: BYTES,
        is_live: true,
        apply: |config, given| bytes(given).map(|limit| config.rate.per_key.bytes = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.requests_per_address",
        variable: "HOLDALL_RATE_REQUESTS_PER_ADDRESS",
        meaning: "Requests per second for each client address",
        default: "unlimited",
        allowed: REQUESTS,
        is_live: true,
        apply: |config, given| requests(given).map(|limit| config.rate.per_address.requests = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.bytes_per_address",
        variable: "HOLDALL_RATE_BYTES_PER_ADDRESS",
        meaning: "Bytes per second for each client address",
        default: "unlimited",
        allowed: BYTES,
        is_live: true,
        apply: |config, given| bytes(given).map(|limit| config.rate.per_address.bytes = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.failed_sign_ins",
        variable: "HOLDALL_RATE_FAILED_SIGN_INS",
        meaning: "Badly signed requests per client address and window that return the real error; later ones return SlowDown",
        default: "100",
        allowed: REQUESTS,
        is_live: true,
        apply: |config, given| requests(given).map(|limit| config.rate.failed_sign_ins = limit),
        ..PLAIN
    },
    Setting {
        key: "rate.failed_sign_ins_window",
        variable: "HOLDALL_RATE_FAILED_SIGN_INS_WINDOW",
        meaning: "Length of the window for rate.failed_sign_ins",
        default: "1m",
        allowed: "a duration from 1s to 1d",
        is_live: true,
        apply: |config, given| {
            given.duration(1..=86_400).map(|span| config.rate.failed_sign_ins_window = span)
        },
        ..PLAIN
    },
];

const REQUESTS: &str = "a number from 1 to 10000000, or unlimited";

const BYTES: &str = "a size from 64KiB to 1TiB, or unlimited";

fn requests(given: &Given) -> Option<Option<u64>> {
    given.limit(|given| given.parsed().filter(|number| (1..=10_000_000).contains(number)))
}

fn bytes(given: &Given) -> Option<Option<u64>> {
    given.limit(|given| given.size(64 << 10..=1 << 40))
}
