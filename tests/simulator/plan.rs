//! Derives the features and the steps of a run from its seed. A step that does not apply to the state does nothing, so any part of
//! a list of steps is a run too.

use std::collections::BTreeSet;

use holdall_core::sys::entropy::Entropy as _;
use holdall_core::sys::entropy::SeededEntropy;

use crate::model::Access;
use crate::model::BucketKind;
use crate::model::BucketSettings;
use crate::model::KEYS;
use crate::model::Piece;
use crate::model::SLOTS;
use crate::model::USERS;

const STEPS: usize = 100;

/// Lengths of bodies: inline, and in a part file.
const LENGTHS: [usize; 3] = [10, 3000, 70_000];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    Backups,
    CutLinks,
    Events,
    Lifecycle,
    Replication,
    Restarts,
    Standby,
    Teams,
    Trash,
    Versioning,
}

pub const FEATURES: [Feature; 10] = {
    use Feature as F;
    [
        F::Backups,
        F::CutLinks,
        F::Events,
        F::Lifecycle,
        F::Replication,
        F::Restarts,
        F::Standby,
        F::Teams,
        F::Trash,
        F::Versioning,
    ]
};

#[derive(Debug, Clone, Copy)]
pub enum Link {
    Standby,
    Target,
    Receiver,
}

/// A change of the objects of a bucket.
#[derive(Debug, Clone, Copy)]
pub enum Write {
    Put(&'static str, Piece),
    Upload(&'static str, Piece),
    Append(&'static str, Piece),
    Copy { from: &'static str, to: &'static str },
    Rename { from: &'static str, to: &'static str },
    Tag(&'static str, usize),
    Delete(&'static str),
}

impl Write {
    /// Returns the key of a write that adds one version or delete marker, with one event.
    pub const fn only_key(self) -> Option<&'static str> {
        match self {
            Self::Put(key, _) | Self::Upload(key, _) | Self::Copy { to: key, .. } | Self::Delete(key) => {
                Some(key)
            }
            Self::Append(..) | Self::Rename { .. } | Self::Tag(..) => None,
        }
    }
}

/// A step. The first number is the slot of a bucket in the model.
#[derive(Debug, Clone, Copy)]
pub enum Step {
    Write(usize, Write),
    /// Deletes the version that the last write to a bucket has added.
    DeleteVersion(usize),
    CreateBucket(usize, BucketSettings),
    DeleteBucket(usize),
    SetMember(usize, &'static str, Access),
    /// Restores a bucket to the state that it had this many changes ago.
    RestoreToTime(usize, usize),
    EmptyTrash(usize),
    BackUp,
    RestoreBackup(usize),
    AddStandby,
    FailOver,
    /// Promotes the standby while its primary is unreachable.
    TakeOver,
    Restart {
        site: usize,
    },
    Cut(Link),
    PassSeconds,
    PassDays,
    Settle,
}

/// The names with which steps report that they had an effect.
pub const STEP_NAMES: [&str; 23] = [
    "put",
    "upload",
    "append",
    "copy",
    "rename",
    "tag",
    "delete",
    "delete version",
    "create bucket",
    "delete bucket",
    "set member",
    "restore to a time",
    "empty the trash",
    "back up",
    "restore a backup",
    "add standby",
    "fail over",
    "take over",
    "restart",
    "cut",
    "pass seconds",
    "pass days",
    "settle",
];

pub struct Plan {
    pub seed: u64,
    pub features: BTreeSet<Feature>,
    pub steps: Vec<Step>,
}

struct Generator {
    entropy: SeededEntropy,
    features: BTreeSet<Feature>,
}

impl Plan {
    pub fn of_seed(seed: u64) -> Self {
        let mut generator = Generator { entropy: SeededEntropy::new(seed), features: BTreeSet::new() };
        generator.features = FEATURES.into_iter().filter(|_| generator.below(3) > 0).collect();
        let mut steps: Vec<Step> =
            (0..SLOTS).map(|slot| Step::CreateBucket(slot, generator.settings())).collect();
        steps.extend(std::iter::repeat_with(|| generator.step()).flatten().take(STEPS));
        Self { seed, features: generator.features, steps }
    }
}

impl Generator {
    fn below(&self, bound: usize) -> usize {
        let mut bytes = [0; 4];
        self.entropy.fill(&mut bytes);
        u32::from_be_bytes(bytes) as usize % bound
    }

    fn pick<T: Copy>(&self, items: &[T]) -> T {
        items[self.below(items.len())]
    }

    /// Returns `true` in most calls if the run has this feature.
    fn mostly(&self, feature: Feature) -> bool {
        self.features.contains(&feature) && self.below(4) > 0
    }

    fn settings(&self) -> BucketSettings {
        let kind = match self.below(3) {
            0 if self.features.contains(&Feature::Teams) => BucketKind::Team,
            1 if self.features.contains(&Feature::Replication) => BucketKind::Replicated,
            2 if self.features.contains(&Feature::Versioning) && self.below(2) == 0 => BucketKind::Versioned,
            _ => BucketKind::Plain,
        };
        let (has_trash, expires) = (self.mostly(Feature::Trash), self.mostly(Feature::Lifecycle));
        BucketSettings { kind, has_trash, expires, notifies: self.mostly(Feature::Events) }
    }

    fn write(&self) -> Write {
        let (key, other) = (self.pick(&KEYS), self.pick(&KEYS));
        let piece = Piece { number: self.below(100_000), length: self.pick(&LENGTHS) };
        match self.below(12) {
            0..4 => Write::Put(key, piece),
            4 => Write::Upload(key, piece),
            5 => Write::Append(key, piece),
            6 => Write::Copy { from: other, to: key },
            7..9 => Write::Rename { from: other, to: key },
            9 => Write::Tag(key, self.below(100)),
            _ => Write::Delete(key),
        }
    }

    /// Returns `None` in place of a step that needs another feature.
    fn step(&self) -> Option<Step> {
        use Feature as F;
        let slot = self.below(SLOTS);
        let access = self.pick(&[Access::None, Access::Read, Access::Change]);
        let (step, needs) = match self.below(100) {
            0..46 => (Step::Write(slot, self.write()), None),
            46..47 => (Step::EmptyTrash(slot), Some(F::Trash)),
            47..52 => (Step::DeleteVersion(slot), None),
            52..57 => (Step::CreateBucket(slot, self.settings()), None),
            57..60 => (Step::DeleteBucket(slot), None),
            60..66 => (Step::SetMember(slot, self.pick(&USERS), access), Some(F::Teams)),
            66..71 => (Step::RestoreToTime(slot, self.below(8)), Some(F::Trash)),
            71..73 => (Step::BackUp, Some(F::Backups)),
            73..81 => (Step::RestoreBackup(slot), Some(F::Backups)),
            81..85 => (Step::AddStandby, Some(F::Standby)),
            85..86 => (Step::TakeOver, Some(F::Standby)),
            86..89 => (Step::FailOver, Some(F::Standby)),
            89..90 => (Step::Restart { site: self.below(2) }, Some(F::Restarts)),
            90..96 => {
                (Step::Cut(self.pick(&[Link::Standby, Link::Target, Link::Receiver])), Some(F::CutLinks))
            }
            96..98 => (Step::PassSeconds, None),
            98..99 => (Step::PassDays, None),
            _ => (Step::Settle, None),
        };
        needs.is_none_or(|feature| self.features.contains(&feature)).then_some(step)
    }
}
