//! A network link that can be cut. Its address stays the same when the server behind it restarts.

use std::io;
use std::io::Read as _;
use std::io::Write as _;
use std::net::Shutdown;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

/// Number of connections to another process whose last message has no reply yet.
pub static AWAITED: AtomicUsize = AtomicUsize::new(0);

pub struct Cable {
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

struct State {
    server: SocketAddr,
    is_cut: bool,
    is_dropped: bool,
    awaits_replies: bool,
    connections: Vec<TcpStream>,
}

impl Cable {
    pub fn to(server: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let state = State {
            server,
            is_cut: false,
            is_dropped: false,
            awaits_replies: false,
            connections: Vec::new(),
        };
        let cable = Self { address: listener.local_addr().unwrap(), state: Arc::new(Mutex::new(state)) };
        let state = Arc::clone(&cable.state);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten().take_while(|_| !state.lock().is_dropped) {
                // The client of a stopped server sees its connection closed.
                let _ = state.lock().forward(&client);
            }
        });
        cable
    }

    /// Returns a link to another process. The clock stands still while that process works on a request.
    pub fn awaiting_replies(server: SocketAddr) -> Self {
        let cable = Self::to(server);
        cable.state.lock().awaits_replies = true;
        cable
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    pub fn lead_to(&self, server: SocketAddr) {
        self.state.lock().server = server;
    }

    /// Ends all connections, and refuses new ones until [`Self::mend`].
    pub fn cut(&self) {
        self.state.lock().is_cut = true;
        self.disconnect();
    }

    pub fn mend(&self) {
        self.state.lock().is_cut = false;
    }

    pub fn is_connected(&self) -> bool {
        !self.state.lock().is_cut
    }

    /// Ends all connections.
    pub fn disconnect(&self) {
        for connection in self.state.lock().connections.drain(..) {
            let _ = connection.shutdown(Shutdown::Both);
        }
    }
}

impl State {
    fn forward(&mut self, client: &TcpStream) -> io::Result<()> {
        if self.is_cut {
            return Ok(());
        }
        let server = TcpStream::connect(self.server)?;
        self.connections.retain(|connection| connection.peer_addr().is_ok());
        self.connections.push(client.try_clone()?);
        let is_awaited = Arc::new(Mutex::new(false));
        for (from, to, awaits) in [(client, &server, self.awaits_replies), (&server, client, false)] {
            to.set_nodelay(true)?;
            let (mut from, mut to, is_awaited) =
                (from.try_clone()?, to.try_clone()?, Arc::clone(&is_awaited));
            std::thread::spawn(move || {
                let mut buffer = vec![0; 1 << 16];
                while let Ok(length @ 1..) = from.read(&mut buffer) {
                    set_awaited(&is_awaited, awaits);
                    if to.write_all(&buffer[..length]).is_err() {
                        break;
                    }
                }
                let _ = to.shutdown(Shutdown::Both);
                set_awaited(&is_awaited, false);
            });
        }
        Ok(())
    }
}

fn set_awaited(is_awaited: &Mutex<bool>, now: bool) {
    let mut is_awaited = is_awaited.lock();
    match (std::mem::replace(&mut *is_awaited, now), now) {
        (false, true) => drop(AWAITED.fetch_add(1, Ordering::SeqCst)),
        (true, false) => drop(AWAITED.fetch_sub(1, Ordering::SeqCst)),
        _ => {}
    }
}

impl Drop for Cable {
    fn drop(&mut self) {
        self.cut();
        self.state.lock().is_dropped = true;
        // This wakes the thread that accepts connections.
        let _ = TcpStream::connect(self.address);
    }
}
