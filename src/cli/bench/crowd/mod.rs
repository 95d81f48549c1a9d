//! `holdall bench crowd`: measures a Holdall deployment with many people. Unlike the other workloads, it needs Holdall's console.
//!
//! `people` fills the deployment, `actions` has what a person does, `schedule` sends it at a fixed rate, and `report` writes the result.

mod actions;
mod people;
mod report;
mod schedule;

use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use anyhow::bail;
use clap::Args;

use self::actions::CrowdAction;
use self::people::Person;
use super::client::Connection;
use super::client::Credentials;
use super::client::Endpoint;
use super::client::Options;
use super::client::Signer;
use super::process::Processes;
use super::units::parse_duration;
use super::units::parse_size;
use crate::cli::secret;
use holdall_core::tls::ClientFiles;
use holdall_core::tls::Connector;

/// Largest file of a person.
const SIZE_MAX: u64 = 64 << 20;

/// Arguments of `holdall bench crowd`.
#[derive(Debug, Args)]
pub struct CrowdArgs {
    /// URL of the S3 listener
    #[arg(long, default_value = "http://127.0.0.1:9000")]
    endpoint: String,
    /// URL of the console
    #[arg(long, default_value = "http://127.0.0.1:9002")]
    console: String,
    /// Access key of the root user
    #[arg(long, env = "AWS_ACCESS_KEY_ID")]
    access_key: String,
    /// File with the secret key of the root user [default: the value of AWS_SECRET_ACCESS_KEY]
    #[arg(long, value_name = "FILE", required_unless_present = "secret_key")]
    secret_key_file: Option<PathBuf>,
    #[arg(long, env = "AWS_SECRET_ACCESS_KEY", hide = true)]
    secret_key: Option<String>,
    /// Region for the signatures of requests
    #[arg(long, default_value = "us-east-1", env = "AWS_REGION")]
    region: String,
    /// PEM file with the CA certificate of an https:// server [default: those of the system]
    #[arg(long, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// File with the people of this deployment and their secrets. Missing people are created, and stay in the deployment
    #[arg(long, value_name = "FILE")]
    people: PathBuf,
    /// Number of people, each with a home, an access key and a file
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..=100_000_000))]
    users: u32,
    /// Actions each second. They are sent on time, however late the replies are
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: u32,
    /// New people who register each second, in addition
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u32).range(..=10_000))]
    registrations: u32,
    /// Send only this action, instead of the mix
    #[arg(long)]
    only: Option<CrowdAction>,
    /// Choose every person equally often, instead of the Nth person 1/N as often as the first
    #[arg(long)]
    uniform: bool,
    /// Size of uploads, and of the files of new people. Existing people keep their files
    #[arg(long, default_value = "4KiB", value_parser = parse_size)]
    size: u64,
    /// Number of actions that can run at once. Others wait, and the wait counts as latency
    #[arg(long, default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    concurrency: u32,
    /// Length of the measurement
    #[arg(long, default_value = "10s", value_parser = parse_duration)]
    duration: Duration,
    /// Time before the measurement starts
    #[arg(long, default_value = "1s", value_parser = parse_duration)]
    warm_up: Duration,
    /// Process ids of the server and its database on this machine; adds their CPU time and memory, with child processes, to the report
    #[arg(long, value_delimiter = ',')]
    pid: Vec<u32>,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
    /// Hide the progress bar
    #[arg(long)]
    quiet: bool,
}

/// The deployment that is measured.
struct Site {
    args: CrowdArgs,
    secret_key: String,
    s3: Options,
    console: Options,
}

/// The connections of one worker. Each opens with its first request.
struct CrowdClient {
    site: Rc<Site>,
    s3: Connection,
    console: Connection,
    iam: Connection,
}

impl Site {
    fn new(args: CrowdArgs) -> anyhow::Result<Self> {
        let options = |url: &str, sign_payload| {
            let endpoint = Endpoint::parse(url).map_err(anyhow::Error::msg)?;
            let files = ClientFiles { ca: args.ca.clone(), ..ClientFiles::default() };
            let tls = endpoint.uses_tls.then(|| Connector::new(&files)).transpose()?;
            anyhow::Ok(Options {
                endpoint: Rc::new(endpoint),
                sign_payload,
                quickack: false,
                content_type: None,
                tls,
            })
        };
        let secret_key =
            secret::file_or(args.secret_key_file.as_deref(), args.secret_key.as_deref())?.unwrap_or_default();
        Ok(Self {
            s3: options(&args.endpoint, false)?,
            console: options(&args.console, true)?,
            secret_key,
            args,
        })
    }

    fn root(&self) -> Signer {
        self.signer(&self.args.access_key, &self.secret_key)
    }

    fn signer(&self, access_key: &str, secret_key: &str) -> Signer {
        Signer::new(
            Credentials { access_key: access_key.to_owned(), secret_key: secret_key.to_owned() },
            &self.args.region,
        )
    }

    fn client(self: &Rc<Self>) -> CrowdClient {
        let iam = Options {
            sign_payload: true,
            content_type: Some("application/x-www-form-urlencoded"),
            ..self.s3.clone()
        };
        CrowdClient {
            site: Rc::clone(self),
            s3: Connection::new(self.s3.clone(), None, self.args.size),
            console: Connection::new(self.console.clone(), None, 0),
            iam: Connection::new(iam, Some(self.root().for_service("iam")), 0),
        }
    }
}

/// Fills the deployment, plays its people, and prints the report.
pub(super) async fn run(args: CrowdArgs) -> anyhow::Result<()> {
    let processes = Processes::new(&args.pid, true);
    if let [missing, ..] = processes.missing()[..] {
        bail!("there is no process {missing}");
    }
    if args.size > SIZE_MAX {
        bail!("--size is at most 64MiB");
    }
    if args.duration.is_zero() {
        bail!("--duration must be longer than 0s");
    }
    let site = Rc::new(Site::new(args)?);
    let people: Rc<[Person]> = people::fill(&site).await?.into();
    let measured = schedule::play(&site, &people, &processes).await;
    report::print(&site.args, &measured)
}
