//! The servers of a run, the links between them, and the requests that the simulator sends.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use serde_json::json;
use tempfile::TempDir;

use crate::cable::Cable;
use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::server::Server;
use crate::model::Model;
use crate::model::USERS;
use crate::plan::Feature;
use crate::plan::Link;
use crate::plan::Step;
use crate::receiver::Receiver;
use crate::time::Time;

/// The name of a step that had an effect, or the promise that was broken.
pub type Played = Result<Option<&'static str>, String>;

/// A server, and the link on which other servers reach it.
pub struct Linked {
    pub cable: Cable,
    pub server: Server,
}

pub struct World<'a> {
    pub time: &'a Time,
    pub model: Model,
    /// The primary, and then its standby if it has one. Their links lead to the admin listeners.
    pub sites: Vec<Linked>,
    pub target: Option<Linked>,
    pub receiver: Receiver,
    receiver_cable: Cable,
    pub receiver_arn: String,
    pub users: BTreeMap<&'static str, Client>,
    pub backups: TempDir,
    next_number: usize,
}

/// Returns the texts of all elements with this name in a reply.
pub fn elements(reply: &Reply, name: &str) -> Vec<String> {
    let (text, end) = (reply.text(), format!("</{name}>"));
    text.split(&format!("<{name}>"))
        .skip(1)
        .filter_map(|rest| Some(rest.split_once(&end)?.0.to_owned()))
        .collect()
}

/// Turns a reply that is no success into an error.
pub fn success(reply: Reply) -> Result<Reply, String> {
    if reply.status < 300 { Ok(reply) } else { Err(format!("status {}: {}", reply.status, reply.text())) }
}

/// Sends a call of an API with documents in JSON.
fn call(client: &Client, method: &str, path: &str, document: &Value) -> Reply {
    let body = if document.is_null() { String::new() } else { document.to_string() };
    client.request(method, path).header("content-type", "application/json").body(body).send()
}

fn json_of(reply: &Reply) -> Value {
    serde_json::from_slice(&reply.body).unwrap_or_default()
}

impl Linked {
    pub fn site() -> Self {
        let server = Server::with(1, |config| config.console.address = Some(config.listen.address));
        Self { cable: Cable::to(server.admin_address()), server }
    }

    pub fn restart(&mut self) {
        self.cable.disconnect();
        self.server.restart();
        self.cable.lead_to(self.server.admin_address());
    }

    fn admin_client(&self) -> Client {
        self.server.client().at(self.server.admin_address())
    }

    /// Reads a document of the admin API.
    pub fn ask(&self, path: &str) -> Result<Value, String> {
        success(self.admin_client().get(&format!("/admin/v1/{path}"))).map(|reply| json_of(&reply))
    }
}

impl<'a> World<'a> {
    pub fn start(time: &'a Time, features: &BTreeSet<Feature>) -> Result<Self, String> {
        time.pass_until_noon();
        let target = features.contains(&Feature::Replication).then(Server::start);
        let receiver = Receiver::start();
        let mut world = Self {
            time,
            model: Model::default(),
            sites: vec![Linked::site()],
            target: target.map(|server| Linked { cable: Cable::to(server.address()), server }),
            receiver_cable: Cable::to(receiver.address),
            receiver,
            receiver_arn: String::new(),
            users: BTreeMap::new(),
            backups: tempfile::tempdir().unwrap(),
            next_number: 0,
        };
        let added =
            world.command(0, "PUT", "event-targets/hook", &json!({ "url": world.receiver_cable.url() }))?;
        added["arn"].as_str().unwrap().clone_into(&mut world.receiver_arn);
        for user in USERS {
            let iam = |action| {
                world.send(|root| {
                    root.call("iam", &format!("Action={action}&Version=2010-05-08&UserName={user}"))
                })
            };
            let key = iam("CreateUser").and_then(|_| iam("CreateAccessKey"))?;
            let [id, secret] = ["AccessKeyId", "SecretAccessKey"].map(|name| elements(&key, name).remove(0));
            world.users.insert(user, world.sites[0].server.client().with_keys(&id, &secret));
        }
        Ok(world)
    }

    pub fn play(&mut self, step: &Step) -> Played {
        let played = match *step {
            Step::Write(slot, write) => self.write(slot, write),
            Step::DeleteVersion(slot) => self.delete_version(slot),
            Step::CreateBucket(slot, settings) => self.create_bucket(slot, settings),
            Step::DeleteBucket(slot) => self.delete_bucket(slot),
            Step::SetMember(slot, user, access) => self.set_member(slot, user, access),
            Step::RestoreToTime(slot, changes) => self.restore_to_time(slot, changes),
            Step::EmptyTrash(slot) => self.empty_trash(slot),
            Step::BackUp => self.back_up(),
            Step::RestoreBackup(slot) => self.restore_backup(slot),
            Step::AddStandby => self.add_standby(),
            Step::FailOver => self.fail_over(),
            Step::TakeOver => self.take_over(),
            Step::Restart { site } => Ok(self.sites.get_mut(site).map(Linked::restart).map(|()| "restart")),
            Step::Cut(link) => Ok(self.cable(link).map(Cable::cut).map(|()| "cut")),
            Step::PassSeconds => {
                (0..3).for_each(|_| self.time.pass(Duration::from_secs(1)));
                Ok(Some("pass seconds"))
            }
            Step::PassDays => self.pass_days().map(|()| Some("pass days")),
            Step::Settle => self.settle().map(|()| Some("settle")),
        };
        played.map_err(|message| format!("{step:?}: {message}"))
    }

    pub fn cable(&self, link: Link) -> Option<&Cable> {
        match link {
            Link::Standby => self.sites.get(1).map(|site| &site.cable),
            Link::Target => self.target.as_ref().map(|target| &target.cable),
            Link::Receiver => Some(&self.receiver_cable),
        }
    }

    pub fn mend_links(&self) {
        self.sites.iter().chain(&self.target).for_each(|linked| linked.cable.mend());
        self.receiver_cable.mend();
    }

    /// Returns a name that the run has not used yet.
    pub fn new_name(&mut self, prefix: &str) -> String {
        self.next_number += 1;
        format!("{prefix}-{}", self.next_number)
    }

    /// Sends a request of the root user to the primary. It must succeed.
    pub fn send(&self, request: impl Fn(&Client) -> Reply) -> Result<Reply, String> {
        self.repeat(|| request(&self.sites[0].server.client()))
    }

    /// Sends a call of the admin API to a site. It must succeed.
    pub fn command(&self, site: usize, method: &str, path: &str, document: &Value) -> Result<Value, String> {
        let (client, path) = (self.sites[site].admin_client(), format!("/admin/v1/{path}"));
        self.repeat(|| call(&client, method, &path, document)).map(|reply| json_of(&reply))
    }

    /// Sends a call of the console to the primary. It must succeed.
    pub fn console(&self, method: &str, name: &str, document: &Value) -> Result<Value, String> {
        let (console, path) = (self.sites[0].server.console_address().unwrap(), format!("/-/api/{name}"));
        self.send(|root| call(&root.at(console), method, &path, document)).map(|reply| json_of(&reply))
    }

    /// Repeats a request while it gets 503, as clients do. A jump of the clock can make a disk seem to hang.
    pub fn repeat(&self, request: impl Fn() -> Reply) -> Result<Reply, String> {
        self.time.until(|| match request() {
            reply if reply.status == 503 => success(reply).map(Ok),
            reply => Ok(success(reply)),
        })?
    }
}
