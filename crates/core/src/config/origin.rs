//! Origin of the value of a setting.

use std::fmt;
use std::path::PathBuf;

/// Place in a configuration file. Lines and columns begin at 1.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Position {
    /// Path of the file.
    pub path: PathBuf,
    /// Number of the line.
    pub line: usize,
    /// Number of the character in the line.
    pub column: usize,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} line {}, column {}", self.path.display(), self.line, self.column)
    }
}

/// Source that has set a setting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// No source: the default applies.
    Default,
    /// The configuration file.
    File(Position),
    /// An environment variable.
    Variable(String),
    /// An option of the command line.
    Flag(&'static str),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Default => f.write_str("default"),
            Self::File(Position { path, line, .. }) => write!(f, "{} line {line}", path.display()),
            Self::Variable(name) => f.write_str(name),
            Self::Flag(name) => f.write_str(name),
        }
    }
}
