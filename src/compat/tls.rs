//! The released items of `tls`.

pub use holdall_core::tls::{
    Acceptor, CertificateExpiry, ClientFiles, Connector, Error, ListenerTls, Reload, Socket,
};
