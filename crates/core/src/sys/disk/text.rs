//! Text files that people wrote.

use std::io;
use std::io::Read as _;
use std::path::Path;

use zeroize::Zeroizing;

use crate::base::decode_text;

/// Reads a complete text file in UTF-8, or in UTF-16 with a byte order mark. The path can also be a pipe.
pub fn read_text_file(path: &Path) -> io::Result<String> {
    text_of_file(Zeroizing::new(std::fs::read(path)?))
}

/// Like [`read_text_file`], for a file of at most `bytes_max` bytes.
pub(crate) fn read_short_text_file(path: &Path, bytes_max: u64) -> io::Result<String> {
    text_of_file(read_short_file(path, bytes_max)?)
}

/// Reads a file of at most `bytes_max` bytes.
pub fn read_short_file(path: &Path, bytes_max: u64) -> io::Result<Zeroizing<Vec<u8>>> {
    let mut bytes = Zeroizing::new(Vec::new());
    if std::fs::File::open(path)?.take(bytes_max + 1).read_to_end(&mut bytes)? as u64 > bytes_max {
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            format!("it has more than {bytes_max} bytes"),
        ));
    }
    Ok(bytes)
}

/// Decodes the content of a text file. The content is erased, because it may be a secret.
pub(super) fn text_of_file(bytes: Zeroizing<Vec<u8>>) -> io::Result<String> {
    // UTF-16 without a byte order mark is valid UTF-8, but full of NUL characters.
    let text = decode_text(&bytes).filter(|text| !text.contains('\0'));
    let not_utf8 = || io::Error::new(io::ErrorKind::InvalidData, "it is not UTF-8; save it again as UTF-8");
    text.map(String::from).ok_or_else(not_utf8)
}
