//! Sends mail to an SMTP server. Each mail has a connection of its own.

use std::time::Duration;

use mail_send::Credentials;
use mail_send::SmtpClient;
use mail_send::mail_builder::MessageBuilder;
use mail_send::smtp::AssertReply as _;
use tokio::net::TcpStream;

use crate::config::site::MailSecurity;
use crate::config::site::MailSettings;
use crate::sys::timer;
use crate::tls::Connector;
use crate::tls::Socket;

/// Time for one mail.
const TIME_MAX: Duration = Duration::from_secs(20);

/// A mail in plain text.
pub struct OutgoingMail {
    /// Name of the sender.
    pub sender: String,
    pub to: String,
    pub subject: String,
    pub text: String,
}

/// A mail that the server has not accepted.
#[derive(Debug, thiserror::Error)]
#[error("cannot send mail through {server}: {cause}")]
pub struct MailError {
    server: String,
    cause: mail_send::Error,
}

/// Sends a mail.
pub async fn send(settings: &MailSettings, mail: &OutgoingMail) -> Result<(), MailError> {
    let sent = timer::timeout(TIME_MAX, Box::pin(converse(settings, mail))).await;
    let server = format!("{}:{}", settings.host, settings.port);
    sent.unwrap_or(Err(mail_send::Error::Timeout)).map_err(|cause| MailError { server, cause })
}

async fn converse(settings: &MailSettings, mail: &OutgoingMail) -> mail_send::Result<()> {
    let domain = settings.from.rsplit('@').next().unwrap_or_default();
    let mut client = connect(settings, domain).await?;
    let capabilities = client.ehlo(domain).await?;
    if let Some((user, password)) = &settings.login {
        client.authenticate(Credentials::new(user.as_str(), password.as_str()), &capabilities).await?;
    }
    let message = MessageBuilder::new()
        .from((mail.sender.as_str(), settings.from.as_str()))
        .to(mail.to.as_str())
        .subject(mail.subject.as_str())
        .text_body(mail.text.as_str());
    client.send(message).await?;
    // The server has accepted the mail.
    let _ = client.quit().await;
    Ok(())
}

/// Connects, and reads the greeting. A server without STARTTLS is an error, so nobody on the way can turn encryption off.
async fn connect(settings: &MailSettings, domain: &str) -> mail_send::Result<SmtpClient<Socket>> {
    let mut stream = TcpStream::connect((settings.host.as_str(), settings.port)).await?;
    if settings.security == MailSecurity::StartTls {
        let mut plain = SmtpClient { stream, timeout: TIME_MAX };
        plain.read().await?.assert_positive_completion()?;
        plain.ehlo(domain).await?;
        let reply = plain.cmd("STARTTLS\r\n").await?;
        reply.assert_positive_completion().map_err(|_| mail_send::Error::MissingStartTls)?;
        stream = plain.stream;
    }
    let stream = match settings.security {
        MailSecurity::Plain => Socket::Plain(stream),
        _ => Connector::outgoing().map_err(std::io::Error::other)?.connect(&settings.host, stream).await?,
    };
    let mut client = SmtpClient { stream, timeout: TIME_MAX };
    if settings.security != MailSecurity::StartTls {
        client.read().await?.assert_positive_completion()?;
    }
    Ok(client)
}
