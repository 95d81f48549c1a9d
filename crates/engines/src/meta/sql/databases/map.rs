//! The map from buckets to databases, and the plan for an even spread. Pure.
//!
//! The random id of a bucket decides its group, so the map has the same size for any number of buckets.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde::Deserialize;
use serde::Serialize;

use crate::base::BucketId;
use crate::meta::Error;
use crate::meta::RowKey;
use crate::meta::keys::ColumnFamily;
use crate::meta::keys::home::RowHome;
use crate::meta::keys::home::home_of;

/// Number and name of the database of `storage.engines.metadata`.
pub(super) const FIRST: u8 = 0;
const FIRST_NAME: &str = "first";

/// Number of groups. With 32 databases, each still has about eight.
pub(super) const GROUPS: usize = 256;

/// Number of bits of an id that follow those of its group.
const GROUP_SHIFT: u32 = 55;

/// Number of groups that move together. An interrupted command repeats one such move.
const GROUPS_PER_MOVE: usize = 16;

/// The content of the row `bucket-map`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BucketMap {
    /// Number of changes so far.
    pub(super) version: u64,
    /// The index of a database is its number. A removed one keeps it.
    pub(super) databases: Vec<MappedDatabase>,
    groups: Vec<BucketPlace>,
    /// Buckets that an operator has moved singly, by their [`folded`] ids.
    pub(super) pinned: BTreeMap<u64, BucketPlace>,
    pub(super) moving: Option<BucketMove>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MappedDatabase {
    pub(super) name: String,
    /// The id in its mark, in hexadecimal digits.
    pub(super) id: String,
    pub(super) role: DatabaseRole,
    /// Version of the copy of the map in this database.
    pub(super) version: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum DatabaseRole {
    /// It gets a share of the groups.
    Balanced,
    /// It only gets pinned buckets.
    Reserved,
    Removed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(super) struct BucketPlace {
    pub(super) database: u8,
    /// Time of the arrival by the clock of this database. All earlier rows of the buckets have lower revisions.
    pub(super) since: u64,
}

/// A move of buckets that has not ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BucketMove {
    pub(super) buckets: MovedBuckets,
    pub(super) from: u8,
    pub(super) to: u8,
    pub(super) phase: MovePhase,
    /// Version of the map with which the move has begun.
    pub(super) id: u64,
    /// Version of the map with which the last command has taken the move over.
    pub(super) command: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum MovedBuckets {
    /// The buckets of these groups that are not pinned.
    Groups(Vec<u8>),
    /// One bucket, which is pinned afterwards.
    Pin(u64),
    /// One bucket that returns to its group.
    Unpin(u64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum MovePhase {
    /// The source has the buckets, and commits log their rows.
    Copying,
    /// The source has the buckets, and commits wait.
    Paused,
    /// The target has the buckets, and the source has old rows.
    Cleaning,
}

/// Returns the same number for a bucket and for the counters of its trash, which have the inverted id.
pub(super) fn folded(bucket: BucketId) -> u64 {
    bucket.0.min(!bucket.0)
}

const fn group_of(folded: u64) -> u8 {
    (folded >> GROUP_SHIFT) as u8
}

impl BucketMove {
    pub(super) const fn new(buckets: MovedBuckets, from: u8, to: u8) -> Self {
        Self { buckets, from, to, phase: MovePhase::Copying, id: 0, command: 0 }
    }

    /// Returns the ranges of ids in which the buckets are.
    pub(super) fn ranges(&self) -> Vec<RangeInclusive<u64>> {
        let of_group = |group: &u8| {
            let start = u64::from(*group) << GROUP_SHIFT;
            (start, start + ((1 << GROUP_SHIFT) - 1))
        };
        let folded = match &self.buckets {
            MovedBuckets::Groups(groups) => groups.iter().map(of_group).collect(),
            MovedBuckets::Pin(id) | MovedBuckets::Unpin(id) => vec![(*id, *id)],
        };
        // No bucket has the highest id, behind which the entries of the trash are.
        folded.into_iter().flat_map(|(start, end)| [start..=end, !end..=(!start).min(u64::MAX - 1)]).collect()
    }
}

impl Default for BucketMap {
    fn default() -> Self {
        let first = MappedDatabase {
            name: FIRST_NAME.to_owned(),
            id: String::new(),
            role: DatabaseRole::Balanced,
            version: 0,
        };
        let groups = vec![BucketPlace::default(); GROUPS];
        Self { version: 0, databases: vec![first], groups, pinned: BTreeMap::new(), moving: None }
    }
}

impl BucketMap {
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, Error> {
        let is_complete = |map: &Self| {
            let places = map.groups.iter().chain(map.pinned.values()).map(|place| place.database);
            let mut numbers = places.chain(map.moving.iter().flat_map(|moving| [moving.from, moving.to]));
            map.groups.len() == GROUPS && numbers.all(|number| map.is_member(number))
        };
        let map = serde_json::from_slice(bytes).ok().filter(is_complete);
        map.ok_or_else(|| Error::corrupt("system/bucket-map", "it is no map of buckets"))
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        // Numbers and strings always have a JSON form.
        serde_json::to_vec(self).unwrap_or_default()
    }

    fn is_member(&self, number: u8) -> bool {
        self.databases.get(usize::from(number)).is_some_and(|database| database.role != DatabaseRole::Removed)
    }

    /// Returns the numbers of the databases in use.
    pub(super) fn members(&self) -> Vec<u8> {
        (0..=u8::MAX).take(self.databases.len()).filter(|number| self.is_member(*number)).collect()
    }

    /// Returns whether any database besides the first is in use.
    pub(super) fn has_several(&self) -> bool {
        self.databases.iter().skip(1).any(|database| database.role != DatabaseRole::Removed)
    }

    pub(super) fn database(&self, number: u8) -> &MappedDatabase {
        &self.databases[usize::from(number)]
    }

    pub(super) fn number_of(&self, name: &str) -> Option<u8> {
        self.members().into_iter().find(|number| self.database(*number).name == name)
    }

    /// Returns the database that has the rows of this one: the first takes over the tasks of a removed database.
    pub(super) fn successor(&self, number: u8) -> u8 {
        if self.is_member(number) { number } else { FIRST }
    }

    pub(super) fn place(&self, bucket: BucketId) -> BucketPlace {
        let id = folded(bucket);
        self.pinned.get(&id).copied().unwrap_or_else(|| self.place_of_group(id))
    }

    pub(super) fn place_of_group(&self, folded: u64) -> BucketPlace {
        self.groups[usize::from(group_of(folded))]
    }

    /// Returns the only database in which rows with this home count, if there is one.
    pub(super) fn owner(&self, home: RowHome) -> Option<u8> {
        match home {
            RowHome::Database(number) => Some(self.successor(number)),
            RowHome::Bucket(bucket) => Some(self.place(bucket).database),
            RowHome::SomeBucket | RowHome::EachDatabase | RowHome::Task(_) => None,
        }
    }

    /// Returns whether a row of a database counts, and is not just a copy for a move. A reference protects its blob wherever it is.
    pub(super) fn counts(&self, row: &RowKey, database: u8) -> bool {
        row.family() == ColumnFamily::BlobRef
            || self.owner(home_of(row)).is_none_or(|owner| owner == database)
    }

    /// Returns the move that a bucket is part of.
    pub(super) fn move_of(&self, bucket: BucketId) -> Option<&BucketMove> {
        let id = folded(bucket);
        self.moving.as_ref().filter(|moving| match &moving.buckets {
            MovedBuckets::Groups(groups) => groups.contains(&group_of(id)) && !self.pinned.contains_key(&id),
            MovedBuckets::Pin(moved) | MovedBuckets::Unpin(moved) => *moved == id,
        })
    }

    /// Gives buckets a new place.
    pub(super) fn assign(&mut self, buckets: &MovedBuckets, place: BucketPlace) {
        match buckets {
            MovedBuckets::Groups(groups) => {
                groups.iter().for_each(|group| self.groups[usize::from(*group)] = place)
            }
            MovedBuckets::Pin(id) => drop(self.pinned.insert(*id, place)),
            MovedBuckets::Unpin(id) => {
                self.pinned.remove(id);
                self.groups[usize::from(group_of(*id))] = place;
            }
        }
    }

    /// Gives the groups of a lost database to the first one, and forgets its pinned buckets.
    pub(super) fn vacate(&mut self, database: u8, since: u64) {
        self.assign(&MovedBuckets::Groups(self.groups_in(database)), BucketPlace { database: FIRST, since });
        self.pinned.retain(|_, place| place.database != database);
    }

    pub(super) fn groups_in(&self, database: u8) -> Vec<u8> {
        (0..=u8::MAX).filter(|group| self.groups[usize::from(*group)].database == database).collect()
    }

    /// Returns whether any bucket can be in a database.
    pub(super) fn uses(&self, database: u8) -> bool {
        self.groups.iter().chain(self.pinned.values()).any(|place| place.database == database)
    }

    /// Returns the databases that get a share of the groups.
    pub(super) fn balanced(&self) -> Vec<u8> {
        self.members()
            .into_iter()
            .filter(|number| self.database(*number).role == DatabaseRole::Balanced)
            .collect()
    }

    /// Returns the number of groups that a database should have. The first gets an eighth less than the others, because every
    /// request also reads from it.
    fn share(&self, number: u8) -> usize {
        let mut others = self.balanced();
        let of_first = if others.contains(&FIRST) { GROUPS * 7 / (others.len() * 8 - 1) } else { 0 };
        others.retain(|other| *other != FIRST);
        match others.iter().position(|other| *other == number) {
            Some(rank) => {
                (GROUPS - of_first) / others.len() + usize::from(rank < (GROUPS - of_first) % others.len())
            }
            None if number == FIRST => of_first,
            None => 0,
        }
    }

    /// Returns the next move towards the shares. No group moves twice on the way.
    pub(super) fn next_move(&self) -> Option<BucketMove> {
        let (balanced, share) = (self.balanced(), |number| self.share(number));
        let count = |number: u8| self.groups_in(number).len();
        let from = self.members().into_iter().find(|number| count(*number) > share(*number))?;
        let to = balanced.iter().copied().find(|number| count(*number) < share(*number))?;
        let mut groups = self.groups_in(from);
        groups.truncate((count(from) - share(from)).min(share(to) - count(to)).min(GROUPS_PER_MOVE));
        Some(BucketMove::new(MovedBuckets::Groups(groups), from, to))
    }
}

#[cfg(test)]
#[path = "map_tests.rs"]
pub(super) mod tests;
