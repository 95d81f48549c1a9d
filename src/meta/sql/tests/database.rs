//! A database for one test, on the server that `HOLDALL_TEST_POSTGRES` names.

use std::future::Future;

use crate::meta::SqlMetadataStore;

pub(crate) struct TestDatabase {
    pub(crate) url: String,
    name: String,
    runtime: tokio::runtime::Runtime,
}

impl TestDatabase {
    /// Creates a database. Panics if there is no server for tests, so a test that calls this has the attribute
    /// `#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]`. `make test` starts a server and runs these tests.
    pub(crate) fn create(name: &str) -> Self {
        let server =
            std::env::var("HOLDALL_TEST_POSTGRES").expect("setup/postgres.sh sets HOLDALL_TEST_POSTGRES");
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let name = format!("test_{name}_{}", std::process::id());
        let (head, options) = server.find('?').map_or((server.as_str(), ""), |at| server.split_at(at));
        let url = format!("{}/{name}{options}", head.rsplit_once('/').unwrap().0);
        let database = Self { url, name, runtime };
        database.admin(&format!("DROP DATABASE IF EXISTS {}", database.name));
        database.admin(&format!("CREATE DATABASE {}", database.name));
        database
    }

    pub(crate) fn connect(&self) -> SqlMetadataStore {
        SqlMetadataStore::connect(&self.url).unwrap()
    }

    pub(crate) fn run<T>(&self, task: impl Future<Output = T>) -> T {
        self.runtime.block_on(task)
    }

    pub(super) fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> tokio::task::JoinHandle<T> {
        self.runtime.spawn(task)
    }

    /// Runs SQL in this database.
    pub(crate) fn sql(&self, sql: &str) -> Vec<Vec<String>> {
        self.query(&self.url, sql)
    }

    fn admin(&self, sql: &str) {
        self.query(&std::env::var("HOLDALL_TEST_POSTGRES").unwrap(), sql);
    }

    fn query(&self, url: &str, sql: &str) -> Vec<Vec<String>> {
        self.run(async {
            let (client, connection) = tokio_postgres::connect(url, tokio_postgres::NoTls).await.unwrap();
            let driver = tokio::spawn(connection);
            let messages = client.simple_query(sql).await.unwrap();
            drop(client);
            driver.await.unwrap().unwrap();
            let rows = messages.into_iter().filter_map(|message| match message {
                tokio_postgres::SimpleQueryMessage::Row(row) => Some(row),
                _ => None,
            });
            let cells = |row: tokio_postgres::SimpleQueryRow| {
                (0..row.len()).map(|index| row.get(index).unwrap_or_default().to_owned()).collect()
            };
            rows.map(cells).collect()
        })
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.admin(&format!("DROP DATABASE {} WITH (FORCE)", self.name));
        }
    }
}
