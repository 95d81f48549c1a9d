//! The XML bodies of requests.

use holdall::s3::document;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let deleted = document::delete(input);
    if let Ok(delete) = &deleted {
        assert!((1..=document::DELETE_OBJECTS_MAX).contains(&delete.objects.len()));
    }
    deleted.is_ok()
        | document::complete_multipart_upload(input).is_ok()
        | document::create_bucket_configuration(input).is_ok()
        | document::restore_request(input).is_ok()
        | document::ownership_controls(input).is_ok()
        | document::public_access_block(input).is_ok()
        | document::versioning_configuration(input).is_ok()
        | document::tagging(input).is_ok()
        | document::access_control_policy(input).is_ok()
}
