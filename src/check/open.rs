//! Finds the volumes and metadata replicas to check, and locks the volumes so that no server can start.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use super::vote::record_recovery;
use crate::server::Error;
use crate::server::diverged::PresentVolume;
use crate::server::observe::absolute_path;
use crate::server::ownership::check_user;
use crate::server::ownership::would_spoil_lock;
use crate::server::plan_error::PlanError;
use crate::server::roster::read_first_release;
use crate::server::valid_roster;
use crate::server::valid_roster::RosterCopy;
use holdall_core::base::DeploymentId;
use holdall_core::base::VolumeId;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::FileLock;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::disk::check_writable;
use holdall_engines::volume::Roster;
use holdall_engines::volume::RosterMember;
use holdall_engines::volume::Volume;
use holdall_engines::volume::VolumeErrorKind;
use holdall_engines::volume::VolumeIdentity;
use holdall_engines::volume::VolumeState;
use holdall_store::store::METADATA;

/// The volumes of a deployment, locked for a check.
pub(super) struct LockedDeployment {
    pub(super) volumes: Vec<Arc<Volume>>,
    pub(super) deployment: DeploymentId,
    /// Paths without a volume.
    pub(super) absent: Vec<PathBuf>,
    /// Given paths of volumes that were removed.
    pub(super) removed: Vec<PathBuf>,
    /// Paths of the metadata replicas.
    pub(super) replicas: Vec<PathBuf>,
    /// Indexes of the volumes that should have a metadata replica.
    pub(super) voters: Vec<usize>,
    /// The newest roster, with the members of all branches. Deployments of the first release have none.
    pub(super) roster: Option<Roster>,
    /// Members that are on another branch of the history.
    diverged: Vec<(VolumeId, PathBuf)>,
    _locks: Vec<FileLock>,
}

impl LockedDeployment {
    /// Returns the ids of the members that are present.
    pub(super) fn present(&self) -> Vec<VolumeId> {
        self.volumes.iter().map(|volume| volume.id()).collect()
    }

    /// Refuses the volumes on which a server would not start, because their history is unknown or not the same.
    pub(super) fn check_one_history(&self) -> Result<(), PlanError> {
        if let Some((_, path)) = self.diverged.first() {
            return Err(PlanError::OtherHistory { path: path.clone() });
        }
        let mut roots =
            self.replicas.iter().filter(|_| self.roster.is_none()).filter_map(|replica| replica.parent());
        // The check reports an unreadable replica later.
        let lost = roots.find(|root| matches!(read_first_release(&RealDisk, root), Ok(None)));
        lost.map_or(Ok(()), |root| Err(PlanError::NoRoster { path: root.to_owned() }))
    }

    /// Records which members are diverged or absent, before a recovery changes the evidence for that. If it is interrupted, a server still
    /// refuses them.
    pub(super) fn record_diverged(&mut self, votes: impl Fn(VolumeId) -> bool) -> Result<(), Error> {
        let current = Vec::from_iter(self.present().into_iter().filter(|volume| !self.is_diverged(*volume)));
        self.change_roster(votes, |roster| {
            roster.members.iter_mut().for_each(|member| member.diverged |= !current.contains(&member.volume));
        })
    }

    /// Returns a roster of the present volumes, if none has one.
    fn new_roster(&self, votes: impl Fn(VolumeId) -> bool) -> Result<Roster, Error> {
        let member =
            |volume: &Arc<Volume>| Ok(RosterMember { metadata: votes(volume.id()), ..new_member(volume)? });
        let mut roster =
            Roster::forming(self.deployment, self.volumes.iter().map(member).collect::<Result<_, Error>>()?);
        // From its first revision on, the absent volumes must see another branch in it.
        record_recovery(&mut roster, &[]);
        Ok(roster)
    }

    fn is_diverged(&self, volume: VolumeId) -> bool {
        self.diverged.iter().any(|(diverged, _)| *diverged == volume)
    }

    /// Changes the roster, and writes it to all volumes. `votes` selects the voters if there was no roster.
    pub(super) fn change_roster(
        &mut self,
        votes: impl Fn(VolumeId) -> bool,
        change: impl FnOnce(&mut Roster),
    ) -> Result<(), Error> {
        let mut roster = self.roster.clone().map_or_else(|| self.new_roster(&votes), Ok)?;
        change(&mut roster);
        roster.revision += 1;
        for volume in &self.volumes {
            volume.store_roster(&roster).map_err(|error| unwritable(volume, error))?;
        }
        self.roster = Some(roster);
        Ok(())
    }

    /// Returns the paths where the roster requires a metadata replica and there is none.
    pub(super) fn missing_replicas(&self) -> Vec<PathBuf> {
        let volumes = self.voters.iter().filter(|_| self.roster.is_some());
        let volumes = volumes.filter_map(|number| self.volumes.get(*number));
        let places = volumes.map(|volume| volume.root().join(METADATA));
        places.filter(|place| !self.replicas.contains(place)).collect()
    }

    /// Returns the replicas on the volumes that should have one, and those on other volumes. The latter are
    /// outdated: they remain after a replica has moved, and a server does not read them. If all replicas are
    /// on other volumes, those are returned first, because one of them may be useful.
    pub(super) fn replicas_by_vote(&self) -> (Vec<PathBuf>, Vec<PathBuf>) {
        let votes = |replica: &PathBuf| {
            let volume = self.volumes.iter().find(|volume| replica.starts_with(volume.root()));
            let member = |roster: &Roster| roster.member(volume?.id()).map(|member| member.metadata);
            self.roster.as_ref().and_then(member).unwrap_or(true)
        };
        let (voting, others): (Vec<_>, Vec<_>) = self.replicas.iter().cloned().partition(votes);
        if voting.is_empty() { (others, voting) } else { (voting, others) }
    }

    /// Returns the number of copies that each blob should have: `replicas`, but not more than there are
    /// volumes.
    pub(super) fn copies(&self, replicas: usize) -> usize {
        let all = self.volumes.len() + self.absent.len();
        let takes_copies =
            |roster: &Roster| roster.belonging().filter(|member| member.state == VolumeState::Active).count();
        replicas.min(self.roster.as_ref().map_or(all, takes_copies)).max(1)
    }
}

fn unwritable(volume: &Volume, error: impl std::fmt::Display) -> Error {
    Error::Other(format!(
        "{} cannot record the recovery: {error}. Make it writable, mount a writable copy in its place, or unmount it; then run the \
         command again",
        volume.root().display()
    ))
}

/// Returns the roster entry of a volume that no roster has.
fn new_member(volume: &Volume) -> Result<RosterMember, Error> {
    Ok(RosterMember::new(
        volume.id(),
        volume.root().to_owned(),
        volume.space()?.total_bytes,
        SystemClock.now(),
    ))
}

/// Volumes found so far.
struct VolumeSearch {
    disk: Arc<dyn Disk>,
    volumes: Vec<Arc<Volume>>,
    locks: Vec<FileLock>,
    /// The roster of each volume.
    rosters: Vec<Option<Roster>>,
    /// Given paths without a volume.
    missing: Vec<PathBuf>,
}

/// Opens the volumes at the given paths, and all others in their rosters. Only directories with an identity
/// file are locked, so nothing is written to others.
pub(super) fn open(given: &[PathBuf]) -> Result<LockedDeployment, Error> {
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let (volumes, locks, missing) = (Vec::new(), Vec::new(), Vec::new());
    let mut search = VolumeSearch { disk, volumes, locks, rosters: Vec::new(), missing };
    let given: Vec<PathBuf> = given.iter().map(|path| absolute_path(path)).collect();
    let mut paths = given.clone();
    let mut number = 0;
    while let Some(path) = paths.get(number).cloned() {
        let member_paths = search.inspect(&path, given.contains(&path))?;
        number += 1;
        for path in member_paths {
            if !paths.contains(&path) {
                paths.push(path);
            }
        }
    }
    search.finish(&given)
}

/// Like [`open`], for a recovery, which writes to all volumes.
pub(super) fn open_for_change(given: &[PathBuf]) -> Result<LockedDeployment, Error> {
    let opened = open(given)?;
    check_user(&Vec::from_iter(opened.volumes.iter().map(|volume| volume.root().to_owned())))?;
    // A volume that has not recorded a recovery could later continue the earlier history unnoticed.
    for volume in &opened.volumes {
        check_writable(volume.root()).map_err(|error| unwritable(volume, error))?;
    }
    Ok(opened)
}

impl VolumeSearch {
    /// Opens the volume at a path. Returns the paths of all volumes in its roster.
    fn inspect(&mut self, path: &Path, is_given: bool) -> Result<Vec<PathBuf>, Error> {
        let volume = match Volume::open(Arc::clone(&self.disk), path) {
            Ok(volume) => volume,
            Err(error) if matches!(error.kind(), VolumeErrorKind::Missing) || !is_given => {
                self.missing.extend(is_given.then(|| path.to_owned()));
                return Ok(Vec::new());
            }
            Err(error) => return Err(error.into()),
        };
        // A path from a roster may now contain another disk, which is ignored. For a given path this is an
        // error.
        let is_ours = self.volumes.first().is_none_or(|first| first.deployment() == volume.deployment());
        let is_known = self.volumes.iter().any(|known| known.id() == volume.id());
        if !is_given && (!is_ours || is_known) {
            return Ok(Vec::new());
        }
        // An unreadable roster does not prevent the check of the other volumes.
        let own_roster = Roster::read(self.disk.as_ref(), path).unwrap_or_default();
        let member_paths =
            own_roster.iter().flat_map(Roster::belonging).map(|member| member.path.clone()).collect();
        self.rosters.push(own_roster);
        self.locks.extend(lock(path)?);
        self.volumes.push(Arc::new(volume));
        Ok(member_paths)
    }

    fn finish(self, given: &[PathBuf]) -> Result<LockedDeployment, Error> {
        let Self { disk, mut volumes, locks, rosters, missing } = self;
        check_unique(&volumes)?;
        let copies = volumes.iter().zip(&rosters).filter_map(|(volume, roster)| {
            Some(RosterCopy { path: volume.root(), volume: Some(volume.id()), roster: roster.as_ref()? })
        });
        let valid = valid_roster::choose(&Vec::from_iter(copies))?;
        let roster = valid.map(|valid| with_all_members(valid, &volumes, &rosters)).transpose()?;
        let mut replicas = Vec::new();
        for volume in &volumes {
            replicas.extend(replica_of(disk.as_ref(), volume.root())?);
        }
        let diverged =
            valid.iter().flat_map(|valid| find_diverged(valid, &volumes, &rosters, &replicas)).collect();
        let Some(deployment) = volumes.first().map(|volume| volume.deployment()) else {
            let given: Vec<String> = given.iter().map(|path| path.display().to_string()).collect();
            let given = given.join(", ");
            return Err(Error::Other(format!(
                "there is no volume in {given}; check that the disks are mounted"
            )));
        };
        // A server does not read removed volumes, so they are not checked.
        let members = || roster.iter().flat_map(|roster| &roster.members);
        let was_removed = |id| members().any(|member| member.volume == id && !member.belongs());
        let removed = volumes.extract_if(.., |volume| was_removed(volume.id()));
        let removed = removed.map(|volume| volume.root().to_owned()).filter(|path| given.contains(path));
        let (vacated, missing): (Vec<_>, Vec<_>) = missing
            .into_iter()
            .partition(|path| roster.as_ref().is_some_and(|roster| roster.is_vacated(path)));
        let removed = removed.chain(vacated).collect();
        let is_there = |id| volumes.iter().any(|volume| volume.id() == id);
        let mut absent: Vec<PathBuf> = members()
            .filter(|member| member.belongs() && !is_there(member.volume))
            .map(|member| member.path.clone())
            .collect();
        let others: Vec<PathBuf> = missing.into_iter().filter(|path| !absent.contains(path)).collect();
        absent.extend(others);
        replicas.retain(|replica| volumes.iter().any(|volume| replica.parent() == Some(volume.root())));
        let voters = voters(&volumes, &replicas, roster.as_ref());
        Ok(LockedDeployment {
            volumes,
            deployment,
            absent,
            removed,
            replicas,
            voters,
            roster,
            diverged,
            _locks: locks,
        })
    }
}

/// Returns the valid roster with the members that were added on other branches or have no roster, so that a recovery locks none of them out.
fn with_all_members(
    valid: &Roster,
    volumes: &[Arc<Volume>],
    copies: &[Option<Roster>],
) -> Result<Roster, Error> {
    let mut all = valid.clone();
    let branches = copies.iter().flatten().filter(|copy| copy.recoveries != valid.recoveries);
    for member in branches.flat_map(Roster::belonging) {
        if all.member(member.volume).is_none() {
            let is_place_taken = all.belonging().any(|other| other.place == member.place);
            let place = if is_place_taken { member.volume } else { member.place };
            all.members.push(RosterMember { metadata: false, place, ..member.clone() });
        }
    }
    for (volume, copy) in volumes.iter().zip(copies) {
        if copy.is_none() && all.member(volume.id()).is_none() {
            all.members.push(new_member(volume)?);
        }
    }
    Ok(all)
}

fn find_diverged(
    valid: &Roster,
    volumes: &[Arc<Volume>],
    copies: &[Option<Roster>],
    replicas: &[PathBuf],
) -> Vec<(VolumeId, PathBuf)> {
    let is_on_other_branch = |(volume, copy): &(&Arc<Volume>, &Option<Roster>)| {
        let (root, disk) = (volume.root(), volume.disk().as_ref());
        let needs_roster =
            replicas.contains(&root.join(METADATA)) && !VolumeIdentity::has_earlier_format(disk, root);
        PresentVolume { id: volume.id(), roster: copy.as_ref(), needs_roster }.is_diverged(valid)
    };
    let diverged = volumes.iter().zip(copies).filter(is_on_other_branch);
    diverged.map(|(volume, _)| (volume.id(), volume.root().to_owned())).collect()
}

/// Returns the indexes of the volumes that should have metadata: those in the roster, else the one that has
/// it, else the first.
fn voters(volumes: &[Arc<Volume>], replicas: &[PathBuf], roster: Option<&Roster>) -> Vec<usize> {
    let is_voter = |volume: &Arc<Volume>| {
        let mut members = roster.iter().flat_map(|roster| roster.belonging());
        members.any(|member| member.volume == volume.id() && member.metadata)
    };
    let voters: Vec<usize> = (0..volumes.len()).filter(|number| is_voter(&volumes[*number])).collect();
    if !voters.is_empty() {
        return voters;
    }
    let has_replica =
        |volume: &Arc<Volume>| replicas.iter().any(|replica| replica.starts_with(volume.root()));
    vec![volumes.iter().position(has_replica).unwrap_or(0)]
}

/// Locks a volume. A volume on a read-only file system that has no lock file was never used by a server.
fn lock(path: &Path) -> Result<Option<FileLock>, Error> {
    // Without the file, no server is running there.
    if would_spoil_lock(path) {
        return Ok(None);
    }
    match Volume::lock(&RealDisk, path) {
        Ok(Some(lock)) => Ok(Some(lock)),
        Ok(None) => Err(Error::Locked(path.to_owned())),
        Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => Ok(None),
        Err(error) => Err(Error::Directory { path: path.to_owned(), error }),
    }
}

fn replica_of(disk: &dyn Disk, path: &Path) -> Result<Option<PathBuf>, Error> {
    let names = disk.list(path).map_err(|error| Error::Directory { path: path.to_owned(), error })?;
    Ok(names.iter().any(|name| name == METADATA).then(|| path.join(METADATA)))
}

/// Checks that no volume is given twice, and that all belong to one deployment.
fn check_unique(volumes: &[Arc<Volume>]) -> Result<(), Error> {
    for (number, volume) in volumes.iter().enumerate() {
        let path = || volume.root().to_owned();
        for earlier in &volumes[..number] {
            let other = || earlier.root().to_owned();
            if earlier.id() == volume.id() {
                return Err(PlanError::DuplicateVolume { first: other(), other: path() }.into());
            }
            if earlier.deployment() != volume.deployment() {
                return Err(PlanError::DifferentDeployments { first: other(), other: path() }.into());
            }
        }
    }
    Ok(())
}
