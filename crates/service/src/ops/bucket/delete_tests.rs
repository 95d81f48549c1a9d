use super::*;

#[test]
fn clients_retry_only_while_the_deletions_are_recent() {
    assert_eq!(not_replicated("one", Duration::ZERO).code, ErrorCode::ServiceUnavailable);
    assert_eq!(not_replicated("one", COPY_TIME).code, ErrorCode::InvalidBucketState);
}
