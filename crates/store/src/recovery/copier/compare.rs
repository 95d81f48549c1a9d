//! Compares the rows of two engines a page at a time, in either direction, and reads the state of rows that have changed.

use std::cmp::Ordering;
use std::collections::HashMap;

use crate::local::LocalMetadata;
use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::RowKey;
use crate::meta::RowPage;
use crate::meta::SqlMetadataStore;
use crate::meta::records::Usage;
use crate::meta::transfer::Difference;
use crate::store::Error;

/// Number of rows that the target may have in a page in addition to those of the source.
const EXTRA_ROWS: usize = 100;

/// The rows of an engine as they are now.
#[derive(Clone, Copy)]
pub(in crate::recovery) enum RowSource<'a> {
    Volumes(&'a LocalMetadata),
    Database(&'a SqlMetadataStore),
}

/// The result of the comparison of a range.
pub(in crate::recovery) struct ComparedPage {
    /// The changes that make the target equal, in the order of their keys.
    pub(in crate::recovery) differences: Vec<Difference>,
    /// Number of rows of the source.
    pub(in crate::recovery) rows: usize,
    /// Last key of the range; `None` for the end of the column family.
    pub(in crate::recovery) until: Option<RowKey>,
}

impl RowSource<'_> {
    /// Compares the next rows of a column family with those of the target. `limit` is a number of rows and of bytes.
    pub(in crate::recovery) async fn compare(
        self,
        target: Self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        limit: (usize, usize),
    ) -> Result<ComparedPage, Error> {
        let end = |page: &RowPage| page.rows.last().filter(|_| !page.is_last).map(|row| row.key.clone());
        let mut here = self.page(family, after, None, limit).await?;
        let until = end(&here);
        let mut there =
            target.page(family, after, until.as_ref(), (here.rows.len() + EXTRA_ROWS, usize::MAX)).await?;
        let until = until.into_iter().chain(end(&there)).min_by(RowKey::order);
        for page in [&mut here, &mut there] {
            page.rows.retain(|row| until.as_ref().is_none_or(|until| row.key.order(until).is_le()));
        }
        // Only a database can store a row with the revision of its source.
        let is_same = if let Self::Database(_) = target { Row::eq } else { Row::has_same_content };
        Ok(ComparedPage {
            rows: here.rows.len(),
            differences: differences(here.rows, there.rows, is_same),
            until,
        })
    }

    /// Returns the state of each of these rows.
    pub(in crate::recovery) async fn states(self, keys: Vec<RowKey>) -> Result<Vec<Difference>, Error> {
        let found = match self {
            Self::Volumes(metadata) => {
                let keys = keys.clone();
                metadata.read(move |reader| reader.existing_rows(&keys)).await?
            }
            Self::Database(metadata) => metadata.existing_rows(&keys).await?,
        };
        Ok(states(keys, &found.into_iter().map(|row| (row.key.clone(), row)).collect()))
    }

    /// Reads rows from `after` on. Those behind `until` may be left out.
    async fn page(
        self,
        family: ColumnFamily,
        after: Option<&RowKey>,
        until: Option<&RowKey>,
        limit: (usize, usize),
    ) -> Result<RowPage, Error> {
        match self {
            Self::Volumes(metadata) => {
                let after = after.cloned();
                metadata.read(move |reader| reader.rows(family, after.as_ref(), limit)).await
            }
            Self::Database(metadata) => {
                let rows = metadata.rows(family, after, until, limit.0).await?;
                Ok(RowPage { is_last: rows.len() < limit.0, rows })
            }
        }
    }
}

/// Returns the state of each row, of which only those in `found` exist.
pub(in crate::recovery) fn states(
    keys: impl IntoIterator<Item = RowKey>,
    found: &HashMap<RowKey, Row>,
) -> Vec<Difference> {
    keys.into_iter()
        .map(|key| found.get(&key).cloned().map_or(Difference::Delete(key), Difference::Write))
        .collect()
}

/// Returns the differences in the order of the keys. Both lists are from the same range of one column family.
pub(crate) fn differences(
    old: Vec<Row>,
    new: Vec<Row>,
    is_same: impl Fn(&Row, &Row) -> bool,
) -> Vec<Difference> {
    let is_same = |old: &Row, new: &Row| match old.key.family() {
        ColumnFamily::Usage => counters(old).is_some_and(|old| counters(new) == Some(old)),
        _ => is_same(old, new),
    };
    let (mut old, mut new) = (old.into_iter().peekable(), new.into_iter().peekable());
    let mut differences = Vec::new();
    loop {
        let order = match (old.peek(), new.peek()) {
            (None, None) => return differences,
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (Some(old), Some(new)) => old.key.order(&new.key),
        };
        let (left, right) = match order {
            Ordering::Less => (old.next(), None),
            Ordering::Equal => (old.next(), new.next()),
            Ordering::Greater => (None, new.next()),
        };
        match (left, right) {
            (Some(old), new) if !new.as_ref().is_some_and(|new| is_same(&old, new)) => {
                differences.push(Difference::Write(old));
            }
            (None, Some(new)) => differences.push(Difference::Delete(new.key)),
            _ => {}
        }
    }
}

/// Returns counters as a database keeps them: without revision and format, and with quotas that fit into a signed number.
fn counters(row: &Row) -> Option<Usage> {
    let mut usage = row.decode::<Usage>().ok()?.record;
    for max in [&mut usage.quota.objects, &mut usage.quota.bytes].into_iter().flatten() {
        *max = (*max).min(i64::MAX.unsigned_abs());
    }
    Some(usage)
}
