//! Reasons why a connection to one host fails.

use std::error::Error as _;
use std::io;
use std::time::Duration;

use tokio_postgres::error::SqlState;

use crate::tls::DatabaseTls;

/// A connection to one host has failed.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{host}: {failure}")]
pub(in crate::meta::sql) struct ConnectError {
    host: String,
    failure: ConnectFailure,
}

impl ConnectError {
    pub(super) const fn new(host: String, failure: ConnectFailure) -> Self {
        Self { host, failure }
    }

    /// Returns whether another attempt would fail too, because a password, a name or a certificate is wrong.
    pub(in crate::meta::sql) fn is_final(&self) -> bool {
        self.failure.is_final()
    }
}

/// Reason of a failure.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum ConnectFailure {
    /// The host cannot be reached, or the connection broke.
    #[error("{0}")]
    Network(String),
    #[error("no answer within {} s (connect_timeout)", .0.as_secs())]
    Silence(Duration),
    #[error("the database does not offer TLS, which sslmode requires")]
    NoTls,
    /// A file for TLS cannot be used, or one side has refused the other.
    #[error("{0}")]
    Tls(String),
    /// The database asks for a login that this client cannot or may not give.
    #[error("{0}")]
    Login(String),
    /// The database has sent an error.
    #[error("{message} (SQLSTATE {})", code.code())]
    Refused { message: String, code: SqlState },
    /// The attempts with and without TLS have failed for different reasons.
    #[error("with TLS, {}; without TLS, {}", .0[0], .0[1])]
    Both(Box<[Self; 2]>),
}

impl ConnectFailure {
    /// Combines the failures of two attempts.
    pub(super) fn of_both(with_tls: Self, without: Self) -> Self {
        if with_tls == without { without } else { Self::Both(Box::new([with_tls, without])) }
    }

    /// Returns whether an attempt with TLS can succeed after one without, or the other way round.
    pub(super) fn may_depend_on_tls(&self) -> bool {
        let independent =
            [SqlState::CANNOT_CONNECT_NOW, SqlState::INVALID_CATALOG_NAME, SqlState::TOO_MANY_CONNECTIONS];
        match self {
            Self::Refused { code, .. } => !independent.contains(code),
            other => matches!(other, Self::Tls(_)),
        }
    }

    fn is_final(&self) -> bool {
        match self {
            Self::Network(_) | Self::Silence(_) => false,
            Self::NoTls | Self::Tls(_) | Self::Login(_) => true,
            // Authorization, the name of the database, and mistakes in `options`.
            Self::Refused { code, .. } => {
                ["28", "3D", "22", "42"].iter().any(|class| code.code().starts_with(class))
            }
            Self::Both(both) => both.iter().all(Self::is_final),
        }
    }

    fn of_io(error: &io::Error) -> Self {
        let own = error.get_ref().and_then(|inner| inner.downcast_ref::<Self>()).cloned();
        own.or_else(|| DatabaseTls::explain(error).map(Self::Tls))
            .unwrap_or_else(|| Self::Network(error.to_string()))
    }
}

impl From<io::Error> for ConnectFailure {
    fn from(error: io::Error) -> Self {
        Self::of_io(&error)
    }
}

impl From<tokio_postgres::Error> for ConnectFailure {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(refusal) = error.as_db_error() {
            return Self::Refused { message: refusal.message().to_owned(), code: refusal.code().clone() };
        }
        let Some(cause) = error.source() else { return Self::Network(error.to_string()) };
        match cause.downcast_ref::<io::Error>() {
            Some(cause) => Self::of_io(cause),
            None if cause.to_string().contains("channel binding") => {
                Self::Login("channel_binding=require needs TLS and a login with scram-sha-256".to_owned())
            }
            None => Self::Login(format!("{error}: {cause}")),
        }
    }
}
