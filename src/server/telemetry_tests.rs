use super::*;
use holdall_core::base::RequestId;

const LINE: &str = r#"{"timestamp":"2026-01-02T03:04:05Z","level":"WARN","message":"x"}"#;

#[test]
fn every_line_has_the_date_and_the_request() {
    let date = r#"{"@timestamp":"2026-01-02T03:04:05Z","timestamp":"2026-01-02T03:04:05Z","level":"WARN","message":"x""#;
    assert_eq!(with_request(LINE, None), format!("{date}}}"));
    let request = || Some(RequestScope { id: RequestId(10), trace: None });
    assert_eq!(with_request(LINE, request()), format!(r#"{date},"request_id":"000000000000000A"}}"#));
    let own = LINE.replace("\"message\"", "\"request_id\":\"B\",\"message\"");
    assert_eq!(with_request(&own, request()).matches("request_id").count(), 1);
}

#[test]
fn the_text_log_escapes_messages_and_fields() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let layer = text_layer(false).with_writer(Arc::new(file.reopen().unwrap()));
    tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
        tracing::warn!(key = %"a\x1b[2J\r\nb", "cannot copy {}", "c\n\u{202e}d");
    });
    let text = std::io::read_to_string(file.as_file()).unwrap();
    assert!(text.ends_with("cannot copy c\\n\\u{202e}d key=a\\u{1b}[2J\\r\\nb\n"), "{text:?}");
}

#[test]
fn the_target_of_an_event_does_not_name_its_crate() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let writer = || Arc::new(file.reopen().unwrap());
    let log =
        || tracing::info!(target: "holdall_store::store::commit", "holdall_store::store::commit is slow");
    let read = || std::fs::read_to_string(file.path()).unwrap();
    tracing::subscriber::with_default(
        tracing_subscriber::registry().with(text_layer(false).with_writer(writer())),
        log,
    );
    assert!(
        read().ends_with(" holdall::store::commit: holdall_store::store::commit is slow\n"),
        "{}",
        read()
    );
    let json = fmt::layer().json().flatten_event(true).with_writer(writer()).map_event_format(JsonLine);
    tracing::subscriber::with_default(tracing_subscriber::registry().with(json), log);
    assert!(read().contains(r#""target":"holdall::store::commit""#), "{}", read());
    assert!(filter(&Log::default()).would_enable("holdall_store::store", &tracing::Level::INFO));
}
