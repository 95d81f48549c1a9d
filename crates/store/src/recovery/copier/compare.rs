//! Finds the differences between two sorted lists of rows. Pure.

use std::cmp::Ordering;

use crate::meta::ColumnFamily;
use crate::meta::Row;
use crate::meta::records::Usage;
use crate::meta::transfer::Difference;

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
