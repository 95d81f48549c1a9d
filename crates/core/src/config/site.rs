//! Settings of the console as a public site: its name, logo and address, and its mail server.

use std::fmt;
use std::path::PathBuf;

use zeroize::Zeroizing;

use super::given::Given;
use super::public_url::PublicUrl;
use super::setting::PLAIN;
use super::setting::Setting;

pub(super) const SITE: [Setting; 10] = [
    Setting {
        key: "listen.public_url",
        variable: "HOLDALL_PUBLIC_URL",
        flag: Some("--public-url"),
        meaning: "Public address of the service: under its host name, the S3 listener also serves the console, share links and WebDAV",
        default: "none",
        allowed: "a URL without a path, such as https://files.example.com",
        apply: |config, given| PublicUrl::parse(given).map(|url| config.site.public_url = Some(url)),
        ..PLAIN
    },
    Setting {
        key: "console.name",
        variable: "HOLDALL_SITE_NAME",
        meaning: "Name of the service in the console and in mail",
        default: "Holdall",
        allowed: "a text of up to 64 characters",
        apply: |config, given| name(given).map(|name| config.site.name = Some(name)),
        ..PLAIN
    },
    Setting {
        key: "console.logo",
        variable: "HOLDALL_SITE_LOGO",
        meaning: "Logo of the service in the console",
        default: "none",
        allowed: "the path of a PNG, JPEG, WebP or SVG file of up to 64 KiB",
        is_path: true,
        apply: |config, given| given.text().map(|path| config.site.logo = Some(path.into())),
        ..PLAIN
    },
    Setting {
        key: "console.approval",
        variable: "HOLDALL_REGISTRATION_APPROVAL",
        meaning: "Require an administrator's approval for users who register without an invitation",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|is_on| config.site.needs_approval = is_on),
        ..PLAIN
    },
    Setting {
        key: "console.external_homes",
        variable: "HOLDALL_CONSOLE_EXTERNAL_HOMES",
        meaning: "Give LDAP and OpenID users a home with console.home_quota when they sign in to the console",
        default: "false",
        allowed: "true or false",
        apply: |config, given| given.truth().map(|is_on| config.site.external_homes = is_on),
        ..PLAIN
    },
    Setting {
        key: "console.url",
        variable: "HOLDALL_CONSOLE_URL",
        meaning: "Public address of the console, for links in mail and the sign-in of sync clients",
        default: "none",
        allowed: "a URL, such as https://files.example.com/",
        apply: |config, given| url(given).map(|url| config.site.url = Some(url)),
        ..PLAIN
    },
    Setting {
        key: "mail.server",
        variable: "HOLDALL_MAIL_SERVER",
        meaning: "SMTP server for address confirmations and password resets; requires mail.from and console.url",
        default: "none",
        allowed: "smtp://HOST:PORT with STARTTLS, smtps://HOST:PORT with TLS, or smtp+plain://HOST:PORT without encryption",
        apply: |config, given| server(given).map(|server| config.site.mail_server = Some(server)),
        ..PLAIN
    },
    Setting {
        key: "mail.from",
        variable: "HOLDALL_MAIL_FROM",
        meaning: "Sender address of mail",
        default: "none",
        allowed: "an e-mail address, such as files@example.com",
        apply: |config, given| {
            given
                .text()
                .filter(|text| is_mail_address(text))
                .map(|from| config.site.mail_from = Some(from.to_owned()))
        },
        ..PLAIN
    },
    Setting {
        key: "mail.user",
        variable: "HOLDALL_MAIL_USER",
        meaning: "User name for the SMTP server",
        default: "none",
        allowed: "a name",
        apply: |config, given| given.visible().map(|user| config.site.mail_user = Some(user.to_owned())),
        ..PLAIN
    },
    Setting {
        key: "mail.password",
        variable: "HOLDALL_MAIL_PASSWORD",
        meaning: "Password of mail.user",
        default: "none",
        allowed: "a text",
        is_secret: true,
        apply: |config, given| {
            given.text().map(|text| config.site.mail_password = Some(text.to_owned().into()))
        },
        ..PLAIN
    },
];

/// Settings of the site.
#[derive(Clone)]
pub struct SiteSettings {
    pub name: String,
    pub logo: Option<PathBuf>,
    pub needs_approval: bool,
    /// `true` if people of a directory or provider get a home when they sign in.
    pub external_homes: bool,
    pub mail: Option<MailSettings>,
}

/// Settings for mail.
#[derive(Clone)]
pub struct MailSettings {
    pub security: MailSecurity,
    pub host: String,
    pub port: u16,
    pub from: String,
    /// User and password.
    pub login: Option<(String, Zeroizing<String>)>,
    /// Address of the console, with a slash at its end. Links never take it from a request, because a client chooses `Host`.
    pub console_url: String,
}

/// Encryption of the connection to the mail server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailSecurity {
    StartTls,
    Tls,
    Plain,
}

impl Default for SiteSettings {
    fn default() -> Self {
        Self {
            name: "Holdall".to_owned(),
            logo: None,
            needs_approval: false,
            external_homes: false,
            mail: None,
        }
    }
}

/// The settings of the site as the sources have them. They can contradict each other.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct GivenSite {
    name: Option<String>,
    logo: Option<PathBuf>,
    needs_approval: bool,
    pub external_homes: bool,
    url: Option<String>,
    pub public_url: Option<PublicUrl>,
    mail_server: Option<(MailSecurity, String, u16)>,
    mail_from: Option<String>,
    mail_user: Option<String>,
    mail_password: Option<Zeroizing<String>>,
}

/// Shows nothing, because the settings contain a password.
impl fmt::Debug for GivenSite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("GivenSite")
    }
}

impl GivenSite {
    /// Returns the address at which people reach the console, with a slash at its end.
    pub fn console_url(&self) -> Option<String> {
        self.url.clone().or_else(|| Some(self.public_url.as_ref()?.text.clone()))
    }

    /// Returns the defaults with the public URL. Browsers have sessions in its origin, so objects must never run there.
    pub fn only_public_url(&self) -> Self {
        Self { public_url: self.public_url.clone(), ..Self::default() }
    }

    /// Returns the settings of the site, or the message for a contradiction.
    pub fn checked(&self) -> Result<SiteSettings, &'static str> {
        let Self {
            name,
            logo,
            needs_approval,
            external_homes,
            mail_server,
            mail_from,
            mail_user,
            mail_password,
            ..
        } = self.clone();
        let login = match (mail_user, mail_password) {
            (Some(user), Some(password)) => Some((user, password)),
            (None, None) => None,
            _ => return Err("mail.user and mail.password need each other"),
        };
        let mail = match (mail_server, mail_from) {
            (None, None) if login.is_none() => None,
            (Some((security, host, port)), Some(from)) => {
                let console_url =
                    self.console_url().ok_or("mail.server needs console.url, for the links in mail")?;
                Some(MailSettings { security, host, port, from, login, console_url })
            }
            _ => return Err("mail needs both mail.server and mail.from"),
        };
        Ok(SiteSettings {
            name: name.unwrap_or(SiteSettings::default().name),
            logo,
            needs_approval,
            external_homes,
            mail,
        })
    }
}

fn name(given: &Given) -> Option<String> {
    let is_valid = |name: &&str| (1..=64).contains(&name.chars().count()) && !name.contains(char::is_control);
    given.text().map(str::trim).filter(is_valid).map(str::to_owned)
}

pub(super) fn url(given: &Given) -> Option<String> {
    let url = given.text()?.trim().trim_end_matches('/');
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    rest.bytes().all(|byte| byte.is_ascii_graphic() && !b"?#@".contains(&byte)).then(|| format!("{url}/"))
}

fn server(given: &Given) -> Option<(MailSecurity, String, u16)> {
    let (scheme, address) = given.text()?.trim().trim_end_matches('/').split_once("://")?;
    let (security, default_port) = match scheme {
        "smtp" => (MailSecurity::StartTls, 587),
        "smtps" => (MailSecurity::Tls, 465),
        "smtp+plain" => (MailSecurity::Plain, 25),
        _ => return None,
    };
    let (host, port) = match address.rsplit_once(':').filter(|_| !address.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok()?),
        None => (address, default_port),
    };
    let host = host.trim_matches(['[', ']']);
    let is_host =
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte));
    is_host.then(|| (security, host.to_owned(), port))
}

/// Returns whether a text is an e-mail address in ASCII that needs no quoting in SMTP or in a header.
pub fn is_mail_address(text: &str) -> bool {
    let has_only = |part: &str, others: &[u8]| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || others.contains(&byte);
        part.split('.').all(|word| !word.is_empty() && word.bytes().all(is_allowed))
    };
    let Some((local, domain)) = text.split_once('@') else { return false };
    text.len() <= 254 && has_only(local, b"#$&'*+-/=?^_`{|}~") && has_only(domain, b"-")
}

#[cfg(test)]
#[path = "site_tests.rs"]
mod tests;
