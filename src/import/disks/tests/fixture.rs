//! Disks that a real MinIO wrote, and its answers.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;

use md5::Digest as _;
use serde::Deserialize;

use crate::import::disks::DiskError;
use crate::import::disks::Disks;
use crate::import::source::SourceVersion;
use holdall_core::s3::checksum::ChecksumAlgorithm;
use holdall_core::s3::checksum::Hasher;

/// Keys below an object. MinIO stores and returns them, but does not list them.
pub const UNLISTED: &str = "a/b";

/// `MINIO_KMS_SECRET_KEY` of the server with four disks.
pub const KMS_KEY: &str = "fixture-key:AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

pub struct Fixture {
    directory: tempfile::TempDir,
    pub answers: Answers,
}

#[derive(Deserialize)]
pub struct Answers {
    pub buckets: Vec<Bucket>,
    pub identities: serde_json::Value,
}

#[derive(Deserialize)]
pub struct Bucket {
    pub name: String,
    pub settings: BTreeMap<String, String>,
    pub quota: Option<u64>,
    pub versions: Vec<Version>,
}

#[derive(Deserialize)]
pub struct Version {
    pub key: String,
    pub id: String,
    pub modified: u64,
    pub marker: bool,
    pub latest: bool,
    pub size: u64,
    pub etag: String,
    #[serde(default)]
    pub md5: String,
    #[serde(default)]
    pub headers: BTreeMap<String, String>,
    #[serde(default)]
    pub tags: Vec<(String, String)>,
    #[serde(default)]
    pub parts: Vec<u64>,
}

impl Fixture {
    pub fn unpack(name: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let fixtures = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/minio-disks");
        let archive = fixtures.join(format!("{name}.tar.gz"));
        let status = Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(directory.path()).status();
        assert!(status.unwrap().success(), "tar does not unpack the fixture {name}");
        let mut answers: Answers =
            serde_json::from_slice(&std::fs::read(directory.path().join("answers.json")).unwrap()).unwrap();
        for bucket in &mut answers.buckets {
            bucket.versions.sort_by(|a, b| a.key.cmp(&b.key).then(b.modified.cmp(&a.modified)));
        }
        Self { directory, answers }
    }

    /// Returns the path of a folder, such as `disk1`.
    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Returns the folders of disks with these numbers.
    pub fn folders(&self, numbers: &[usize]) -> Vec<PathBuf> {
        numbers.iter().map(|number| self.path(&format!("disk{number}"))).collect()
    }

    /// Opens disks with these numbers, and gives the key of the server.
    pub fn open(&self, numbers: &[usize]) -> Disks {
        Disks::open(&self.folders(numbers)).unwrap().with_kms_secret_key(KMS_KEY).unwrap()
    }

    /// Compares everything that these disks have with the answers.
    pub fn check(&self, numbers: &[usize]) {
        self.check_with(numbers, numbers.len());
    }

    /// Does the same with disks of which only some are intact.
    pub fn check_with(&self, numbers: &[usize], intact: usize) {
        let disks = self.open(numbers);
        let buckets = disks.buckets().unwrap();
        let names = |buckets: Vec<&String>| buckets.into_iter().cloned().collect::<Vec<_>>();
        assert_eq!(
            names(buckets.iter().map(|bucket| &bucket.name).collect()),
            names(self.answers.buckets.iter().map(|bucket| &bucket.name).collect())
        );
        for (found, expected) in buckets.iter().zip(&self.answers.buckets) {
            let settings = found
                .settings
                .iter()
                .map(|(name, text)| (name.clone(), String::from_utf8(text.clone()).unwrap()));
            assert_eq!(settings.collect::<BTreeMap<_, _>>(), expected.settings, "{}", found.name);
            assert_eq!(found.quota, expected.quota, "{}", found.name);
            expected.check(&disks, intact);
        }
    }
}

impl Bucket {
    /// Compares the versions in pages of different length.
    pub fn check(&self, disks: &Disks, intact: usize) {
        let mut expected = self.versions.iter();
        for version in all_versions(disks, &self.name, 3).iter().filter(|version| version.key != UNLISTED) {
            expected
                .next()
                .unwrap_or_else(|| panic!("{version:?} is not expected"))
                .check(disks, &self.name, version, intact);
        }
        assert!(expected.next().is_none(), "{} has too few versions", self.name);
    }
}

impl Version {
    fn check(&self, disks: &Disks, bucket: &str, found: &SourceVersion, intact: usize) {
        let at = format!("{bucket}/{} {}", self.key, self.id);
        assert_eq!(
            (&found.key, &found.id, found.modified.as_millis()),
            (&self.key, &self.id, self.modified),
            "{at}"
        );
        assert_eq!((found.is_latest, found.is_delete_marker), (self.latest, self.marker), "{at}");
        assert_eq!((found.size, &found.etag), (self.size, &self.etag), "{at}");
        if self.marker {
            assert!(matches!(disks.object(bucket, found), Err(DiskError::NoVersion(_))), "{at}");
            return;
        }
        let object = disks.object(bucket, found).unwrap();
        let headers =
            object.headers.into_iter().map(|(name, value)| (name, String::from_utf8(value).unwrap()));
        // The recorded requests did not ask for checksums, so these are compared with the content.
        let (checksums, headers): (BTreeMap<_, _>, BTreeMap<_, _>) =
            headers.partition(|(name, _)| name.starts_with("x-amz-checksum-"));
        assert_eq!(headers, self.headers, "{at}");
        assert_eq!((&object.tags, &found.tags, &object.parts), (&self.tags, &self.tags, &self.parts), "{at}");
        let whole = content(disks, bucket, found, None);
        if intact == 2
            && self.headers.get("x-amz-storage-class").is_some_and(|class| class == "REDUCED_REDUNDANCY")
        {
            assert!(matches!(whole, Err(DiskError::TooFewShards { intact: 2, needed: 3, .. })), "{at}");
            return;
        }
        let whole = whole.unwrap();
        assert_eq!(hex::encode(md5::Md5::digest(&whole)), self.md5, "{at}");
        for (name, value) in checksums.iter().filter(|_| checksums["x-amz-checksum-type"] == "FULL_OBJECT") {
            if let Some(mut hasher) = ChecksumAlgorithm::from_header(name).map(Hasher::new) {
                hasher.update(&whole);
                assert_eq!(&hasher.finish().to_base64(), value, "{at}");
            }
        }
        // The same code reads parts, so a second time is not necessary for all combinations of disks.
        let parts = if intact == 2 { &[][..] } else { &object.parts };
        let mut rest = whole.as_slice();
        for (index, size) in parts.iter().enumerate() {
            let (part, others) = rest.split_at(*size as usize);
            assert!(content(disks, bucket, found, Some(index)).unwrap() == part, "{at}: part {index}");
            rest = others;
        }
    }
}

/// Lists a bucket in pages of so many keys.
pub fn all_versions(disks: &Disks, bucket: &str, keys: usize) -> Vec<SourceVersion> {
    let mut versions: Vec<SourceVersion> = Vec::new();
    loop {
        let after = versions.last().map(|version| version.key.clone());
        let page = disks.versions(bucket, after.as_deref(), keys).unwrap();
        if page.is_empty() {
            return versions;
        }
        versions.extend(page);
    }
}

/// Reads an object or a part.
pub fn content(
    disks: &Disks,
    bucket: &str,
    version: &SourceVersion,
    part: Option<usize>,
) -> Result<Vec<u8>, DiskError> {
    let pieces: Result<Vec<_>, _> = disks.read(bucket, version, part)?.collect();
    Ok(pieces?.concat())
}
