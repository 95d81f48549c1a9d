//! A mix of operations: 45 % get, 30 % head, 15 % put, 10 % delete. Object storage benchmarks commonly use
//! this mix.
//!
//! Each worker has its own part of the objects, so no worker reads what another has deleted.

use super::task::Step;
use super::task::Task;
use crate::cli::bench::args::Operation;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::versions::Version;

impl Task {
    /// Runs a random operation of the mix on objects.
    pub(super) async fn mixed(&mut self, connection: &mut Connection) -> Step {
        let (operation, position) = self.pick(self.objects.len());
        let result = match operation {
            Operation::Get => self.get(connection, self.objects[position], Keep::Nothing).await,
            Operation::Head => self.send(connection, "HEAD", self.objects[position]).await,
            Operation::Delete => {
                let index = self.objects.swap_remove(position);
                self.send(connection, "DELETE", index).await
            }
            _ => {
                let index = self.state.workload.objects + self.state.next();
                self.put(connection, index, index).await.inspect(|_| self.objects.push(index))
            }
        };
        Step { operation, result }
    }

    /// Runs a random operation of the mix on versions. Get, head and delete select a version, and put adds a
    /// version to an existing object.
    pub(super) async fn versioned(&mut self, connection: &mut Connection) -> Step {
        let (operation, position) = self.pick(self.versions.len());
        let result = match operation {
            Operation::Get => match self.send_for_version(connection, "GET", position).await {
                Ok(bytes) if bytes != self.versions[position].length => {
                    Err(Failure::Wrong("length of the version"))
                }
                read => read,
            },
            Operation::Head => self.send_for_version(connection, "HEAD", position).await,
            Operation::Delete => {
                let deleted = self.send_for_version(connection, "DELETE", position).await;
                self.versions.swap_remove(position);
                deleted
            }
            _ => {
                let object = self.versions.get(position).map_or(self.worker, |version| version.object);
                self.add_version(connection, object).await
            }
        };
        Step { operation, result }
    }

    /// Returns a random operation, and a random position among `count` objects or versions.
    fn pick(&mut self, count: usize) -> (Operation, usize) {
        let operation = choose(self.picker.below(100), count == 0);
        (operation, self.picker.below(count as u64) as usize)
    }

    /// Sends a request for one version. Returns the length of the reply body.
    async fn send_for_version(
        &mut self,
        connection: &mut Connection,
        method: &str,
        position: usize,
    ) -> Result<u64, Failure> {
        let Version { object, query, .. } = &self.versions[position];
        Ok(connection.send(&Call::new(method, self.path.of(*object), query)).await?.body_bytes)
    }

    /// Writes a new version of an object.
    async fn add_version(&mut self, connection: &mut Connection, object: u64) -> Result<u64, Failure> {
        let length = self.put(connection, object, self.state.workload.objects + self.state.next()).await?;
        let id = std::str::from_utf8(connection.version()).unwrap_or_default();
        if id.is_empty() {
            return Err(Failure::Wrong("no version id"));
        }
        self.versions.push(Version::new(object, id, length));
        Ok(length)
    }
}

/// Returns the operation for a random number below 100. Without objects, it is always put.
pub(super) const fn choose(percent: u64, is_empty: bool) -> Operation {
    match percent {
        _ if is_empty => Operation::Put,
        0..45 => Operation::Get,
        45..75 => Operation::Head,
        75..90 => Operation::Put,
        _ => Operation::Delete,
    }
}
