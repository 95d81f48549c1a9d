//! The table of all settings.

mod background;
mod machine;
mod service;

use super::acme::ACME;
use super::ldap::LDAP;
use super::openid::OPENID;
use super::outgoing::OUTGOING;
use super::setting::PLAIN;
use super::setting::Setting;
use super::site::SITE;
use super::temporary::TEMPORARY;
use super::webdav::WEBDAV;

const TABLES: [&[Setting]; 10] = [
    machine::MACHINE,
    service::SERVICE,
    background::BACKGROUND,
    &OUTGOING,
    &LDAP,
    &OPENID,
    &SITE,
    &ACME,
    &WEBDAV,
    &TEMPORARY,
];

const COUNT: usize = machine::MACHINE.len()
    + service::SERVICE.len()
    + background::BACKGROUND.len()
    + OUTGOING.len()
    + LDAP.len()
    + OPENID.len()
    + SITE.len()
    + ACME.len()
    + WEBDAV.len()
    + TEMPORARY.len();

/// All settings, in the order of [`Config`](super::Config).
pub const SETTINGS: &[Setting] = &{
    let mut all = [PLAIN; COUNT];
    let (mut table, mut count) = (0, 0);
    while table < TABLES.len() {
        let mut row = 0;
        while row < TABLES[table].len() {
            all[count] = TABLES[table][row];
            (row, count) = (row + 1, count + 1);
        }
        table += 1;
    }
    all
};

#[cfg(test)]
mod tests;
