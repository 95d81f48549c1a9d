//! One server in this process, its directories, and the link on which other servers reach it.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use std::path::PathBuf;
use std::process::Command;

use holdall::server::RunningServer;
use holdall_core::config::Config;
use holdall_core::sys::machine::Machine;
use serde_json::Value;
use tempfile::TempDir;

use crate::cable::Cable;
use crate::database::Database;
use crate::harness::client::Client;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::step::Absence;
use crate::world::json_of;
use crate::world::success;

/// Stops the parent, copies `$1` to `$2` while none of its threads runs, and lets it continue.
const FROZEN_COPY: &str = r#"kill -STOP $PPID
while grep -qv ') T ' /proc/$PPID/task/*/stat 2>/dev/null; do :; done
cp -a --sparse=always "$1" "$2"; status=$?; kill -CONT $PPID; exit $status"#;

pub struct Site {
    pub cable: Cable,
    running: Option<RunningServer>,
    pub config: Config,
    pub database: Option<Database>,
    directory: TempDir,
    /// `true` if a file on the last volume may be damaged, or the status may ask for a scrub.
    pub is_damaged: bool,
    /// The fate of the last volume, while it is absent.
    pub absence: Option<Absence>,
    pub is_full: Cell<bool>,
    /// The volume that is being drained.
    pub drained: Option<PathBuf>,
    /// Number of volumes that it has had.
    volume_count: usize,
    pub paused_jobs: BTreeSet<&'static str>,
}

/// Returns the paths of the files below a directory, in order.
pub fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut files: Vec<_> =
        entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect();
    files.sort();
    files
}

impl Site {
    /// Starts a server on new volumes. `adjust` can change its settings.
    pub fn start(volumes: usize, database: Option<Database>, adjust: impl FnOnce(&mut Config)) -> Self {
        let (directory, any) = (tempfile::tempdir().unwrap(), SocketAddr::from(([127, 0, 0, 1], 0)));
        let mut config = Config::defaults(&Machine::observe());
        (config.listen.address, config.listen.admin_address, config.listen.workers) = (any, any, 2);
        (config.console.address, config.webdav.address) = (Some(any), Some(any));
        config.memory.budget_bytes = 64 << 20;
        config.storage.volumes =
            (0..volumes).map(|number| directory.path().join(format!("disks/{number}"))).collect();
        config.storage.volumes.iter().for_each(|volume| std::fs::create_dir_all(volume).unwrap());
        config.storage.replicas = Some(volumes);
        config.credentials.access_key = Some(ACCESS_KEY.to_owned());
        config.credentials.secret_key = Some(SECRET_KEY.to_owned().into());
        // Credentials that have ended are tried again and again.
        config.rate.failed_sign_ins = None;
        adjust(&mut config);
        database.iter().for_each(|database| database.configure(&mut config));
        let (cable, paused_jobs) = (Cable::to(any), BTreeSet::new());
        let mut site = Self {
            cable,
            running: None,
            config,
            database,
            directory,
            is_damaged: false,
            absence: None,
            is_full: Cell::new(false),
            drained: None,
            volume_count: volumes,
            paused_jobs,
        };
        site.resume();
        site
    }

    pub fn running(&self) -> &RunningServer {
        self.running.as_ref().unwrap()
    }

    /// Returns a client of the root user for S3.
    pub fn client(&self) -> Client {
        Client::new(self.running().address, ACCESS_KEY, SECRET_KEY)
    }

    pub fn admin_client(&self) -> Client {
        self.client().at(self.running().admin_address)
    }

    /// Reads a document of the admin API.
    pub fn ask(&self, path: &str) -> Result<Value, String> {
        success(self.admin_client().get(&format!("/admin/v1/{path}"))).map(|reply| json_of(&reply))
    }

    pub fn stop(&mut self) {
        self.cable.disconnect();
        if let Some(running) = self.running.take() {
            tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .unwrap()
                .block_on(running.stop());
        }
    }

    pub fn resume(&mut self) {
        let started = holdall::server::start_serving(&self.config);
        self.running = Some(started.unwrap_or_else(|error| panic!("the server cannot start: {error}")).0);
        self.cable.lead_to(self.running().admin_address);
    }

    pub fn restart(&mut self) {
        self.stop();
        self.resume();
    }

    /// Copies the volumes as a kill of the process would leave them now.
    pub fn copy_disks(&self) {
        let [disks, copy] = ["disks", "copy"].map(|name| self.directory.path().join(name));
        let _ = std::fs::remove_dir_all(&copy);
        assert!(
            Command::new("sh")
                .args(["-c", FROZEN_COPY, "sh"])
                .args([disks, copy])
                .status()
                .unwrap()
                .success()
        );
    }

    /// Starts the server on the last copy of its volumes. Returns `false` if there is none.
    pub fn start_on_copy(&mut self) -> bool {
        let [disks, copy] = ["disks", "copy"].map(|name| self.directory.path().join(name));
        if !copy.exists() {
            return false;
        }
        self.stop();
        std::fs::remove_dir_all(&disks).unwrap();
        std::fs::rename(copy, disks).unwrap();
        self.resume();
        true
    }

    /// Returns the settings for the functions of the library that need no running server.
    pub fn released_config(&self) -> holdall::config::Config {
        let mut config = holdall::config::Config::defaults(&Machine::observe());
        (config.storage, config.credentials) = (self.config.storage.clone(), self.config.credentials.clone());
        config
    }

    /// Creates an empty directory for a volume.
    pub fn new_volume(&mut self) -> PathBuf {
        let volume = self.directory.path().join(format!("disks/{}", self.volume_count));
        std::fs::create_dir_all(&volume).unwrap();
        self.volume_count += 1;
        volume
    }

    /// Stops the server, and gives it new engines, or as many new volumes as it had.
    pub fn replace_storage(&mut self, database: Option<Database>) {
        self.stop();
        database.iter().for_each(|database| database.configure(&mut self.config));
        let old = std::mem::take(&mut self.config.storage.volumes);
        old.iter().for_each(|volume| std::fs::remove_dir_all(volume).unwrap());
        self.config.storage.volumes = old.iter().map(|_| self.new_volume()).collect();
        (self.database, self.is_damaged, self.absence, self.drained) = (database, false, None, None);
    }

    /// Returns the mount point of the last volume, and the place of its files while it is absent.
    fn last_volume(&self) -> (&Path, PathBuf) {
        (self.config.storage.volumes.last().unwrap(), self.directory.path().join("absent"))
    }

    /// Leaves an empty mount point in place of the last volume.
    pub fn unmount_volume(&mut self, absence: Absence) {
        let (volume, absent) = self.last_volume();
        let _ = std::fs::remove_dir_all(&absent);
        std::fs::rename(volume, absent).unwrap();
        std::fs::create_dir_all(volume).unwrap();
        self.absence = Some(absence);
    }

    pub fn mount_volume(&self) {
        let (volume, absent) = self.last_volume();
        std::fs::rename(absent, volume).unwrap();
    }

    /// Makes the volumes report that they have no free inode, or ends that. Their files can still be written.
    pub fn set_full(&self, is_full: bool) {
        #[cfg(feature = "failpoints")]
        for volume in &self.config.storage.volumes {
            use holdall_core::sys::failpoint;
            let action = is_full.then_some(failpoint::Action::Error);
            failpoint::set(&format!("sys::disk::inodes::{}", volume.display()), action);
        }
        self.is_full.set(is_full);
    }

    /// Returns the part files on the volumes.
    pub fn part_files(&self) -> Vec<PathBuf> {
        self.config.storage.volumes.iter().flat_map(|volume| files_below(&volume.join("blobs"))).collect()
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.stop();
    }
}
