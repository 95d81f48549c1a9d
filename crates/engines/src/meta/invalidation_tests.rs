use super::*;

#[test]
fn a_value_in_use_outlives_any_number_of_other_changes_and_a_forgotten_change_still_counts() {
    let changes = Invalidations::default();
    let value = |hash| Dependencies { checked_at: changes.last().into(), hashes: Some([hash].into()) };
    let (used, changed) = (value(0), value(1));
    let hashes: Vec<u32> = (1..=3 * HASHES_MAX as u32).collect();
    for commit in hashes.chunks(7000) {
        let of_commit = [commit[0], commit[commit.len() - 1]].map(value);
        changes.invalidate(commit);
        assert!(changes.is_valid(&used) && !changes.is_valid(&changed));
        assert!(of_commit.iter().all(|value| !changes.is_valid(value)));
    }
    let history = changes.history.read();
    assert!(history.newer.len() + history.older.len() <= 2 * HASHES_MAX);
}
