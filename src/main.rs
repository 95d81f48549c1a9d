//! The `holdall` command.

use std::process::ExitCode;

/// For the Rust side; RocksDB keeps the C library's. docs/internals/decisions/allocator.md has the figures behind the choice.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let code = holdall::cli::main();
    holdall_core::sys::exit::with(
        (0..=u8::MAX).find(|number| ExitCode::from(*number) == code).map_or(1, i32::from),
    )
}
