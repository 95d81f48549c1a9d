//! Names the authors of files for a reply.

use std::collections::HashMap;

use serde::Serialize;

use super::FileLayer;
use crate::iam::people::colleagues::NamedPerson;
use crate::ops::Error;
use crate::store::authors::Author;

/// An author as the caller sees it.
#[derive(Clone, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub(super) enum ShownAuthor {
    User(NamedPerson),
    /// A user who was deleted. Another person may have its name now.
    Former,
    Administrator,
    Visitor,
    /// A role, or a caller of another account.
    Other,
}

/// The authors of one reply. Each is read once.
#[derive(Default)]
pub(super) struct AuthorNames(HashMap<Author, ShownAuthor>);

impl AuthorNames {
    pub(super) async fn of(
        &mut self,
        files: &FileLayer<'_>,
        author: Option<Author>,
    ) -> Result<Option<ShownAuthor>, Error> {
        let Some(author) = author else { return Ok(None) };
        if let Some(known) = self.0.get(&author) {
            return Ok(Some(known.clone()));
        }
        let shown = match &author {
            Author::User { account, id, name } if *account == files.caller.account => files
                .service
                .iam()
                .person(*account, name, id)
                .await?
                .map_or(ShownAuthor::Former, ShownAuthor::User),
            Author::Root(account) if *account == files.caller.account => ShownAuthor::Administrator,
            Author::Visitor => ShownAuthor::Visitor,
            Author::User { .. } | Author::Root(_) | Author::Session => ShownAuthor::Other,
        };
        self.0.insert(author, shown.clone());
        Ok(Some(shown))
    }
}
