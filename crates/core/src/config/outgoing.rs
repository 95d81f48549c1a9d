//! Settings of TLS on connections to other servers. They apply to the whole process and not to one server in
//! it, so they are not a part of [`Config`].

use std::path::PathBuf;

use super::Config;
use super::Loaded;
use super::Setting;
use super::given::Given;
use super::setting::PLAIN;
use super::variable;

const FILE: Setting =
    Setting { default: "none", allowed: "the path of a file", is_path: true, apply: check_path, ..PLAIN };

/// The settings, in the order of [`outgoing_paths`].
pub(super) const OUTGOING: [Setting; 3] = [
    Setting {
        key: "outgoing.ca",
        variable: "HOLDALL_OUTGOING_CA",
        meaning: "PEM file with CA certificates and self-signed certificates that connections to other servers trust, beside those of the system",
        allowed: "the path of a file, or of a directory with such files",
        ..FILE
    },
    Setting {
        key: "outgoing.certificate",
        variable: "HOLDALL_OUTGOING_CERTIFICATE",
        meaning: "PEM file with the client certificate and its chain, for other servers that ask for one",
        ..FILE
    },
    Setting {
        key: "outgoing.key",
        variable: "HOLDALL_OUTGOING_KEY",
        meaning: "PEM file with the private key of the client certificate",
        default: "the file of the certificate",
        ..FILE
    },
];

pub(super) fn check_path(_: &mut Config, given: &Given) -> Option<()> {
    given.text().filter(|path| !path.is_empty()).map(drop)
}

/// Returns the files with CAs, certificate and key: from loaded settings, or else from the environment.
pub(crate) fn outgoing_paths(loaded: Option<&Loaded>) -> [Option<PathBuf>; 3] {
    OUTGOING.map(|setting| match loaded {
        Some(loaded) => loaded.text(setting.key).map(PathBuf::from),
        None => {
            let text = std::env::var_os(setting.variable)?;
            variable::read(&setting, &text.to_string_lossy(), &mut Vec::new())?.text().map(PathBuf::from)
        }
    })
}
