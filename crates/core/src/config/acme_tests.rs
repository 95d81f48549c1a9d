#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::config::SETTINGS;
use crate::sys::machine::Machine;

const SITE: (&str, &str) = ("listen.public_url", "https://files.test");
const PROXY: (&str, &str) = ("listen.trusted_proxies", "127.0.0.1");
const AUTHORITY: (&str, &str) = ("acme.directory", "https://ca.test/dir");

fn config(settings: &[(&str, &str)]) -> Option<Config> {
    let mut config = Config::defaults(&Machine::observe());
    for (key, text) in settings {
        let setting = SETTINGS.iter().find(|setting| setting.key == *key).unwrap();
        (setting.apply)(&mut config, &Given::new(text.split(',').map(str::to_owned).collect()))?;
    }
    Some(config)
}

#[test]
fn only_a_site_without_another_certificate_asks_an_authority() {
    let acme = |settings: &[_]| config(settings).unwrap().acme();
    assert_eq!(acme(&[SITE]).unwrap().directory, LETS_ENCRYPT);
    assert_eq!(acme(&[SITE, PROXY, AUTHORITY]).unwrap().directory, AUTHORITY.1);
    assert_eq!(
        acme(&[SITE, ("acme.names", "A.test,files.test,a.test")]).unwrap().names,
        ["files.test", "a.test"]
    );
    for other in [PROXY, ("tls.certificate", "own.pem"), (SITE.0, "http://files.test")] {
        assert_eq!(acme(&[SITE, other]), None, "{other:?}");
    }
}

#[test]
fn settings_that_cannot_give_a_certificate_are_refused() {
    let problem = |settings: &[_]| config(settings).unwrap().acme_problem();
    assert_eq!(
        (problem(&[]), problem(&[SITE]), problem(&[(SITE.0, "https://nas"), AUTHORITY])),
        (None, None, None)
    );
    assert!(problem(&[AUTHORITY]).unwrap().contains("listen.public_url"));
    for url in ["https://nas", "https://127.0.0.1", "https://[::1]"] {
        assert!(problem(&[(SITE.0, url)]).unwrap().contains("tls.certificate"), "{url}");
    }
    for wrong in
        [("acme.names", "*.test"), ("acme.names", "a,b,c,d,e,f,g,h,i"), (AUTHORITY.0, "http://ca.test")]
    {
        assert!(config(&[wrong]).is_none(), "{wrong:?}");
    }
}

#[test]
fn the_admin_listener_offers_the_certificate_of_an_authority() {
    let offers = |settings: &[_]| config(settings).unwrap().offers_admin_tls();
    let (file, plain) = (("tls.certificate", "own.pem"), ("tls.admin", "false"));
    assert_eq!([offers(&[SITE, plain]), offers(&[file])], [true, true]);
    assert_eq!([offers(&[SITE, PROXY]), offers(&[file, plain])], [false, false]);
}
