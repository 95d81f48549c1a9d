use super::*;

#[test]
fn options_and_tls_files_survive_the_conversion() {
    for timeout in ["1s", "90s", "5m", "1h"] {
        let url = format!("https://host/hook?a=1#parallel=3&timeout={timeout}");
        let mut target = crate::config::EventTarget::parse("id", &url).unwrap();
        target.tls_files = [Some("/a b#key=c".into()), None, Some("key".into())];
        let released = EventTarget::from(target.clone());
        assert_eq!(released.internal(), target);
        assert_eq!(released.parameter("a").as_deref(), Some("1"));
    }
}

#[test]
fn the_query_has_the_options_as_in_the_releases() {
    assert_eq!(
        EventTarget::parse("id", "http://host/?a=1#timeout=5m&parallel=2").unwrap().query,
        "a=1#timeout=5m#parallel=2"
    );
}
