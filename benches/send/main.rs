//! Compares ways to send the bytes of a file in the page cache to a TCP client, and to verify them first.
//!
//! `cargo bench --bench send` prints the CPU time of the server and of the client for each way and size. Both count, because
//! a way that saves the server a copy can leave the client with bytes that are no longer in the cache of the processor.
//! `docs/internals/decisions/http.md` uses the result.

#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a benchmark stops at the first error")]

mod pages;

use std::fs::File;
use std::hint::black_box;
use std::io::Read as _;
use std::io::Write as _;
use std::net::TcpListener;
use std::net::TcpStream;
use std::os::fd::AsFd as _;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt as _;
use std::time::Duration;

use bytes::Bytes;
use holdall::sys::zero_copy;
use rustix::fs::sendfile;
use rustix::pipe::SpliceFlags;
use rustix::pipe::fcntl_setpipe_size;
use rustix::pipe::pipe;
use rustix::pipe::splice;
use rustix::pipe::tee;
use rustix::time::ClockId;
use rustix::time::clock_gettime;

/// Bytes that are read, verified and sent at a time. They fit into the cache of a core.
const PIECE_BYTES: usize = 64 << 10;

/// Bytes that are sent at a time if they are in memory.
const MEMORY_PIECE_BYTES: usize = 256 << 10;

/// Bytes of all files together: more than the last-level cache, as for a server with many objects.
const FILES_BYTES: usize = 256 << 20;

/// Bytes that are sent for each figure.
const SENT_BYTES: usize = 2 << 30;

const REQUESTS_MAX: usize = 30_000;

/// Way to send a file.
#[derive(Clone, Copy)]
enum Way {
    /// `read` into a buffer that is used again and again, checksum, `write`.
    Buffer,
    /// The same, with a copy into the write buffer of an HTTP library.
    TwoBuffers,
    /// `read` for the checksum only, then `sendfile`. The pages could be read from the disk again in between.
    Sendfile,
    /// `splice` into a pipe, `tee`, checksum of one pipe, `splice` of the other: the verified pages are the ones that are sent.
    Splice,
    /// `sendfile` without a checksum, as a static file server does it.
    Unverified,
    /// `write` of bytes that were read and verified earlier and are still in memory.
    Memory,
    /// `mmap`, checksum in place, `vmsplice` and `splice`.
    Mapped,
    /// `vmsplice` and `splice` of verified bytes in immutable pages.
    Pages,
    /// `send` with `MSG_ZEROCOPY` of the same pages. For a client on the same machine, the kernel copies them anyway.
    MsgZerocopy,
}

const WAYS: [(&str, Way); 9] = [
    ("buffer", Way::Buffer),
    ("two buffers", Way::TwoBuffers),
    ("sendfile", Way::Sendfile),
    ("splice, tee", Way::Splice),
    ("mmap, vmsplice", Way::Mapped),
    ("unverified", Way::Unverified),
    ("memory", Way::Memory),
    ("pages, vmsplice", Way::Pages),
    ("MSG_ZEROCOPY", Way::MsgZerocopy),
];

struct Sender {
    socket: TcpStream,
    buffer: Vec<u8>,
    second_buffer: Vec<u8>,
    /// Two pipes, each with its reading and its writing end.
    pipes: [(OwnedFd, OwnedFd); 2],
}

impl Sender {
    fn new(socket: TcpStream) -> Self {
        pages::allow_zerocopy(&socket);
        let pipes = [(); 2].map(|()| pipe().unwrap());
        for (_, writer) in &pipes {
            fcntl_setpipe_size(writer, 2 * PIECE_BYTES).unwrap();
        }
        Self { socket, buffer: vec![0; PIECE_BYTES], second_buffer: vec![0; PIECE_BYTES], pipes }
    }

    fn send(&mut self, way: Way, file: &File, size: usize) {
        if let Way::Mapped = way {
            return pages::send_mapped(&self.socket, &self.pipes[0], file, size);
        }
        for at in (0..size).step_by(PIECE_BYTES) {
            self.send_piece(way, file, at as u64, PIECE_BYTES.min(size - at));
        }
    }

    fn send_memory(&mut self, way: Way, mut piece: &[u8]) {
        while !piece.is_empty() {
            let sent = match way {
                Way::Pages => zero_copy::send(self.socket.as_fd(), &[], piece).unwrap(),
                Way::MsgZerocopy => pages::send_zerocopy(&self.socket, piece),
                _ => self.socket.write(piece).unwrap(),
            };
            piece = &piece[sent..];
        }
    }

    fn send_piece(&mut self, way: Way, file: &File, at: u64, length: usize) {
        let buffer = &mut self.buffer[..length];
        match way {
            Way::Buffer | Way::TwoBuffers | Way::Sendfile => {
                file.read_exact_at(buffer, at).unwrap();
                black_box(crc32fast::hash(buffer));
            }
            Way::Splice => {
                let [(first_reader, first_writer), (second_reader, second_writer)] = &self.pipes;
                let mut offset = at;
                let end = at + length as u64;
                while offset < end {
                    let left = (end - offset) as usize;
                    splice(file, Some(&mut offset), first_writer, None, left, SpliceFlags::empty()).unwrap();
                }
                assert_eq!(tee(first_reader, second_writer, length, SpliceFlags::empty()).unwrap(), length);
                let mut read = 0;
                while read < length {
                    read += rustix::io::read(first_reader, &mut buffer[read..]).unwrap();
                }
                black_box(crc32fast::hash(buffer));
                let mut left = length;
                while left > 0 {
                    left -=
                        splice(second_reader, None, &self.socket, None, left, SpliceFlags::empty()).unwrap();
                }
            }
            _ => {}
        }
        match way {
            Way::Buffer => self.socket.write_all(buffer).unwrap(),
            Way::TwoBuffers => {
                self.second_buffer[..length].copy_from_slice(buffer);
                self.socket.write_all(&self.second_buffer[..length]).unwrap();
            }
            Way::Sendfile | Way::Unverified => {
                let (mut offset, end) = (at, at + length as u64);
                while offset < end {
                    let left = (end - offset) as usize;
                    sendfile(&self.socket, file, Some(&mut offset), left).unwrap();
                }
            }
            _ => {}
        }
    }
}

/// Returns the pieces of a file, as the server keeps them in memory.
fn read(file: &File, size: usize) -> Vec<Bytes> {
    let mut body = vec![0; size];
    file.read_exact_at(&mut body, 0).unwrap();
    body.chunks(MEMORY_PIECE_BYTES).map(|piece| zero_copy::copy_to_pages(piece).unwrap()).collect()
}

/// Returns the CPU time that the current thread has used.
fn cpu_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap()
}

/// Sends files to a client that asks for one after the other. Returns the CPU time of server and client.
fn measure(way: Way, files: &[File], size: usize, requests: usize) -> [Duration; 2] {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let client = std::thread::spawn(move || {
        let mut socket = TcpStream::connect(address).unwrap();
        socket.set_nodelay(true).unwrap();
        let mut reply = vec![0; size.min(256 << 10)];
        let begun = cpu_time();
        for _ in 0..requests {
            socket.write_all(&[0]).unwrap();
            let mut left = size;
            while left > 0 {
                let wanted = left.min(reply.len());
                left -= socket.read(&mut reply[..wanted]).unwrap();
            }
        }
        cpu_time() - begun
    });
    let (mut socket, _) = listener.accept().unwrap();
    socket.set_nodelay(true).unwrap();
    let mut sender = Sender::new(socket.try_clone().unwrap());
    let bodies: Vec<Vec<Bytes>> = match way {
        Way::Memory | Way::Pages | Way::MsgZerocopy => files.iter().map(|file| read(file, size)).collect(),
        _ => Vec::new(),
    };
    let begun = cpu_time();
    for number in 0..requests {
        socket.read_exact(&mut [0]).unwrap();
        let chosen = number * 7 % files.len();
        match bodies.get(chosen) {
            Some(body) => body.iter().for_each(|piece| sender.send_memory(way, piece)),
            None => sender.send(way, &files[chosen], size),
        }
    }
    [cpu_time() - begun, client.join().unwrap()]
}

fn main() {
    let folder = tempfile::tempdir_in(".").unwrap();
    println!("CPU time in microseconds per request: server + client\n");
    println!("{:>8}{}", "size", WAYS.map(|(name, _)| format!("{name:>18}")).concat());
    for size in [4 << 10, 64 << 10, 1 << 20, 16 << 20] {
        let count = (FILES_BYTES / size).min(2000) | 1;
        let files: Vec<File> = (0..count)
            .map(|number| {
                let path = folder.path().join(format!("{size}-{number}"));
                std::fs::write(&path, vec![number as u8; size]).unwrap();
                File::open(path).unwrap()
            })
            .collect();
        let requests = (SENT_BYTES / size).min(REQUESTS_MAX);
        let row = WAYS.map(|(_, way)| {
            measure(way, &files, size, requests / 10);
            let [server, client] =
                measure(way, &files, size, requests).map(|time| time.as_secs_f64() * 1e6 / requests as f64);
            format!("{:>18}", format!("{server:.1} + {client:.1}"))
        });
        println!("{:>4} KiB{}", size >> 10, row.concat());
    }
}
