//! Has no code. It depends on every dependency of the workspace, and the tests of every crate depend on it.
//!
//! Cargo gives a dependency the features that the selected packages need. Without this crate, `cargo test -p NAME` would compile
//! many dependencies again for each name.
