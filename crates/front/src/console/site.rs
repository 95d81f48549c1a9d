//! The console as a public site: its name, its logo, and the mail that it sends.

use std::time::Duration;

use actix_web::HttpResponse;
use actix_web::http::header;
use bytes::Bytes;

use super::calls::Call;
use crate::config::site::MailSettings;
use crate::config::site::SiteSettings;
use crate::iam::people::email::MailedToken;
use crate::s3::error::Error;
use crate::s3::error_code::ErrorCode;
use crate::store::mail::NewMail;
use crate::store::records::UserProfile;
use crate::sys::disk::read_short_file;

/// Largest logo in bytes. It is part of the first page.
const LOGO_BYTES_MAX: u64 = 64 << 10;

/// The settings of the site with its logo.
#[derive(Default)]
pub struct PublicSite {
    pub(super) settings: SiteSettings,
    /// Content type and content.
    pub(super) logo: Option<(&'static str, Bytes)>,
    /// The setting `webdav.url` and the port of WebDAV, if it has a listener.
    pub webdav: Option<(Option<String>, u16)>,
}

/// Purpose of a mail.
#[derive(Clone, Copy)]
pub(super) enum MailKind {
    Confirmation,
    Reset,
    Approval,
    /// The warning to an address that its user replaces or removes.
    AddressChange,
}

impl PublicSite {
    /// Reads the logo. The error names the setting and the file.
    pub fn load(settings: SiteSettings) -> Result<Self, String> {
        let Some(path) = &settings.logo else { return Ok(Self { settings, logo: None, webdav: None }) };
        let failed =
            |cause: &dyn std::fmt::Display| format!("console.logo: cannot use {}: {cause}", path.display());
        let content = read_short_file(path, LOGO_BYTES_MAX).map_err(|error| failed(&error))?;
        let content_type = match content.as_slice() {
            [0x89, b'P', b'N', b'G', ..] => "image/png",
            [0xff, 0xd8, ..] => "image/jpeg",
            other if other.get(8..12) == Some(b"WEBP") => "image/webp",
            other if memchr::memmem::find(other, b"<svg").is_some() => "image/svg+xml",
            _ => return Err(failed(&"it is no PNG, JPEG, WebP or SVG file")),
        };
        Ok(Self { settings, logo: Some((content_type, content.to_vec().into())), webdav: None })
    }

    /// Returns the logo.
    pub(super) fn logo(&self) -> HttpResponse {
        let Some((content_type, content)) = &self.logo else { return HttpResponse::NotFound().finish() };
        let mut response = HttpResponse::Ok()
            .insert_header((header::CONTENT_TYPE, *content_type))
            .insert_header((header::CACHE_CONTROL, "max-age=3600"))
            .body(content.clone());
        super::confine(&mut response);
        response
    }

    /// Returns the settings for mail, or the error for a call that needs them.
    pub(super) fn mail(&self) -> Result<&MailSettings, Error> {
        let missing =
            || Error::with(ErrorCode::NotImplemented, "This server sends no mail. Ask an administrator.");
        self.settings.mail.as_ref().ok_or_else(missing)
    }
}

impl MailKind {
    /// Returns the time for which the mail is of use. A link ends after it.
    const fn lifetime(self) -> Duration {
        let hours = match self {
            Self::Reset => 1,
            Self::Confirmation => 24,
            Self::Approval | Self::AddressChange => 72,
        };
        Duration::from_secs(hours * 3600)
    }
}

impl Call<'_> {
    /// Adds a mail to the queue.
    pub(super) async fn send_mail(&self, kind: MailKind, token: &MailedToken) -> Result<(), Error> {
        let mail = compose(kind, (&self.site.settings.name, &self.site.mail()?.console_url), token);
        Ok(self.service.mail_queue().add(&mail).await?)
    }

    /// Tells a user something at the confirmed address, if the user has one and the server sends mail.
    pub(super) async fn notify(&self, kind: MailKind, user: &str, profile: UserProfile) -> Result<(), Error> {
        let Some(to) = profile.email.filter(|_| self.site.settings.mail.is_some()) else { return Ok(()) };
        let token =
            MailedToken { to, user: user.to_owned(), language: profile.language, token: String::new() };
        self.send_mail(kind, &token).await
    }
}

/// Writes a mail. It has no free text of a user, so nobody can use the server to send messages to strangers.
fn compose(kind: MailKind, (site, url): (&str, &str), mailed: &MailedToken) -> NewMail {
    let MailedToken { to, user, language, token } = mailed;
    let (subject, text) = match (kind, language.as_str()) {
        (MailKind::Confirmation, "zh") => (
            "请确认您的邮箱地址",
            format!(
                "请在 24 小时内打开以下链接，为 {site} 的用户 {user} 确认此邮箱地址：\n\n{url}#/confirm/{token}\n\n如果这不是您本人的操作，请忽略此邮件。\n"
            ),
        ),
        (MailKind::Confirmation, _) => (
            "Confirm your e-mail address",
            format!(
                "Open this link within 24 hours to confirm this address for the user {user} of {site}:\n\n{url}#/confirm/{token}\n\nIf you did not ask for this, ignore this mail.\n"
            ),
        ),
        (MailKind::Reset, "zh") => (
            "重置密码",
            format!(
                "请在 1 小时内打开以下链接，为 {site} 的用户 {user} 设置新密码：\n\n{url}#/reset/{token}\n\n设置新密码后，您的登录会话以及用旧密码创建的链接和访问密钥都会失效。\n\n如果这不是您本人的操作，请忽略此邮件，您的密码不会改变。\n"
            ),
        ),
        (MailKind::Reset, _) => (
            "Choose a new password",
            format!(
                "Open this link within one hour to choose a new password for the user {user} of {site}:\n\n{url}#/reset/{token}\n\nA new password signs you out everywhere, and disables the links and access keys that you created with the old one.\n\nIf you did not ask for this, ignore this mail. Your password stays as it is.\n"
            ),
        ),
        (MailKind::AddressChange, "zh") => (
            "您的邮箱地址正在被更改",
            format!(
                "有人要求更换或删除 {site} 的用户 {user} 的此邮箱地址。\n\n如果这不是您本人的操作，请立即修改密码并检查邮箱地址，或联系管理员：\n\n{url}\n"
            ),
        ),
        (MailKind::AddressChange, _) => (
            "Your e-mail address is being changed",
            format!(
                "Someone has asked to replace or remove this address of the user {user} of {site}.\n\nIf it was not you, change your password and check your address, or ask an administrator:\n\n{url}\n"
            ),
        ),
        (MailKind::Approval, "zh") => {
            ("您的账号已通过审核", format!("用户 {user} 现在可以登录 {site} 了：\n\n{url}\n"))
        }
        (MailKind::Approval, _) => (
            "You can sign in now",
            format!("An administrator of {site} has approved the user {user}:\n\n{url}\n"),
        ),
    };
    NewMail { to: to.clone(), subject: subject.to_owned(), text, lifetime: kind.lifetime(), coalescing: None }
}
