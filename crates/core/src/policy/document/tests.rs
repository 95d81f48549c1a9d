//! Tests that `cases/documents.txt` cannot express: limits, and properties of a document other than its
//! decisions.

use super::DOCUMENT_BYTES_MAX;
use super::PolicyDocument;
use super::PolicyType;

fn error_message(text: &str) -> String {
    PolicyDocument::parse(text, PolicyType::Identity).unwrap_err().message
}

fn allowing(condition: &str) -> PolicyDocument {
    let text = format!(
        r#"{{"Version":"2012-10-17","Statement":{{"Effect":"Allow","Action":"s3:GetObject",
            "Resource":"arn:aws:s3:::docs/*","Condition":{condition}}}}}"#
    );
    PolicyDocument::parse(&text, PolicyType::Identity).unwrap()
}

#[test]
fn the_length_of_a_document_is_limited() {
    let text = |length| {
        format!(
            r#"{{"Id":"{}","Statement":{{"Effect":"Allow","Action":"*","Resource":"*"}}}}"#,
            "x".repeat(length)
        )
    };
    let frame = text(0).len();
    assert!(PolicyDocument::parse(&text(DOCUMENT_BYTES_MAX - frame), PolicyType::Identity).is_ok());
    assert_eq!(
        error_message(&text(DOCUMENT_BYTES_MAX - frame + 1)),
        "Syntax errors in policy. (the document is longer than 131072 bytes)"
    );
}

#[test]
fn deeply_nested_documents_are_rejected_without_a_stack_overflow() {
    let deep = "[".repeat(DOCUMENT_BYTES_MAX);
    assert!(error_message(&deep).starts_with("Syntax errors in policy. (recursion limit exceeded"));
    let objects = r#"{"a":"#.repeat(DOCUMENT_BYTES_MAX / 5);
    assert!(error_message(&objects).starts_with("Syntax errors in policy. (recursion limit exceeded"));
}

#[test]
fn conditions_and_variables_can_read_existing_tags() {
    let reads_tags = |condition| allowing(condition).uses_existing_tags();
    assert!(reads_tags(r#"{"StringEquals":{"s3:ExistingObjectTag/team":"red"}}"#));
    assert!(reads_tags(r#"{"StringEquals":{"aws:PrincipalTag/team":"${s3:ExistingObjectTag/team}"}}"#));
    assert!(reads_tags(r#"{"Null":{"S3:existingobjecttag/team":"true"}}"#));
    assert!(!reads_tags(r#"{"StringEquals":{"s3:RequestObjectTag/team":"red"}}"#));
    assert!(!reads_tags("{}"));
}
