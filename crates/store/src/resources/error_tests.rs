use super::*;

#[test]
fn a_failing_store_is_a_server_error_and_tells_no_cause() {
    let cases = [
        (Error::Unavailable { reason: "secret path".to_owned() }, ErrorCode::ServiceUnavailable, 503),
        (Error::Overloaded, ErrorCode::SlowDown, 503),
        (Error::NoSpace, ErrorCode::InsufficientStorage, 507),
        (Error::Internal { operation: "x", reason: "secret path".to_owned() }, ErrorCode::InternalError, 500),
    ];
    for (cause, code, status) in cases {
        let error = s3::error::Error::from(cause);
        assert_eq!((error.code, error.code.status()), (code, status));
        assert!(!error.to_string().contains("secret path"));
    }
}
