use super::*;
use crate::sys::timer;

#[test]
fn deliveries_count_for_a_minute() {
    let (mut recent, begun) = (RecentDeliveries::default(), timer::now());
    let after = |milliseconds: u64| begun + Duration::from_millis(milliseconds);
    assert_eq!(recent.count(begun), 0);
    for tenth in 0..1200 {
        recent.add(3, after(tenth * 100));
    }
    assert!(recent.0.len() <= 60, "those of a second share an entry");
    assert_eq!(recent.count(after(119_900)), 1800);
    assert_eq!(recent.count(after(149_900)), 900);
    assert_eq!(recent.count(after(180_000)), 0);
}
