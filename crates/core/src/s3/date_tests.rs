use super::*;

const POINT: Timestamp = Timestamp::from_millis(1_369_353_600_123);

#[test]
fn dates_have_the_formats_of_aws() {
    assert_eq!(http(POINT), "Fri, 24 May 2013 00:00:00 GMT");
    assert_eq!(iso(POINT), "2013-05-24T00:00:00.123Z");
    assert_eq!(amz(POINT), "20130524T000000Z");
}

#[test]
fn every_format_can_be_parsed() {
    let seconds = Some(Timestamp::from_secs(POINT.as_secs()));
    assert_eq!(parse_http(&http(POINT)), seconds);
    assert_eq!(parse_http("Fri May 24 00:00:00 2013"), seconds);
    assert_eq!(parse_http("Fri, 24 May 2013 02:00:00 +0200"), seconds);
    assert_eq!(parse_amz(&amz(POINT)), seconds);
    assert_eq!(parse_iso(&iso(POINT)), Some(POINT));
    assert_eq!(parse_iso("2013-05-24"), seconds);
}

#[test]
fn invalid_dates_are_rejected() {
    for text in [
        "",
        "yesterday",
        "20130524",
        "20131324T000000Z",
        "2013052fT000000Z",
        "20130524T250000Z",
        "20130524 000000Z",
        "Fri, 99 May 2013 00:00:00 GMT",
    ] {
        assert_eq!((parse_amz(text), parse_http(text)), (None, None), "{text}");
    }
}
