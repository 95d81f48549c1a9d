#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests")]

use std::time::Duration;

use super::*;
use crate::server::doctor::Urgency;
use holdall_core::sys::clock::Clock as _;
use holdall_core::sys::clock::SystemClock;

#[test]
fn files_that_cannot_be_used_and_old_certificates_are_found() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("both.pem");
    let mut settings = Tls::default();
    assert!(examine(&settings, SystemClock.now()).is_empty());
    settings.certificates = vec![path.clone()];
    assert_eq!(examine(&settings, SystemClock.now())[0].urgency, Urgency::Error);

    let mut parameters = rcgen::CertificateParams::new(["localhost".to_owned()]).unwrap();
    let day = |days| time::OffsetDateTime::now_utc() + time::Duration::days(days);
    (parameters.not_before, parameters.not_after) = (day(-60), day(30));
    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = parameters.self_signed(&key).unwrap();
    std::fs::write(&path, certificate.pem() + &key.serialize_pem()).unwrap();
    let after = |days: u64| SystemClock.now().plus(Duration::from_secs(days * 86_400));
    assert_eq!(examine(&settings, after(0)), []);
    assert_eq!(examine(&settings, after(28))[0].urgency, Urgency::Warning);
    assert_eq!(examine(&settings, after(31))[0].urgency, Urgency::Error);
}
