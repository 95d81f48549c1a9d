//! The task of a worker, and the operations that are one request for one object.

use std::rc::Rc;

use super::ObjectPath;
use super::RunState;
use super::Workload;
use super::list::List;
use super::multipart;
use crate::cli::bench::args::Operation;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Connection;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::content::Picker;
use crate::cli::bench::content::mix;
use crate::cli::bench::versions::Version;

/// Result of one operation.
pub struct Step {
    /// The operation.
    pub operation: Operation,
    /// Bytes of transferred bodies, or the reason of the failure.
    pub result: Result<u64, Failure>,
}

/// Task of one worker.
pub struct Task {
    pub(super) state: Rc<RunState>,
    pub(super) worker: u64,
    pub(super) path: ObjectPath,
    pub(super) picker: Picker,
    /// Numbers of this worker's objects in the mixed workload.
    pub(super) objects: Vec<u64>,
    /// This worker's versions in the versioned workload.
    pub(super) versions: Vec<Version>,
    list: List,
}

impl Task {
    /// Returns the task of a worker.
    pub fn new(state: &Rc<RunState>, worker: usize) -> Self {
        let (workload, worker) = (&state.workload, worker as u64);
        let path = match workload.operation {
            Operation::Put | Operation::Multipart => ObjectPath::new(&state.bucket, &state.written_prefix),
            _ => ObjectPath::new(&state.bucket, &workload.prefix()),
        };
        let objects = match workload.operation {
            Operation::Mixed => (worker..workload.objects).step_by(workload.concurrency).collect(),
            _ => Vec::new(),
        };
        let is_own = |version: &&Version| version.object % workload.concurrency as u64 == worker;
        let versions = state.versions.iter().filter(is_own).cloned().collect();
        let picker = Picker::new(state.salt ^ (worker << 48));
        Self { state: Rc::clone(state), worker, path, picker, objects, versions, list: List::new(state) }
    }

    /// Runs one operation; `None` if there are no objects left.
    pub async fn step(&mut self, connection: &mut Connection) -> Option<Step> {
        let Workload { operation, objects, .. } = self.state.workload;
        let result = match operation {
            Operation::Put => {
                let index = self.state.next();
                self.put(connection, index, index).await
            }
            Operation::Get => {
                let index = self.picker.below(objects);
                let keep = match self.state.verify {
                    true => Keep::Compare(self.state.workload.prepared_body(index)),
                    false => Keep::Nothing,
                };
                self.get(connection, index, keep).await
            }
            Operation::Head => {
                let index = self.picker.below(objects);
                self.send(connection, "HEAD", index).await
            }
            Operation::Delete => {
                let index = Some(self.state.next()).filter(|index| *index < objects)?;
                self.send(connection, "DELETE", index).await
            }
            Operation::List => self.list.step(connection, objects).await,
            Operation::Multipart => multipart::upload(&self.state, &mut self.path, connection).await,
            Operation::Mixed => return Some(self.mixed(connection).await),
            Operation::Versioned => return Some(self.versioned(connection).await),
        };
        Some(Step { operation, result })
    }

    /// Writes the body with this number of this run to the object `index`.
    pub(super) async fn put(
        &mut self,
        connection: &mut Connection,
        index: u64,
        number: u64,
    ) -> Result<u64, Failure> {
        let (body_id, length) = (mix(self.state.salt) ^ number, self.state.workload.sizes.of(number));
        let body = Body::Generated { body_id, length };
        connection.send(&Call { body, ..Call::new("PUT", self.path.of(index), "") }).await?;
        Ok(length)
    }

    /// Reads an object and checks its length.
    pub(super) async fn get(
        &mut self,
        connection: &mut Connection,
        index: u64,
        keep: Keep,
    ) -> Result<u64, Failure> {
        let length = self.state.workload.sizes.of(index);
        let reply = connection.send(&Call { keep, ..Call::new("GET", self.path.of(index), "") }).await?;
        if reply.body_bytes == length { Ok(length) } else { Err(Failure::Wrong("length of the object")) }
    }

    /// Sends a request for an object that transfers no body.
    pub(super) async fn send(
        &mut self,
        connection: &mut Connection,
        method: &str,
        index: u64,
    ) -> Result<u64, Failure> {
        connection.send(&Call::new(method, self.path.of(index), "")).await.map(|_| 0)
    }
}
