//! Failpoints: named places in the code where tests can kill the process, return an error or add a delay.
//!
//! `failpoint!("module::step::kind")` compiles to nothing without the feature `failpoints`, which no release
//! build has. With the feature, `HOLDALL_FAILPOINTS="name=kill;other=error"` or [`set`] define the action of
//! a failpoint.

/// Runs the action of a failpoint. With `error`, it evaluates to an `io::Result<()>`.
#[cfg(feature = "failpoints")]
#[macro_export]
macro_rules! failpoint {
    ($name:literal) => {
        $crate::sys::failpoint::hit($name)
    };
    ($name:literal, error) => {
        $crate::sys::failpoint::hit_fallible($name)
    };
}

/// Does nothing. With `error`, it evaluates to `Ok(())`.
#[cfg(not(feature = "failpoints"))]
#[macro_export]
macro_rules! failpoint {
    ($name:literal) => {};
    ($name:literal, error) => {
        std::io::Result::Ok(())
    };
}

pub use failpoint;

#[cfg(feature = "failpoints")]
pub use enabled::Action;
#[cfg(feature = "failpoints")]
pub use enabled::hit;
#[cfg(feature = "failpoints")]
pub use enabled::hit_fallible;
#[cfg(feature = "failpoints")]
pub use enabled::set;

#[cfg(feature = "failpoints")]
mod enabled {
    use std::collections::HashMap;
    use std::io;
    use std::sync::LazyLock;
    use std::time::Duration;

    use parking_lot::Mutex;

    use crate::sys::timer;

    /// Action of a failpoint.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum Action {
        /// The process is aborted at once, without any cleanup.
        Kill,
        /// The step returns EIO, if it can return an error.
        Error,
        /// The step waits.
        Delay(Duration),
        /// The step waits and then returns EIO.
        LateError(Duration),
    }

    static ACTIONS: LazyLock<Mutex<HashMap<String, Action>>> =
        LazyLock::new(|| Mutex::new(from_environment()));

    fn from_environment() -> HashMap<String, Action> {
        let text = std::env::var("HOLDALL_FAILPOINTS").unwrap_or_default();
        text.split(';').filter_map(|entry| entry.split_once('=')).filter_map(parse).collect()
    }

    fn parse((name, action): (&str, &str)) -> Option<(String, Action)> {
        let action = match action.split_once(':') {
            None if action == "kill" => Action::Kill,
            None if action == "error" => Action::Error,
            Some(("delay", millis)) => Action::Delay(Duration::from_millis(millis.parse().ok()?)),
            _ => return None,
        };
        Some((name.to_owned(), action))
    }

    /// Sets the action of the failpoint `name`; `None` removes it.
    pub fn set(name: &str, action: Option<Action>) {
        match action {
            Some(action) => ACTIONS.lock().insert(name.to_owned(), action),
            None => ACTIONS.lock().remove(name),
        };
    }

    /// Runs the action of a failpoint whose step cannot return an error.
    pub fn hit(name: &str) {
        let _ = hit_fallible(name);
    }

    /// Runs the action of a failpoint.
    pub fn hit_fallible(name: &str) -> io::Result<()> {
        let action = ACTIONS.lock().get(name).copied();
        match action {
            Some(Action::Kill) => std::process::abort(),
            Some(Action::Error) => return Err(io::Error::from_raw_os_error(5)),
            Some(Action::Delay(delay)) => timer::block_for(delay),
            Some(Action::LateError(delay)) => {
                timer::block_for(delay);
                return Err(io::Error::from_raw_os_error(5));
            }
            None => {}
        }
        Ok(())
    }
}
