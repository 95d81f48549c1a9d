//! Settings from all sources, with the origin of each value.

use std::collections::BTreeMap;
use std::fmt;

use zeroize::Zeroizing;

use super::Config;
use super::SETTINGS;
use super::Setting;
use super::given::Given;
use super::origin::Origin;
use super::sign_in;
use super::units::show_size;
use super::variable;
use crate::sys::machine::Machine;

/// Settings from all sources.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The settings.
    pub config: Config,
    /// Warnings about texts that probably mean something else.
    pub warnings: Vec<String>,
    /// Variables of MinIO that set something, for the log.
    pub notes: Vec<String>,
    /// Settings that a source has set, by key.
    values: BTreeMap<&'static str, SourceValue>,
}

/// Text of a setting, as its last source gives it.
#[derive(Clone)]
struct SourceValue {
    texts: Zeroizing<Vec<String>>,
    origin: Origin,
    is_valid: bool,
}

/// Shows no text, because it can be a secret.
impl fmt::Debug for SourceValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.origin)
    }
}

/// A setting with the value that is in force.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EffectiveSetting {
    /// The setting.
    pub setting: &'static Setting,
    /// The value, or a description of it; `None` for a secret that is set.
    pub value: Option<String>,
    /// Source of the value.
    pub origin: Origin,
}

impl Loaded {
    pub(super) fn defaults(machine: &Machine) -> Self {
        let (warnings, notes) = (Vec::new(), Vec::new());
        Self { config: Config::defaults(machine), warnings, notes, values: BTreeMap::new() }
    }

    /// Records that the server will run without something that the settings ask for. The cause, which follows a colon, can quote
    /// a value, so only the log gets it.
    pub(super) fn leave_out(&mut self, warning: String) {
        self.config
            .left_out
            .extend(warning.split(": ").next().map(|what| format!("{what}; the log has the cause")));
        self.warnings.push(warning);
    }

    /// Returns whether a source names volumes or engines, so that the storage is not the default.
    pub fn names_storage(&self) -> bool {
        self.origin("storage.volumes").is_some() || self.config.storage.engines.are_distributed()
    }

    /// Returns whether a source has a value for a setting.
    pub fn is_set(&self, key: &str) -> bool {
        self.origin(key).is_some()
    }

    /// Returns the source that has set a setting.
    pub(super) fn origin(&self, key: &str) -> Option<&Origin> {
        self.values.get(key).map(|value| &value.origin)
    }

    /// Returns the text that a source has for a setting with one value.
    pub(super) fn text(&self, key: &str) -> Option<&str> {
        self.values.get(key)?.texts.first().map(String::as_str)
    }

    /// Returns the texts that a source has for a list.
    pub(super) fn texts(&self, key: &str) -> &[String] {
        self.values.get(key).map_or(&[], |value| value.texts.as_slice())
    }

    /// Returns the texts that a source has for a setting.
    pub(super) fn given(&self, key: &str) -> Option<Given> {
        self.values.get(key).map(|value| Given::new(value.texts.to_vec()))
    }

    /// Notes the text that a source has for a setting. A later source replaces an earlier one.
    pub(super) fn note(&mut self, setting: &Setting, given: &Given, origin: Origin, is_valid: bool) {
        let texts = Zeroizing::new(given.list().to_vec());
        self.values.insert(setting.key, SourceValue { texts, origin, is_valid });
    }

    /// Returns all settings in the order of [`SETTINGS`].
    pub fn effective(&self) -> Vec<EffectiveSetting> {
        let effective = |setting: &'static Setting| match self.values.get(setting.key) {
            Some(given) => EffectiveSetting {
                setting,
                value: (!setting.is_secret).then(|| given.texts.join(", ")),
                origin: given.origin.clone(),
            },
            None => {
                let value = Some(self.default_value(setting));
                EffectiveSetting { setting, value, origin: Origin::Default }
            }
        };
        SETTINGS.iter().map(effective).collect()
    }

    /// Returns the default of a setting, or the value that was derived from the machine and other settings.
    fn default_value(&self, setting: &Setting) -> String {
        let Config { listen, storage, memory, .. } = &self.config;
        match setting.key {
            "listen.workers" => listen.workers.to_string(),
            "storage.replicas" => self
                .config
                .layout
                .copies()
                .unwrap_or_else(|| storage.copies())
                .min(storage.volumes.len())
                .to_string(),
            "memory.budget" => show_size(memory.budget_bytes >> 20 << 20),
            "memory.read_cache" => show_size(self.config.read_cache_bytes() >> 20 << 20),
            _ if setting.default.is_empty() => "none".to_owned(),
            _ => setting.default.to_owned(),
        }
    }

    /// Returns the settings whose values differ from those in `newer`. Two spellings of one value are equal.
    pub fn changed(&self, newer: &Self, machine: &Machine) -> Vec<&'static Setting> {
        let alone = |loaded: &Self, setting: &Setting| {
            let mut config = Config::defaults(machine);
            if let Some(value) = loaded.values.get(setting.key) {
                // The value was valid when it was loaded.
                let _ = (setting.apply)(&mut config, &Given::new(value.texts.to_vec()));
            }
            // These settings have an effect only together.
            (config, sign_in::is_setting(setting).then(|| loaded.texts(setting.key).to_vec()))
        };
        SETTINGS.iter().filter(|setting| alone(self, setting) != alone(newer, setting)).collect()
    }

    /// Takes over the value of one setting from `newer`, so that [`Self::changed`] no longer returns it. [`Self::config`]
    /// stays unchanged.
    pub fn adopt(&mut self, setting: &Setting, newer: &Self) {
        match newer.values.get(setting.key) {
            Some(value) => self.values.insert(setting.key, value.clone()),
            None => self.values.remove(setting.key),
        };
    }

    /// Returns whether a contradiction between settings may only exist because one of them was not valid.
    pub(super) fn follows_from_invalid(&self, contradiction: &str) -> bool {
        self.named_in(contradiction).any(|value| !value.is_valid)
    }

    /// Adds the places of the settings that a message names.
    pub(super) fn with_positions(&self, message: &str) -> String {
        let places = self.named_in(message).filter_map(|value| match &value.origin {
            Origin::File(position) => Some(position.to_string()),
            _ => None,
        });
        let places: Vec<String> = places.collect();
        if places.is_empty() { message.to_owned() } else { format!("{}: {message}", places.join(" and ")) }
    }

    /// Returns the values of the settings that a message names, by key or variable.
    fn named_in<'a>(&'a self, message: &'a str) -> impl Iterator<Item = &'a SourceValue> {
        let is_name = |char: char| char.is_ascii_alphanumeric() || matches!(char, '_' | '.');
        let words = move || message.split(move |char| !is_name(char)).map(|word| word.trim_end_matches('.'));
        let is_named = move |setting: &&Setting| {
            let variables = variable::names(setting);
            words().any(|word| word == setting.key || variables.iter().any(|name| name == word))
        };
        SETTINGS.iter().filter(is_named).filter_map(|setting| self.values.get(setting.key))
    }
}

#[cfg(test)]
#[path = "loaded_tests.rs"]
mod tests;
