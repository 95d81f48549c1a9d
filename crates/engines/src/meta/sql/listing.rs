//! Listings. Their algorithms use a cursor, which fetches rows ahead.
//!
//! A fetched row also tells from which key on it is the next one. So the cursor knows which positions it can
//! answer, whatever was fetched, and asks the database for all others. With a delimiter, a listing skips all rows
//! below a common prefix. The database then does the same with a recursive query, one seek for each row. Where
//! keys have no common prefix, a range is faster.

use std::sync::Arc;
use std::time::Instant;

use tokio::runtime::Handle;
use tokio_postgres::Row;

use super::column;
use super::engine::Engine;
use super::engine::READ_MAX;
use super::engine::failure;
use super::engine::is_lost;
use super::link::Link;
use super::link::Step;
use super::statements::Param;
use super::statements::Statement;
use crate::meta::Error;
use crate::meta::cursor::RowCursor;
use crate::meta::keys;
use crate::meta::keys::RowKey;
use crate::sys::timer;
use crate::sys::timer::timeout_at;

/// Maximum number of rows that are fetched at once.
const ROWS_MAX: usize = 1001;

/// Maximum number of rows that the first recursive query returns. Most listings with a delimiter are short.
const SEEKS_FIRST: usize = 64;

impl Engine {
    /// Runs a listing on a blocking thread. `is_snapshot` means that all its cursors see the same state.
    pub(super) async fn list<T: Send + 'static>(
        self: Arc<Self>,
        is_snapshot: bool,
        list: impl Fn(&Session<'_>) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let run = move || {
            let deadline = timer::now() + READ_MAX;
            loop {
                let link = Handle::current().block_on(self.scanning(deadline))?;
                let session = Session { link: &link, deadline, is_snapshot, is_lost: false.into() };
                let result = session.begin().and_then(|()| list(&session)).and_then(|page| {
                    session.end()?;
                    Ok(page)
                });
                let is_lost = session.is_lost.get();
                if result.is_ok() {
                    self.health.answered();
                    link.give_back();
                }
                if !is_lost || timer::now() >= deadline {
                    return result;
                }
            }
        };
        let ended = Handle::current().spawn_blocking(run).await;
        ended.unwrap_or_else(|_| Err(super::stopped()))
    }
}

/// Connection of a listing.
pub(super) struct Session<'a> {
    link: &'a Link,
    deadline: Instant,
    is_snapshot: bool,
    is_lost: std::cell::Cell<bool>,
}

impl Session<'_> {
    fn begin(&self) -> Result<(), Error> {
        match self.is_snapshot {
            true => self.rows(&Step::new(Statement::BeginSnapshot, [])).map(drop),
            false => Ok(()),
        }
    }

    fn end(&self) -> Result<(), Error> {
        match self.is_snapshot {
            true => self.rows(&Step::new(Statement::Commit, [])).map(drop),
            false => Ok(()),
        }
    }

    fn rows(&self, step: &Step) -> Result<Vec<Row>, Error> {
        let rows = async { timeout_at(self.deadline, self.link.rows(step)).await };
        match Handle::current().block_on(rows) {
            Ok(Ok(rows)) => Ok(rows),
            Ok(Err(error)) => {
                self.is_lost.set(is_lost(&error));
                Err(failure("list", &error))
            }
            Err(_) => Err(Error::database("list", "the database", "no answer")),
        }
    }

    /// Returns a cursor over the rows whose keys begin with `range`. `delimiter` is in the encoding of keys, and
    /// begins after `range`. The listing needs about `limit` rows.
    pub(super) fn cursor(&self, range: &RowKey, delimiter: &[u8], limit: usize) -> SqlCursor<'_> {
        SqlCursor {
            session: self,
            range: range.clone(),
            end: keys::successor(range.bytes()).unwrap_or_else(|| vec![0xff; 32]),
            delimiter: delimiter.to_vec(),
            limit: limit.saturating_add(1).min(ROWS_MAX),
            rows: Vec::new(),
            at: 0,
            end_from: None,
            fetched: Fetched::Nothing,
            error: None,
        }
    }
}

/// A row that was fetched ahead.
struct Ahead {
    key: Vec<u8>,
    value: Vec<u8>,
    /// It is the first row whose key is not less than this.
    from: Vec<u8>,
}

/// The last query of a cursor.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fetched {
    Nothing,
    Range,
    Seeks,
}

/// Cursor over rows in the database.
pub(super) struct SqlCursor<'a> {
    session: &'a Session<'a>,
    range: RowKey,
    end: Vec<u8>,
    delimiter: Vec<u8>,
    limit: usize,
    rows: Vec<Ahead>,
    /// Index of the current row.
    at: usize,
    /// There is no row from this key on.
    end_from: Option<Vec<u8>>,
    fetched: Fetched,
    error: Option<Error>,
}

impl SqlCursor<'_> {
    /// Moves to the first fetched row that is not less than `key`. Returns `false` if it may not be the first in
    /// the database.
    fn find(&mut self, key: &[u8]) -> bool {
        self.at = self.rows.partition_point(|row| row.key.as_slice() < key);
        match self.rows.get(self.at) {
            Some(row) => row.from.as_slice() <= key,
            None => key >= self.end.as_slice() || self.end_from.as_deref().is_some_and(|from| from <= key),
        }
    }

    fn fetch(&mut self, from: &[u8]) -> Result<(), Error> {
        let is_seeking = !self.delimiter.is_empty() && !self.is_flat(from);
        let limit = match (is_seeking, self.fetched) {
            (true, Fetched::Nothing) => self.limit.min(SEEKS_FIRST),
            _ => self.limit,
        };
        let params = [from.to_vec(), self.end.clone()].map(Param::Bytes);
        let mut params = Vec::from(params);
        params.push(Param::Number(limit as i64));
        let family = self.range.family();
        let step = match is_seeking {
            true => {
                params.push(Param::Small(Some(self.range.bytes().len() as i32 + 1)));
                params.push(Param::Bytes(self.delimiter.clone()));
                params.push(Param::Bytes(keys::successor(&self.delimiter).unwrap_or_default()));
                Step::new(Statement::Seeks(family), params)
            }
            false => Step::new(Statement::Scan(family), params),
        };
        let fetched = self.session.rows(&step)?;
        self.rows.clear();
        let mut next = from.to_vec();
        for row in &fetched {
            let key: Vec<u8> = column(row, 0)?;
            let behind = match is_seeking {
                true => column(row, 2)?,
                false => [key.as_slice(), &[0]].concat(),
            };
            self.rows.push(Ahead { key, value: column(row, 1)?, from: std::mem::replace(&mut next, behind) });
        }
        self.end_from = (fetched.len() < limit).then_some(next);
        self.fetched = if is_seeking { Fetched::Seeks } else { Fetched::Range };
        Ok(())
    }

    /// Returns whether few of the last rows had a common prefix, so that the next ones probably have none.
    fn is_flat(&self, from: &[u8]) -> bool {
        let is_behind = |from: &[u8], row: &Ahead| from.strip_prefix(row.key.as_slice()) == Some(&[0]);
        match self.fetched {
            Fetched::Nothing => false,
            Fetched::Range => self.rows.last().is_some_and(|last| is_behind(from, last)),
            Fetched::Seeks => {
                let flat = self.rows.windows(2).filter(|pair| is_behind(&pair[1].from, &pair[0])).count();
                flat * 2 > self.rows.len()
            }
        }
    }
}

impl RowCursor for SqlCursor<'_> {
    fn seek(&mut self, key: &[u8]) {
        if self.error.is_none()
            && !self.find(key)
            && let Err(error) = self.fetch(key)
        {
            self.error = Some(error);
        }
        if self.error.is_some() {
            self.rows.clear();
        }
        self.find(key);
    }

    fn next(&mut self) {
        let Some(row) = self.rows.get(self.at) else { return };
        let behind = [row.key.as_slice(), &[0]].concat();
        self.seek(&behind);
    }

    fn item(&self) -> Option<(&[u8], &[u8])> {
        self.rows.get(self.at).map(|row| (row.key.as_slice(), row.value.as_slice()))
    }

    fn status(&self, _: &RowKey) -> Result<(), Error> {
        self.error.clone().map_or(Ok(()), Err)
    }
}
