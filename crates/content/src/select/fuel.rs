//! Limits on the work of a query.
//!
//! Work is counted in steps. A step is about one byte that is copied or compared, so the same count bounds time
//! and memory. Code pays before it does work whose amount the query or the object can multiply.

use std::cell::Cell;

use super::Error;
use crate::s3::error_code::ErrorCode;

/// Maximum number of steps for one row, and for binding the names of a query.
const ROW_STEPS_MAX: usize = 32_000_000;

/// Number of steps that every query may use, however small its object is.
const QUERY_STEPS: u64 = 1_000_000_000;

/// Number of steps that each stored byte of the input adds to [`QUERY_STEPS`].
const STEPS_PER_BYTE: u64 = 8000;

/// Steps for one operator, constant or field, without its text.
pub const NODE_STEPS: usize = 16;

/// The steps that one row has used.
#[derive(Debug, Default)]
pub struct Fuel(Cell<usize>);

impl Fuel {
    /// Pays for work that has not been done yet.
    #[inline]
    pub fn pay(&self, steps: usize) -> Result<(), Error> {
        self.0.set(self.0.get().saturating_add(steps));
        if self.0.get() > ROW_STEPS_MAX { Err(row_limit()) } else { Ok(()) }
    }

    /// Returns the number of steps that were paid.
    pub fn used(&self) -> u64 {
        self.0.get() as u64
    }
}

#[cold]
fn row_limit() -> Error {
    let message = format!("The query needs more than the limit of {ROW_STEPS_MAX} steps for one record.");
    Error::with(ErrorCode::MaxOperatorsExceeded, message)
}

/// Returns an error if a query has used more steps than `input_bytes` stored bytes allow.
pub fn check_query(steps: u64, input_bytes: u64) -> Result<(), Error> {
    if steps <= input_bytes.saturating_mul(STEPS_PER_BYTE).saturating_add(QUERY_STEPS) {
        return Ok(());
    }
    let message = format!(
        "The query needs more than the limit of {QUERY_STEPS} steps and {STEPS_PER_BYTE} more for each stored \
         byte of its input."
    );
    Err(Error::with(ErrorCode::MaxOperatorsExceeded, message))
}
