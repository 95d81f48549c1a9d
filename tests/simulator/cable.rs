//! A network link that can be cut. Its address stays the same when the server behind it restarts.

use std::io;
use std::net::Shutdown;
use std::net::SocketAddr;
use std::net::TcpListener;
use std::net::TcpStream;
use std::sync::Arc;

use parking_lot::Mutex;

pub struct Cable {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

struct State {
    server: SocketAddr,
    is_cut: bool,
    is_dropped: bool,
    connections: Vec<TcpStream>,
}

impl Cable {
    pub fn to(server: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let state = State { server, is_cut: false, is_dropped: false, connections: Vec::new() };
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
        for (from, to) in [(client, &server), (&server, client)] {
            to.set_nodelay(true)?;
            let (mut from, mut to) = (from.try_clone()?, to.try_clone()?);
            std::thread::spawn(move || {
                let _ = io::copy(&mut from, &mut to);
                let _ = to.shutdown(Shutdown::Both);
            });
        }
        Ok(())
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
