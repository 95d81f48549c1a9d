//! Membership of volumes: the states of a volume in the deployment, and all changes of them.
//!
//! ```text
//!              add                     drain                     remove
//!   new disk ───────▶ Active ◀───────────────────▶ Draining ───────────────▶ Removed (stays in the roster)
//!                      ▲│           undrain                                     ▲│
//!                      │└──── replace: another volume takes its points ─────────┘│
//!                      └───────────────────────── add ───────────────────────────┘
//! ```
//!
//! Invariants:
//! - A change is in the rosters of a majority of the volumes before it takes effect. Then new requests use a
//!   new [`VolumeMap`], and subscribers are notified.
//! - Nothing is written to a path unless its identity file names the volume that belongs there.
//! - There is only one change or check of the volumes at a time. They run on threads of their own.
//!
//! `server` provides the volumes that it discovered. `admin` and `jobs` call it through the store. The
//! code of the changes is synchronous.
//!
//! [`VolumeMap`]: crate::local::VolumeMap

mod change;
mod checks;
mod error;
mod history;
mod labels;
mod metadata;
mod readmit;
mod room;
pub(crate) mod secrets;
mod status;
mod watch;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch as channel;

use crate::base::DeploymentId;
use crate::base::Timestamp;
use crate::local::LocalPartFiles;
use crate::meta::MetadataStore;
use crate::resources::blocking::PendingTask;
use crate::resources::blocking::ThreadPool;
use crate::sys::clock::Clock;
use crate::sys::disk::Disk;
use crate::sys::disk::RealDisk;
use crate::sys::entropy::Entropy;
use crate::sys::metrics::Metrics;
use crate::volume::Roster;
use crate::volume::RosterMember;
use crate::volume::Volume;
use crate::volume::voters_for;

use watch::VolumePresence;

pub use crate::volume::VolumeState;
pub use error::MembershipError;
pub use labels::LabelError;
pub use labels::PoolStatus;
pub(crate) use labels::adopt_labels_of_row;
pub use status::VolumeHealth;
pub use status::VolumeStatus;

/// Default of [`DiscoveredVolumes::out_after`].
const OUT_AFTER: Duration = Duration::from_secs(600);

/// Name of the directory with the metadata replica on a voting volume.
pub const METADATA: &str = "meta";

/// Volumes of the deployment as the start of the server found them.
pub struct DiscoveredVolumes {
    /// Roster of the deployment.
    pub roster: Roster,
    /// Volumes whose disks are present. They are open and locked.
    pub present: Vec<Arc<Volume>>,
    /// File system of the volumes.
    pub disk: Arc<dyn Disk>,
    /// `true` if the operator chose the number of copies. Otherwise it follows the number of volumes.
    pub is_fixed: bool,
    /// Time after which the copies of an absent or failed volume are made again on other volumes.
    pub out_after: Duration,
    /// File in the root directory of every voting volume. Only the user of the server can read it.
    pub private_file: Option<PrivateFile>,
}

/// Small file that only the user of the server can read.
pub struct PrivateFile {
    /// Name of the file.
    pub name: &'static str,
    /// Content of the file.
    pub text: zeroize::Zeroizing<String>,
}

/// Creates a deployment of volumes that are all present. The first ones with metadata vote.
impl From<Vec<Arc<Volume>>> for DiscoveredVolumes {
    fn from(present: Vec<Arc<Volume>>) -> Self {
        let first = present.first();
        let deployment = first.map_or(DeploymentId::from_bytes([0; 16]), |volume| volume.deployment());
        let disk =
            first.map_or_else(|| Arc::new(RealDisk) as Arc<dyn Disk>, |volume| Arc::clone(volume.disk()));
        let member = |(number, volume): (usize, &Arc<Volume>)| {
            let capacity = volume.space().map_or(0, |space| space.total_bytes);
            let path = volume.root().to_owned();
            let metadata = number < voters_for(present.len()) && disk.list(&path.join(METADATA)).is_ok();
            RosterMember { metadata, ..RosterMember::new(volume.id(), path, capacity, Timestamp::default()) }
        };
        let members = present.iter().enumerate().map(member).collect();
        let roster = Roster { revision: 1, ..Roster::forming(deployment, members) };
        Self { roster, present, disk, is_fixed: true, out_after: OUT_AFTER, private_file: None }
    }
}

/// Membership of the volumes, with everything that a change needs.
pub(crate) struct Membership {
    parts: Arc<LocalPartFiles>,
    meta: Arc<MetadataStore>,
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    metrics: Arc<Metrics>,
    /// See [`DiscoveredVolumes::is_fixed`].
    is_fixed: bool,
    out_after: Duration,
    /// Files that each new voter gets.
    pub(crate) private_files: Mutex<Vec<Arc<PrivateFile>>>,
    /// Highest revision that was ever written to a volume. A failed change uses up its revision, because some
    /// volume may have it. The lock is held during a change or check, so that there is only one at a time.
    last_revision: Mutex<u64>,
    presence: Arc<Mutex<VolumePresence>>,
    /// Sends the revision of the roster when the ring has changed.
    pub(crate) changes: channel::Sender<u64>,
}

/// Threads that check the volumes and change the membership.
pub(crate) struct MembershipService {
    pub(crate) membership: Arc<Membership>,
    threads: ThreadPool,
    /// When this is dropped with the store, the regular checks end.
    _checks: crossbeam_channel::Sender<()>,
}

impl MembershipService {
    /// Starts the regular checks of the volumes.
    pub(crate) fn start(
        discovered: DiscoveredVolumes,
        (parts, meta): (Arc<LocalPartFiles>, Arc<MetadataStore>),
        machine: crate::resources::Machine,
    ) -> Result<Self, crate::resources::Error> {
        let crate::resources::Machine { clock, entropy, metrics } = machine;
        let presence = VolumePresence::new(&discovered.roster, clock.now());
        let membership = Arc::new(Membership {
            parts,
            meta,
            disk: discovered.disk,
            clock,
            entropy,
            metrics,
            is_fixed: discovered.is_fixed,
            out_after: discovered.out_after,
            private_files: Mutex::new(discovered.private_file.into_iter().map(Arc::new).collect()),
            last_revision: Mutex::new(discovered.roster.revision),
            presence: Arc::new(Mutex::new(presence)),
            changes: channel::channel(discovered.roster.revision).0,
        });
        membership.update_metrics();
        let (checks, ended) = crossbeam_channel::bounded(0);
        let checked = Arc::downgrade(&membership);
        // One thread runs the regular checks until the store is dropped, the other one runs changes.
        let threads = ThreadPool::new("volumes", 2);
        threads.start(move || watch::check_regularly(&checked, &ended))?;
        Ok(Self { membership, threads, _checks: checks })
    }

    /// Runs a change on a thread of its own.
    pub(crate) fn run<T: Send + 'static>(
        &self,
        change: impl FnOnce(&Membership) -> Result<T, MembershipError> + Send + 'static,
    ) -> Result<PendingTask<Result<T, MembershipError>>, MembershipError> {
        let membership = Arc::clone(&self.membership);
        Ok(self.threads.start(move || change(&membership))?)
    }
}
