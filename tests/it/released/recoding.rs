//! Data of a release gets more volumes and a parity, and the job `recode` converts it to shards.

use std::collections::BTreeMap;
use std::time::Duration;
use std::time::Instant;

use holdall::base::BlobId;

use super::data::Deployment;
use super::program::log_of;
use crate::rig::SHARDS_FROM;
use crate::rig::part_files::Inspection;
use crate::rig::part_files::PartFile;

/// Only a broken server takes this long.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Returns the files of each blob.
pub fn part_files(deployment: &Deployment) -> BTreeMap<BlobId, Vec<PartFile>> {
    let mut files: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (number, volume) in deployment.volumes().enumerate() {
        let directories = std::fs::read_dir(volume.join("blobs")).unwrap();
        for entry in directories.flat_map(|directory| std::fs::read_dir(directory.unwrap().path()).unwrap()) {
            let file = PartFile::at(number, entry.unwrap().path()).unwrap();
            files.entry(file.blob).or_default().push(file);
        }
    }
    files
}

fn long_blobs(deployment: &Deployment) -> Vec<BlobId> {
    let is_long = |file: &PartFile| file.path.metadata().unwrap().len() > SHARDS_FROM as u64;
    part_files(deployment).into_iter().filter(|(_, files)| is_long(&files[0])).map(|(blob, _)| blob).collect()
}

/// Waits until the long blobs have exactly their 2+2 shards, and all others their three copies.
fn wait_for_shards(deployment: &Deployment, long: &[BlobId]) {
    let is_done = |(blob, files): &(BlobId, Vec<PartFile>)| {
        let scheme = Inspection::of(files.clone(), |path| std::fs::read(path).ok()).complete_scheme(3);
        scheme == Ok(long.contains(blob).then_some((2, 2)))
    };
    let begun = Instant::now();
    while let Some((_, files)) = part_files(deployment).into_iter().find(|blob| !is_done(blob)) {
        assert!(begun.elapsed() < TIMEOUT, "{files:?}\n{}", log_of(deployment.volume(0).parent().unwrap()));
        std::thread::sleep(Duration::from_millis(500));
    }
}

/// Brings a fixture to four volumes with 2+2 shards, and compares every answer with that of the release.
fn is_recoded(release: &'static str, name: &str) {
    let mut deployment = Deployment::unpack(release, name);
    let long = long_blobs(&deployment);
    assert!(!long.is_empty(), "the fixture has no blob that is long enough for shards");
    deployment.start();
    while deployment.volumes().count() < 4 {
        deployment.add_volume();
    }
    deployment.stop();
    deployment.set("HOLDALL_PARITY", "2");
    deployment.start();
    let started = deployment.client("root", "admin").request("POST", "/admin/v1/jobs/recode/start").send();
    assert!(started.status < 300, "{}", started.text());
    wait_for_shards(&deployment, &long);
    deployment.compare("after the recoding");
    deployment.stop();
    deployment.check("after the recoding");
    let files = part_files(&deployment);
    assert!(long.iter().all(|blob| files[blob].iter().all(|file| file.shard.is_some())));
}

#[test]
fn three_volumes_of_644ea6e_are_recoded() {
    is_recoded("644ea6e", "three");
}

#[test]
fn three_volumes_of_ebf53def_are_recoded() {
    is_recoded("ebf53def", "three");
}

#[test]
fn a_killed_server_of_format_8_is_recoded() {
    is_recoded("format-8", "killed");
}
