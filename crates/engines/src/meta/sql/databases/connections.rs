//! Opens the further databases. A server starts without one that is away, and opens it when it is back.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;
use tokio::sync::Semaphore;

use super::Databases;
use super::MarkStores;
use super::map::BucketMap;
use super::map::FIRST;
use crate::config::NamedDatabase;
use crate::meta::Error;
use crate::meta::invalidation::Dependencies;
use crate::meta::records::Cursor;
use crate::meta::sql::SqlMetadataStore;
use crate::meta::sql::address::Address;
use crate::meta::sql::binding::mark_key;
use crate::meta::sql::deployment_of;
use crate::meta::sql::engine::Engine;
use crate::sys::timer::timeout;

/// Number of prepared transactions that one server has in one database.
pub(super) const PREPARED_MAX: usize = 16;

/// Time limit for the checks of a database that accepts connections.
const OPEN_MAX: Duration = Duration::from_secs(20);

/// A database that was found to be the right one.
pub(super) struct OpenDatabase {
    pub(super) number: u8,
    pub(super) store: SqlMetadataStore,
    /// Revision of its copy of the map.
    pub(super) map_row: Mutex<Option<(Option<u64>, Dependencies)>>,
    pub(super) prepared: Semaphore,
}

/// Result of the last attempt to open a database.
type Opened = Result<Arc<OpenDatabase>, Error>;

/// A database of the setting.
pub(super) struct FurtherDatabase {
    pub(super) setting: NamedDatabase,
    /// The result has the number that the name had then.
    opened: Mutex<Option<(u8, Opened)>>,
    opening: AsyncMutex<()>,
}

impl OpenDatabase {
    pub(super) fn new(number: u8, store: SqlMetadataStore) -> Self {
        Self { number, store, map_row: Mutex::default(), prepared: Semaphore::new(PREPARED_MAX) }
    }
}

impl FurtherDatabase {
    pub(super) fn new(setting: NamedDatabase) -> Self {
        Self { setting, opened: Mutex::default(), opening: AsyncMutex::default() }
    }

    fn opened(&self, number: u8) -> Option<Opened> {
        self.opened.lock().as_ref().filter(|(known, _)| *known == number).map(|(_, opened)| opened.clone())
    }
}

/// Returns the id in the mark of a database, in hexadecimal digits.
pub(super) async fn id_of(database: &SqlMetadataStore) -> Result<Option<String>, Error> {
    let mark = if database.has_tables() { database.get::<Cursor>(&mark_key()).await? } else { None };
    Ok(mark.map(|mark| hex::encode(deployment_of(&mark.record.position))))
}

impl Databases {
    /// Opens the further databases, binds each to its mark in the part store, and starts to resolve commits in doubt. The first
    /// database must be bound.
    pub async fn bind(&self, marks: MarkStores) -> Result<(), Error> {
        if self.is_single() || self.0.marks.set(marks).is_err() {
            return Ok(());
        }
        self.0.further.iter().for_each(|further| *further.opened.lock() = None);
        let map = self.fresh_map().await?;
        join_all(map.members().into_iter().map(|number| self.open(&map, number))).await;
        self.start_resolver();
        Ok(())
    }

    /// Fails if a database has turned out to be the wrong one, but not if one is away.
    pub fn check_refusals(&self) -> Result<(), Error> {
        let map = self.known_map();
        map.members()
            .into_iter()
            .filter_map(|number| self.opened(&map, number)?.err())
            .find(Error::is_refusal)
            .map_or(Ok(()), Err)
    }

    /// Returns whether this server can use each further database that it has tried, by name.
    pub fn usable(&self) -> BTreeMap<String, bool> {
        let map = self.known_map();
        let tried = map.members().into_iter().skip(1).filter(|number| self.opened(&map, *number).is_some());
        tried.map(|number| (map.database(number).name.clone(), self.is_reachable(&map, number))).collect()
    }

    pub(super) fn further(&self, name: &str) -> Result<&FurtherDatabase, Error> {
        let found = self.0.further.iter().find(|further| further.setting.name == name);
        found.ok_or_else(|| Error::refused(format!("storage.engines.databases lacks the database {name}")))
    }

    /// Returns the result of the last attempt to open a database. Sends no statement.
    pub(super) fn opened(&self, map: &BucketMap, number: u8) -> Option<Opened> {
        match number {
            FIRST => Some(Ok(Arc::clone(&self.0.first))),
            _ => self
                .further(&map.database(number).name)
                .map_or_else(|error| Some(Err(error)), |further| further.opened(number)),
        }
    }

    /// Returns the further databases that are open.
    pub(super) fn open_further(&self) -> impl Iterator<Item = Arc<OpenDatabase>> {
        self.0.further.iter().filter_map(|further| further.opened.lock().as_ref()?.1.as_ref().ok().cloned())
    }

    /// Returns a database. Only the first call waits for one that is away.
    pub(super) async fn open(&self, map: &BucketMap, number: u8) -> Opened {
        if let Some(opened) = self.opened(map, number) {
            return opened;
        }
        let further = self.further(&map.database(number).name)?;
        let _opening = further.opening.lock().await;
        match further.opened(number) {
            Some(opened) => opened,
            None => Box::pin(self.try_open(further, map, number)).await,
        }
    }

    /// Tries again to open the databases that were away, and closes those that were removed.
    pub(super) async fn reopen(&self) {
        let map = &self.known_map();
        join_all(self.0.further.iter().map(|further| async move {
            let _opening = further.opening.lock().await;
            match map.number_of(&further.setting.name) {
                Some(number) if further.opened(number).is_some_and(|opened| opened.is_ok()) => {}
                Some(number) => drop(self.try_open(further, map, number).await),
                None => *further.opened.lock() = None,
            }
        }))
        .await;
    }

    async fn try_open(&self, further: &FurtherDatabase, map: &BucketMap, number: u8) -> Opened {
        let name = &further.setting.name;
        let checked = async {
            let store = self.connect_further(&further.setting).await?;
            if id_of(&store).await?.as_ref() != Some(&map.database(number).id) {
                let reason = "it is empty, or is not the one that was added under this name; check storage.engines.databases";
                return Err(Error::refused(reason.to_owned()));
            }
            if let Some(marks) = self.0.marks.get() {
                store.bind_further(marks(name)).await?;
            }
            Ok(Arc::new(OpenDatabase::new(number, store)))
        };
        let silent = |_| Err(Error::database("open", "the database", "no answer"));
        let opened =
            timeout(OPEN_MAX, checked).await.unwrap_or_else(silent).map_err(|error| error.in_database(name));
        match (further.opened.lock().replace((number, opened.clone())), &opened) {
            (None, Err(error)) => tracing::error!(%error, "the buckets of a database are unavailable"),
            (Some((_, Err(_))), Ok(_)) => tracing::info!(name, "the database answers again"),
            _ => {}
        }
        opened
    }

    /// Connects to a further database, and creates the tables if there are none.
    pub(super) async fn connect_further(&self, setting: &NamedDatabase) -> Result<SqlMetadataStore, Error> {
        let mut engine = Engine::new(Address::parse(&setting.url)?, self.first().is_read_only());
        (engine.knows_others, engine.metrics) = (true, self.first().engine.metrics.clone());
        engine.name = Some(setting.name.clone());
        let store = SqlMetadataStore::start(engine)?;
        store.run(Engine::open).await?;
        let settings = store.state().unsafe_settings.join(" and ");
        if self.0.is_strict && !settings.is_empty() {
            return Err(Error::refused(format!(
                "it has {settings}, so a power failure can lose acknowledged writes"
            )));
        }
        Ok(store)
    }
}
