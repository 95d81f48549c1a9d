//! Converts a document to PDF with LibreOfficeKit, the C interface of LibreOffice. Unlike the program `soffice`, it needs neither a
//! socket nor a second process. The library is loaded only in the sandbox.

#![expect(unsafe_code, reason = "LibreOfficeKit is a C library that is loaded at run time")]

use std::ffi::CString;
use std::ffi::c_char;
use std::ffi::c_int;
use std::ffi::c_void;
use std::fs::File;
use std::io;
use std::io::Read;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;

use libloading::Library;
use rustix::mm;
use rustix::mm::MapFlags;
use rustix::mm::ProtFlags;

use super::exit::EarlyExit;
use super::os;

/// Random numbers, fonts, and the parts of LibreOffice that distributions keep outside its directory.
const RESOURCES: [&str; 12] = [
    "/dev/urandom",
    "/etc/fonts",
    "/etc/libreoffice",
    "/usr/local/share/fonts",
    "/usr/share/fontconfig",
    "/usr/share/fonts",
    "/usr/share/hyphen",
    "/usr/share/liblangtag",
    "/usr/share/libreoffice",
    "/var/cache/fontconfig",
    "/var/lib/libreoffice",
    "/var/spool/libreoffice",
];

/// Names of the library. They depend on an option of the build.
const LIBRARIES: [&str; 2] = ["libsofficeapp.so", "libmergedlo.so"];

/// The beginning of a table of methods. An object of the library begins with a pointer to its table.
#[repr(C)]
struct KitMethods<F> {
    size: usize,
    destroy: *const c_void,
    first: F,
}

type KitObject<F> = *mut *const KitMethods<F>;
type StartKit = unsafe extern "C" fn(*const c_char, *const c_char) -> KitObject<LoadDocument>;
type LoadDocument = unsafe extern "C" fn(*mut c_void, *const c_char) -> KitObject<SaveDocument>;
type SaveDocument = unsafe extern "C" fn(*mut c_void, *const c_char, *const c_char, *const c_char) -> c_int;

/// Checks that this process may generate code, as LibreOffice does at its start.
pub fn check_executable_memory() -> io::Result<()> {
    let access = ProtFlags::READ | ProtFlags::WRITE | ProtFlags::EXEC;
    // SAFETY: The kernel chooses the address of the page, and nothing uses it.
    unsafe {
        mm::mmap_anonymous(std::ptr::null_mut(), 1, access, MapFlags::PRIVATE)
            .and_then(|page| mm::munmap(page, 1))
    }
    .map_err(|_| {
        io::Error::other("LibreOffice needs executable memory there (systemd: MemoryDenyWriteExecute=no)")
    })
}

/// Returns the PDF of a document. `soffice` is the path of that program. This process must have one thread and own no open file.
/// It stays in the sandbox, and must end without exit handlers. Without space or memory, it ends with an [`EarlyExit`]: LibreOffice
/// would leave pictures out, or take the document for damaged.
pub fn convert_in_sandbox(
    soffice: &Path,
    mut document: impl Read,
    scratch: &Path,
    memory_bytes: u64,
    cpu_seconds: u64,
) -> io::Result<File> {
    match File::create_new(scratch.join("document")).and_then(|mut file| io::copy(&mut document, &mut file)) {
        Err(error) if matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
            EarlyExit::NoSpace.exit()
        }
        copied => copied?,
    };
    let soffice = soffice.canonicalize()?;
    let library = LIBRARIES.iter().map(|name| soffice.with_file_name(name)).find(|path| path.is_file());
    let (library, programs) = library.zip(soffice.parent()).ok_or(io::ErrorKind::NotFound)?;
    let installed = ["share", "presets"].map(|name| programs.with_file_name(name));
    let readable =
        Vec::from_iter(RESOURCES.iter().map(Path::new).chain([programs, &installed[0], &installed[1]]));
    // SAFETY: No other thread can read the environment.
    unsafe {
        std::env::set_var("HOME", scratch);
        std::env::set_var("TMPDIR", scratch);
        // Each thread takes memory.
        std::env::set_var("MAX_CONCURRENCY", "1");
    }
    std::env::set_current_dir(scratch)?;
    os::enter_sandbox(&readable, scratch, memory_bytes, cpu_seconds)?;
    convert(&library, programs, scratch)?;
    File::open(scratch.join("document.pdf"))
}

fn convert(library: &Path, programs: &Path, scratch: &Path) -> io::Result<()> {
    let url = |name| CString::new(format!("file://{}/{name}", scratch.display()));
    let (profile, input, output) = (url("profile")?, url("document")?, url("document.pdf")?);
    let programs = CString::new(programs.as_os_str().as_bytes())?;
    // SAFETY: The types are those of the stable part of `LibreOfficeKit.h`. The strings outlive the calls, no null pointer is
    // followed, and the library is never unloaded.
    unsafe {
        let library = Box::leak(Box::new(Library::new(library).map_err(io::Error::other)?));
        let start = library.get::<StartKit>(b"libreofficekit_hook_2").map_err(io::Error::other)?;
        let office = start(programs.as_ptr(), profile.as_ptr());
        if office.is_null() {
            return Err(io::Error::other("LibreOffice does not start"));
        }
        let document = ((**office).first)(office.cast(), input.as_ptr());
        if document.is_null()
            || ((**document).first)(document.cast(), output.as_ptr(), c"pdf".as_ptr(), std::ptr::null()) == 0
        {
            return Err(io::Error::other("LibreOffice cannot convert the document"));
        }
    }
    Ok(())
}
