use super::*;

#[test]
fn durations_of_go_are_parsed() {
    for (text, micros) in [("", 0), ("0s", 0), ("250µs", 250), ("1.5ms", 1500), ("1h1m0.5s", 3_660_500_000)]
    {
        assert_eq!(go_duration(text), Some(Duration::from_micros(micros)), "{text}");
    }
    for text in ["5", "s", "-1s", "1d", "1.2.3s", "99999999999999999999999h"] {
        assert_eq!(go_duration(text), None, "{text}");
    }
}
