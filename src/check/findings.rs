//! Kinds of findings, each with its severity and the remedy.

use std::collections::BTreeMap;

use serde::Serialize;

/// Severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Data is lost, or will be.
    Loss,
    /// All data exists, but with fewer copies than required.
    Degraded,
    /// Disk space is used by data that no client can reach.
    Leak,
    /// No data or space is affected: a row is inexact.
    Cosmetic,
}

impl Severity {
    /// Returns the name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Loss => "loss",
            Self::Degraded => "degraded",
            Self::Leak => "leak",
            Self::Cosmetic => "cosmetic",
        }
    }
}

macro_rules! kinds {
    ($($kind:ident $severity:ident $what:literal, $remedy:literal;)*) => {
        /// Kinds of findings, the worst first.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum FindingKind { $(#[doc = $what] $kind,)* }

        impl FindingKind {
            /// Returns the severity.
            pub const fn severity(self) -> Severity {
                match self { $(Self::$kind => Severity::$severity,)* }
            }

            /// Returns the description.
            pub const fn what(self) -> &'static str {
                match self { $(Self::$kind => $what,)* }
            }

            /// Returns what the server does about it, or what the operator can do.
            pub const fn remedy(self) -> &'static str {
                match self { $(Self::$kind => $remedy,)* }
            }
        }
    };
}

kinds! {
    BlobLost Loss "a referenced blob without a valid copy or enough valid shards",
        "if the metadata is outdated, the sweep looks for it in newer packs; otherwise restore the object from a backup, or bring back a disk with a copy or shard";
    BlobOther Loss "a blob whose content differs from its row",
        "nothing: reads of the object fail or end early; restore it from a backup";
    InlineLost Loss "a missing inline body or list of parts",
        "nothing: restore the object from a backup";
    InlineDamaged Loss "a damaged inline body or list of parts",
        "another metadata replica may be intact; otherwise restore the object from a backup";
    InlineOther Loss "an inline body whose content differs from its row",
        "nothing: restore the object from a backup";
    RowDamaged Loss "a damaged row",
        "another metadata replica may be intact; otherwise restore the object from a backup";
    ObjectWrong Loss "a row of an object that contradicts itself",
        "nothing: reads of the object may fail; please report this defect";
    LatestWrong Loss "a key without a latest version",
        "nothing: its noncurrent versions can be read by their ids; please report this defect";
    ReferenceMissing Loss "a row whose blob has no reference",
        "the sweep would delete the blob as an orphan: do not start the server, and report this defect";
    BucketUncounted Loss "a bucket without counters",
        "nothing: writes into the bucket fail; please report this defect";
    VolumeAbsent Degraded "an absent volume",
        "if it stays absent, its copies are made on other volumes; mount its disk, or replace the volume";
    VolumeUnreadable Degraded "an unreadable directory of a volume",
        "its copies are made on other volumes; check the disk";
    ReplicaDamaged Degraded "an unreadable metadata replica",
        "the running server rebuilds it from an intact one";
    ReplicaDiverged Degraded "a metadata replica with a different history",
        "the running server rebuilds it from an intact one";
    ReplicaBehind Degraded "a metadata replica that lacks commits",
        "it catches up when the server starts";
    ReplicaDiffers Degraded "a metadata replica with different rows at the same commit",
        "nothing: move its meta directory elsewhere, and the server rebuilds it";
    BlobShort Degraded "a blob with too few valid copies or shards that is queued for repair",
        "the repair job makes the missing copies";
    BlobShortUnknown Degraded "a blob with too few valid copies or shards that is not queued for repair",
        "the census after the next start finds it, and the repair job makes the missing copies; after a change of the parity, start the recode job";
    CopyBad Degraded "a damaged or unreadable copy",
        "the next scrub or read finds it, and the repair job replaces it from a valid copy";
    CopiesDiffer Degraded "valid copies of a blob with different content",
        "nothing: compare them with the ETag of the object, and delete the wrong one";
    Orphan Leak "a part file that no row references",
        "the sweep deletes it when it is a day old, unless it is a pack with the only copy of a referenced blob";
    ReferenceStray Leak "a reference whose row does not use the blob",
        "nothing: the disk space of the blob is never freed; please report this defect";
    InlineStray Leak "inline bodies that no row references",
        "nothing: they use space in the metadata; please report this defect";
    PartStray Leak "a part of an upload that does not exist",
        "nothing: its disk space is never freed; please report this defect";
    UploadStray Leak "an upload of a deleted bucket, or a finished upload with parts",
        "the sweep deletes its parts";
    ObjectStray Leak "an object in a bucket that does not exist",
        "nothing: no client can reach it; please report this defect";
    UsageWrong Cosmetic "inexact counters of a bucket",
        "nothing: the usage that is shown is wrong; please report this defect";
    UsageStray Cosmetic "counters of a bucket that does not exist",
        "nothing: they do no harm";
    RepairStale Cosmetic "a blob that is queued for repair without need",
        "the repair job deletes the row";
    CopySurplus Cosmetic "a blob with too many copies",
        "the rebalance job deletes those on the wrong volumes; after a change of the parity, start the recode job";
    OwnerUnreadable Cosmetic "a part file without a readable owner section",
        "nothing: only a rebuild of lost metadata needs it";
    RowUnknown Cosmetic "a row of an unknown kind",
        "nothing: a later release may have written it";
    Stranger Cosmetic "an unknown file in a directory of part files",
        "nothing: the server never reads or deletes it";
}

/// Findings, counted by kind, with a limited number of examples of each.
pub(super) struct Findings {
    examples_max: usize,
    groups: BTreeMap<FindingKind, Group>,
}

/// All findings of one kind.
#[derive(Debug, Clone, Default)]
pub(super) struct Group {
    pub(super) count: u64,
    pub(super) examples: Vec<String>,
}

impl Findings {
    pub(super) const fn new(examples_max: usize) -> Self {
        Self { examples_max, groups: BTreeMap::new() }
    }

    /// Returns an empty collection with the same limit of examples.
    pub(super) const fn new_empty(&self) -> Self {
        Self::new(self.examples_max)
    }

    /// Adds a finding. The text of the example is only created if it will be shown.
    pub(super) fn add(&mut self, kind: FindingKind, example: impl FnOnce() -> String) {
        let group = self.groups.entry(kind).or_default();
        group.count += 1;
        if group.examples.len() < self.examples_max {
            group.examples.push(example());
        }
    }

    /// Adds findings without examples.
    pub(super) fn add_unnamed(&mut self, kind: FindingKind, count: u64) {
        if count > 0 {
            self.groups.entry(kind).or_default().count += count;
        }
    }

    /// Adds all findings of another collection.
    pub(super) fn merge(&mut self, other: Findings) {
        for (kind, group) in other.groups {
            let group_of_kind = self.groups.entry(kind).or_default();
            group_of_kind.count += group.count;
            let free = self.examples_max.saturating_sub(group_of_kind.examples.len());
            group_of_kind.examples.extend(group.examples.into_iter().take(free));
        }
    }

    pub(super) fn count(&self, kind: FindingKind) -> u64 {
        self.groups.get(&kind).map_or(0, |group| group.count)
    }

    pub(super) fn into_groups(self) -> BTreeMap<FindingKind, Group> {
        self.groups
    }
}
