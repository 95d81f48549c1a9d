"""Reads the samples of a profile with their inlined frames, and assigns each sample to a layer."""

import collections
import pathlib
import re
import subprocess

# Layers of the kernel by function name; the first match counts. On a loopback connection, the sender also
# does the TCP work of the receiver.
KERNEL = [
    ("page faults", r"page_fault|do_user_addr_fault"),
    ("socket: send", r"sock_write_iter|sock_sendmsg|sys_send(to|msg)|tcp_sendmsg|sendfile|splice"),
    ("socket: receive", r"sock_read_iter|sock_recvmsg|sys_recv(from|msg)|tcp_recvmsg"),
    ("socket: accept, close", r"sys_accept|inet_(release|accept)|sock_close|sys_shutdown"),
    ("file: sync", r"fsync|fdatasync|sync_file|jbd2|blkdev_issue_flush|sys_sync"),
    ("file: write", r"sys_p?write|vfs_write|write_iter|generic_perform_write|fallocate"),
    ("file: read", r"sys_p?read|vfs_read|read_iter|filemap_read|readahead|fadvise"),
    ("file: names", r"sys_(open|close|unlink|rename|mkdir|link|stat|newfstat|access|getdents)|path_|vfs_(unlink|open|rename)|__fput"),
    ("waiting: epoll", r"ep_poll|sys_epoll|eventfd"),
    ("waiting: futex", r"futex"),
    ("waiting: sched_yield", r"sched_yield"),
    ("memory maps", r"sys_(mmap|munmap|madvise|brk|mremap|mprotect)"),
    ("timers, clocks", r"timerfd|hrtimer|sys_clock|nanosleep"),
]
KERNEL_REST = "kernel: entry, scheduling, other"

COPIES, ALLOCATOR = "memory: copy, set", "memory: allocate, free"
MD5, SHA, CRC = "hash: MD5", "hash: SHA, HMAC", "hash: CRC"
ACTIX, RUNTIME = "actix, http parsing", "tokio, channels, locks"

# Crates with their own layer. The time of all other crates counts for their caller.
CRATES = {
    "libmimalloc-sys": ALLOCATOR, "mimalloc": ALLOCATOR,
    "md-5": MD5, "sha1": SHA, "sha2": SHA, "hmac": SHA, "crc32fast": CRC, "crc-fast": CRC, "crc": CRC,
    "httparse": ACTIX, "http": ACTIX, "local-channel": ACTIX, "language-tags": ACTIX,
    "mio": RUNTIME, "socket2": RUNTIME, "lock_api": RUNTIME,
}
CRATE_FAMILIES = [("actix", ACTIX), ("tokio", RUNTIME), ("futures", RUNTIME), ("crossbeam", RUNTIME), ("parking_lot", RUNTIME)]

# Layers by function name, for functions without a known source file.
NAMES = [
    (COPIES, r"^_?_?(mem(cpy|move|set)|bcopy|bzero)|_(memmove|memcpy|memset)_"),
    (ALLOCATOR, r"^_?mi_|mimalloc|^(__libc_)?(malloc|calloc|realloc|cfree|free|posix_memalign|aligned_alloc|memalign)$"
     r"|^_?int_(malloc|free|realloc|memalign)|^_mid_memalign|malloc_consolidate|unlink_chunk|^tcache|^sysmalloc|^systrim"
     r"|^operator (new|delete)|__rust_(alloc|dealloc|realloc)|__rdl_|__rg_|arena_get"),
    (MD5, r"^<?md5::|::md5::"),
    (SHA, r"^<?(sha1|sha2|hmac)::"),
    (CRC, r"^<?(crc32fast|crc_fast|crc)::|crc32c"),
    ("rocksdb", r"^rocksdb|rocksdb::|^(LZ4|ZSTD|HUF|FSE)_"),
    (ACTIX, r"^<?(actix|httparse|http::)|\bas actix_"),
    (RUNTIME, r"^<?(tokio|mio|futures|crossbeam|parking_lot|socket2)|\bas (tokio|futures)"),
]

OURS = re.compile(r"\bholdall(?:_\w+)?::(\w+)(?:::(\w+))?")
ROOT = pathlib.Path(__file__).resolve().parent.parent
MODULES = "|".join(sorted({module.name for module in [*ROOT.glob("src/*"), *ROOT.glob("crates/*/src/*")] if module.is_dir()}))
OUR_FILE = re.compile(rf"(?:^|/)((?:crates/\w+/)?src/(?:{MODULES})/(?:[\w.-]+/)*[\w.-]+\.rs)$")
CRATE_FILE = re.compile(r"/registry/src/[^/]+/([\w-]+?)-\d[^/]*/")

# A function in a stack. `path` is empty if its source file is unknown.
Frame = collections.namedtuple("Frame", "name path line is_kernel")
Sample = collections.namedtuple("Sample", "thread frames weight")


def our_file(path):
    """Returns the path of a source file of Holdall from the root of the repository; None for other files."""
    if "/registry/src/" in path or path.startswith("/rust"):
        return None
    found = OUR_FILE.search(path)
    return found.group(1) if found else None


def layer_of_module(module, part):
    """Returns the layer of a module. Large parts of `http` have their own layers."""
    part = (part or "").removesuffix(".rs")
    return f"holdall::{module}::{part}" if module == "http" and part in ("guard", "body", "reply") else f"holdall::{module}"


def layer_of_frame(frame):
    """Returns the layer of a user-space function; None if its time counts for the caller."""
    ours = our_file(frame.path)
    if ours:
        parts = ours[ours.index("src/"):].split("/")
        if parts[1:4] == ["store", "blobs", "md5"]:
            return MD5
        return layer_of_module(parts[1], parts[2])
    crate = CRATE_FILE.search(frame.path)
    if crate:
        crate = crate.group(1)
        return CRATES.get(crate) or next((layer for family, layer in CRATE_FAMILIES if crate.startswith(family)), None)
    if frame.path.startswith("/rust"):
        return None
    for layer, pattern in NAMES:
        if re.search(pattern, frame.name):
            return layer
    found = OURS.search(frame.name)
    return layer_of_module(*found.groups()) if found else None


def layer_of(frames):
    """Returns the layer of a sample, whose frames begin with the innermost."""
    kernel = [frame.name for frame in frames if frame.is_kernel]
    if kernel:
        fits = (layer for layer, pattern in KERNEL if any(re.search(pattern, name) for name in kernel))
        return next((f"kernel: {layer}" for layer in fits), KERNEL_REST)
    return next((layer for layer in map(layer_of_frame, frames) if layer), "other")


def plain(name):
    """Removes the hash, type parameters and async closures from a function name."""
    name = re.sub(r"::h[0-9a-f]{16}$", "", name)
    name = re.sub(r"(::\{\{closure\}\})+$", "", name)
    return re.sub(r"^([\w:{}#]+)<.*>$", r"\1", name)


def read_perf(lines):
    """Returns the samples of `perf script --fields comm,ip,sym,dso`, with frames as (address, name, object)."""
    thread, stack = None, []
    for line in lines:
        if not line.strip():
            if stack:
                yield thread, stack
            thread, stack = None, []
        elif line[0] in " \t" and thread is not None:
            found = re.match(r"\s*([0-9a-f]+) (.*) \((.*)\)$", line.rstrip("\n"))
            if found:
                address, name, place = found.groups()
                stack.append((int(address, 16), name, place))
        else:
            thread = line.strip()
    if stack:
        yield thread, stack


def offset_of_code(binary):
    """Returns the difference between the addresses in the debug information and the offsets in the file."""
    text = subprocess.run(["readelf", "--segments", "--wide", binary], capture_output=True, text=True, check=True).stdout
    for line in text.splitlines():
        found = re.match(r"\s*LOAD\s+(0x[0-9a-f]+)\s+(0x[0-9a-f]+)\s.*R\s?E\s+0x", line)
        if found:
            offset, address = (int(text, 16) for text in found.groups())
            return address - offset
    return 0


def inlined(binary, addresses):
    """Returns the inlined functions of each address, innermost first: [(name, path, line)]."""
    if not addresses:
        return {}
    request = "\n".join(hex(address) for address in addresses)
    command = ["addr2line", "--addresses", "--inlines", "--functions", "--demangle", "--exe", binary]
    text = subprocess.run(command, input=request, capture_output=True, text=True, check=True).stdout
    found, current = {}, None
    lines = iter(text.splitlines())
    for line in lines:
        if line.startswith("0x"):
            current = found.setdefault(int(line, 16), [])
            continue
        path, _, number = next(lines, "").partition(" ")[0].rpartition(":")
        current.append((line, "" if path == "??" else path, int(number) if number.isdigit() else 0))
    return found


def samples_of_perf(lines, binary):
    """Returns samples with the inlined frames of `binary`."""
    raw = list(read_perf(lines))
    shift = offset_of_code(binary) if binary else 0

    def address_of(address, depth):
        # The address of a caller is that of the instruction after the call.
        return address + shift - (1 if depth else 0)

    addresses = {
        address_of(address, depth)
        for _, stack in raw for depth, (address, _, place) in enumerate(stack) if place == binary
    }
    known = inlined(binary, sorted(addresses))
    for thread, stack in raw:
        frames = []
        for depth, (address, name, place) in enumerate(stack):
            is_kernel = place.startswith("[kernel") or place.endswith(".ko")
            inner = known.get(address_of(address, depth), []) if place == binary else []
            for inner_name, path, line in inner[:-1]:
                frames.append(Frame(inner_name, path, line, False))
            path, line = inner[-1][1:] if inner else ("", 0)
            frames.append(Frame(name, path, line, is_kernel))
        yield Sample(thread, frames, 1)


def samples_of_callgrind(lines):
    """Returns the costs of each function without its callees in a callgrind file, as samples without callers."""
    names, costs = {}, collections.Counter()
    function, skip = None, False
    for line in lines:
        found = re.match(r"(c?fn)=\((\d+)\)(?: (.*))?", line)
        if found:
            kind, number, name = found.groups()
            if name:
                names[number] = name.strip()
            if kind == "fn":
                function = number
        elif line.startswith("calls="):
            skip = True
        elif line[:1] in "0123456789+-*" and function is not None:
            if not skip:
                costs[function] += int((line.split()[1:] or ["0"])[0])
            skip = False
    for number, cost in costs.items():
        yield Sample("", [Frame(names.get(number, "?"), "", 0, False)], cost)
