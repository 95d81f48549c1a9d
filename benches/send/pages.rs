//! The ways that pass pages of the process to a socket, and that the server does not use.

#![expect(unsafe_code, reason = "files can only be mapped and spliced in unsafe code")]

use std::fs::File;
use std::hint::black_box;
use std::net::TcpStream;
use std::os::fd::AsRawFd as _;
use std::os::fd::OwnedFd;

use rustix::mm::MapFlags;
use rustix::mm::ProtFlags;
use rustix::net::RecvFlags;
use rustix::net::SendFlags;
use rustix::pipe::IoSliceRaw;
use rustix::pipe::SpliceFlags;

use super::PIECE_BYTES;

const SOL_SOCKET: i32 = 1;
const SO_ZEROCOPY: i32 = 60;
const MSG_ZEROCOPY: SendFlags = SendFlags::from_bits_retain(0x400_0000);

unsafe extern "C" {
    fn setsockopt(socket: i32, level: i32, name: i32, value: &i32, length: u32) -> i32;
}

/// Maps a file, verifies its pages in place, and passes them to the socket through a pipe.
pub fn send_mapped(socket: &TcpStream, (reader, writer): &(OwnedFd, OwnedFd), file: &File, size: usize) {
    let flags = MapFlags::SHARED | MapFlags::POPULATE;
    // SAFETY: the file has this size and does not change. The mapping is only read, and ends after its last use.
    unsafe {
        let start = rustix::mm::mmap(std::ptr::null_mut(), size, ProtFlags::READ, flags, file, 0).unwrap();
        for piece in std::slice::from_raw_parts(start.cast::<u8>(), size).chunks(PIECE_BYTES) {
            black_box(crc32fast::hash(piece));
            let mut left =
                rustix::pipe::vmsplice(writer, &[IoSliceRaw::from_slice(piece)], SpliceFlags::empty())
                    .unwrap();
            assert_eq!(left, piece.len());
            while left > 0 {
                left -= rustix::pipe::splice(reader, None, socket, None, left, SpliceFlags::empty()).unwrap();
            }
        }
        rustix::mm::munmap(start, size).unwrap();
    }
}

/// Without this option, the kernel ignores `MSG_ZEROCOPY`.
pub fn allow_zerocopy(socket: &TcpStream) {
    // SAFETY: the value has the given length.
    assert_eq!(unsafe { setsockopt(socket.as_raw_fd(), SOL_SOCKET, SO_ZEROCOPY, &1, 4) }, 0);
}

/// Sends bytes with `MSG_ZEROCOPY`, and takes the notice that earlier ones are no longer needed. Returns the number of sent bytes.
pub fn send_zerocopy(socket: &TcpStream, bytes: &[u8]) -> usize {
    let sent = rustix::net::send(socket, bytes, MSG_ZEROCOPY).unwrap();
    // This fails if there is no notice yet.
    let _ = rustix::net::recv(socket, &mut [0; 1], RecvFlags::ERRQUEUE | RecvFlags::DONTWAIT);
    sent
}
