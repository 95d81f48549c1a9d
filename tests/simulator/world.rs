//! The servers of a run, the links between them, and the requests that the simulator sends.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use serde_json::json;
use tempfile::TempDir;

use crate::cable::Cable;
use crate::database::Database;
use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::harness::relay::MailRelay;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::model::Model;
use crate::plan::Feature;
use crate::receiver::Receiver;
use crate::site::Site;
use crate::step::Link;
use crate::step::Step;
use crate::time::Time;

/// `true` if a step had an effect, or the promise that was broken.
pub type Played = Result<bool, String>;

/// A server that only serves S3 to the sites, and their link to it.
pub struct Outside {
    pub cable: Cable,
    pub server: Server,
}

pub struct World<'a> {
    pub time: &'a Time,
    pub features: &'a BTreeSet<Feature>,
    pub model: Model,
    /// The primary, and then its standby if it has one.
    pub sites: Vec<Site>,
    pub target: Option<Outside>,
    pub archive: Option<Outside>,
    pub receiver: Receiver,
    receiver_cable: Cable,
    pub receiver_arn: String,
    pub relay: Arc<MailRelay>,
    pub backups: TempDir,
    /// The actions of IAM, and the methods and paths of the admin API, that were sent.
    pub calls: RefCell<BTreeSet<String>>,
    /// Milliseconds after which the next long command is interrupted.
    pub interruption: Option<u64>,
    /// `true` during a step that can take access away.
    may_revoke: bool,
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

pub fn ensure(holds: bool, message: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(message()) }
}

/// Returns an error with the document unless a condition on it holds.
pub fn require(document: Value, holds: impl Fn(&Value) -> bool) -> Result<Value, String> {
    if holds(&document) { Ok(document) } else { Err(document.to_string()) }
}

/// Sends a call of an API with documents in JSON.
pub fn call(client: &Client, method: &str, path: &str, document: &Value) -> Reply {
    let body = if document.is_null() { String::new() } else { document.to_string() };
    client.request(method, path).header("content-type", "application/json").body(body).send()
}

pub fn json_of(reply: &Reply) -> Value {
    serde_json::from_slice(&reply.body).unwrap_or_default()
}

impl Outside {
    fn start() -> Self {
        let server = Server::start();
        Self { cable: Cable::to(server.address()), server }
    }
}

impl<'a> World<'a> {
    pub fn start(time: &'a Time, features: &'a BTreeSet<Feature>) -> Result<Self, String> {
        time.pass_until_noon();
        let receiver = Receiver::start();
        let mut world = Self {
            time,
            features,
            model: Model::default(),
            sites: Vec::new(),
            target: features.contains(&Feature::Replication).then(Outside::start),
            archive: features.contains(&Feature::Archive).then(Outside::start),
            receiver_cable: Cable::to(receiver.address),
            receiver,
            receiver_arn: String::new(),
            relay: MailRelay::start(),
            backups: tempfile::tempdir().unwrap(),
            calls: RefCell::default(),
            interruption: None,
            may_revoke: false,
            next_number: 0,
        };
        world.archive.iter().for_each(|archive| drop(archive.server.client_with_bucket("cold")));
        world.add_site();
        let added =
            world.command(0, "PUT", "event-targets/hook", &json!({ "url": world.receiver_cable.url() }))?;
        added["arn"].as_str().unwrap().clone_into(&mut world.receiver_arn);
        world.create_users()?;
        Ok(world)
    }

    pub fn add_site(&mut self) {
        let has_packs = self.features.contains(&Feature::Packs);
        let volumes = match self.features.contains(&Feature::DiskFaults) {
            _ if has_packs => 4,
            true => 3,
            false => 1,
        };
        let database = self.features.contains(&Feature::PostgreSql).then(|| Database::create(self.time));
        self.sites.push(Site::start(volumes, database, |config| {
            config.site = self.relay.site();
            if has_packs {
                (config.layout.parity, config.storage.replicas) = (2, None);
            }
            if let Some(Outside { cable, .. }) = &self.archive {
                let archive = &mut config.archive;
                (archive.endpoint, archive.bucket) = (Some(cable.url()), Some("cold".to_owned()));
                (archive.access_key, archive.secret_key) =
                    (Some(ACCESS_KEY.to_owned()), Some(SECRET_KEY.to_owned().into()));
            }
        }));
    }

    /// Plays a step. After a change of files, their links are checked at once, because the next one can hide a mistake.
    pub fn play_and_check(&mut self, step: &Step) -> Played {
        self.may_revoke = step.may_revoke();
        let played = self.play(step);
        self.may_revoke = false;
        let has_effect = played?;
        if has_effect
            && matches!(step, Step::Write(..) | Step::Save(..) | Step::MoveFolder(..) | Step::Undelete(..))
        {
            self.time
                .until(|| self.check_links(&self.sites[0]))
                .map_err(|message| format!("after {step:?}, {message}"))?;
        }
        Ok(has_effect)
    }

    pub fn play(&mut self, step: &Step) -> Played {
        if step.needs_space() {
            self.make_room();
        }
        let played = match *step {
            Step::Write(slot, sender, write) => self.write(slot, sender, write),
            Step::Race(slot, key, pieces, only_creates) => self.race(slot, key, pieces, only_creates),
            Step::Save(slot, key, piece, program) => self.save(slot, key, piece, program),
            Step::RestoreVersion(slot) => self.restore_version(slot),
            Step::ContinueUpload(slot, key, piece) => self.continue_upload(slot, key, piece),
            Step::MoveFolder(slot, sender, from) => self.move_folder(slot, sender, from),
            Step::DeleteVersion(slot) => self.delete_version(slot),
            Step::CreateBucket(slot, settings) => self.create_bucket(slot, settings),
            Step::DeleteBucket(slot) => self.delete_bucket(slot),
            Step::Configure(slot, document, number) => self.configure(slot, document, number),
            Step::Tune(slot, compresses) => self.tune(slot, compresses),
            Step::SetMember(slot, user, access) => self.set_member(slot, user, access),
            Step::ChangeUser(user, change) => self.change_user(user, change),
            Step::Chores(count) => self.do_chores(count),
            Step::UndeleteBucket(slot) => self.undelete_bucket(slot),
            Step::Undelete(slot, key) => self.undelete(slot, key),
            Step::CompareReplica(slot) => self.compare_replica(slot),
            Step::CreateLink(slot, key) => self.create_link(slot, key),
            Step::RevokeLink(slot) => self.revoke_link(slot),
            Step::RestoreToTime(slot, changes) => self.restore_to_time(slot, changes),
            Step::EmptyTrash(slot) => self.empty_trash(slot),
            Step::BackUp(is_incremental) => self.back_up(is_incremental),
            Step::RestoreEverything => self.restore_everything(),
            Step::RestoreBackup(slot) => self.restore_backup(slot),
            Step::RotateKey => self.rotate_key(),
            Step::AddStandby => self.add_standby(),
            Step::RemoveStandby => self.remove_standby(),
            Step::FailOver => self.fail_over(),
            Step::TakeOver(lost_deletion) => self.take_over(lost_deletion),
            Step::Migrate => self.migrate(),
            Step::Mistakes => self.make_mistakes(),
            Step::PauseJob(job) => self.pause_job(job),
            Step::StartJob(job) => self.start_job(job),
            Step::Pack => self.start_packing(),
            Step::Restart { site } => Ok(self.sites.get_mut(site).map(Site::restart).is_some()),
            Step::Kill { site, during } => self.kill(site, during),
            Step::InterruptCommand { millis } => Ok(self.interruption.replace(millis).is_none()),
            Step::FillVolumes { site } => Ok(self.fill_volumes(site)),
            Step::LoseReplica { site } => self.lose_replica(site),
            Step::DamageFile { site, file } => Ok(self.damage_file(site, file)),
            Step::LosePart(file) => self.lose_part(file),
            Step::LoseVolume { site, absence } => Ok(self.lose_volume(site, absence)),
            Step::AddVolume { site } => self.add_volume(site),
            Step::ToggleDrain { site } => self.toggle_drain(site),
            Step::WrongClock { days, restarts, during } => self.set_clock_wrong(days, restarts, during),
            Step::StartOnOldDisks(write) => self.start_on_old_disks(write),
            Step::Cut(link) => Ok(self.cable(link).map(Cable::cut).is_some()),
            Step::PassSecond => {
                self.time.pass(Duration::from_secs(1));
                Ok(true)
            }
            Step::PassSeconds => {
                self.pass_seconds();
                Ok(true)
            }
            Step::PassDays => self.pass_days(),
            Step::Settle => self.settle().map(|()| true),
        };
        played.map_err(|message| format!("{step:?}: {message}"))
    }

    pub fn cable(&self, link: Link) -> Option<&Cable> {
        match link {
            Link::Standby => self.sites.get(1).map(|site| &site.cable),
            Link::Target => self.target.as_ref().map(|target| &target.cable),
            Link::Archive => self.archive.as_ref().map(|archive| &archive.cable),
            Link::Receiver => Some(&self.receiver_cable),
        }
    }

    pub fn cables(&self) -> impl Iterator<Item = &Cable> {
        let outside = self.target.iter().chain(&self.archive).map(|outside| &outside.cable);
        self.sites.iter().map(|site| &site.cable).chain(outside).chain([&self.receiver_cable])
    }

    pub fn mend(&self, link: Link) {
        self.cable(link).into_iter().for_each(Cable::mend);
    }

    /// Returns a name that the run has not used yet.
    pub fn new_name(&mut self, prefix: &str) -> String {
        self.next_number += 1;
        format!("{prefix}-{}", self.next_number)
    }

    /// Sends a request of the root user to the primary. It must succeed.
    pub fn send(&self, request: impl Fn(&Client) -> Reply) -> Result<Reply, String> {
        success(self.repeat(|| request(&self.sites[0].client())))
    }

    /// Sends a call of the admin API to a site. It must succeed.
    pub fn command(&self, site: usize, method: &str, path: &str, document: &Value) -> Result<Value, String> {
        self.calls.borrow_mut().insert(format!("{method} {path}"));
        let (client, path) = (self.sites[site].admin_client(), format!("/admin/v1/{path}"));
        let reply = success(self.repeat(|| call(&client, method, &path, document)));
        reply.map(|reply| json_of(&reply)).map_err(|error| format!("{method} {path}: {error}"))
    }

    /// Sends a call of the console to the primary. It must succeed.
    pub fn console(&self, method: &str, name: &str, document: &Value) -> Result<Reply, String> {
        let (console, path) = (self.sites[0].running().console_address.unwrap(), format!("/-/api/{name}"));
        self.send(|root| call(&root.at(console), method, &path, document))
    }

    /// Repeats a request while it gets 503, as clients do. A jump of the clock can make a disk seem to hang. After a 507, full
    /// disks get space, unless the step can take access away.
    pub fn repeat(&self, request: impl Fn() -> Reply) -> Reply {
        let is_final = |reply: &Reply| {
            reply.status != 503 && !(reply.status == 507 && !self.may_revoke && self.make_room())
        };
        let is_answered = || Some(request()).filter(is_final).ok_or_else(String::new);
        self.time.until(is_answered).unwrap_or_else(|_| request())
    }
}
