//! A library in memory shows the order of calls. The ignored tests need a real pool.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::sync::mpsc;
use std::time::Duration;

use super::*;
use crate::sys::timer;

/// Longest wait for something that must happen.
const WAIT_MAX: Duration = Duration::from_secs(120);

const EDOM: c_int = 33;

/// State of the library in memory. The handles of cluster and pool point to it.
#[derive(Default)]
struct FakeCluster {
    calls: Mutex<Vec<String>>,
    /// Completions of the reads that wait for [`FakeCluster::answer`].
    waiting: Mutex<Vec<usize>>,
}

struct FakeCompletion {
    request: Handle,
    callback: Callback,
    result: c_int,
}

impl FakeCluster {
    fn of<'a>(handle: Handle) -> &'a Self {
        // SAFETY: each test keeps its cluster for longer than its pool.
        unsafe { &*handle.cast() }
    }

    fn calls(&self) -> Vec<String> {
        self.calls.lock().clone()
    }

    fn answer(&self) {
        let completion = self.waiting.lock().remove(0);
        self.calls.lock().push("answer".to_owned());
        complete(ptr::with_exposed_provenance_mut(completion));
    }

    fn pool(&self) -> Pool {
        let functions = Functions {
            rados_create: fake::create,
            rados_conf_read_file: fake::read_file,
            rados_conf_set: fake::set,
            rados_connect: fake::connect,
            rados_shutdown: fake::shutdown,
            rados_ioctx_create: fake::open,
            rados_ioctx_destroy: fake::destroy,
            rados_aio_create_completion2: fake::create_completion,
            rados_aio_get_return_value: fake::result,
            rados_aio_release: fake::ignore,
            rados_create_write_op: fake::create_operation,
            rados_release_write_op: fake::ignore,
            rados_write_op_write_full: fake::write_full,
            rados_write_op_remove: fake::ignore,
            rados_aio_write_op_operate: fake::operate,
            rados_create_read_op: fake::create_read,
            rados_release_read_op: fake::release_read,
            rados_read_op_read: fake::add_read,
            rados_aio_read_op_operate: fake::read,
            rados_nobjects_list_open: fake::open_listing,
            rados_nobjects_list_next: fake::next_name,
            rados_nobjects_list_close: fake::ignore,
        };
        let handle = ptr::from_ref(self).cast_mut().cast();
        Pool { rados: Rados { functions }, cluster: handle, pool: handle, running: Arc::default() }
    }
}

/// Calls the callback of a completion, and frees it.
fn complete(completion: Handle) {
    // SAFETY: `create_completion` has made it, and each completion ends once.
    unsafe {
        let FakeCompletion { request, callback, .. } = *completion.cast();
        callback(completion, request);
        drop(Box::from_raw(completion.cast::<FakeCompletion>()));
    }
}

/// Functions of the library in memory. Each object has three bytes. The offset of a read chooses when it ends.
mod fake {
    use super::*;

    pub(super) const AT_ONCE: u64 = 0;
    pub(super) const WAITS: u64 = 1;
    pub(super) const REFUSED: u64 = 2;

    pub(super) extern "C" fn create(_: *mut Handle, _: *const c_char) -> c_int {
        0
    }

    pub(super) extern "C" fn read_file(_: Handle, _: *const c_char) -> c_int {
        0
    }

    pub(super) extern "C" fn set(_: Handle, _: *const c_char, _: *const c_char) -> c_int {
        0
    }

    pub(super) extern "C" fn connect(_: Handle) -> c_int {
        0
    }

    pub(super) extern "C" fn open(_: Handle, _: *const c_char, _: *mut Handle) -> c_int {
        0
    }

    pub(super) extern "C" fn open_listing(_: Handle, _: *mut Handle) -> c_int {
        0
    }

    /// Fails like a pool whose OSDs do not answer.
    pub(super) extern "C" fn next_name(
        _: Handle,
        _: *mut *const c_char,
        _: *mut *const c_char,
        _: *mut *const c_char,
    ) -> c_int {
        -libc::ETIMEDOUT
    }

    pub(super) extern "C" fn ignore(_: Handle) {}

    pub(super) extern "C" fn shutdown(cluster: Handle) {
        FakeCluster::of(cluster).calls.lock().push("shutdown".to_owned());
    }

    pub(super) extern "C" fn destroy(pool: Handle) {
        FakeCluster::of(pool).calls.lock().push("destroy".to_owned());
    }

    pub(super) unsafe extern "C" fn create_completion(
        request: Handle,
        callback: Callback,
        out: *mut Handle,
    ) -> c_int {
        // SAFETY: the caller passes a place for the handle.
        unsafe { *out = Box::into_raw(Box::new(FakeCompletion { request, callback, result: 0 })).cast() };
        0
    }

    pub(super) unsafe extern "C" fn result(completion: Handle) -> c_int {
        // SAFETY: the completion exists during its callback.
        unsafe { (*completion.cast::<FakeCompletion>()).result }
    }

    pub(super) extern "C" fn create_operation() -> Handle {
        Box::into_raw(Box::<Vec<String>>::default()).cast()
    }

    pub(super) unsafe extern "C" fn write_full(operation: Handle, _: *const c_char, length: usize) {
        // SAFETY: `create_operation` has made it.
        unsafe { &mut *operation.cast::<Vec<String>>() }.push(format!("write {length}"));
    }

    pub(super) unsafe extern "C" fn operate(
        operation: Handle,
        pool: Handle,
        completion: Handle,
        _: *const c_char,
        _: *mut c_void,
        _: c_int,
    ) -> c_int {
        // SAFETY: `create_operation` has made it, and its release does nothing.
        FakeCluster::of(pool).calls.lock().extend(*unsafe { Box::from_raw(operation.cast::<Vec<String>>()) });
        complete(completion);
        0
    }

    /// Offset, length, buffer, and the place for the number of bytes that were read.
    type FakeRead = (u64, usize, *mut c_char, *mut usize);

    pub(super) extern "C" fn create_read() -> Handle {
        Box::into_raw(Box::<FakeRead>::new((0, 0, ptr::null_mut(), ptr::null_mut()))).cast()
    }

    pub(super) unsafe extern "C" fn release_read(operation: Handle) {
        // SAFETY: `create_read` has made it.
        drop(unsafe { Box::from_raw(operation.cast::<FakeRead>()) });
    }

    pub(super) unsafe extern "C" fn add_read(
        operation: Handle,
        offset: u64,
        length: usize,
        buffer: *mut c_char,
        read: *mut usize,
        _: *mut c_int,
    ) {
        // SAFETY: `create_read` has made it.
        unsafe { *operation.cast::<FakeRead>() = (offset, length, buffer, read) };
    }

    pub(super) unsafe extern "C" fn read(
        operation: Handle,
        pool: Handle,
        completion: Handle,
        _: *const c_char,
        _: c_int,
    ) -> c_int {
        // SAFETY: `add_read` has filled it.
        let (offset, length, buffer, read) = unsafe { *operation.cast::<FakeRead>() };
        let cluster = FakeCluster::of(pool);
        cluster.calls.lock().push(format!("read {length}"));
        // SAFETY: the buffer has `length` bytes, and the completion has not ended.
        unsafe {
            *read = length.min(3);
            buffer.write_bytes(7, *read);
        }
        match offset {
            AT_ONCE => complete(completion),
            WAITS => cluster.waiting.lock().push(completion.expose_provenance()),
            _ => return -EDOM,
        }
        0
    }
}

/// Starts a request and returns its result.
fn wait<T: Send + 'static>(start: impl FnOnce(Box<dyn FnOnce(T) + Send>)) -> T {
    let (sender, receiver) = mpsc::channel();
    start(Box::new(move |result| sender.send(result).unwrap()));
    receiver.recv_timeout(WAIT_MAX).unwrap()
}

#[test]
fn the_pool_is_destroyed_after_its_last_callback() {
    let cluster = FakeCluster::default();
    let pool = cluster.pool();
    for _ in 0..2 {
        pool.read("name", fake::WAITS, 5, drop);
    }
    std::thread::scope(|scope| {
        scope.spawn(|| drop(pool));
        for _ in 0..2 {
            // A pool that does not wait is destroyed in this time.
            timer::block_for(Duration::from_millis(100));
            cluster.answer();
        }
    });
    assert_eq!(cluster.calls(), ["read 5", "read 5", "answer", "answer", "destroy", "shutdown"]);
}

#[test]
fn a_callback_can_come_before_its_request_returns() {
    let cluster = FakeCluster::default();
    assert_eq!(wait(|done| cluster.pool().read("name", fake::AT_ONCE, 5, done)).unwrap(), [7; 3]);
}

#[test]
fn a_request_that_does_not_start_gets_an_error_and_is_not_running() {
    let cluster = FakeCluster::default();
    // A pool that counted these requests would wait for ever when it is dropped.
    let pool = std::mem::ManuallyDrop::new(cluster.pool());
    let refused = wait(|done| pool.read("name", fake::REFUSED, 5, done)).unwrap_err();
    let invalid = wait(|done| pool.read("zero\0byte", fake::AT_ONCE, 5, done)).unwrap_err();
    assert_eq!((refused.raw_os_error(), invalid.kind()), (Some(EDOM), io::ErrorKind::InvalidInput));
    assert_eq!(*pool.running.count.lock(), 0);
}

#[test]
fn the_library_is_never_asked_for_zero_bytes() {
    let cluster = FakeCluster::default();
    assert_eq!(wait(|done| cluster.pool().read("name", fake::AT_ONCE, 0, done)).unwrap(), [0; 0]);
    assert_eq!(cluster.calls()[0], "read 1");
}

#[test]
fn each_write_replaces_the_object() {
    let cluster = FakeCluster::default();
    let pool = cluster.pool();
    wait(|done| pool.write("name", &["ab", "c"], done)).unwrap();
    wait(|done| pool.write::<&str>("name", &[], done)).unwrap();
    assert_eq!(cluster.calls(), ["write 3", "write 0"]);
}

/// Connects to the pool that `HOLDALL_TEST_RADOS` names as `rados:/path/of/ceph.conf#pool`.
fn real_pool() -> Pool {
    let url = std::env::var("HOLDALL_TEST_RADOS").expect("HOLDALL_TEST_RADOS has no URL");
    let (configuration, pool) = url.strip_prefix("rados:").and_then(|rest| rest.split_once('#')).unwrap();
    Pool::connect(Rados::load().unwrap(), configuration, "admin", pool).unwrap()
}

#[test]
#[ignore = "needs a Ceph pool: HOLDALL_TEST_RADOS"]
fn ceph_reads_and_writes_zero_bytes() {
    let (pool, name) = (real_pool(), "test-zero-bytes");
    wait(|done| pool.write(name, &[vec![7; 1 << 20]], done)).unwrap();
    assert_eq!(wait(|done| pool.read(name, 0, 0, done)).unwrap(), [0; 0]);
    wait(|done| pool.write::<&str>(name, &[], done)).unwrap();
    assert_eq!(wait(|done| pool.read(name, 0, 10, done)).unwrap(), [0; 0]);
    wait(|done| pool.remove(name, done)).unwrap();
    assert_eq!(wait(|done| pool.read(name, 0, 0, done)).unwrap_err().kind(), io::ErrorKind::NotFound);
}

#[test]
#[ignore = "needs a Ceph pool: HOLDALL_TEST_RADOS"]
fn ceph_ends_all_reads_before_the_pool_is_closed() {
    const READS: usize = 32;
    let (pool, name, body) = (real_pool(), "test-stop", vec![7; 1 << 20]);
    wait(|done| pool.write(name, &[&body], done)).unwrap();
    for _ in 0..5 {
        let (stopping, (sender, results)) = (real_pool(), mpsc::channel());
        for sender in vec![sender; READS] {
            stopping.read(name, 0, body.len(), move |result| drop(sender.send(result)));
        }
        drop(stopping);
        assert_eq!(results.try_iter().filter(|result| *result.as_ref().unwrap() == body).count(), READS);
    }
    wait(|done| pool.remove(name, done)).unwrap();
}
