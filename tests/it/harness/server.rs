//! A complete server in this process, with its own directories.

use std::net::SocketAddr;
use std::path::PathBuf;

use holdall::config::Config;
use holdall::server;
use holdall::server::RunningServer;
use holdall::sys::machine::Machine;
use tempfile::TempDir;

use super::client::Client;

/// Access key of the root user of all test servers.
pub const ACCESS_KEY: &str = "tester";
/// Secret key of the root user of all test servers.
pub const SECRET_KEY: &str = "tester-secret-key";

/// A running server. Dropping it stops the server and deletes its data.
pub struct Server {
    running: Option<RunningServer>,
    config: Config,
    directory: TempDir,
}

impl Server {
    /// Starts a server with one volume and default settings.
    pub fn start() -> Self {
        Self::with(1, |_| {})
    }

    /// Starts a server with this number of volumes. `adjust` can change the settings.
    pub fn with(volumes: usize, adjust: impl FnOnce(&mut Config)) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let mut config = Config::defaults(&Machine::observe());
        config.listen.address = SocketAddr::from(([127, 0, 0, 1], 0));
        config.listen.admin_address = config.listen.address;
        config.console.address = None;
        config.listen.workers = 2;
        config.memory.budget_bytes = 64 << 20;
        config.storage.volumes =
            (0..volumes).map(|number| directory.path().join(number.to_string())).collect();
        config.credentials.access_key = Some(ACCESS_KEY.to_owned());
        config.credentials.secret_key = Some(SECRET_KEY.to_owned().into());
        // Many tests send requests with wrong signatures, all from one address.
        config.rate.failed_sign_ins = None;
        adjust(&mut config);
        for volume in &config.storage.volumes {
            std::fs::create_dir_all(volume).unwrap();
        }
        let mut server = Self { running: None, config, directory };
        server.resume();
        server
    }

    /// Returns a client of the root user.
    pub fn client(&self) -> Client {
        Client::new(self.address(), ACCESS_KEY, SECRET_KEY)
    }

    /// Creates a bucket and returns a client of the root user.
    pub fn client_with_bucket(&self, bucket: &str) -> Client {
        let client = self.client();
        let reply = client.put(&format!("/{bucket}"), "");
        assert_eq!(reply.status, 200, "{reply:?}");
        client
    }

    /// Returns the address of the S3 listener. It changes with every [`Self::resume`].
    pub fn address(&self) -> SocketAddr {
        self.running.as_ref().unwrap().address
    }

    /// Returns the settings.
    pub const fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the address of the admin listener.
    pub fn admin_address(&self) -> SocketAddr {
        self.running.as_ref().unwrap().admin_address
    }

    /// Returns the address of the console, if there is one.
    #[allow(dead_code, reason = "the simulator uses it")]
    pub fn console_address(&self) -> Option<SocketAddr> {
        self.running.as_ref().unwrap().console_address
    }

    /// Returns the address of the website listener, if there is one.
    pub fn websites(&self) -> Option<SocketAddr> {
        self.running.as_ref().unwrap().website_address
    }

    /// Returns the directory of a volume.
    pub fn volume(&self, number: usize) -> PathBuf {
        self.directory.path().join(number.to_string())
    }

    /// Stops the server and keeps its data.
    pub fn stop(&mut self) {
        if let Some(running) = self.running.take() {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(running.stop());
        }
    }

    /// Starts the stopped server with its existing data.
    pub fn resume(&mut self) {
        assert!(self.running.is_none(), "the server is already running");
        let (running, _) =
            server::start(&self.config).unwrap_or_else(|error| panic!("the server cannot start: {error}"));
        self.running = Some(running);
    }

    /// Stops and starts the server.
    pub fn restart(&mut self) {
        self.stop();
        self.resume();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop();
    }
}
