//! Log files with rotation by size.

use std::fs::File;
use std::fs::OpenOptions;
use std::io;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::path::PathBuf;

/// Log file with rotation. A full file is renamed to number 1, the numbers of older files increase by one,
/// and the file with the highest number is deleted. Only the owner can read the files. Writes are not synced,
/// so a power cut loses the last seconds.
pub struct LogFile {
    path: PathBuf,
    file: File,
    length: u64,
    length_max: u64,
    files: usize,
}

impl LogFile {
    /// Opens or creates the file at `path`. Each file has at most `length_max` bytes, and `files` are kept,
    /// including the current one.
    pub fn open(path: &Path, length_max: u64, files: usize) -> io::Result<Self> {
        let file = append(path)?;
        let length = file.metadata()?.len();
        Ok(Self { path: path.to_owned(), file, length, length_max, files })
    }

    #[expect(clippy::disallowed_methods, reason = "this is the only module that calls the file system")]
    fn rotate(&mut self) -> io::Result<()> {
        let numbered = |number: usize| match number {
            0 => self.path.clone(),
            _ => PathBuf::from(format!("{}.{number}", self.path.display())),
        };
        for number in (1..self.files).rev() {
            match std::fs::rename(numbered(number - 1), numbered(number)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        self.file = append(&self.path)?;
        self.length = 0;
        Ok(())
    }
}

/// Each call of `write` goes to a single file, so lines are not split.
impl Write for LogFile {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if self.length > 0 && self.length + line.len() as u64 > self.length_max {
            self.rotate()?;
        }
        let written = self.file.write(line)?;
        self.length += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn append(path: &Path) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).mode(0o600).open(path)
}

#[cfg(test)]
#[path = "log_file_tests.rs"]
mod tests;
