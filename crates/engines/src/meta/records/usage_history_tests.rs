#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const fn point(day: u32, bytes: u64) -> UsagePoint {
    UsagePoint { day, objects: bytes, bytes }
}

fn days(history: &UsageHistory) -> Vec<(u32, u64)> {
    history.points.iter().map(|point| (point.day, point.bytes)).collect()
}

#[test]
fn only_changes_have_a_point() {
    let mut history = UsageHistory::default();
    let added = [(10, 0), (11, 5), (12, 5), (13, 7), (13, 7), (13, 5), (14, 0)];
    let changed: Vec<bool> = added.map(|(day, bytes)| history.add_change(point(day, bytes))).to_vec();
    assert_eq!(changed, [false, true, false, true, false, true, true]);
    assert_eq!(days(&history), [(11, 5), (14, 0)]);
    assert_eq!(history.on_days(9..16).iter().map(|point| point.bytes).collect::<Vec<_>>(), [5, 5, 5, 0, 0]);
}

#[test]
fn a_history_ends_after_thirteen_months() {
    let (mut all, mut changes) = (UsageHistory::default(), UsageHistory::default());
    changes.add_change(point(1, 3));
    for day in 1..2000 {
        all.add(point(day, u64::from(day)));
        changes.add_change(point(day, if day < 1990 { 3 } else { 4 }));
    }
    assert_eq!(
        (all.points.len(), all.points[0].day),
        (UsageHistory::DAYS as usize, 2000 - UsageHistory::DAYS)
    );
    // The old point still tells the size at the start.
    assert_eq!(days(&changes), [(1, 3), (1990, 4)]);
    for day in 2000..2500 {
        changes.add_change(point(day, 4));
    }
    changes.add_change(point(2500, 0));
    assert_eq!(days(&changes), [(1990, 4), (2500, 0)]);
    assert_eq!((changes.is_empty_since(2499), changes.is_empty_since(2500)), (false, true));
}

/// A clock that was in the future for a while does not hide the days that follow.
#[test]
fn days_in_the_future_are_replaced() {
    let mut history = UsageHistory::default();
    history.add(point(10, 1));
    history.add(point(300, 2));
    history.add(point(11, 3));
    assert_eq!(days(&history), [(10, 1), (11, 3)]);
}
