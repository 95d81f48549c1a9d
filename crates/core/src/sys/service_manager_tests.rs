#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use rustix::net::RecvAncillaryBuffer;
use rustix::net::RecvAncillaryMessage;
use rustix::net::RecvFlags;

use super::*;

#[test]
fn a_service_manager_hears_that_the_server_is_ready() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("notify");
    let name = format!("holdall-test-{}", std::process::id());
    let manager = UnixDatagram::bind(&path).unwrap();
    let abstract_manager = UnixDatagram::bind_addr(&os::abstract_address(name.as_bytes()).unwrap()).unwrap();
    for address in [path.as_os_str(), OsStr::new(&format!("@{name}"))] {
        ServiceManager::at(address).unwrap().notify_ready().unwrap();
    }
    for socket in [manager, abstract_manager] {
        let mut message = [0; 16];
        let length = socket.recv(&mut message).unwrap();
        assert_eq!(&message[..length], b"READY=1");
    }
    assert!(ServiceManager::at(directory.path().join("missing").as_os_str()).is_err());
}

#[test]
fn a_service_manager_gets_listeners_by_address() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("notify");
    let manager = UnixDatagram::bind(&path).unwrap();
    let connection = ServiceManager::at(path.as_os_str()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    connection.keep(&listener).unwrap();
    drop(listener);

    let (mut space, mut text) = ([MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))], [0; 64]);
    let mut files = RecvAncillaryBuffer::new(&mut space);
    let buffers = &mut [io::IoSliceMut::new(&mut text)];
    let length = rustix::net::recvmsg(&manager, buffers, &mut files, RecvFlags::empty()).unwrap().bytes;
    let port = address.port();
    assert_eq!(std::str::from_utf8(&text[..length]).unwrap(), format!("FDSTORE=1\nFDNAME=127.0.0.1-{port}"));
    let Some(RecvAncillaryMessage::ScmRights(mut received)) = files.drain().next() else { panic!() };
    let kept = TcpListener::from(received.next().unwrap());
    std::net::TcpStream::connect(address).expect("the listener is still open");
    connection.forget(&kept).unwrap();
    let length = manager.recv(&mut text).unwrap();
    assert!(text[..length].starts_with(b"FDSTOREREMOVE=1\nFDNAME=127.0.0.1-"));
}
