//! A setting that can change while the server runs.

use std::sync::Arc;

use parking_lot::RwLock;

/// Current value of a setting. All clones share it.
#[derive(Debug, Clone, Default)]
pub struct LiveSetting<T>(Arc<RwLock<T>>);

impl<T: Copy> LiveSetting<T> {
    /// Returns the current value.
    pub fn get(&self) -> T {
        *self.0.read()
    }

    /// Changes the value for all clones.
    pub fn set(&self, value: T) {
        *self.0.write() = value;
    }
}

impl<T> From<T> for LiveSetting<T> {
    fn from(value: T) -> Self {
        Self(Arc::new(RwLock::new(value)))
    }
}
