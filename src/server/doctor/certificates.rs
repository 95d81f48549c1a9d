//! Certificate files, while no server runs that looks at them itself.

use super::Diagnosis;
use holdall_core::base::Timestamp;
use holdall_core::config::Tls;
use holdall_core::tls::ListenerTls;

pub(super) fn examine(settings: &Tls, now: Timestamp) -> Vec<Diagnosis> {
    let loaded = match ListenerTls::load(settings) {
        Ok(Some(loaded)) => loaded,
        Ok(None) => return Vec::new(),
        Err(error) => {
            let change = "correct the file, or the settings tls.certificate and tls.key (docs/guides/tls.md)";
            return vec![Diagnosis::error("certificates", error.to_string(), change)];
        }
    };
    let due = loaded.expiries().into_iter().filter(|expiry| expiry.renewal_due <= now);
    let diagnoses = due.map(|expiry| {
        let path = expiry.path.display();
        let (tense, diagnose): (_, fn(_, String, _) -> _) = match expiry.valid_until <= now {
            true => ("has expired, so clients refuse it", Diagnosis::error),
            false => ("expires soon", Diagnosis::warning),
        };
        diagnose(
            "certificates",
            format!("the certificate in {path} {tense}"),
            "renew it (docs/guides/tls.md)",
        )
    });
    diagnoses.collect()
}

#[cfg(test)]
#[path = "certificates_tests.rs"]
mod tests;
