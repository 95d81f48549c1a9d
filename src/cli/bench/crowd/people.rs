//! Creates the people of a crowd, and keeps them in a file, so that a later run can use them or add more.

use std::cell::RefCell;
use std::fs::File;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::rc::Rc;

use anyhow::Context as _;
use futures_util::future::try_join_all;
use serde_json::json;

use super::CrowdClient;
use super::Site;
use super::actions::CrowdAction;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::progress;
use crate::cli::bench::workload::list::text_of;

/// Number of people who get a password. Each hash costs the server more than a hundred downloads.
pub(super) const PASSWORDS: usize = 100;

/// Number of people that are created at once.
const PARALLEL: usize = 32;

/// Quota of each home.
pub(super) const QUOTA: u64 = 10 << 30;

/// A person, as a line of the file has it.
pub(super) struct Person {
    pub(super) name: String,
    pub(super) home: String,
    pub(super) access_key: String,
    pub(super) secret_key: String,
}

impl Person {
    fn parse(line: &str) -> Option<Self> {
        let [name, home, access_key, secret_key] =
            line.split(' ').map(str::to_owned).collect::<Vec<_>>().try_into().ok()?;
        Some(Self { name, home, access_key, secret_key })
    }

    /// Returns the password, which is as secret as the key.
    pub(super) fn password(&self) -> String {
        format!("Aa1-{}", hex::encode(&self.secret_key))
    }
}

/// Returns a name that no earlier run has used, even if that one broke off.
pub(super) fn new_name() -> String {
    format!("bench-{:016x}", crate::cli::bench::content::random_number())
}

impl CrowdClient {
    async fn call_iam(&mut self, form: &str) -> Result<(), Failure> {
        let form = format!("{form}&Version=2010-05-08");
        let call =
            Call { body: Body::Bytes(form.as_bytes()), keep: Keep::Body, ..Call::new("POST", "/", "") };
        self.iam.send(&call).await.map(drop)
    }

    async fn create(&mut self, has_password: bool) -> Result<Person, Failure> {
        let name = new_name();
        self.call_iam(&format!("Action=CreateUser&UserName={name}")).await?;
        let home = self
            .call(Some(self.site.root()), "PUT", "home", &json!({ "user": name, "quota": QUOTA }))
            .await?;
        self.call_iam(&format!("Action=CreateAccessKey&UserName={name}")).await?;
        let key = |field| text_of(self.iam.body(), field).ok_or(Failure::Wrong("no access key"));
        let home = home["bucket"].as_str().ok_or(Failure::Wrong("no home"))?.to_owned();
        let person =
            Person { name, home, access_key: key("AccessKeyId")?, secret_key: key("SecretAccessKey")? };
        if has_password {
            self.call_iam(&format!(
                "Action=CreateLoginProfile&UserName={}&Password={}",
                person.name,
                person.password()
            ))
            .await?;
        }
        self.act(CrowdAction::Upload, &person, 0).await?;
        Ok(person)
    }
}

/// Returns the people of the file, and creates those that it lacks.
pub(super) async fn fill(site: &Rc<Site>) -> anyhow::Result<Vec<Person>> {
    let (path, wanted) = (&site.args.people, site.args.users as usize);
    let failed = || format!("cannot use {}", path.display());
    let file =
        File::options().read(true).append(true).create(true).mode(0o600).open(path).with_context(failed)?;
    let mut people = Vec::new();
    for line in BufReader::new(&file).lines().take(wanted) {
        let person = Person::parse(&line.with_context(failed)?);
        people.push(
            person.with_context(|| format!("{}: line {} is no person", path.display(), people.len() + 1))?,
        );
    }
    let bar = progress::bar((wanted - people.len()) as u64, "people", site.args.quiet);
    let people = RefCell::new(people);
    let refused = || {
        let (endpoint, console) = (&site.args.endpoint, &site.args.console);
        format!(
            "cannot create a person with --endpoint {endpoint}, --console {console} and the root credentials"
        )
    };
    // The first lines of the file are the people with passwords, so these are complete before the others begin.
    for (end, has_password, workers) in [(wanted.min(PASSWORDS), true, 1), (wanted, false, PARALLEL)] {
        let missing = RefCell::new(people.borrow().len()..end);
        let work = async || {
            let mut client = site.client();
            while missing.borrow_mut().next().is_some() {
                let person = client.create(has_password).await.with_context(refused)?;
                let Person { name, home, access_key, secret_key } = &person;
                (&file)
                    .write_all(format!("{name} {home} {access_key} {secret_key}\n").as_bytes())
                    .with_context(failed)?;
                people.borrow_mut().push(person);
                bar.inc(1);
            }
            anyhow::Ok(())
        };
        try_join_all((0..workers).map(|_| work())).await?;
    }
    bar.finish_and_clear();
    Ok(people.into_inner())
}
