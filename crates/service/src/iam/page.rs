//! Pages of lists (`Marker`, `MaxItems`, `IsTruncated`).

use super::Error;
use super::context::IamContext;
use super::entity::Entity;
use crate::s3::continuation_token;
use crate::s3::error_code::ErrorCode;

/// Position and size of a page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Paging {
    /// Last name of the previous page, or the number of items before this page. `None` for the first page.
    after: Option<String>,
    limit: usize,
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// Items of the page.
    pub items: Vec<T>,
    /// Marker of the next page. `None` on the last page.
    pub next: Option<String>,
}

/// Rows that are read at once if a path prefix filters them.
const BATCH: usize = 1000;

/// Reads for one page. After these, the page ends even if it is not full, as it can at AWS.
const STEPS_MAX: usize = 10;

impl Paging {
    /// Default size of a page.
    pub const LIMIT: usize = 100;
    /// Largest size of a page.
    pub const LIMIT_MAX: usize = 1000;

    /// Creates the position from the parameters of a call.
    ///
    /// # Errors
    /// The marker was not issued by this server.
    pub fn new(marker: Option<&str>, limit: Option<usize>) -> Result<Self, Error> {
        let invalid = || Error::with(ErrorCode::ValidationError, "Invalid Marker.");
        let after =
            marker.map(|marker| continuation_token::decode(marker).ok_or_else(invalid)).transpose()?;
        Ok(Self { after, limit: limit.unwrap_or(Self::LIMIT).clamp(1, Self::LIMIT_MAX) })
    }

    /// Returns the first page with the largest size.
    pub const fn all() -> Self {
        Self { after: None, limit: Self::LIMIT_MAX }
    }

    /// Last name of the previous page.
    pub(super) fn after(&self) -> Option<&str> {
        self.after.as_deref()
    }

    /// Largest number of items in this page.
    pub(super) const fn limit(&self) -> usize {
        self.limit
    }
}

impl<T> Page<T> {
    /// Creates a page. `last` is the name of its last item if more items follow.
    pub(super) fn new(items: Vec<T>, last: Option<&str>) -> Self {
        Self { items, next: last.map(continuation_token::encode) }
    }

    /// Marks that more items follow after `last`.
    pub(super) fn set_marker(&mut self, last: &str) {
        self.next = Some(continuation_token::encode(last));
    }

    /// Returns one page of a complete list.
    pub fn of(all: Vec<T>, paging: &Paging) -> Self {
        let begin = paging.after().and_then(|after| after.parse().ok()).unwrap_or(0_usize);
        let end = begin.saturating_add(paging.limit);
        let last = (all.len() > end).then(|| end.to_string());
        Self::new(all.into_iter().skip(begin).take(paging.limit).collect(), last.as_deref())
    }

    /// Converts the items of a page.
    pub(super) fn map<U>(self, change: impl FnMut(T) -> U) -> Page<U> {
        Page { items: self.items.into_iter().map(change).collect(), next: self.next }
    }
}

/// Returns a page of the entities whose paths start with `prefix`, sorted by name.
pub(super) async fn entities<E: Entity>(
    call: &IamContext<'_>,
    prefix: &str,
    paging: &Paging,
) -> Result<Page<E>, Error> {
    let is_whole = prefix == "/";
    let batch = if is_whole { paging.limit + 1 } else { BATCH };
    let (mut items, mut last) = (Vec::new(), paging.after.clone());
    for _ in 0..STEPS_MAX {
        let after = last.as_deref().map(|name| E::KEY(call.account, name));
        let rows = call.service.store.identities().scan::<E>(E::ALL(call.account), after, batch).await?;
        let is_end = rows.len() < batch;
        for (_, row) in rows {
            if items.len() == paging.limit {
                return Ok(Page::new(items, last.as_deref()));
            }
            let head = row.record.info();
            last = Some(head.name.to_owned());
            if head.path.starts_with(prefix) {
                items.push(row.record);
            }
        }
        if is_end {
            return Ok(Page::new(items, None));
        }
    }
    Ok(Page::new(items, last.as_deref()))
}

#[cfg(test)]
#[path = "page_tests.rs"]
mod tests;
