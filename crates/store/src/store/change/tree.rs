//! Keeps a home or team folder a tree: no name is both a file and a folder. Drives could show only one of the two.

use super::KeyChange;
use crate::meta;
use crate::meta::Expect;
use crate::meta::keys;
use crate::meta::keys::files;
use crate::meta::records::Empty;
use crate::store::Error;
use crate::store::sharing::is_folder;

impl KeyChange<'_> {
    /// Refuses a new key below a file, and a new file with the name of a folder.
    pub(super) async fn require_place_in_tree(&mut self) -> Result<(), Error> {
        let (bucket, key) = (self.key.bucket, self.key.key.as_str());
        for above in key.match_indices('/').map(|(slash, _)| &key[..slash]).filter(|above| !is_folder(above))
        {
            let row = keys::current(bucket, above);
            if self.store.objects().read_row(row.clone()).await?.is_some() {
                return Err(meta::Error::name_conflict(format!("{above:?} is a file")).into());
            }
            self.rows().expect(Expect::Absent(row));
        }
        if is_folder(key) {
            return Ok(());
        }
        // Each change below a folder writes its mark, so the commit fails if a key appears there after the listing.
        let folder = format!("{key}/");
        let row = files::folder_mark(bucket, &folder);
        let mark = self.store.metadata.get_in::<Empty>(Some(bucket), &row).await?;
        self.rows().expect_unchanged(row, mark.map(|mark| mark.revision));
        match self.store.current_objects((bucket, &folder), None, 1).await?.is_empty() {
            true => Ok(()),
            false => Err(meta::Error::name_conflict(format!("{key:?} is a folder")).into()),
        }
    }
}
