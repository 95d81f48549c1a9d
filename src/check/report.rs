//! Report of a check: counters, and findings from the worst to the least.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Serialize;

use super::findings::FindingKind;
use super::findings::Findings;
use super::findings::Severity;

/// Result of a check.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// True if every block of every part file was read.
    pub deep: bool,
    /// Id of the deployment.
    pub deployment: String,
    /// Copies that each blob should have.
    pub copies: usize,
    /// Checked volumes.
    pub volumes: Vec<VolumeSummary>,
    /// Metadata replicas. The first one was used for the check.
    pub metadata: Vec<ReplicaSummary>,
    /// Numbers of checked items.
    pub counts: Counts,
    /// Problems, the worst first.
    pub findings: Vec<Finding>,
}

/// A checked volume.
#[derive(Debug, Clone, Default, Serialize)]
pub struct VolumeSummary {
    /// Id of the volume.
    pub id: String,
    /// Path of the volume.
    pub path: PathBuf,
    /// Number of part files.
    pub files: u64,
    /// Total size of their content in bytes.
    pub bytes: u64,
    /// Number of part files that are damaged or unreadable.
    pub bad: u64,
}

/// A metadata replica.
#[derive(Debug, Clone, Serialize)]
pub struct ReplicaSummary {
    /// Path of the replica.
    pub path: PathBuf,
    /// Number of its last commit; `None` if it cannot be opened.
    pub commit: Option<u64>,
    /// Checksum over all its commits.
    pub chain: Option<u32>,
    /// True if the replica was not read because its volume should have none: it is outdated or incomplete.
    pub unused: bool,
}

impl ReplicaSummary {
    pub(super) const fn unused(path: PathBuf) -> Self {
        Self { path, commit: None, chain: None, unused: true }
    }
}

/// Numbers of checked items.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Counts {
    /// Buckets.
    pub buckets: u64,
    /// Objects, including all versions and delete markers.
    pub objects: u64,
    /// Total size of the objects in bytes.
    pub bytes: u64,
    /// Open uploads.
    pub uploads: u64,
    /// Parts of open uploads.
    pub parts: u64,
    /// Inline bodies and lists of parts.
    pub inline: u64,
    /// Blobs that rows reference.
    pub blobs: u64,
    /// Blobs by the number of their valid copies.
    pub blobs_by_copies: BTreeMap<usize, u64>,
    /// Unreferenced blobs in the reclaim queue.
    pub awaiting_reclaim: u64,
    /// Blobs whose original object is gone, and that only server-side copies reference.
    pub named_by_copies_alone: u64,
    /// Content that was read and verified, in bytes.
    pub verified_bytes: u64,
}

/// All findings of one kind.
#[derive(Debug, Clone, Serialize)]
pub struct Finding {
    /// Kind of the findings.
    pub kind: FindingKind,
    /// Severity.
    pub severity: Severity,
    /// Number of findings.
    pub count: u64,
    /// Description of the problem.
    pub what: &'static str,
    /// Action of the server, or advice for the operator.
    pub remedy: &'static str,
    /// Examples.
    pub examples: Vec<String>,
}

impl Report {
    /// Returns whether there are no findings.
    pub fn is_clean(&self) -> bool {
        self.findings.is_empty()
    }

    /// Returns the number of findings of a kind.
    pub fn count(&self, kind: FindingKind) -> u64 {
        self.findings.iter().find(|finding| finding.kind == kind).map_or(0, |finding| finding.count)
    }
}

/// Sorts the findings by severity.
pub(super) fn ordered(findings: Findings) -> Vec<Finding> {
    let mut ordered: Vec<Finding> = findings
        .into_groups()
        .into_iter()
        .map(|(kind, group)| Finding {
            kind,
            severity: kind.severity(),
            count: group.count,
            what: kind.what(),
            remedy: kind.remedy(),
            examples: group.examples,
        })
        .collect();
    ordered.sort_by_key(|finding| finding.severity);
    ordered
}
