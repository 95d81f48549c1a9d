use super::*;

const fn day(number: u64) -> Timestamp {
    Timestamp::from_secs(number * 86_400)
}

/// Returns the number of orders within some minutes.
fn orders_within(minutes: u64, validity: Option<&Range<Timestamp>>, fails: bool) -> usize {
    let mut orders = OrderHistory::default();
    let order = |now: &Timestamp| {
        let is_placed = may_order(&orders, validity, *now);
        if is_placed {
            (orders.ordered, orders.failures) = (Some(*now), orders.failures + u32::from(fails));
        }
        is_placed
    };
    (0..minutes).map(|minute| Timestamp::from_secs(minute * 60)).filter(order).count()
}

#[test]
fn a_primary_renews_before_its_standby() {
    assert_eq!([true, false].map(|is_primary| renewal(&(day(0)..day(90)), is_primary)), [day(60), day(75)]);
}

#[test]
fn neither_failures_nor_a_wrong_clock_flood_the_authority() {
    assert_eq!(orders_within(60, None, true), 5);
    assert_eq!(orders_within(7 * 1440, Some(&(day(0)..day(90))), false), 4);
}

#[test]
fn attempts_never_end() {
    assert!(orders_within(30 * 1440, None, true) > 30 * 4);
    assert!(orders_within(1440, Some(&(day(0)..day(1))), true) > 24, "a short-lived certificate");
    let from_the_future = OrderHistory { ordered: Some(day(1000)), ..OrderHistory::default() };
    assert!(may_order(&from_the_future, None, day(1)));
}
