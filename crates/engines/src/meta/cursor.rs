//! Ordered access to the rows of a range. Listings are written for any cursor; RocksDB has the fastest one.

use rocksdb::DBRawIterator;

use super::Error;
use super::keys::RowKey;

/// A cursor over the rows of a range, in the order of their keys.
pub(super) trait RowCursor {
    /// Moves to the first row whose key is not less than `key`.
    fn seek(&mut self, key: &[u8]);

    /// Moves to the next row.
    fn next(&mut self);

    /// Returns key and value of the current row. Returns `None` at the end, and after an error.
    fn item(&self) -> Option<(&[u8], &[u8])>;

    /// Returns the key of the current row.
    fn key(&self) -> Option<&[u8]> {
        self.item().map(|(key, _)| key)
    }

    /// Returns the error that ended the range early, if any. `range` is for the message.
    fn status(&self, range: &RowKey) -> Result<(), Error>;
}

impl RowCursor for DBRawIterator<'_> {
    #[inline]
    fn seek(&mut self, key: &[u8]) {
        DBRawIterator::seek(self, key);
    }

    #[inline]
    fn next(&mut self) {
        DBRawIterator::next(self);
    }

    #[inline]
    fn item(&self) -> Option<(&[u8], &[u8])> {
        DBRawIterator::item(self)
    }

    #[inline]
    fn key(&self) -> Option<&[u8]> {
        DBRawIterator::key(self)
    }

    fn status(&self, range: &RowKey) -> Result<(), Error> {
        DBRawIterator::status(self).map_err(|error| Error::rocksdb("list", range.describe(), &error))
    }
}
