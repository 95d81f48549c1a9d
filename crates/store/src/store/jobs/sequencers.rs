//! The sequencer of an event is the number of its commit plus a base. The base rises when the data continues in other metadata,
//! whose commits have lower numbers, so the sequencers of a key never decrease.

use crate::meta::RowKey;
use crate::meta::SqlMetadataStore;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::JobState;

/// Number of earlier bases that are kept. An event must wait through so many promotions of its site to get a wrong one.
const EARLIER_MAX: usize = 64;

/// The bases of all commits.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sequencers {
    base: u64,
    /// The last commit of each earlier base, and that base. Oldest first.
    earlier: Vec<(u64, u64)>,
}

fn row() -> RowKey {
    SystemRow::Sequencer.row()
}

impl Sequencers {
    /// Returns the sequencer of the events of a commit.
    pub fn of(&self, commit: u64) -> u64 {
        let earlier = self.earlier.iter().find(|(last, _)| commit <= *last);
        commit.saturating_add(earlier.map_or(self.base, |(_, base)| *base))
    }

    /// Returns the bases for metadata that continues this one: the commits up to `last` keep their sequencers, and those after
    /// `first` have higher ones.
    pub(crate) fn moved(mut self, last: u64, first: u64) -> Self {
        let base = self.of(last).saturating_sub(first);
        if base != self.base {
            self.earlier.push((last, std::mem::replace(&mut self.base, base)));
        }
        self
    }

    /// Adds these bases to a transaction.
    pub(crate) fn store(&self, transaction: &mut Transaction) {
        transaction.put(row(), &self.encode());
    }

    /// Returns the sequencer of the last commit of a database that no store of this process uses.
    pub(crate) async fn last_in(database: &SqlMetadataStore) -> Result<u64, Error> {
        let row = database.get::<Cursor>(&row()).await?;
        Ok(row.map(|row| Self::decode(&row.record)).unwrap_or_default().of(database.newest_commit()))
    }

    /// Makes the commits after `last` have higher sequencers than `floor`.
    fn raise(&mut self, last: u64, floor: u64) {
        if floor.saturating_sub(last) > self.base {
            self.earlier.push((last, std::mem::replace(&mut self.base, floor - last)));
            self.earlier.drain(..self.earlier.len().saturating_sub(EARLIER_MAX));
        }
    }

    fn encode(&self) -> Cursor {
        let earlier = self.earlier.iter().flat_map(|&(last, base)| [last, base]);
        Cursor { position: [self.base].into_iter().chain(earlier).flat_map(u64::to_be_bytes).collect() }
    }

    fn decode(row: &Cursor) -> Self {
        let numbers: Vec<u64> = row.position.as_chunks().0.iter().copied().map(u64::from_be_bytes).collect();
        let Some((&base, earlier)) = numbers.split_first() else { return Self::default() };
        Self { base, earlier: earlier.as_chunks().0.iter().map(|&[last, base]| (last, base)).collect() }
    }
}

impl JobState<'_> {
    /// Returns the bases of the commits that have ended.
    #[doc(hidden)]
    pub async fn sequencers(self) -> Result<Sequencers, Error> {
        let row = self.store.metadata.get::<Cursor>(&row()).await?;
        Ok(row.map(|row| Sequencers::decode(&row.record)).unwrap_or_default())
    }

    /// Returns the number that is added to those of new commits.
    pub async fn sequencer_base(self) -> Result<u64, Error> {
        Ok(self.sequencers().await?.base)
    }

    /// Returns the sequencer of the last commit.
    pub(crate) async fn last_sequencer(self) -> Result<u64, Error> {
        Ok(self.sequencers().await?.of(self.store.metadata.newest_commit()))
    }

    /// Adds to the last transaction of a copy into new metadata that all its events follow `last`, also those that wait.
    pub(crate) fn start_sequencers(self, transaction: &mut Transaction, last: u64) {
        // A shared database numbers its commits by its clock, which is above `last` unless one of the clocks was wrong.
        let first = if self.store.is_shared() { self.store.metadata.newest_commit() } else { 0 };
        Sequencers { base: last.saturating_sub(first), earlier: Vec::new() }.store(transaction);
    }

    /// Adds to the transaction of a promotion that later events follow those of the other site. `last` is its last sequencer, if
    /// that is known. The time in microseconds is above it in any case, and is what a shared database numbers its commits by.
    pub(crate) async fn continue_sequencers(
        self,
        transaction: &mut Transaction,
        last: u64,
    ) -> Result<(), Error> {
        let time = if self.store.is_shared() { 0 } else { self.store.clock.now().as_millis() * 1000 };
        let mut sequencers = self.sequencers().await?;
        sequencers.raise(self.store.metadata.newest_commit(), last.max(time));
        sequencers.store(transaction);
        Ok(())
    }
}

#[cfg(test)]
#[path = "sequencers_tests.rs"]
mod tests;
