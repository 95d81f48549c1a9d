//! Command line of `holdall bench`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use clap::Subcommand;

use crate::cli::bench::crowd::CrowdArgs;
use crate::cli::bench::sizes::Sizes;
use crate::cli::bench::units::parse_duration;
use crate::cli::bench::units::parse_size;

/// Measures an S3 server: throughput, latency, and its CPU time and memory if process ids are given.
#[derive(Debug, Args)]
pub struct BenchArgs {
    #[command(subcommand)]
    command: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    /// Write new objects
    Put(SingleArgs),
    /// Read prepared objects in random order
    Get(SingleArgs),
    /// Read the metadata of prepared objects in random order
    Head(SingleArgs),
    /// Delete each prepared object once; stops when all are deleted
    Delete(SingleArgs),
    /// List prepared objects in pages of 1,000 (each page is one operation)
    List(SingleArgs),
    /// 45 % get, 30 % head, 15 % put, 10 % delete
    Mixed(SingleArgs),
    /// 45 % get, 30 % head, 15 % put, 10 % delete of versions, in a bucket with versioning
    Versioned(SingleArgs),
    /// Write objects with multipart uploads (each object is one operation)
    Multipart(SingleArgs),
    /// Measure several servers in turn, and print a table with ratios
    Compare(CompareArgs),
    /// Create test users in a Holdall deployment, and simulate their traffic at a fixed rate
    Crowd(CrowdArgs),
}

/// Operation that each worker repeats.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Operation {
    /// PutObject with a new key.
    Put,
    /// GetObject.
    Get,
    /// HeadObject.
    Head,
    /// DeleteObject of an existing key.
    Delete,
    /// One page of ListObjectsV2.
    List,
    /// A mix of get, head, put and delete.
    Mixed,
    /// The same mix for versions of objects.
    Versioned,
    /// CreateMultipartUpload, its parts, CompleteMultipartUpload.
    Multipart,
}

impl Operation {
    /// All operations.
    pub const ALL: [Operation; 8] = [
        Self::Put,
        Self::Get,
        Self::Head,
        Self::Delete,
        Self::List,
        Self::Mixed,
        Self::Versioned,
        Self::Multipart,
    ];

    /// Returns the name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::Get => "get",
            Self::Head => "head",
            Self::Delete => "delete",
            Self::List => "list",
            Self::Mixed => "mixed",
            Self::Versioned => "versioned",
            Self::Multipart => "multipart",
        }
    }
}

/// Parsed command line.
pub enum Command {
    /// Runs one operation against one server.
    Single(Operation, SingleArgs),
    /// Runs a set of workloads against several servers.
    Compare(CompareArgs),
    /// Plays many people against one deployment.
    Crowd(CrowdArgs),
}

impl BenchArgs {
    /// Returns the parsed command line.
    pub fn command(self) -> Command {
        match self.command {
            BenchCommand::Put(args) => Command::Single(Operation::Put, args),
            BenchCommand::Get(args) => Command::Single(Operation::Get, args),
            BenchCommand::Head(args) => Command::Single(Operation::Head, args),
            BenchCommand::Delete(args) => Command::Single(Operation::Delete, args),
            BenchCommand::List(args) => Command::Single(Operation::List, args),
            BenchCommand::Mixed(args) => Command::Single(Operation::Mixed, args),
            BenchCommand::Versioned(args) => Command::Single(Operation::Versioned, args),
            BenchCommand::Multipart(args) => Command::Single(Operation::Multipart, args),
            BenchCommand::Compare(args) => Command::Compare(args),
            BenchCommand::Crowd(args) => Command::Crowd(args),
        }
    }
}

/// Client options, for one server or several.
#[derive(Debug, Clone, Args)]
pub struct ClientArgs {
    /// Region for the signatures of requests
    #[arg(long, default_value = "us-east-1", env = "AWS_REGION")]
    pub region: String,
    /// PEM file with the CA certificate of an https:// server, or its own certificate [default: those of the system]
    #[arg(long, value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// Bucket for the test objects; created if it does not exist. The versioned workload adds -versioned to
    /// the name
    #[arg(long, default_value = "holdall-bench")]
    pub bucket: String,
    /// Length of the measurement
    #[arg(long, default_value = "10s", value_parser = parse_duration)]
    pub duration: Duration,
    /// Time before the measurement starts; delete has no warm-up, because it would use up the prepared
    /// objects
    #[arg(long, default_value = "1s", value_parser = parse_duration)]
    pub warm_up: Duration,
    /// Sign the SHA-256 of request bodies, instead of UNSIGNED-PAYLOAD
    #[arg(long)]
    pub sign_payload: bool,
    /// Compare all bytes that get reads with the written bytes, instead of discarding them in the kernel
    #[arg(long)]
    pub verify: bool,
    /// Acknowledge every TCP segment at once (TCP_QUICKACK), for servers that wait for this before they send
    /// the rest of a reply
    #[arg(long)]
    pub quickack: bool,
    /// Size of each part of multipart
    #[arg(long, default_value = "8MiB", value_parser = parse_size)]
    pub part_size: u64,
    /// Do not delete the test objects at the end
    #[arg(long)]
    pub keep: bool,
    /// Include the child processes of the given processes
    #[arg(long)]
    pub children: bool,
    /// Hide the progress bar
    #[arg(long)]
    pub quiet: bool,
}

/// Arguments of `holdall bench put` and the other single operations.
#[derive(Debug, Args)]
pub struct SingleArgs {
    /// URL of the server: http://HOST:PORT or https://HOST:PORT
    #[arg(long, default_value = "http://127.0.0.1:9000")]
    pub endpoint: String,
    /// Access key; without one, requests are not signed
    #[arg(long, env = "AWS_ACCESS_KEY_ID")]
    pub access_key: Option<String>,
    /// File with the secret key [default: the value of AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE")]
    pub secret_key_file: Option<PathBuf>,
    /// Secret key
    #[arg(long, hide = true, env = "AWS_SECRET_ACCESS_KEY", hide_env_values = true)]
    pub secret_key: Option<String>,
    /// Size of the objects, or a range such as 4KiB..1MiB, in which each doubling has the same probability
    /// [default: 4KiB; list 128; multipart 64MiB]
    #[arg(long, value_parser = Sizes::parse)]
    pub size: Option<Sizes>,
    /// Number of connections, each with one request at a time [default: 16; list 1; multipart 2]
    #[arg(long)]
    pub concurrency: Option<usize>,
    /// Number of objects to prepare for get, head, delete, list, mixed and versioned [default: 5000 at 4 KiB,
    /// fewer for larger objects]
    #[arg(long)]
    pub objects: Option<u64>,
    /// Process ids of the server on this machine; adds CPU time per operation and peak memory to the report
    #[arg(long, value_delimiter = ',')]
    pub pid: Vec<u32>,
    /// Write the report to this file as JSON
    #[arg(long)]
    pub json: Option<PathBuf>,
    /// Client options.
    #[command(flatten)]
    pub client: ClientArgs,
}

/// Arguments of `holdall bench compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// NAME=URL[,ACCESS_KEY,SECRET_KEY[,PID…]]; the first target is compared with the best of the others
    #[arg(long, required = true)]
    pub target: Vec<String>,
    /// NAME=TEXT: version, options and durability of a target, printed with the table
    #[arg(long)]
    pub describe: Vec<String>,
    /// OPERATION[:SIZE[:CONCURRENCY[:OBJECTS]]] with a SIZE such as 4KiB or 4KiB..1MiB, or `standard` for the
    /// standard set
    #[arg(long, value_delimiter = ',', default_value = "standard")]
    pub workloads: Vec<String>,
    /// Number of runs of each workload for each target; the table contains the medians
    #[arg(long, default_value_t = 5)]
    pub rounds: usize,
    /// Pause before each run, so that the previous run does not influence it
    #[arg(long, default_value = "2s", value_parser = parse_duration)]
    pub settle: Duration,
    /// Write all runs to this file as JSON
    #[arg(long)]
    pub json: Option<PathBuf>,
    /// Write the table to this file as Markdown
    #[arg(long)]
    pub markdown: Option<PathBuf>,
    /// Client options.
    #[command(flatten)]
    pub client: ClientArgs,
}
