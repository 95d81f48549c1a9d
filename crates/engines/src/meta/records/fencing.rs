//! The fencing token, by which a standby or a backup target recognises an old snapshot or a clone of its deployment.
//!
//! Both sides store a token. Before the deployment sends a later state, it commits the next token, and the other side then stores
//! that. A copy of the deployment from before that commit cannot know it. No clock and no number of a commit takes part, so this
//! works on both engines and across a migration.

use serde::Deserialize;
use serde::Serialize;

use super::Record;

/// A position in the history of a deployment. The default is the position before the first exchange.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencingToken {
    count: u64,
    /// A random number, which tells two branches of a history apart.
    id: u64,
    previous_id: u64,
}

impl Record for FencingToken {}

impl FencingToken {
    /// Returns the next token. The other side must have accepted this one, or an old copy could count its way past it.
    #[must_use]
    pub const fn next(self, random: u64) -> Self {
        Self { count: self.count.saturating_add(1), id: random, previous_id: self.id }
    }

    /// Returns whether the holder of this token has all that the side with `seen` has got.
    pub const fn includes(self, seen: Self) -> bool {
        match self.count.checked_sub(seen.count) {
            None => false,
            Some(0) => self.id == seen.id,
            Some(1) => self.previous_id == seen.id,
            // The other side has gone back in time.
            Some(_) => true,
        }
    }
}

#[cfg(test)]
#[path = "fencing_tests.rs"]
mod tests;
