//! The engines of a site in shared mode: a database on a real PostgreSQL that follows the test clock, and a part store.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering;

use holdall_core::config::Config;
use serde_json::Value;
use serde_json::json;

use crate::cable::Cable;
use crate::harness::server::ACCESS_KEY;
use crate::harness::server::SECRET_KEY;
use crate::harness::server::Server;
use crate::time::Time;

pub struct Database {
    name: String,
    url: String,
    _cable: Cable,
    pub part_store: Server,
}

fn server_url() -> String {
    std::env::var("HOLDALL_TEST_POSTGRES").expect("setup/postgres.sh sets HOLDALL_TEST_POSTGRES")
}

/// Runs statements one by one.
fn execute(url: &str, statements: &[&str]) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let (client, connection) = tokio_postgres::connect(url, tokio_postgres::NoTls).await.unwrap();
        tokio::spawn(connection);
        for statement in statements {
            client.batch_execute(statement).await.unwrap();
        }
    });
}

impl Database {
    pub fn create(time: &Time) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let (server, name) = (
            server_url(),
            format!("simulated_{}_{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed)),
        );
        let (user, address) = server.rsplit_once('/').unwrap().0.rsplit_once('@').unwrap();
        let path = format!("ALTER DATABASE {name} SET search_path = public, clock, pg_catalog");
        execute(&server, &[&format!("CREATE DATABASE {name}"), &path]);
        // The database numbers commits by its clock, and leases and delays count in these numbers.
        let clock = format!(
            "CREATE FUNCTION clock.transaction_timestamp() RETURNS timestamptz STABLE LANGUAGE sql \
             RETURN pg_catalog.transaction_timestamp() + pg_read_file('{}')::interval",
            time.offset_file().display()
        );
        execute(&format!("{user}@{address}/{name}"), &["CREATE SCHEMA clock", &clock]);
        let (cable, part_store) = (Cable::awaiting_replies(address.parse().unwrap()), Server::start());
        part_store.client_with_bucket("parts");
        Self { url: format!("{user}@{}/{name}", cable.address), name, _cable: cable, part_store }
    }

    fn parts_url(&self) -> String {
        format!("s3+http://parts@{}/", self.part_store.address())
    }

    /// Returns the document of a migration to these engines.
    pub fn document(&self) -> Value {
        json!({ "metadata": self.url, "parts": self.parts_url(), "access_key": ACCESS_KEY, "secret_key": SECRET_KEY })
    }

    /// Makes a server use these engines in place of volumes.
    pub fn configure(&self, config: &mut Config) {
        (config.storage.volumes, config.storage.replicas) = (Vec::new(), None);
        let engines = &mut config.storage.engines;
        (engines.metadata, engines.parts) = (Some(self.url.clone().into()), Some(self.parts_url()));
        (engines.access_key, engines.secret_key) =
            (Some(ACCESS_KEY.to_owned()), Some(SECRET_KEY.to_owned().into()));
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        execute(&server_url(), &[&format!("DROP DATABASE {} WITH (FORCE)", self.name)]);
    }
}
