//! Closes a connection without cutting its last reply (RFC 9112 section 9.6).
//!
//! If bytes arrive on a closed socket, the kernel resets the connection and drops what it has not sent yet. A client can
//! send its next request at any time, so the socket stays open until the client has the reply.

use std::cell::Cell;
use std::time::Duration;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;

use crate::sys::peer::unacknowledged_bytes;
use crate::sys::timer;
use crate::tls::Socket;

/// Time for which every closed connection is read, unless the client closes it too.
pub(super) const DRAIN: Duration = Duration::from_secs(1);

/// Rounds of [`DRAIN`] in which a client may take no byte of its reply, and rounds in all.
const IDLE_ROUNDS_MAX: u32 = 30;
const ROUNDS_MAX: u32 = 600;

/// Connections of one worker that are kept for more than one round. They do not count against the limit on connections.
const LINGERING_MAX: u32 = 256;

thread_local! {
    static LINGERING: Cell<u32> = const { Cell::new(0) };
}

/// Closes the write side, then reads until the client closes the connection or has received the reply.
pub(super) async fn drain(mut socket: Socket) {
    // With TLS this can fail because the reply still fills the buffer. The plain close below follows the reply anyway.
    let _ = timer::timeout(DRAIN, socket.shutdown()).await;
    // With TLS, the unread bytes are not decrypted.
    let mut socket = socket.into_tcp();
    let _ = socket.shutdown().await;
    if discard(&mut socket).await || LINGERING.get() >= LINGERING_MAX {
        return;
    }
    LINGERING.set(LINGERING.get() + 1);
    let (mut before, mut idle_rounds) = (usize::MAX, 0);
    for _ in 0..ROUNDS_MAX {
        let left = unacknowledged_bytes(&socket);
        idle_rounds = if left < before { 0 } else { idle_rounds + 1 };
        before = left;
        if left == 0 || idle_rounds >= IDLE_ROUNDS_MAX || discard(&mut socket).await {
            break;
        }
    }
    LINGERING.set(LINGERING.get().saturating_sub(1));
}

/// Reads for one round. Returns `true` if the client sends nothing more.
async fn discard(socket: &mut TcpStream) -> bool {
    let mut sink = [0; 4096];
    let reading = async { while socket.read(&mut sink).await.is_ok_and(|read| read > 0) {} };
    timer::timeout(DRAIN, reading).await.is_ok()
}
