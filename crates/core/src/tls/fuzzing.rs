//! The entry of the fuzz target `certificates`: the checks of a database's certificate.

use std::time::Duration;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::UnixTime;

use super::chain;
use super::revocation;
use super::revocation::RevocationList;

/// The result for a certificate that can be decoded.
pub struct ChainVerdict {
    /// The bytes that its issuer has signed.
    pub signed: Vec<u8>,
    /// `true` if a connection to the host would accept it.
    pub is_trusted: bool,
}

/// Checks a sequence in DER, of a server's certificate, further certificates and revocation lists, at a time in seconds.
pub fn judge(sequence: &[u8], root: &[u8], host: &str, now: u64) -> Option<ChainVerdict> {
    let all: Vec<CertificateDer<'_>> = chain::elements(sequence)?.into_iter().map(Into::into).collect();
    let (own, others) = all.split_first()?;
    chain::ChainLink::parse(own).ok()?;
    let lists: Vec<_> = others.iter().filter_map(|der| RevocationList::parse(der.to_vec().into())).collect();
    let (trusted, now) = ([root.into()], UnixTime::since_unix_epoch(Duration::from_secs(now)));
    let is_trusted = chain::find(own, others, &trusted, now)
        .and_then(|found| chain::check_name(&found, host).and(revocation::check(&found, &lists, now)))
        .is_ok();
    Some(ChainVerdict { signed: chain::elements(own)?.first()?.to_vec(), is_trusted })
}
