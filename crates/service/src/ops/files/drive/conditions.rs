//! Conditions of a change: ETags, dates, and the tokens of locks (RFC 4918, section 10.4).

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::DrivePath;
use super::Occupant;
use super::locks;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::files::FileAccess;
use crate::ops::files::list::FileFacts;
use crate::s3::condition::WriteConditions;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;

/// One test of the state of a file or folder.
#[derive(Debug, PartialEq, Eq)]
pub enum StateTest {
    /// A lock with this token covers it.
    Token(String),
    /// It has this ETag, without quotes. `*` stands for any.
    Tag(String),
    UnmodifiedSince(Timestamp),
}

/// Tests that must all have their expected result.
#[derive(Default)]
pub struct StateTests {
    /// `None` for the path of the request.
    pub path: Option<DrivePath>,
    pub tests: Vec<(StateTest, bool)>,
}

/// Conditions that were true when the request began.
#[derive(Default)]
pub struct MetConditions {
    /// All tokens that the client has named.
    pub(super) tokens: Vec<String>,
    /// The ETags of the files that were tested. `None` if there was nothing.
    seen: Vec<(BucketPath, Option<String>)>,
}

impl MetConditions {
    /// Returns the conditions for a commit, which keep a file that was tested from being another one by then.
    pub(super) fn on(&self, path: &BucketPath) -> WriteConditions {
        match self.seen.iter().find(|(seen, _)| seen == path) {
            Some((_, Some(etag))) => WriteConditions { if_match: Some(etag.clone()), if_none_match: None },
            Some((_, None)) => absent(),
            None => WriteConditions::default(),
        }
    }
}

/// Returns the condition that there is no object.
pub(super) fn absent() -> WriteConditions {
    WriteConditions { if_match: None, if_none_match: Some("*".to_owned()) }
}

pub(super) fn failed() -> Error {
    Error::with(
        ErrorCode::PreconditionFailed,
        "The file or folder is not in the state that the request requires.",
    )
}

/// Converts the error of a commit whose `If-Match` has found no object.
pub(super) fn gone_as_failed(error: Error) -> Error {
    if error.code == ErrorCode::NoSuchKey { failed() } else { error }
}

impl Drive<'_> {
    /// Checks conditions. In each of them, one of the alternatives must be true.
    pub async fn check(
        &self,
        at: &DriveLocation,
        conditions: &[Vec<StateTests>],
    ) -> Result<MetConditions, Error> {
        let mut met = MetConditions::default();
        for alternatives in conditions {
            let mut is_true = false;
            for StateTests { path, tests } in alternatives {
                let other = match path {
                    Some(path) => Some(self.locate_beside(at, path).await.map_err(gone_as_failed)?),
                    None => None,
                };
                is_true |= self.passes(other.as_ref().unwrap_or(at), tests, &mut met).await?;
            }
            if !is_true {
                return Err(failed());
            }
        }
        Ok(met)
    }

    async fn passes(
        &self,
        at: &DriveLocation,
        tests: &[(StateTest, bool)],
        met: &mut MetConditions,
    ) -> Result<bool, Error> {
        let Some(path) = &at.stored else { return Ok(false) };
        let bucket = self.files.open(&path.bucket).await?;
        let may_write = !path.stem.is_empty()
            && self.files.allows(&bucket, FileAccess::Object(Operation::PutObject, &path.stem)).await?;
        let occupant =
            if may_write { self.occupant(&bucket, path).await? } else { self.visible(&bucket, path).await? };
        let (mut state, mut passes) = (None, true);
        if tests.iter().any(|(test, _)| !matches!(test, StateTest::Token(_))) {
            state = match &occupant {
                Some(Occupant::File(file)) => {
                    Some((file.record.head.etag.to_string(), FileFacts::of(&file.record).date))
                }
                Some(Occupant::Folder(_)) => {
                    Some(Box::pin(self.entry(at)).await.map(|entry| (entry.etag, entry.date))?)
                }
                None => None,
            };
            if !matches!(occupant, Some(Occupant::Folder(_))) {
                met.seen.push((path.clone(), state.as_ref().map(|(etag, _)| etag.clone())));
            }
        }
        for (test, expected) in tests {
            let result = match test {
                StateTest::Token(token) => {
                    met.tokens.push(token.clone());
                    let locks = self.files.store().folders().file_locks(bucket.id()).await?;
                    // A client names the lock of a folder when it adds or removes a member.
                    let parent = path.parent().trim_end_matches('/');
                    locks.iter().any(|lock| {
                        lock.token == *token && (locks::covers(lock, &path.stem) || lock.path == parent)
                    })
                }
                StateTest::Tag(tag) => state.as_ref().is_some_and(|(etag, _)| tag == "*" || tag == etag),
                StateTest::UnmodifiedSince(since) => {
                    state.as_ref().is_none_or(|(_, date)| date.as_secs() <= since.as_secs())
                }
            };
            passes &= result == *expected;
        }
        Ok(passes)
    }
}
