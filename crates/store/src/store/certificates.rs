//! Certificates and orders of ACME. Their rows contain private keys, so they are sealed with the master key.

use serde::Deserialize;
use serde::Serialize;
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use crate::base::Sha256Digest;
use crate::base::Timestamp;
use crate::meta::RowKey;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records::Cursor;
use crate::store::Error;
use crate::store::Store;

const PURPOSE: &str = "acme";

/// A certificate of one host name.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredCertificate {
    /// URL of the directory of its authority.
    pub directory: String,
    /// Later than that of the certificate that it replaces, whatever the clock says.
    pub obtained: Timestamp,
    /// The key of the deployment at the time of the order. After its rotation, the certificate is served only until it is replaced.
    pub deployment_key: Option<u64>,
    /// Private key and chain.
    pub pem: Zeroizing<String>,
}

impl StoredCertificate {
    /// Returns the earliest value of `obtained` that takes precedence over this certificate.
    pub const fn superseded_at(&self) -> Timestamp {
        self.obtained.plus(std::time::Duration::from_millis(1))
    }
}

/// The orders of this site for one host name.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct OrderHistory {
    /// URL of the directory of the authority that got the last order.
    pub directory: String,
    /// In PKCS #8.
    pub account_key: Zeroizing<Vec<u8>>,
    /// The key of the deployment when the account key was generated.
    pub deployment_key: Option<u64>,
    /// Beginning of the last order.
    pub ordered: Option<Timestamp>,
    /// Number of orders since the last success.
    pub failures: u32,
    pub last_error: String,
    /// The digest with which all servers answer the authority now.
    pub challenge: Option<Sha256Digest>,
    /// Result of the last order that succeeded.
    pub certificate: Option<StoredCertificate>,
}

/// The rows of one host name.
#[derive(Clone, Copy)]
pub struct CertificateRows<'a> {
    pub store: &'a Store,
    pub name: &'a str,
}

impl CertificateRows<'_> {
    /// Identifies the key that seals these rows now.
    pub fn deployment_key(self) -> Option<u64> {
        self.store.recovery_keys().ok()?.ids.last().copied()
    }

    /// Returns the certificate that travels to backups and to the standby.
    pub async fn published(self) -> Result<Option<StoredCertificate>, Error> {
        self.read(SystemRow::Certificate.key(self.name)).await
    }

    /// Gives a certificate to backups and to the standby. Only a primary can do this.
    pub async fn publish(self, certificate: &StoredCertificate) -> Result<(), Error> {
        self.write(SystemRow::Certificate.key(self.name), certificate).await
    }

    pub async fn orders(self) -> Result<OrderHistory, Error> {
        Ok(self.read(SystemRow::CertificateOrder.key(self.name)).await?.unwrap_or_default())
    }

    pub async fn set_orders(self, orders: &OrderHistory) -> Result<(), Error> {
        self.write(SystemRow::CertificateOrder.key(self.name), orders).await
    }

    /// A row of another master key counts as missing: a new standby gets the key of its primary, and orders again.
    async fn read<T: DeserializeOwned>(self, row: RowKey) -> Result<Option<T>, Error> {
        let Some(sealed) = self.store.metadata.get::<Cursor>(&row).await? else { return Ok(None) };
        let opened = self.store.recovery_keys()?.sealing.open(&sealed.record.position, PURPOSE);
        Ok(opened.ok().and_then(|json| serde_json::from_slice(&json).ok()))
    }

    async fn write(self, row: RowKey, value: &impl Serialize) -> Result<(), Error> {
        let json = serde_json::to_vec(value)
            .map_err(|error| Error::internal("store a certificate", error.to_string()))?;
        let position = self.store.recovery_keys()?.sealing.seal(
            &Zeroizing::new(json),
            PURPOSE,
            self.store.entropy.as_ref(),
        );
        let mut transaction = Transaction::new();
        transaction.put(row, &Cursor { position });
        match self.store.try_commit(transaction).await? {
            true => Ok(()),
            false => Err(Error::unavailable("the certificate was not stored because of a conflict")),
        }
    }
}
