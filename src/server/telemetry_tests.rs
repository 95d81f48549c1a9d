use super::*;
use crate::base::RequestId;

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
