//! Checks across settings: contradictions are errors, and values that were derived from the machine are
//! reported.

use std::path::Component;
use std::path::Path;
use std::path::PathBuf;

use super::Config;
use super::Console;
use super::Error;
use super::Provider;
use super::TemporarySettings;
use super::units::show_size;
use crate::base::Network;
use crate::sys::disk::is_temporary;
use crate::sys::machine::Machine;

/// Notes for the operator about valid settings.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Values that were derived from the size of this machine.
    pub calibrated: Vec<String>,
    /// Warnings about settings that are allowed but risky.
    pub warnings: Vec<String>,
}

/// Default secret keys of other servers. Attackers try them first.
const WELL_KNOWN_SECRETS: [&str; 5] = ["minioadmin", "rustfsadmin", "password", "changeme", "12345678"];

impl Config {
    /// Returns an error if settings contradict each other. Each message says how to solve the problem.
    pub fn check(&self, machine: &Machine) -> Result<Report, Error> {
        let mut problems = Vec::new();
        self.check_volumes(&mut problems);
        self.check_credentials(&mut problems);
        self.check_engines(&mut problems);
        self.check_temporary(&mut problems);
        problems.extend(self.tls.problems());
        problems.extend(self.acme_problem());
        problems.extend(self.site.public_url.as_ref().and_then(|url| url.problem(self)));
        let listen = &self.listen;
        if listen.address == listen.admin_address && listen.address.port() != 0 {
            problems.push(format!(
                "listen.address and listen.admin_address are both {}; choose another port with --admin-address",
                listen.address
            ));
        }
        let mut addresses = vec![listen.address, listen.admin_address];
        // The console gives way to the others at its default address.
        let console = self.console.address.filter(|address| *address != Console::DEFAULT_ADDRESS);
        for (setting, address) in [("website.address", self.website.address), ("console.address", console)] {
            let Some(address) = address.filter(|address| address.port() != 0) else { continue };
            if addresses.contains(&address) {
                problems.push(format!(
                    "another listener already uses {address}; choose another port for {setting}"
                ));
            }
            addresses.push(address);
        }
        let read_cache = self.read_cache.chosen_bytes.unwrap_or(0);
        for (setting, bytes) in
            [("memory.budget", self.memory.budget_bytes), ("memory.read_cache", read_cache)]
        {
            if bytes > machine.memory_bytes {
                problems.push(format!(
                    "{setting} is {}, but the machine has only {} of memory; lower the setting or remove it",
                    show_size(bytes),
                    show_mebibytes(machine.memory_bytes)
                ));
            }
        }
        if self.encryption.s3_key.is_some() && self.encryption.vault_address.is_none() {
            problems.push(
                "encryption.s3_key is the name of a key in a Vault; set encryption.vault_address too"
                    .to_owned(),
            );
        }
        if self.encryption.vault_token.is_some() && self.encryption.vault_token_file.is_some() {
            problems.push(
                "encryption.vault_token and encryption.vault_token_file are both set; remove one of them"
                    .to_owned(),
            );
        }
        for missing in self.console.provider.iter().flat_map(Provider::missing) {
            problems.push(format!(
                "the sign-in with company accounts also needs {missing}; set it, or remove all its settings"
            ));
        }
        for missing in self.archive.missing() {
            problems
                .push(format!("the archive also needs {missing}; set it, or remove all archive settings"));
        }
        for missing in self.import.missing() {
            problems
                .push(format!("the old server also needs {missing}; set it, or remove all import settings"));
        }
        match problems.is_empty() {
            true => Ok(self.report(machine)),
            false => Err(Error::new(problems)),
        }
    }

    fn check_volumes(&self, problems: &mut Vec<String>) {
        let volumes = &self.storage.volumes;
        let paths: Vec<PathBuf> = volumes.iter().map(|path| normalize(path)).collect();
        for (number, path) in paths.iter().enumerate() {
            for (other, earlier) in paths.iter().enumerate().take(number) {
                let (volume, earlier_volume) = (volumes[number].display(), volumes[other].display());
                if path == earlier {
                    problems.push(format!(
                        "storage.volumes: {volume} is given twice; each volume needs its own directory"
                    ));
                } else if path.starts_with(earlier) || earlier.starts_with(path) {
                    problems.push(format!(
                        "storage.volumes: of {earlier_volume} and {volume}, one is within the other; use separate directories"
                    ));
                }
            }
        }
    }

    fn check_temporary(&self, problems: &mut Vec<String>) {
        let is_lasting = !self.storage.volumes.iter().any(|volume| is_temporary(volume));
        if is_lasting && self.temporary != TemporarySettings::default() {
            problems.push("the settings of the section `temporary` are for tests; remove them, or start the server with --temporary".to_owned());
        }
    }

    fn check_credentials(&self, problems: &mut Vec<String>) {
        let (present, missing) = match (&self.credentials.access_key, &self.credentials.secret_key) {
            (Some(_), None) => ("credentials.access_key", "HOLDALL_SECRET_KEY"),
            (None, Some(_)) => ("credentials.secret_key", "HOLDALL_ACCESS_KEY"),
            _ => return,
        };
        problems.push(format!(
            "{present} is set, but {missing} is not set; set both halves of the root credentials. If neither is set, the first \
             start generates both"
        ));
    }

    fn report(&self, machine: &Machine) -> Report {
        let mut report = Report::default();
        report.calibrated.push(format!(
            "{} worker {} on {} {}",
            self.listen.workers,
            plural(self.listen.workers, "thread", "threads"),
            machine.cores,
            plural(machine.cores, "core", "cores")
        ));
        report.calibrated.push(format!(
            "memory budget {} of {}: {} cache, {} write buffers, {} uploads, {} downloads, {} for slow volumes; read cache {}",
            show_mebibytes(self.memory.budget_bytes),
            show_mebibytes(machine.memory_bytes),
            show_mebibytes(self.memory.cache_bytes() as u64),
            show_mebibytes(self.memory.write_buffer_bytes() as u64),
            show_mebibytes(self.memory.upload_bytes() as u64),
            show_mebibytes(self.memory.download_bytes() as u64),
            show_mebibytes(self.memory.hot_bytes() as u64),
            show_mebibytes(self.read_cache_bytes())
        ));
        self.warn(machine, &mut report.warnings);
        report
    }

    fn warn(&self, machine: &Machine, warnings: &mut Vec<String>) {
        if !self.storage.strict && self.storage.engines.are_distributed() {
            warnings.push(
                "durability is relaxed: a database with fsync or full_page_writes off is accepted, although a power cut can \
                 then lose acknowledged writes; use this only for data that you can lose"
                    .to_owned(),
            );
        } else if !self.storage.strict && !self.storage.volumes.iter().any(|volume| is_temporary(volume)) {
            warnings.push(
                "durability is relaxed: writes are acknowledged before they are on disk, so a power cut loses the \
                 writes of the last seconds; use this only for data that you can lose"
                    .to_owned(),
            );
        }
        if !self.listen.admin_address.ip().is_loopback() {
            warnings.push(format!(
                "every client that can connect to {} can read health and metrics",
                self.listen.admin_address
            ));
        }
        if self.listen.trusted_proxies.iter().any(Network::is_everything) {
            warnings.push(
                "listen.trusted_proxies contains every address, so any client can pretend to have another address"
                    .to_owned(),
            );
        }
        if self.memory.budget_bytes > machine.memory_bytes / 2 {
            warnings.push(format!(
                "memory.budget is {} of {}; leave more memory for the page cache, which serves large objects",
                show_mebibytes(self.memory.budget_bytes),
                show_mebibytes(machine.memory_bytes)
            ));
        }
        if let Some(secret) = &self.credentials.secret_key
            && (WELL_KNOWN_SECRETS.contains(&secret.as_str())
                || self.credentials.access_key.as_ref() == Some(&**secret))
        {
            warnings.push(
                "the root secret key is a well-known default that attackers try first; choose another"
                    .to_owned(),
            );
        }
    }
}

const fn plural(count: usize, one: &'static str, many: &'static str) -> &'static str {
    if count == 1 { one } else { many }
}

fn show_mebibytes(bytes: u64) -> String {
    format!("{} MiB", bytes >> 20)
}

/// Returns the absolute path without `.`, so that two spellings of one directory compare equal. Symbolic
/// links are not followed: the lock file in each volume detects those.
fn normalize(path: &Path) -> PathBuf {
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    absolute.components().filter(|component| *component != Component::CurDir).collect()
}

#[cfg(test)]
#[path = "check_tests.rs"]
mod tests;
