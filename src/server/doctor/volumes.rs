//! Volumes: whether their disks are mounted, writable, separate, and have room.

use std::path::Path;
use std::path::PathBuf;
use std::sync::Arc;

use super::Diagnosis;
use crate::server::Error;
use crate::server::layout::MORE_VOLUMES;
use crate::server::observe::absolute_path;
use crate::server::observe::plan_start;
use crate::server::plan::Plan;
use crate::server::plan_error::PlanError;
use crate::server::remembered;
use crate::server::volumes::state_directories;
use holdall_core::config::Config;
use holdall_core::config::DataLayout;
use holdall_core::config::MINIO_PARITY;
use holdall_core::sys::disk::Disk;
use holdall_core::sys::disk::FileSystem;
use holdall_core::sys::disk::RealDisk;
use holdall_core::sys::disk::Space;
use holdall_core::sys::disk::check_writable;
use holdall_core::sys::disk::danger_inside;
use holdall_core::sys::disk::minio_data_around;
use holdall_core::sys::machine::file_system_of;
use holdall_engines::volume::has_free_space;
use holdall_store::store::capacity;

/// A disk with less than this part of its space or inodes free is nearly full: one tenth.
const ROOM_DIVISOR: u64 = 10;

/// `is_running`: the server uses the volumes, and reports their state itself.
pub(super) fn examine(config: &Config, layout: &DataLayout, is_running: bool) -> Vec<Diagnosis> {
    let paths: Vec<PathBuf> = config.storage.volumes.iter().map(|path| absolute_path(path)).collect();
    let mut found = Vec::new();
    if !is_running {
        found.extend(examine_start(config, layout, &paths));
    }
    found.extend(paths.iter().filter_map(|path| examine_place(path)));
    let systems: Vec<(&PathBuf, FileSystem)> =
        paths.iter().filter_map(|path| Some((path, FileSystem::observe(path).ok()?))).collect();
    for (number, (path, system)) in systems.iter().enumerate() {
        found.extend(examine_file_system(path, system));
        let is_first = systems[..number].iter().all(|(_, other)| other.device != system.device);
        if let Some(space) = RealDisk.space(path).ok().filter(|_| is_first) {
            found.extend(examine_room(path, space, system));
        }
    }
    found.extend(shared_disks(&systems));
    found
}

/// Returns the reasons why a start would fail, or would miss volumes. It looks at the directories as the start does.
fn examine_start(config: &Config, layout: &DataLayout, paths: &[PathBuf]) -> Vec<Diagnosis> {
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let remembered = match config.storage.new_deployment {
        true => Vec::new(),
        false => remembered::read(disk.as_ref(), &config.storage.state_directories),
    };
    let mount = "mount the disk, or correct storage.volumes (docs/guides/volumes.md)";
    let planned = plan_start(&disk, paths, &remembered).map(|(_, plan)| plan);
    let volumes = match &planned {
        Ok(Plan::Open(open)) => open.roster.belonging().count(),
        _ => paths.len(),
    };
    let removed = if let Ok(Plan::Open(open)) = &planned { open.removed.clone() } else { Vec::new() };
    let mut found = match planned {
        Err(error @ Error::Volumes(PlanError::NoQuorum { .. })) => {
            vec![Diagnosis::error(
                "volumes",
                error.to_string(),
                "bring the metadata back (docs/guides/recovery.md)",
            )]
        }
        Err(error) => vec![Diagnosis::error("volumes", error.to_string(), mount)],
        Ok(Plan::Open(open)) => {
            let absent = open.absent.iter().map(|absent| {
                let problem =
                    format!("the volume at {} is missing: {}", absent.path.display(), absent.reason);
                Diagnosis::error("volumes", problem, mount)
            });
            absent.collect()
        }
        Ok(Plan::NewDeployment(_) | Plan::Adopt(_)) => Vec::new(),
    };
    let directories = state_directories(config);
    if !directories.is_empty() && directories.iter().all(|path| check_writable(path).is_err()) {
        let problem =
            "no state directory is writable, so a start without its disks would create an empty deployment";
        found.push(Diagnosis::warning("volumes", problem.to_owned(), "set storage.state_directory"));
    }
    found.extend(examine_parity(layout, volumes));
    for path in paths {
        if removed.contains(path) {
            let problem = format!("the volume at {} was removed, so the path is not used", path.display());
            let remedy = "delete it from storage.volumes, or run `holdall volume add`";
            found.push(Diagnosis::warning("volumes", problem, remedy));
        } else if let Err(error) = check_writable(path) {
            found.push(Diagnosis::error(
                "volumes",
                format!("this user cannot write to {}: {error}", path.display()),
                "run this command as the user of the server; if it cannot write either, change the owner of the directory",
            ));
        }
    }
    found
}

fn examine_parity(layout: &DataLayout, volumes: usize) -> Option<Diagnosis> {
    let shortage = layout.shortage(volumes)?;
    Some(match layout.is_parity_optional {
        true => Diagnosis::warning(
            "volumes",
            format!("{MINIO_PARITY} has no effect: {shortage}"),
            "remove the variable, or add volumes",
        ),
        false => Diagnosis::error("volumes", shortage, MORE_VOLUMES),
    })
}

/// Returns the bytes for part files on each volume. Volumes on one file system divide its size.
pub(super) fn sizes(paths: &[PathBuf]) -> Vec<u64> {
    // A directory that does not exist yet will be on the file system of its parent.
    let disk = |path: &PathBuf| {
        absolute_path(path)
            .ancestors()
            .find_map(|path| Some((file_system_of(path).ok()?, RealDisk.space(path).ok()?)))
    };
    let disks: Vec<(u64, Space)> = paths.iter().filter_map(disk).collect();
    let share = |(device, space): &(u64, Space)| {
        let volumes = disks.iter().filter(|(other, _)| other == device).count();
        capacity::without_reserve(space.total_bytes) / volumes as u64
    };
    disks.iter().map(share).collect()
}

fn examine_place(path: &Path) -> Option<Diagnosis> {
    let problem = format!("{} {}", path.display(), danger_inside(&minio_data_around(path)?));
    Some(Diagnosis::error(
        "volumes",
        problem,
        "use a directory outside of it, and move the volume there (docs/guides/import.md)",
    ))
}

fn examine_file_system(path: &Path, system: &FileSystem) -> Option<Diagnosis> {
    if let Some(problem) = crate::server::banner::fuse_warning(path) {
        return Some(Diagnosis::warning(
            "volumes",
            problem,
            "name the disks of the pool as volumes (docs/guides/hardware.md)",
        ));
    }
    let path = path.display();
    if system.is_in_memory {
        let problem = format!("{path} is in memory, so a restart of the machine deletes all objects");
        return Some(Diagnosis::error("volumes", problem, "use a directory on a disk"));
    }
    (system.has_direct_io == Some(false)).then(|| {
        let problem = format!(
            "the file system of {path} has no direct I/O: uploads displace other data in the page cache, and tests of a failed \
             disk may only reach the cache"
        );
        Diagnosis::warning("volumes", problem, "use ext4 on a disk of this machine (docs/guides/install.md)")
    })
}

fn examine_room(path: &Path, space: Space, system: &FileSystem) -> Option<Diagnosis> {
    let path = path.display();
    let change = "add a disk (docs/guides/volumes.md), or delete files of other programs and objects";
    if !has_free_space(space, 0) {
        let problem = format!("the disk of {path} is full and takes no new objects");
        return Some(Diagnosis::error("space", problem, change));
    }
    if space.available_bytes < space.total_bytes / ROOM_DIVISOR {
        let free = space.available_bytes * 100 / space.total_bytes.max(1);
        return Some(Diagnosis::warning(
            "space",
            format!("the disk of {path} has only {free} % free"),
            change,
        ));
    }
    (system.free_inodes < system.inodes / ROOM_DIVISOR).then(|| {
        let problem = format!("the file system of {path} can have only {} more files", system.free_inodes);
        Diagnosis::warning("space", problem, change)
    })
}

/// Returns a warning for each disk with several volumes.
fn shared_disks(systems: &[(&PathBuf, FileSystem)]) -> Vec<Diagnosis> {
    let mut found = Vec::new();
    for (number, (_, system)) in systems.iter().enumerate() {
        let is_first = systems[..number].iter().all(|(_, other)| other.disk != system.disk);
        let same = systems.iter().filter(|(_, other)| other.disk == system.disk);
        let paths: Vec<String> = same.map(|(path, _)| path.display().to_string()).collect();
        if is_first && paths.len() > 1 {
            found.push(Diagnosis::warning(
                "volumes",
                format!(
                    "{} are on the same disk ({}): if it fails, all their copies are lost",
                    paths.join(", "),
                    system.disk
                ),
                "use one volume for each disk",
            ));
        }
    }
    found
}

#[cfg(test)]
#[path = "volumes_tests.rs"]
mod tests;
