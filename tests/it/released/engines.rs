//! Databases and a part store with the content of a fixture: `dump.sql`, maybe `second.sql` and `third.sql`, and the files in `parts`.

use std::path::Path;

use holdall::sys::entropy::Entropy as _;
use holdall::sys::entropy::SystemEntropy;

use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;

/// All are deleted when this is dropped.
pub struct Engines {
    first: RestoredDatabase,
    further: Vec<(&'static str, RestoredDatabase)>,
    store: Server,
}

struct RestoredDatabase {
    /// URL of the PostgreSQL server for tests.
    server: String,
    /// Name and URL of the database on it.
    name: String,
    url: String,
}

impl RestoredDatabase {
    fn new(dump: &Path) -> Self {
        let server =
            std::env::var("HOLDALL_TEST_POSTGRES").expect("setup/postgres.sh sets HOLDALL_TEST_POSTGRES");
        let mut random = [0; 8];
        SystemEntropy.fill(&mut random);
        let name = format!("test_released_{}", hex::encode(random));
        let (head, options) = server.split_at(server.find('?').unwrap_or(server.len()));
        let url = format!("{}/{name}{options}", head.rsplit_once('/').unwrap().0);
        execute(&server, &format!("CREATE DATABASE {name}"));
        execute(&url, &std::fs::read_to_string(dump).unwrap());
        Self { server, name, url }
    }
}

impl Engines {
    /// Restores the unpacked fixture in `directory`.
    pub fn restore(directory: &Path) -> Self {
        let dumps = ["second", "third"].map(|name| (name, directory.join(format!("{name}.sql"))));
        let further = dumps.into_iter().filter(|(_, dump)| dump.exists());
        let engines = Self {
            first: RestoredDatabase::new(&directory.join("dump.sql")),
            further: further.map(|(name, dump)| (name, RestoredDatabase::new(&dump))).collect(),
            store: Server::start(),
        };
        let client = engines.store.client_with_bucket("parts");
        for file in std::fs::read_dir(directory.join("parts")).unwrap().map(Result::unwrap) {
            let target = format!("/parts/{}", file.file_name().display());
            assert_eq!(client.put(&target, std::fs::read(file.path()).unwrap()).status, 200);
        }
        engines
    }

    /// Returns the environment variables of a server that uses them.
    pub fn settings(&self) -> [(String, String); 5] {
        let further: Vec<String> =
            self.further.iter().map(|(name, database)| format!("{name}={}", database.url)).collect();
        [
            ("HOLDALL_ENGINES_METADATA", self.first.url.clone()),
            ("HOLDALL_ENGINES_DATABASES", further.join(",")),
            ("HOLDALL_ENGINES_PARTS", format!("s3+http://parts@{}", self.store.address())),
            ("HOLDALL_ENGINES_ACCESS_KEY", ACCESS_KEY.to_owned()),
            ("HOLDALL_ENGINES_SECRET_KEY", SECRET_KEY.to_owned()),
        ]
        .map(|(name, value)| (name.to_owned(), value))
    }

    /// Runs SQL in the first database.
    pub fn execute(&self, sql: &str) {
        execute(&self.first.url, sql);
    }
}

impl Drop for RestoredDatabase {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            execute(&self.server, &format!("DROP DATABASE {} WITH (FORCE)", self.name));
        }
    }
}

fn execute(url: &str, sql: &str) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let (client, connection) = tokio_postgres::connect(url, tokio_postgres::NoTls).await.unwrap();
        tokio::spawn(connection);
        client.batch_execute(sql).await.unwrap();
    });
}
