//! Ceph's client library, loaded when a Ceph cluster is configured.
//!
//! It is not linked, so that the server starts on machines without it. Only connecting, listing and dropping a
//! [`Pool`] wait. Requests return at once, and their result arrives in a callback, on a thread of the library.
#![expect(
    unsafe_code,
    reason = "functions of a C library that is loaded at run time can only be called in unsafe code"
)]

use std::borrow::Cow;
use std::ffi::CStr;
use std::ffi::CString;
use std::ffi::c_char;
use std::ffi::c_int;
use std::ffi::c_void;
use std::io;
use std::ptr;
use std::sync::Arc;
use std::sync::atomic::AtomicI32;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use libloading::Library;
use parking_lot::Condvar;
use parking_lot::Mutex;

/// Name of the library. All releases of Ceph since 2010 have this version of its interface.
const LIBRARY: &str = "librados.so.2";

/// Makes a request return an error if the pool is full. Without it, the request waits until there is space.
const FULL_TRY: c_int = 64;

/// Time limits of requests in seconds. By default, requests wait forever while too few OSDs respond.
const TIMEOUTS: [(&str, &str); 3] =
    [("client_mount_timeout", "10"), ("rados_mon_op_timeout", "10"), ("rados_osd_op_timeout", "30")];

type Handle = *mut c_void;
type Callback = extern "C" fn(Handle, Handle);

/// Declares the functions of the library that are used, and loads them by their names.
macro_rules! functions {
    ($($name:ident($($argument:ty),*) $(-> $result:ty)?;)*) => {
        #[derive(Clone)]
        struct Functions {
            $($name: unsafe extern "C" fn($($argument),*) $(-> $result)?,)*
        }

        impl Functions {
            /// # Safety
            /// `library` must be librados, and must stay loaded.
            unsafe fn load(library: &Library) -> Result<Self, libloading::Error> {
                Ok(Self {
                    // SAFETY: the declarations below are those of librados.h.
                    $($name: *unsafe { library.get(concat!(stringify!($name), "\0").as_bytes()) }?,)*
                })
            }
        }
    };
}

functions! {
    rados_create(*mut Handle, *const c_char) -> c_int;
    rados_conf_read_file(Handle, *const c_char) -> c_int;
    rados_conf_set(Handle, *const c_char, *const c_char) -> c_int;
    rados_connect(Handle) -> c_int;
    rados_shutdown(Handle);
    rados_ioctx_create(Handle, *const c_char, *mut Handle) -> c_int;
    rados_ioctx_destroy(Handle);
    rados_aio_create_completion2(Handle, Callback, *mut Handle) -> c_int;
    rados_aio_get_return_value(Handle) -> c_int;
    rados_aio_release(Handle);
    rados_create_write_op() -> Handle;
    rados_release_write_op(Handle);
    rados_write_op_write_full(Handle, *const c_char, usize);
    rados_write_op_remove(Handle);
    rados_aio_write_op_operate(Handle, Handle, Handle, *const c_char, *mut c_void, c_int) -> c_int;
    rados_create_read_op() -> Handle;
    rados_release_read_op(Handle);
    rados_read_op_read(Handle, u64, usize, *mut c_char, *mut usize, *mut c_int);
    rados_aio_read_op_operate(Handle, Handle, Handle, *const c_char, c_int) -> c_int;
    rados_nobjects_list_open(Handle, *mut Handle) -> c_int;
    rados_nobjects_list_next(Handle, *mut *const c_char, *mut *const c_char, *mut *const c_char) -> c_int;
    rados_nobjects_list_close(Handle);
}

/// The loaded library. It is never unloaded, because its threads can outlive a connection.
#[derive(Clone)]
pub struct Rados {
    functions: Functions,
}

impl Rados {
    /// Loads the library.
    ///
    /// # Errors
    /// The library is not installed, or lacks a function.
    pub fn load() -> Result<Self, String> {
        let failed = |error| format!("Ceph's client library is needed (package librados2): {error}");
        // SAFETY: librados has no requirements on the thread or the time of its loading.
        let library = unsafe { Library::new(LIBRARY) }.map_err(failed)?;
        // SAFETY: this is librados, and it is not dropped.
        let functions = unsafe { Functions::load(&library) }.map_err(failed)?;
        std::mem::forget(library);
        Ok(Self { functions })
    }
}

/// Connection to a pool of a Ceph cluster. Dropping it waits for the callbacks of all requests, at most for
/// their time limit. So a callback must not drop it.
pub struct Pool {
    rados: Rados,
    cluster: Handle,
    /// Handle of the pool; null until it is open.
    pool: Handle,
    running: Arc<RunningRequests>,
}

// SAFETY: librados allows calls with the same handles from several threads.
unsafe impl Send for Pool {}
// SAFETY: as above.
unsafe impl Sync for Pool {}

/// Number of requests whose callback has not returned.
#[derive(Default)]
struct RunningRequests {
    count: Mutex<usize>,
    ended: Condvar,
}

/// State of a request, which the library owns until the callback.
struct RadosRequest {
    get_result: unsafe extern "C" fn(Handle) -> c_int,
    /// Memory into which the library reads. Empty for changes.
    buffer: Vec<u8>,
    done: Box<dyn FnOnce(io::Result<Vec<u8>>) + Send>,
    running: Arc<RunningRequests>,
}

impl RadosRequest {
    /// Passes on the result of the library: an error, or the whole buffer.
    fn end(self, result: c_int) {
        let Self { buffer, done, running, .. } = self;
        done(check(result).map(|_| buffer));
        *running.count.lock() -= 1;
        running.ended.notify_one();
    }
}

extern "C" fn finish(completion: Handle, request: Handle) {
    // SAFETY: `request` is the box that `Pool::start` released, and librados calls this once.
    let request = unsafe { Box::from_raw(request.cast::<RadosRequest>()) };
    // SAFETY: the completion exists until its callback has returned.
    let result = unsafe { (request.get_result)(completion) };
    request.end(result);
}

impl Pool {
    /// Connects to a pool. `user` is a name without `client.`. Without a monitor, this takes ten seconds.
    ///
    /// # Errors
    /// The configuration cannot be read, no monitor responds, the user is refused, or there is no such pool.
    pub fn connect(rados: Rados, configuration: &str, user: &str, pool: &str) -> Result<Self, String> {
        let text = |text: &str| CString::new(text).map_err(|_| "a name contains a zero byte".to_owned());
        let failed = |what: &str, result| check(result).map_err(|error| format!("{what}: {error}"));
        let mut connection =
            Self { rados, cluster: ptr::null_mut(), pool: ptr::null_mut(), running: Arc::default() };
        let functions = &connection.rados.functions;
        let (path, user_name, pool_name) = (text(configuration)?, text(user)?, text(pool)?);
        // SAFETY: all pointers are valid during the calls, and `cluster` was created before it is used.
        unsafe {
            failed("create", (functions.rados_create)(&raw mut connection.cluster, user_name.as_ptr()))?;
            let cluster = connection.cluster;
            failed(configuration, (functions.rados_conf_read_file)(cluster, path.as_ptr()))?;
            for (option, value) in TIMEOUTS {
                let (name, value) = (text(option)?, text(value)?);
                failed(option, (functions.rados_conf_set)(cluster, name.as_ptr(), value.as_ptr()))?;
            }
            failed(&format!("connect as client.{user}"), (functions.rados_connect)(cluster))?;
            let opened =
                (functions.rados_ioctx_create)(cluster, pool_name.as_ptr(), &raw mut connection.pool);
            failed(&format!("pool {pool}"), opened)?;
        }
        Ok(connection)
    }

    /// Replaces the content of an object, which is durable when `done` gets a result. The bytes are copied
    /// before this returns.
    pub fn write<B: AsRef<[u8]>>(
        &self,
        name: &str,
        body: &[B],
        done: impl FnOnce(io::Result<()>) + Send + 'static,
    ) {
        let functions = &self.rados.functions;
        // An erasure-coded pool refuses to append to an object that does not end with a whole stripe.
        let body = match body {
            [only] => Cow::Borrowed(only.as_ref()),
            segments => Cow::Owned(Vec::from_iter(segments.iter().map(AsRef::as_ref)).concat()),
        };
        // SAFETY: the operation exists, and the body is valid during the call, which copies it.
        self.change(name, done, |operation| unsafe {
            (functions.rados_write_op_write_full)(operation, body.as_ptr().cast(), body.len());
        });
    }

    /// Deletes an object. The result is an error of the kind `NotFound` if it does not exist.
    pub fn remove(&self, name: &str, done: impl FnOnce(io::Result<()>) + Send + 'static) {
        // SAFETY: the operation exists.
        self.change(name, done, |operation| unsafe {
            (self.rados.functions.rados_write_op_remove)(operation)
        });
    }

    /// Reads up to `length` bytes of an object, from `offset`. The result is shorter if the object ends there.
    pub fn read(
        &self,
        name: &str,
        offset: u64,
        length: usize,
        done: impl FnOnce(io::Result<Vec<u8>>) + Send + 'static,
    ) {
        // Ceph answers a length of 0 with the whole object, and the library copies it without a check. One byte
        // is read instead, which also shows whether the object exists.
        let capacity = length.max(1);
        // The library writes the number of bytes and the result of the read here, before the callback.
        let outcome = Arc::new((AtomicUsize::new(0), AtomicI32::new(0)));
        let (read, result) = (outcome.0.as_ptr(), outcome.1.as_ptr());
        let done = move |buffer: io::Result<Vec<u8>>| {
            done(buffer.and_then(|mut bytes| {
                check(outcome.1.load(Ordering::Acquire))?;
                bytes.truncate(outcome.0.load(Ordering::Acquire).min(length));
                Ok(bytes)
            }));
        };
        // Over an encrypted connection, `rados_aio_read` of Ceph 16 fails unless the length is a multiple of 16.
        self.start(name, capacity, done, |name, completion, buffer| {
            let functions = &self.rados.functions;
            // SAFETY: the buffer has `capacity` bytes, which is not 0. It lives until the callback, and so does `outcome`.
            unsafe {
                let operation = (functions.rados_create_read_op)();
                (functions.rados_read_op_read)(operation, offset, capacity, buffer, read, result);
                let started =
                    (functions.rados_aio_read_op_operate)(operation, self.pool, completion, name, 0);
                (functions.rados_release_read_op)(operation);
                started
            }
        });
    }

    /// Passes the names of all objects to `receive`, up to `page_length` at a time, until it returns `false`. Blocks the thread.
    #[doc(hidden)]
    pub fn list(&self, page_length: usize, mut receive: impl FnMut(Vec<String>) -> bool) -> io::Result<()> {
        let (functions, mut listing, mut page) = (&self.rados.functions, ptr::null_mut(), Vec::new());
        // SAFETY: the pool is open, and the pointer is valid during the call.
        check(unsafe { (functions.rados_nobjects_list_open)(self.pool, &raw mut listing) })?;
        let listed = loop {
            let mut name = ptr::null();
            // SAFETY: the listing is open. The library skips the results whose pointers are null.
            let next = unsafe {
                (functions.rados_nobjects_list_next)(listing, &raw mut name, ptr::null_mut(), ptr::null_mut())
            };
            match check(next) {
                // SAFETY: the name ends with a zero byte, and is valid until the next call.
                Ok(_) => page.push(unsafe { CStr::from_ptr(name) }.to_string_lossy().into_owned()),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    receive(page);
                    break Ok(());
                }
                Err(error) => break Err(error),
            }
            if page.len() == page_length && !receive(std::mem::take(&mut page)) {
                break Ok(());
            }
        };
        // SAFETY: the listing is not used again.
        unsafe { (functions.rados_nobjects_list_close)(listing) };
        listed
    }

    /// Starts an operation that changes an object.
    fn change(
        &self,
        name: &str,
        done: impl FnOnce(io::Result<()>) + Send + 'static,
        build: impl FnOnce(Handle),
    ) {
        let functions = &self.rados.functions;
        // SAFETY: the call has no requirements.
        let operation = unsafe { (functions.rados_create_write_op)() };
        build(operation);
        let done = |result: io::Result<Vec<u8>>| done(result.map(drop));
        self.start(name, 0, done, |name, completion, _| {
            let operate = functions.rados_aio_write_op_operate;
            // SAFETY: all handles exist. The call takes what it needs of the operation and the name.
            unsafe { operate(operation, self.pool, completion, name, ptr::null_mut(), FULL_TRY) }
        });
        // SAFETY: the operation is not used again.
        unsafe { (functions.rados_release_write_op)(operation) };
    }

    /// Starts a request with a buffer of `capacity` bytes. `submit` gets the name, the completion and the
    /// buffer. If it returns a negative number, there is no callback.
    fn start(
        &self,
        name: &str,
        capacity: usize,
        done: impl FnOnce(io::Result<Vec<u8>>) + Send + 'static,
        submit: impl FnOnce(*const c_char, Handle, *mut c_char) -> c_int,
    ) {
        let functions = &self.rados.functions;
        let Ok(name) = CString::new(name) else { return done(Err(io::ErrorKind::InvalidInput.into())) };
        let (get_result, running) = (functions.rados_aio_get_return_value, Arc::clone(&self.running));
        let mut buffer = vec![0; capacity];
        // The callback can free the request before `submit` returns, so no reference into it may exist then.
        let bytes = buffer.as_mut_ptr().cast();
        let request =
            Box::into_raw(Box::new(RadosRequest { get_result, buffer, done: Box::new(done), running }));
        *self.running.count.lock() += 1;
        let mut completion = ptr::null_mut();
        // SAFETY: a submitted request belongs to the callback, and the library has its own reference to the
        // completion. Otherwise there is no callback, and the request is taken back.
        unsafe {
            let mut result =
                (functions.rados_aio_create_completion2)(request.cast(), finish, &raw mut completion);
            if result >= 0 {
                result = submit(name.as_ptr(), completion, bytes);
                (functions.rados_aio_release)(completion);
            }
            if result < 0 {
                Box::from_raw(request).end(result);
            }
        }
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        // A running read has a pointer to the handle of the pool, and the library does not count it.
        self.running.ended.wait_while(&mut self.running.count.lock(), |count| *count > 0);
        // SAFETY: no request is running, and this is the only owner of the handles.
        unsafe {
            if !self.pool.is_null() {
                (self.rados.functions.rados_ioctx_destroy)(self.pool);
            }
            if !self.cluster.is_null() {
                (self.rados.functions.rados_shutdown)(self.cluster);
            }
        }
    }
}

/// Converts a result of the library. Errors are negative numbers of the operating system.
fn check(result: c_int) -> io::Result<c_int> {
    match result {
        0.. => Ok(result),
        error => Err(io::Error::from_raw_os_error(-error)),
    }
}

#[cfg(test)]
#[path = "rados_tests.rs"]
mod tests;
