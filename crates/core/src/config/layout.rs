//! Settings for the form in which part files are stored: parity, compression and classes of volumes.

use super::Config;
use super::archive::STORAGE_CLASSES;
use super::given::Given;
use super::loaded::Loaded;
use super::minio_variables;
use super::variable::unquoted;

/// Keys of the settings that MinIO has variables for.
const PARITY: &str = "storage.parity";
const COMPRESSION: &str = "storage.compression";

/// Default of `storage.hdd_classes`: the storage classes for data that is seldom read.
pub(super) const HDD_CLASSES_DEFAULT: &str = "STANDARD_IA, ONEZONE_IA, GLACIER_IR, GLACIER, DEEP_ARCHIVE";

/// Default of `storage.inline_limit` with a parity. An inline body is on up to five volumes, so larger ones go to packs.
const INLINE_WITH_PARITY: usize = 4 << 10;

/// Maximum number of parity shards. An upload needs a buffer for each.
pub const PARITY_MAX: u8 = 4;

/// Variable of MinIO with the parity, as `EC:2`.
pub const MINIO_PARITY: &str = "MINIO_STORAGE_CLASS_STANDARD";

/// Variables of MinIO that turn compression on. The first that is set counts.
const MINIO_COMPRESSION: [&str; 2] = ["MINIO_COMPRESSION_ENABLE", "MINIO_COMPRESS"];

/// The form in which new part files are stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DataLayout {
    /// Number of parity shards; 0 for copies.
    pub parity: u8,
    /// `true` if the parity comes from the variable of MinIO. Earlier releases ignored it, so it must not prevent a start.
    pub is_parity_optional: bool,
    /// `true` if buckets without a setting of their own are compressed.
    pub compresses: bool,
    /// Storage classes that are stored on hard disks.
    pub hdd_classes: Vec<String>,
}

impl Default for DataLayout {
    fn default() -> Self {
        let hdd_classes = HDD_CLASSES_DEFAULT.split(", ").map(str::to_owned).collect();
        Self { parity: 0, is_parity_optional: false, compresses: false, hdd_classes }
    }
}

impl DataLayout {
    /// Returns the number of copies of small parts, which is also the smallest number of data volumes. `None` without parity.
    pub fn copies(&self) -> Option<usize> {
        (self.parity > 0).then(|| usize::from(self.parity) + 1)
    }

    /// Returns `config` with the number of copies and the inline limit that follow from the parity.
    pub fn applied_to(&self, config: &Config) -> Config {
        let mut config = config.clone();
        config.storage.replicas = self.copies().or(config.storage.replicas);
        config.storage.inline_limit =
            config.storage.inline_limit.or((self.parity > 0).then_some(INLINE_WITH_PARITY));
        config
    }

    /// Returns the reason why the parity is not possible with this number of data volumes.
    pub fn shortage(&self, volumes: usize) -> Option<String> {
        let (parity, needed) = (self.parity, self.copies().filter(|needed| *needed > volumes)?);
        Some(format!(
            "a parity of {parity} needs {needed} volumes for data, but the deployment has {volumes}"
        ))
    }
}

impl Config {
    /// Returns the contradiction between the parity and other settings, if there is one.
    pub fn parity_problem(&self) -> Option<String> {
        let parity = self.layout.parity;
        let why = obstacle(self, parity)?;
        Some(format!("storage.parity is {parity}, but {why}; remove one of them"))
    }
}

pub(super) fn apply_parity(config: &mut Config, given: &Given) -> Option<()> {
    given.parsed().filter(|parity| *parity <= PARITY_MAX).map(|parity| config.layout.parity = parity)
}

pub(super) fn apply_compression(config: &mut Config, given: &Given) -> Option<()> {
    given.choice(&[("zstd", true), ("off", false)]).map(|is_on| config.layout.compresses = is_on)
}

pub(super) fn apply_hdd_classes(config: &mut Config, given: &Given) -> Option<()> {
    let is_known = |class: &String| class == "STANDARD" || STORAGE_CLASSES.contains(&class.as_str());
    let classes = given.list();
    (!classes.is_empty() && classes.iter().all(is_known))
        .then(|| config.layout.hdd_classes = classes.to_vec())
}

/// Returns the setting that excludes a parity.
fn obstacle(config: &Config, parity: u8) -> Option<String> {
    match config.storage.replicas {
        _ if parity == 0 => None,
        _ if config.storage.engines.are_distributed() => {
            Some("storage.engines is set, and its part store protects the data itself".to_owned())
        }
        Some(copies) => Some(format!("storage.replicas asks for {copies} whole copies of each part")),
        None => None,
    }
}

/// Returns whether [`apply_minio`] reads this variable.
pub(super) fn is_minio_variable(name: &str) -> bool {
    name == MINIO_PARITY || MINIO_COMPRESSION.contains(&name)
}

/// Applies the variables of MinIO. Earlier releases started with any value of them, so each problem is only a warning.
pub(super) fn apply_minio(loaded: &mut Loaded, variables: &[(String, String)]) {
    let compression = MINIO_COMPRESSION.map(|name| (name, COMPRESSION));
    for (name, key) in [(MINIO_PARITY, PARITY)].into_iter().chain(compression) {
        let Some(text) = minio_variables::value(variables, name).map(unquoted) else { continue };
        if let Some(own) = loaded.origin(key) {
            let note = format!("{name} has no effect, because {own} takes precedence");
            loaded.notes.push(note);
            continue;
        }
        let converted = if key == PARITY { minio_parity(loaded, text) } else { minio_compression(text) };
        let warning = match converted {
            Ok(text) => minio_variables::set(loaded, key, name, vec![text]),
            Err(why) => Some(format!("{name} has no effect: {why}")),
        };
        loaded.warnings.extend(warning);
        loaded.config.layout.is_parity_optional |= key == PARITY && loaded.is_set(PARITY);
    }
}

fn minio_parity(loaded: &mut Loaded, text: &str) -> Result<String, String> {
    let asked = text.strip_prefix("EC:").and_then(|number| number.parse::<u8>().ok());
    let asked = asked.ok_or_else(|| format!("{text:?} is not a parity such as EC:2"))?;
    if let Some(why) = obstacle(&loaded.config, asked) {
        return Err(format!("it asks for a parity of {asked}, but {why}"));
    }
    if asked > PARITY_MAX {
        loaded.warnings.push(format!(
            "{MINIO_PARITY} asks for a parity of {asked}, but the server uses its maximum of {PARITY_MAX}; set HOLDALL_PARITY instead"
        ));
    }
    Ok(asked.min(PARITY_MAX).to_string())
}

fn minio_compression(text: &str) -> Result<String, String> {
    match text.to_ascii_lowercase().as_str() {
        "on" | "true" | "t" | "1" | "enabled" => Ok("zstd".to_owned()),
        "off" | "false" | "f" | "0" | "disabled" => Ok("off".to_owned()),
        _ => Err(format!("{text:?} is neither on nor off")),
    }
}

#[cfg(test)]
#[path = "layout_tests.rs"]
mod tests;
