//! Derives the features and the steps of a run from its seed.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::Range;

use holdall_core::sys::entropy::Entropy as _;
use holdall_core::sys::entropy::SeededEntropy;

use crate::buckets::DOCUMENTS;
use crate::model::Access;
use crate::model::BucketKind;
use crate::model::BucketSettings;
use crate::model::Grant;
use crate::model::KEYS;
use crate::model::Piece;
use crate::model::SLOTS;
use crate::model::USERS;
use crate::step::Absence;
use crate::step::Link;
use crate::step::Program;
use crate::step::Sender;
use crate::step::Step;
use crate::step::UserChange;
use crate::step::Write;

/// Lengths of bodies: inline, and in a part file.
const LENGTHS: [usize; 3] = [10, 3000, 70_000];

/// Number of steps between two passes of the job `pack`. By itself, it waits for more content than a run has.
const PACK_EVERY: usize = 6;

/// The numbers of the steps of operators and of the faults. A run with a bad day has more of them.
const TROUBLE: Range<usize> = 800..1028;

const JOBS: [&str; 9] =
    ["archive", "events", "lifecycle", "reclaim", "repair", "replication", "site", "sweep", "trash"];

macro_rules! features {
    ($($feature:ident)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Feature { $($feature,)* }

        pub const FEATURES: &[Feature] = &[$(Feature::$feature,)*];
    };
}

features! {
    Archive Backups Chores CutLinks DiskFaults Drive Encryption Events Identities Jobs Kills Lifecycle Links Migration PostgreSql
    Races Replication Settings Standby Teams Trash Versioning Packs Volumes WrongClock BadDay FullDisks
}

pub struct Plan {
    pub seed: u64,
    pub features: BTreeSet<Feature>,
    pub steps: Vec<Step>,
}

struct Generator {
    entropy: SeededEntropy,
    features: BTreeSet<Feature>,
    /// The slot and the key of the last step. Half of the steps stay with them, so that their effects meet.
    focus: Cell<(usize, &'static str)>,
}

impl Plan {
    /// Seeds that end in 0 run on PostgreSQL, and those that end in 5 migrate to it.
    pub fn of_seed(seed: u64, length: usize) -> Self {
        use Feature as F;
        let mut generator = Generator {
            entropy: SeededEntropy::new(seed),
            features: BTreeSet::new(),
            focus: Cell::new((0, KEYS[0])),
        };
        let is_chosen = |feature: &Feature| match feature {
            F::PostgreSql => seed.is_multiple_of(10),
            F::Migration => seed % 10 == 5,
            // These need volumes.
            F::Packs => seed % 4 == 3 && !seed.is_multiple_of(5),
            F::Archive | F::DiskFaults if seed.is_multiple_of(5) => false,
            F::Archive | F::DiskFaults | F::BadDay => generator.below(2) == 0,
            _ => generator.below(3) > 0,
        };
        generator.features = FEATURES.iter().copied().filter(is_chosen).collect();
        let mut steps = Vec::from_iter((0..SLOTS).flat_map(|slot| generator.filled_bucket(slot)));
        steps.extend(std::iter::repeat_with(|| generator.step()).flatten().take(length));
        if generator.features.contains(&F::Packs) {
            steps =
                steps.chunks(PACK_EVERY).flat_map(|some| some.iter().cloned().chain([Step::Pack])).collect();
        }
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
        BucketSettings {
            kind,
            has_trash: self.mostly(Feature::Trash),
            expires: self.mostly(Feature::Lifecycle),
            notifies: self.mostly(Feature::Events),
            encrypts: self.mostly(Feature::Encryption),
            has_quota: self.mostly(Feature::Settings),
            archives: self.mostly(Feature::Archive),
        }
    }

    /// Returns the steps that create a bucket with most keys, and links to some.
    fn filled_bucket(&self, slot: usize) -> Vec<Step> {
        let mut steps = vec![Step::CreateBucket(slot, self.settings())];
        for key in KEYS.into_iter().filter(|_| self.below(4) > 0) {
            steps.push(Step::Write(slot, Sender::Root, Write::Put(key, self.piece())));
            steps.extend(
                (self.mostly(Feature::Links) && self.below(2) == 0).then_some(Step::CreateLink(slot, key)),
            );
        }
        steps
    }

    fn piece(&self) -> Piece {
        Piece { number: self.below(100_000), length: self.pick(&LENGTHS) }
    }

    fn write(&self, key: &'static str) -> Write {
        let (other, piece) = (self.pick(&KEYS), self.piece());
        let (to, from) = self.pick(&[(key, other), (key, other), (other, key)]);
        match self.below(40) {
            0..12 => Write::Put(to, piece),
            12..15 => Write::PutCold(to, piece),
            15..17 => Write::Upload(to, piece),
            17 => Write::Abandon(to, piece),
            18..21 => Write::Append(to, piece),
            21..24 => Write::Copy { from, to },
            24 => Write::CopyParts { from, to },
            25..31 => Write::Rename { from, to },
            31..34 => Write::Tag(to, Some(self.below(100)).filter(|tag| *tag > 20)),
            34 => Write::Thaw(to),
            _ if self.below(20) == 0 => Write::DeleteAll,
            _ => Write::Delete(to),
        }
    }

    fn sender(&self) -> Sender {
        match self.below(4) {
            0 => Sender::Member,
            1 if self.mostly(Feature::Drive) => Sender::WebDav,
            2 if self.mostly(Feature::Drive) => Sender::Console,
            _ => Sender::Root,
        }
    }

    fn user_change(&self) -> UserChange {
        use UserChange as U;
        let grant = U::Toggle(self.pick(&[Grant::InlinePolicy, Grant::ManagedPolicy, Grant::Group]));
        self.pick(&[
            U::CreateKey,
            U::CreateKey,
            U::ToggleKey,
            U::DeleteKey,
            U::StartSession,
            grant,
            grant,
            U::Replace,
            U::Revoke,
            U::ApplyLeakedKeys,
        ])
    }

    /// Returns `None` in place of a step that needs another feature.
    fn step(&self) -> Option<Step> {
        if self.below(2) == 0 {
            self.focus.set((self.below(SLOTS), self.pick(&KEYS)));
        }
        let (site, user) = (self.below(2), self.pick(&USERS));
        let is_bad_day = self.features.contains(&Feature::BadDay) && self.below(4) == 0;
        let (step, needs) =
            match if is_bad_day { TROUBLE.start + self.below(TROUBLE.len()) } else { self.below(1310) } {
                number if TROUBLE.contains(&number) => self.trouble(number, site),
                number => self.routine(number, site, user),
            };
        needs.is_none_or(|feature| self.features.contains(&feature)).then_some(step)
    }

    /// Returns the step with a number outside [`TROUBLE`], and the feature that it needs.
    fn routine(&self, number: usize, site: usize, user: &'static str) -> (Step, Option<Feature>) {
        use Feature as F;
        let (slot, key) = self.focus.get();
        match number {
            0..450 => (Step::Write(slot, self.sender(), self.write(key)), None),
            450..480 => (Step::Chores(1 + self.below(40)), Some(F::Chores)),
            480..495 => (Step::Undelete(slot, key), Some(F::Trash)),
            495..500 => (Step::CompareReplica(slot), Some(F::Replication)),
            500..520 => {
                (Step::Race(slot, key, [(); 3].map(|()| self.piece()), self.below(2) == 0), Some(F::Races))
            }
            520..545 => (Step::MoveFolder(slot, self.sender(), self.below(2)), Some(F::Drive)),
            545..580 => (Step::DeleteVersion(slot), None),
            580..610 => (Step::Write(slot, Sender::Root, Write::Tag(key, Some(self.below(100)))), None),
            610..635 => (Step::CreateBucket(slot, self.settings()), None),
            635..645 => (Step::DeleteBucket(slot), None),
            645..660 => {
                let number = Some(self.below(100)).filter(|number| *number > 30);
                (Step::Configure(slot, self.below(DOCUMENTS.len()), number), Some(F::Settings))
            }
            660..675 => (Step::Tune(slot, self.below(2) == 0), Some(F::Settings)),
            675..710 => (
                Step::SetMember(slot, user, self.pick(&[Access::None, Access::Read, Access::Change])),
                Some(F::Teams),
            ),
            710..740 => (Step::ChangeUser(user, self.user_change()), Some(F::Identities)),
            740..765 => (Step::CreateLink(slot, key), Some(F::Links)),
            765..768 => (Step::RevokeLink(slot), Some(F::Links)),
            768..800 => (Step::RestoreToTime(slot, self.below(12)), Some(F::Trash)),
            1028..1033 => (Step::PassDays, None),
            1033..1073 => {
                let program = self.pick(&Program::ALL);
                (Step::Save(slot, key, self.piece(), program), Some(F::Drive))
            }
            1073..1088 => (Step::RestoreVersion(slot), Some(F::Drive)),
            1088..1223 => (Step::PassSecond, None),
            1223..1263 => (Step::ContinueUpload(slot, key, self.piece()), None),
            1263..1281 => (Step::UndeleteBucket(slot), Some(F::Trash)),
            1281..1293 => (Step::FillVolumes { site }, Some(F::FullDisks)),
            _ => (Step::Settle, None),
        }
    }

    /// The same for a number within it.
    fn trouble(&self, number: usize, site: usize) -> (Step, Option<Feature>) {
        use Feature as F;
        let (slot, key) = self.focus.get();
        match number {
            800..806 => (Step::EmptyTrash(slot), Some(F::Trash)),
            806..816 => (Step::BackUp(self.below(4) > 0), Some(F::Backups)),
            816..824 => (Step::RotateKey, Some(F::Encryption)),
            824..866 => (Step::RestoreBackup(slot), Some(F::Backups)),
            866..883 => (Step::AddStandby, Some(F::Standby)),
            883..886 => (Step::LosePart(self.below(100)), Some(F::Standby)),
            886..890 => (Step::StartOnOldDisks((slot, key, self.piece())), Some(F::Standby)),
            890..891 => (Step::RemoveStandby, Some(F::Standby)),
            891..904 => (Step::FailOver, Some(F::Standby)),
            904..909 => (Step::TakeOver((site == 0).then_some((slot, key))), Some(F::Standby)),
            909..919 => (Step::Migrate, Some(F::Migration)),
            919..922 => (Step::Mistakes, None),
            922..930 => (Step::PauseJob(self.pick(&JOBS)), Some(F::Jobs)),
            930..935 => (Step::StartJob(self.pick(&JOBS)), Some(F::Jobs)),
            935..938 => (Step::Restart { site }, Some(F::Kills)),
            938..944 => (Step::Kill { site, during: (slot, key, self.piece()) }, Some(F::Kills)),
            944..950 => (Step::DamageFile { site, file: self.below(100) }, Some(F::DiskFaults)),
            950..954 => (Step::LoseVolume { site, absence: Absence::Permanent }, Some(F::DiskFaults)),
            954..974 => (
                Step::Cut(self.pick(&[Link::Standby, Link::Target, Link::Receiver, Link::Archive])),
                Some(F::CutLinks),
            ),
            974..978 => (Step::LoseVolume { site, absence: Absence::Temporary }, Some(F::DiskFaults)),
            978..981 => (Step::AddVolume { site }, Some(F::Volumes)),
            981..989 => (Step::ToggleDrain { site }, Some(F::Volumes)),
            989..994 => (Step::RestoreEverything, Some(F::Backups)),
            994..999 => {
                let (days, restarts) = (self.pick(&[-400, -2, 2, 400]), self.below(2) == 0);
                (Step::WrongClock { days, restarts, during: (slot, key, self.piece()) }, Some(F::WrongClock))
            }
            999..1003 => (Step::PassSeconds, None),
            1003..1006 => (Step::LoseReplica { site }, Some(F::DiskFaults)),
            _ => (Step::InterruptCommand { millis: self.pick(&[0, 3, 10, 30, 100]) }, Some(F::Kills)),
        }
    }
}
