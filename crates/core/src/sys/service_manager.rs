//! Messages to the service manager that started this process, in the protocol of `sd_notify`.

use std::ffi::OsStr;
use std::io;
use std::io::IoSlice;
use std::mem::MaybeUninit;
use std::net::TcpListener;
use std::os::fd::AsFd as _;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net::SocketAddr;
use std::os::unix::net::UnixDatagram;

use rustix::net::SendAncillaryBuffer;
use rustix::net::SendAncillaryMessage;
use rustix::net::SendFlags;

use super::os;

/// Environment variable with the address of the service manager.
const SOCKET_VARIABLE: &str = "NOTIFY_SOCKET";

/// Connection to the service manager.
pub struct ServiceManager(UnixDatagram);

impl ServiceManager {
    /// Connects to the service manager that started this process. Returns `None` if there is none.
    ///
    /// # Errors
    /// The address is not valid, or nothing listens there.
    pub fn of_this_process() -> io::Result<Option<Self>> {
        std::env::var_os(SOCKET_VARIABLE).map(|socket| Self::at(&socket)).transpose()
    }

    fn at(socket: &OsStr) -> io::Result<Self> {
        let address = match socket.as_bytes().strip_prefix(b"@") {
            Some(name) => os::abstract_address(name)?,
            None => SocketAddr::from_pathname(socket)?,
        };
        let connection = UnixDatagram::unbound()?;
        connection.connect_addr(&address)?;
        Ok(Self(connection))
    }

    /// Tells that the server accepts requests.
    ///
    /// # Errors
    /// The service manager does not answer.
    pub fn notify_ready(&self) -> io::Result<()> {
        self.0.send(b"READY=1").map(|_| ())
    }

    /// Gives a listener to the service manager, which keeps it open and passes it to the next process of the service.
    ///
    /// # Errors
    /// The service manager does not answer.
    pub fn keep(&self, listener: &TcpListener) -> io::Result<()> {
        let message = format!("FDSTORE=1\nFDNAME={}", file_name(listener)?);
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut files = SendAncillaryBuffer::new(&mut space);
        let listeners = [listener.as_fd()];
        files.push(SendAncillaryMessage::ScmRights(&listeners));
        rustix::net::sendmsg(&self.0, &[IoSlice::new(message.as_bytes())], &mut files, SendFlags::empty())?;
        Ok(())
    }

    /// Makes the service manager close a listener that it keeps.
    ///
    /// # Errors
    /// The service manager does not answer.
    pub fn forget(&self, listener: &TcpListener) -> io::Result<()> {
        let message = format!("FDSTOREREMOVE=1\nFDNAME={}", file_name(listener)?);
        self.0.send(message.as_bytes()).map(|_| ())
    }
}

/// Returns the name of a listener for the service manager: its address without colons, which are not allowed.
fn file_name(listener: &TcpListener) -> io::Result<String> {
    Ok(listener.local_addr()?.to_string().replace(':', "-"))
}

#[cfg(test)]
#[path = "service_manager_tests.rs"]
mod tests;
