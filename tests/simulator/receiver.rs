//! A webhook that keeps the events that it gets.

use std::collections::HashMap;
use std::io;
use std::io::BufRead as _;
use std::io::BufReader;
use std::io::Read as _;
use std::io::Write as _;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

/// The sequencers of events, by the id of their request and their key.
type Sequencers = Mutex<HashMap<(String, String), String>>;

pub struct Receiver {
    pub address: SocketAddr,
    sequencers: Arc<Sequencers>,
}

impl Receiver {
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let receiver = Self { address: listener.local_addr().unwrap(), sequencers: Arc::default() };
        let sequencers = Arc::downgrade(&receiver.sequencers);
        std::thread::spawn(move || {
            for connection in listener.incoming().flatten() {
                let Some(sequencers) = sequencers.upgrade() else { return };
                // The server sends a message again if its link was cut.
                let _ = receive(&connection, &sequencers);
            }
        });
        receiver
    }

    /// Returns the sequencer of the event that a request has caused for a key.
    pub fn sequencer(&self, request: &str, key: &str) -> Option<String> {
        self.sequencers.lock().get(&(request.to_owned(), key.to_owned())).cloned()
    }
}

fn receive(mut connection: &TcpStream, sequencers: &Sequencers) -> io::Result<()> {
    let (mut reader, mut length) = (BufReader::new(connection), 0);
    for line in reader.by_ref().lines() {
        let line = line?.to_ascii_lowercase();
        match line.strip_prefix("content-length: ") {
            Some(number) => length = number.parse().unwrap(),
            None if line.is_empty() => break,
            None => {}
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body)?;
    let message: Value = serde_json::from_slice(&body)?;
    for record in message["Records"].as_array().into_iter().flatten() {
        let text = |path| record.pointer(path).and_then(Value::as_str).unwrap_or_default().to_owned();
        let name = (text("/responseElements/x-amz-request-id"), text("/s3/object/key").replace("%2F", "/"));
        sequencers.lock().insert(name, text("/s3/object/sequencer"));
    }
    connection.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n")
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.sequencers = Arc::default();
        // This wakes the thread that accepts connections.
        let _ = TcpStream::connect(self.address);
    }
}
