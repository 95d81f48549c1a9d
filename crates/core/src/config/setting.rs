//! Description of a setting.

use std::fmt;

use super::Config;
use super::given::Given;

/// A setting: its name in each source, its meaning and the allowed values.
#[derive(Clone, Copy)]
pub struct Setting {
    /// Section and name in the configuration file.
    pub key: &'static str,
    /// Name of the environment variable. The key in upper case, as in `HOLDALL_STORAGE_PARITY`, is accepted too.
    pub variable: &'static str,
    /// Option of `holdall serve`, if there is one.
    pub flag: Option<&'static str>,
    /// Description in one sentence.
    pub meaning: &'static str,
    /// The default in the syntax of the configuration file, or a description of it.
    pub default: &'static str,
    /// Allowed values: type, unit, bounds.
    pub allowed: &'static str,
    /// `true` for a list: an array in the file, separated by commas in the variable.
    pub many: bool,
    /// `true` for credentials. Messages do not contain them.
    pub is_secret: bool,
    /// `true` for paths of files and directories.
    pub is_path: bool,
    /// `true` if SIGHUP applies a change. Other changes need a restart.
    pub is_live: bool,
    /// Applies a value; `None` if the value is not allowed.
    pub(super) apply: fn(&mut Config, &Given) -> Option<()>,
}

/// Two settings are equal if they have the same key.
impl PartialEq for Setting {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key
    }
}

impl Eq for Setting {}

impl fmt::Debug for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.key)
    }
}

/// Base for the entries of the table: a setting without a flag, with a single value.
pub(super) const PLAIN: Setting = Setting {
    key: "",
    variable: "",
    flag: None,
    meaning: "",
    default: "",
    allowed: "",
    many: false,
    is_secret: false,
    is_path: false,
    is_live: false,
    apply: |_, _| None,
};
