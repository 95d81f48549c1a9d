use super::*;

#[test]
fn a_loss_is_reported_for_a_day() {
    let lost = LostEvents { arn: "arn".to_owned(), count: 7, last: Timestamp::from_secs(1000) };
    let end = lost.last.plus(REPORT_TIME);
    assert_eq!(
        LostEvents::recent(&lost.row(), Timestamp::from_millis(end.as_millis() - 1)),
        Some(lost.clone())
    );
    assert_eq!(LostEvents::recent(&lost.row(), end), None);
}
