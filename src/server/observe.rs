//! Reads the state of volume directories without changing them.

use std::io;
use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use super::Error;
use super::plan;
use super::plan::DirectoryState;
use super::plan::ObservedDirectory;
use super::plan::Plan;
use super::remembered::RememberedVolume;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::FileSystemId;
use holdall_core::sys::disk::MINIO;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::disk::danger_inside;
use holdall_core::sys::disk::is_on_pool;
use holdall_core::sys::disk::is_on_root;
use holdall_core::sys::disk::minio_data_around;
use holdall_core::sys::disk::resolve_links;
use holdall_core::sys::disk::unmounted_disk;
use holdall_engines::meta::is_blank_replica;
use holdall_engines::volume::Roster;
use holdall_engines::volume::Volume;
use holdall_engines::volume::VolumeErrorKind;
use holdall_engines::volume::VolumeIdentity;
use holdall_engines::volume::is_foreign;
use holdall_engines::volume::is_incidental;
use holdall_store::store::METADATA;

/// Subdirectory of a volume with the part files.
const PARTS: &str = "blobs";

/// Reads the directories of a start, and plans it. Nothing is written.
pub(super) fn plan_start(
    disk: &Arc<dyn Disk>,
    given: &[PathBuf],
    remembered: &[RememberedVolume],
) -> Result<(Vec<ObservedDirectory>, Plan), Error> {
    let observed = observe_all(disk, given)?;
    if !observed.iter().any(|directory| directory.state.is_volume()) {
        observed.iter().try_for_each(|directory| check_unused(disk, directory, remembered))?;
    }
    let plan = plan::plan(&observed, remembered)?;
    Ok((observed, plan))
}

/// Refuses a new deployment in a directory that only seems unused, because a disk is unmounted or was replaced.
fn check_unused(
    disk: &Arc<dyn Disk>,
    ObservedDirectory { path, state, .. }: &ObservedDirectory,
    remembered: &[RememberedVolume],
) -> Result<(), Error> {
    if let Some(problem) = Volume::pool_problem(disk.as_ref(), path).or_else(|| unmounted_disk(path)) {
        return Err(Error::Other(format!("{}: {problem}. Nothing was written", path.display())));
    }
    let known = remembered.iter().find(|volume| volume.path == *path);
    let Some(known) = known.filter(|_| matches!(state, DirectoryState::Missing | DirectoryState::Empty))
    else {
        return Ok(());
    };
    let survives = |other: &&RememberedVolume| {
        let volume = || Volume::open(Arc::clone(disk), &other.path);
        other.deployment == known.deployment
            && volume().is_ok_and(|it| it.deployment().to_string() == known.deployment)
    };
    let survivors = Vec::from_iter(remembered.iter().filter(survives));
    // If the volume itself is among them, the operator has moved it.
    if let Some(other) =
        survivors.first().filter(|_| survivors.iter().all(|other| other.volume != known.volume))
    {
        return Err(Error::Other(format!(
            "{} has no data, but its deployment has another volume, {}. Nothing was written. Mount the disk, or name all \
             volumes in storage.volumes. If you want a new deployment, start once with --new-deployment",
            path.display(),
            other.path.display()
        )));
    }
    Ok(())
}

/// Reads the given directories, and all others that their rosters contain.
pub(super) fn observe_all(disk: &Arc<dyn Disk>, given: &[PathBuf]) -> Result<Vec<ObservedDirectory>, Error> {
    let mut observed = Vec::new();
    for path in given {
        observed.push(observe(disk, path, true)?);
    }
    let mut number = 0;
    while let Some(directory) = observed.get(number) {
        number += 1;
        let members = directory.roster.iter().flat_map(Roster::belonging);
        let paths: Vec<PathBuf> = members.map(|member| member.path.clone()).collect();
        for path in paths {
            if !observed.iter().any(|other| other.path == path) {
                let mut found = observe(disk, &path, false)?;
                // The roster of an original says nothing about its copy.
                if copy_of(&observed, &found).is_some() {
                    (found.roster, found.needs_roster) = (None, false);
                }
                observed.push(found);
            }
        }
    }
    check_unmixed(&observed)?;
    Ok(observed)
}

/// Returns the given directory that is a copy of the volume in another one.
fn copy_of<'a>(
    observed: &'a [ObservedDirectory],
    original: &ObservedDirectory,
) -> Option<&'a ObservedDirectory> {
    let mut same = observed
        .iter()
        .filter(|copy| copy.is_given && copy.state.is_volume() && copy.state == original.state);
    same.find(|copy| resolve_links(&copy.path) != resolve_links(&original.path))
}

/// Refuses a trial on a copy of one volume and the original of another. A server accepts that, because a disk may have moved.
pub(super) fn check_trial(given: &[PathBuf]) -> Result<(), Error> {
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let observed = observe_all(&disk, &Vec::from_iter(given.iter().map(|path| absolute_path(path))))?;
    let rosters = observed.iter().filter(|found| found.is_given).flat_map(|found| &found.roster);
    let members = Vec::from_iter(rosters.flat_map(Roster::belonging));
    let places = Vec::from_iter(members.iter().map(|member| resolve_links(&member.path)));
    // A server opens the given volumes, and those of their rosters that have no given copy.
    let is_opened = |found: &&ObservedDirectory| {
        let DirectoryState::Formatted { volume, .. } = found.state else { return false };
        found.is_given
            || copy_of(&observed, found).is_none() && members.iter().any(|member| member.volume == volume)
    };
    let in_place = Vec::from_iter(
        observed.iter().filter(is_opened).map(|found| places.contains(&resolve_links(&found.path))),
    );
    match in_place.contains(&true) && in_place.contains(&false) {
        true => Err(Error::Other(
            "some of these volumes are copies, and others originals; a trial needs copies of all".to_owned(),
        )),
        false => Ok(()),
    }
}

/// Refuses copies of some volumes together with the originals of others. The newer metadata would replace that of the other side.
fn check_unmixed(observed: &[ObservedDirectory]) -> Result<(), Error> {
    let mut found = observed.iter().filter(|found| !found.is_given && found.state.is_volume());
    let copied = found.clone().find_map(|original| Some((copy_of(observed, original)?, original)));
    let unnamed =
        found.find(|found| !observed.iter().any(|given| given.is_given && given.state == found.state));
    let (Some((copy, original)), Some(unnamed)) = (copied, unnamed) else { return Ok(()) };
    let [copy, original, unnamed] = [copy, original, unnamed].map(|directory| directory.path.display());
    Err(Error::Other(format!(
        "{copy} is a copy of {original}, but no copy of the volume {unnamed} is given. Name that copy too. If {copy} has replaced {original}, unmount or rename the latter"
    )))
}

/// Refuses a new deployment with a volume inside the data of a MinIO server. An existing deployment must still start there.
pub(super) fn check_outside_minio(given: &[PathBuf], plan: &Plan) -> Result<(), Error> {
    let mut new = given.iter().filter(|_| matches!(plan, Plan::NewDeployment(_)));
    match new.find_map(|path| Some((path, minio_data_around(path)?))) {
        Some((path, minio)) => Err(Error::Other(format!(
            "{} {}. Nothing was written. Use a directory outside of it (docs/guides/import.md)",
            path.display(),
            danger_inside(&minio)
        ))),
        None => Ok(()),
    }
}

/// Returns the absolute path without `.` components.
pub(crate) fn absolute_path(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).components().collect()
}

fn observe(disk: &Arc<dyn Disk>, path: &Path, is_given: bool) -> Result<ObservedDirectory, Error> {
    let mut observed = ObservedDirectory {
        path: path.to_owned(),
        is_given,
        state: DirectoryState::Missing,
        has_metadata: false,
        roster: None,
        needs_roster: false,
        on_root: is_on_root(path),
        file_system: FileSystemId::of(path),
    };
    if let Some(problem) = Volume::pool_problem(disk.as_ref(), path) {
        observed.state = DirectoryState::Unreadable(problem);
        return Ok(observed);
    }
    let names = match disk.list(path) {
        Ok(names) => names,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(observed),
        Err(error) => {
            observed.state = DirectoryState::Unreadable(error.to_string());
            return Ok(observed);
        }
    };
    let is_empty = names.iter().all(|name| is_incidental(name));
    // A new database would hide the real one if its disk returned to a pool.
    let is_lost = || {
        is_blank_replica(disk.as_ref(), &path.join(METADATA))
            && (is_on_pool(path) || has_parts(disk.as_ref(), path).unwrap_or(false))
    };
    observed.has_metadata = names.iter().any(|name| name == METADATA) && !is_lost();
    observed.needs_roster = observed.has_metadata && !VolumeIdentity::has_earlier_format(disk.as_ref(), path);
    observed.roster = match Roster::read(disk.as_ref(), path) {
        Err(error) if matches!(error.kind(), VolumeErrorKind::Newer(_)) => return Err(error.into()),
        Err(error) => {
            tracing::error!(path = %path.display(), %error, "the roster of this volume cannot be read");
            None
        }
        Ok(roster) => roster,
    };
    observed.state = match Volume::open(Arc::clone(disk), path) {
        Ok(opened) => DirectoryState::Formatted { volume: opened.id(), deployment: opened.deployment() },
        Err(error) if matches!(error.kind(), VolumeErrorKind::Newer(_)) => return Err(error.into()),
        Err(error) if !matches!(error.kind(), VolumeErrorKind::Missing) => {
            DirectoryState::Unreadable(error.to_string())
        }
        Err(_) => match foreign(names) {
            Some(entry) => DirectoryState::Foreign(entry),
            None if is_empty => DirectoryState::Empty,
            None if has_parts(disk.as_ref(), path)? => DirectoryState::MissingIdentity,
            None => DirectoryState::Unformatted,
        },
    };
    Ok(observed)
}

/// Returns the name of a file or directory of another program. The one that tells which program it is comes first.
fn foreign(mut names: Vec<String>) -> Option<String> {
    names.sort_by_key(|name| name != MINIO);
    names.into_iter().find(|name| is_foreign(name))
}

/// Returns whether an unformatted directory contains part files.
fn has_parts(disk: &dyn Disk, path: &Path) -> Result<bool, Error> {
    let list = |path: &Path| match disk.list(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        listed => listed.map_err(|error| Error::Directory { path: path.to_owned(), error }),
    };
    let parts = path.join(PARTS);
    for directory in list(&parts)? {
        if !list(&parts.join(directory))?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}
