//! Sends mail to an SMTP server. Each mail has a connection of its own.

use std::time::Duration;

use mail_send::Credentials;
use mail_send::SmtpClient;
use mail_send::mail_builder::MessageBuilder;
use mail_send::smtp::AssertReply as _;
use mail_send::smtp::message::Parameters;
use tokio::net::TcpStream;

use crate::config::site::MailSecurity;
use crate::config::site::MailSettings;
use crate::sys::timer;
use crate::tls::Connector;
use crate::tls::Socket;

/// Time for one mail.
const TIME_MAX: Duration = Duration::from_secs(20);

/// Time for the reply to QUIT, which decides nothing.
const QUIT_MAX: Duration = Duration::from_secs(1);

/// Characters of a reply that an error keeps: those of one line of SMTP.
const CAUSE_CHARS_MAX: usize = 512;

/// A mail in plain text.
pub struct OutgoingMail {
    /// Name of the sender.
    pub sender: String,
    pub to: String,
    pub subject: String,
    pub text: String,
}

/// A mail that the server has not accepted. The message has neither its recipient nor its content.
#[derive(Debug, thiserror::Error)]
#[error("cannot send mail through {server}: {cause}")]
pub struct MailError {
    server: String,
    cause: String,
    pub fault: MailFault,
}

/// The consequence of a failure for this mail and for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailFault {
    /// The server failed before it saw the recipient, so it would accept no other mail.
    Relay,
    /// The server refuses to relay this mail, which its operator can change.
    Policy,
    /// A later attempt can succeed.
    Transient,
    /// The recipient is refused permanently.
    Recipient,
}

/// The part of a mail that the server has got last.
#[derive(Clone, Copy)]
enum SmtpPhase {
    Sender,
    Recipient,
    Content,
}

/// Sends a mail.
pub async fn send(settings: &MailSettings, mail: &OutgoingMail) -> Result<(), MailError> {
    let mut phase = SmtpPhase::Sender;
    let sent = timer::timeout(TIME_MAX, Box::pin(converse(settings, mail, &mut phase))).await;
    let client = sent.unwrap_or(Err(mail_send::Error::Timeout)).map_err(|error| MailError {
        server: format!("{}:{}", settings.host, settings.port),
        cause: cause(phase, &error).replace(char::is_control, " ").chars().take(CAUSE_CHARS_MAX).collect(),
        fault: fault(phase, &error),
    })?;
    let _ = timer::timeout(QUIT_MAX, Box::pin(client.quit())).await;
    Ok(())
}

fn fault(phase: SmtpPhase, error: &mail_send::Error) -> MailFault {
    match (phase, error) {
        (SmtpPhase::Sender, _) => MailFault::Relay,
        (_, mail_send::Error::UnexpectedReply(reply)) => match (phase, reply.code, reply.esc) {
            // 530 asks for a login, and X.7.X is the subject "security or policy" of RFC 3463.
            (_, 530, _) | (_, 454 | 500.., [_, 7, _]) | (SmtpPhase::Content, 500.., _) => MailFault::Policy,
            // Exim sends no enhanced status codes.
            (_, 500.., [0, ..]) if reply.message.to_ascii_lowercase().contains("relay") => MailFault::Policy,
            (_, 500.., _) => MailFault::Recipient,
            _ => MailFault::Transient,
        },
        _ => MailFault::Transient,
    }
}

/// Describes an error. Servers quote the recipient in their replies, and spam filters quote links.
fn cause(phase: SmtpPhase, error: &mail_send::Error) -> String {
    let mail_send::Error::UnexpectedReply(reply) = error else { return error.to_string() };
    match phase {
        SmtpPhase::Sender => format!("{} {}", reply.code, reply.message),
        SmtpPhase::Recipient => {
            let words = Vec::from_iter(reply.message.split_whitespace().filter(|word| !word.contains('@')));
            format!("it refused a recipient: {} {}", reply.code, words.join(" "))
        }
        SmtpPhase::Content => format!("it refused the content with code {}", reply.code),
    }
}

/// Returns the connection when the server has accepted the mail.
async fn converse(
    settings: &MailSettings,
    mail: &OutgoingMail,
    phase: &mut SmtpPhase,
) -> mail_send::Result<SmtpClient<Socket>> {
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
        .text_body(mail.text.as_str())
        .write_to_vec()?;
    client.mail_from(&settings.from, &Parameters::default()).await?;
    *phase = SmtpPhase::Recipient;
    client.rcpt_to(&mail.to, &Parameters::default()).await?;
    *phase = SmtpPhase::Content;
    client.data(message).await?;
    Ok(client)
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
