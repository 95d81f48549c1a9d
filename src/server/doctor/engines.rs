//! The database and the part store of shared mode, as a server with these settings would find them.

use super::Diagnosis;
use super::of_warning;
use crate::server::engines;
use crate::server::master_key;
use crate::server::storage::runtime;
use holdall_core::config::Loaded;

/// Opens both engines read-only, and returns their problems. A running server reports its own in its status.
pub(crate) fn examine(loaded: &Loaded) -> Vec<Diagnosis> {
    let config = &loaded.config;
    if !config.storage.engines.are_distributed() {
        return Vec::new();
    }
    let engines = match engines::inspect(loaded) {
        Ok(engines) => engines,
        Err(error) => {
            let change = "correct storage.engines, or start the engine (docs/guides/scale-out.md)";
            return vec![Diagnosis::error("engines", error.to_string(), change)];
        }
    };
    let mismatch = engines.mismatch.iter().map(|mismatch| {
        let change = "correct storage.engines, or run `holdall engines adopt` to continue with this data and lose all later writes (docs/guides/engines.md)";
        Diagnosis::error("engines", mismatch.clone(), change)
    });
    let diagnose = if config.storage.strict { Diagnosis::error } else { Diagnosis::warning };
    let settings = engines.store.health().unsafe_database_settings().into_iter().map(|setting| {
        let problem = format!("the database has {setting}, so it can lose acknowledged writes");
        diagnose("engines", problem, "turn it on in postgresql.conf")
    });
    let warnings =
        runtime().ok().and_then(|runtime| runtime.block_on(engines.store.health().engine_warnings()).ok());
    let warnings =
        warnings.into_iter().flatten().map(|warning| Diagnosis { area: "engines", ..of_warning(warning) });
    let database = engines.store.engines().shared_engines().filter(|_| engines.has_deployment);
    let key = database.and_then(|(database, _)| master_key::check(database, &config.credentials).err());
    let key = key.map(|error| {
        Diagnosis::error("credentials", error.to_string(), "set the key that the other servers have")
    });
    mismatch.chain(key).chain(settings).chain(warnings).collect()
}
