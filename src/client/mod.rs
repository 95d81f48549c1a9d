//! Outgoing connections: one HTTP layer, and the clients on it.
