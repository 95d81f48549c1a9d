//! Writes the last uses of access keys. If many keys are used, one commit has all uses of a moment.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::Weak;
use std::time::Duration;

use parking_lot::Mutex;

use crate::store::Store;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::AccessKeyUse;
use crate::sys::timer;

/// Time for which uses are collected.
const INTERVAL: Duration = Duration::from_millis(200);

/// Number of uses that get a commit of their own after a quiet interval. So a quiet server shows each use at once.
const AT_ONCE: usize = 16;

/// The uses since the last quiet interval.
#[derive(Default)]
struct PendingUses {
    count: usize,
    /// Those that wait for the next commit, by access key.
    waiting: HashMap<String, AccessKeyUse>,
}

/// The uses that are being collected. `None` after an interval in which none had to wait.
#[derive(Default, Clone)]
pub(super) struct KeyUses(Arc<Mutex<Option<PendingUses>>>);

/// Commits the uses that still wait when their task ends, as it does with its runtime.
struct UseWriter {
    uses: KeyUses,
    store: Weak<Store>,
}

impl KeyUses {
    /// Records the use of a key. It may be lost.
    pub(super) fn record(&self, store: &Arc<Store>, access_key: String, used: AccessKeyUse) {
        let mut state = self.0.lock();
        let pending = state.get_or_insert_default();
        pending.count += 1;
        if pending.count > AT_ONCE {
            pending.waiting.insert(access_key, used);
            return;
        }
        let is_first = pending.count == 1;
        drop(state);
        write(store, [(access_key, used)]);
        let writer = is_first.then(|| UseWriter { uses: self.clone(), store: Arc::downgrade(store) });
        if let (Some(writer), Ok(runtime)) = (writer, tokio::runtime::Handle::try_current()) {
            runtime.spawn(writer.run());
        }
    }
}

impl UseWriter {
    async fn run(self) {
        loop {
            timer::sleep(INTERVAL).await;
            let uses = self
                .uses
                .0
                .lock()
                .as_mut()
                .map(|pending| std::mem::take(&mut pending.waiting))
                .unwrap_or_default();
            let Some(store) = self.store.upgrade().filter(|_| !uses.is_empty()) else { return };
            write(&store, uses);
        }
    }
}

impl Drop for UseWriter {
    fn drop(&mut self) {
        let uses = self.uses.0.lock().take().map(|pending| pending.waiting).filter(|uses| !uses.is_empty());
        if let (Some(uses), Some(store)) = (uses, self.store.upgrade()) {
            write(&store, uses);
        }
    }
}

fn write(store: &Store, uses: impl IntoIterator<Item = (String, AccessKeyUse)>) {
    let mut transaction = Transaction::new();
    uses.into_iter().for_each(|(key, used)| transaction.put(identity_keys::access_key_use(&key), &used));
    store.identities().write_later(transaction);
}

#[cfg(test)]
#[path = "key_uses_tests.rs"]
mod tests;
