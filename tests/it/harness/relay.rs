//! An SMTP server. It refuses recipients that begin with `unknown`, `busy` or `foreign`.

use std::io;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Write as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering;

use holdall_core::config::Sources;
use holdall_core::config::site::GivenSite;
use holdall_core::sys::machine::Machine;
use parking_lot::Mutex;

pub struct MailRelay {
    url: String,
    is_down: AtomicBool,
    recipients: Mutex<Vec<String>>,
}

impl MailRelay {
    /// Starts a server that runs until the process ends.
    pub fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("smtp+plain://{}", listener.local_addr().unwrap());
        let relay = Arc::new(Self { url, is_down: false.into(), recipients: Mutex::default() });
        let served = Arc::clone(&relay);
        std::thread::spawn(move || {
            listener.incoming().flatten().for_each(|stream| drop(served.serve(&stream)))
        });
        relay
    }

    /// Returns the variables with which a server uses this relay.
    pub fn environment(&self) -> [(&str, &str); 3] {
        [
            ("HOLDALL_MAIL_SERVER", &self.url),
            ("HOLDALL_MAIL_FROM", "files@example.com"),
            ("HOLDALL_CONSOLE_URL", "https://files.example.com"),
        ]
    }

    /// Returns the settings of these variables.
    pub fn site(&self) -> GivenSite {
        let environment =
            self.environment().map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
        let sources = Sources { environment, ..Sources::default() };
        holdall_core::config::load(&sources, &Machine::observe()).unwrap().config.site
    }

    pub fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::SeqCst);
    }

    /// Returns the recipients of the mail that has arrived since the last call, without their domain.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.recipients.lock())
    }

    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        if self.is_down.load(Ordering::SeqCst) {
            return stream.write_all(b"421 closed for maintenance\r\n");
        }
        stream.write_all(b"220 ready\r\n")?;
        let (mut lines, mut to) = (BufReader::new(stream).lines().map_while(Result::ok), String::new());
        while let Some(line) = lines.next() {
            let reply = match line.strip_prefix("RCPT TO:<") {
                Some(rest) if rest.starts_with("unknown") => format!("550 5.1.1 <{rest}: no such user"),
                Some(rest) if rest.starts_with("busy") => "450 4.2.0 try later".to_owned(),
                Some(rest) if rest.starts_with("exim") => "550 relay not permitted".to_owned(),
                Some(rest) if rest.starts_with("foreign") => "554 5.7.1 relay access denied".to_owned(),
                Some(rest) => {
                    rest.split('@').next().unwrap().clone_into(&mut to);
                    "250 ok".to_owned()
                }
                None if line == "DATA" => {
                    stream.write_all(b"354 go on\r\n")?;
                    lines.find(|line| line == ".").ok_or(io::ErrorKind::UnexpectedEof)?;
                    self.recipients.lock().push(to.clone());
                    "250 accepted".to_owned()
                }
                None => "250 ok".to_owned(),
            };
            stream.write_all(format!("{reply}\r\n").as_bytes())?;
        }
        Ok(())
    }
}
