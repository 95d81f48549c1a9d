//! Errors in the settings.

use std::fmt;

/// All problems of the settings. Each message contains the source of the setting, the allowed values and a
/// solution.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Error {
    problems: Vec<String>,
}

impl Error {
    #[doc(hidden)]
    pub const fn new(problems: Vec<String>) -> Self {
        Self { problems }
    }

    pub(super) fn one(problem: String) -> Self {
        Self::new(vec![problem])
    }

    /// Returns the problems in the order in which they were found.
    pub fn problems(&self) -> &[String] {
        &self.problems
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.problems.as_slice() {
            [only] => f.write_str(only),
            several => {
                f.write_str("the settings are not valid:")?;
                several.iter().try_for_each(|problem| write!(f, "\n  - {problem}"))
            }
        }
    }
}

impl std::error::Error for Error {}
