//! Settings of TLS on connections to other servers. They apply to the whole process and not to one server in it.

use std::path::PathBuf;

use super::Setting;
use super::setting::PLAIN;
use super::variable;

const FILE: Setting = Setting { default: "none", allowed: "the path of a file", is_path: true, ..PLAIN };

/// Files for the TLS of connections to other servers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OutgoingFiles {
    pub ca: Option<PathBuf>,
    pub certificate: Option<PathBuf>,
    pub key: Option<PathBuf>,
}

/// The settings, in the order of the fields of [`OutgoingFiles`].
pub(super) const OUTGOING: [Setting; 3] = [
    Setting {
        key: "outgoing.ca",
        variable: "HOLDALL_OUTGOING_CA",
        meaning: "PEM file with CA or self-signed certificates to trust on outgoing connections, in addition to the system's",
        allowed: "the path of a file, or of a directory with such files",
        apply: |config, given| given.path().map(|path| config.outgoing.ca = Some(path)),
        ..FILE
    },
    Setting {
        key: "outgoing.certificate",
        variable: "HOLDALL_OUTGOING_CERTIFICATE",
        meaning: "PEM file with the client certificate and its chain, for other servers that ask for one",
        apply: |config, given| given.path().map(|path| config.outgoing.certificate = Some(path)),
        ..FILE
    },
    Setting {
        key: "outgoing.key",
        variable: "HOLDALL_OUTGOING_KEY",
        meaning: "PEM file with the private key of the client certificate",
        default: "the file of the certificate",
        apply: |config, given| given.path().map(|path| config.outgoing.key = Some(path)),
        ..FILE
    },
];

impl OutgoingFiles {
    /// Reads the variables, for a command that loads no other settings.
    pub(crate) fn of_environment() -> Self {
        let lookup = |name: &str| std::env::var_os(name).map(|text| text.to_string_lossy().into_owned());
        let [ca, certificate, key] = OUTGOING.map(|setting| {
            let (name, text) = variable::setting_variable(setting.key, lookup)?;
            variable::read(&setting, &name, &text, &mut Vec::new())?.text().map(PathBuf::from)
        });
        Self { ca, certificate, key }
    }
}
