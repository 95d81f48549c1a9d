//! Validation errors of policy documents. IAM and S3 use different messages for the same error, and clients
//! and people search for these messages.

/// A validation error with the messages of both services.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::policy) struct PolicyError {
    /// Message of IAM, for policies of users and roles.
    pub iam: String,
    /// Message of S3, for bucket policies.
    pub s3: String,
}

impl PolicyError {
    /// An error for which each service has its own message.
    pub fn new(iam: impl Into<String>, s3: impl Into<String>) -> Self {
        Self { iam: iam.into(), s3: s3.into() }
    }

    /// An error that only one service reports, or that has the same message in both.
    pub fn with_message(message: impl Into<String>) -> Self {
        let message = message.into();
        Self { iam: message.clone(), s3: message }
    }

    /// A syntax error. IAM returns only the general message; this server adds the detail.
    pub fn syntax(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            iam: format!("Syntax errors in policy. ({detail})"),
            s3: format!("Invalid policy syntax. ({detail})"),
        }
    }

    /// A required element is missing.
    pub fn missing(element: &str) -> Self {
        Self::with_message(format!("Missing required field {element}"))
    }
}
