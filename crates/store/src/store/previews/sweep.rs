//! Deletes the previews that are unreachable, expired, surplus or damaged, and frees their space.

use futures_util::future::join_all;

use super::OldPreview;
use super::PreviewStore;
use super::excerpt::is_excerpt;
use super::fingerprint;
use crate::meta::RowKey;
use crate::meta::Stored;
use crate::meta::Transaction;
use crate::meta::keys::SystemRow;
use crate::meta::records;
use crate::meta::records::PreviewTotal;
use crate::meta::records::StoredPreview;
use crate::store::Error;

/// Bytes of deleted previews below which a rewrite of the others is not worthwhile.
const GARBAGE_BYTES_MIN: u64 = 64 << 20;

/// Descriptions that one step of a sweep examines.
const PAGE: usize = 250;

/// The result of one step of a sweep.
pub struct SweptPreviews {
    /// Number of deleted previews.
    pub deleted: u64,
    /// The row after which the next step begins, or `None` at the end.
    pub next: Option<RowKey>,
}

impl PreviewStore<'_> {
    /// Returns whether deleted previews may take so much space that a thorough sweep is due. Any sweep reports a failure to read that.
    pub async fn is_fragmented(self) -> bool {
        let is_due = |PreviewTotal { stored, deleted }| deleted > GARBAGE_BYTES_MIN.max(stored / 2);
        !self.store.is_distributed() && self.total().await.is_ok_and(|(total, _)| is_due(total))
    }

    /// Examines a page of previews. It deletes those that have expired or lost their version, and with `is_thorough` damaged ones and
    /// the records of files without a preview. Above 7/8 of the limit, it also deletes one in eight at random: reads leave no trace.
    /// A thorough sweep rewrites the other previews, which frees the files that they share with deleted ones.
    pub async fn sweep(self, after: Option<RowKey>, is_thorough: bool) -> Result<SweptPreviews, Error> {
        match self.sweep_page(after, is_thorough).await {
            Ok(swept) if is_thorough && swept.next.is_none() => self.forget_deleted().await.map(|()| swept),
            Err(Error::Metadata(error)) if error.is_undecodable() => {
                tracing::warn!(%error, "all stored previews are deleted, because one of their rows is damaged");
                self.clear().await
            }
            outcome => outcome,
        }
    }

    /// Deletes all previews. The total goes last, so that the next sweep notices an interruption.
    async fn clear(self) -> Result<SweptPreviews, Error> {
        // The damaged description must outlast the chunks, and a request can add chunks meanwhile.
        for kind in
            [SystemRow::PreviewChunk, SystemRow::Preview, SystemRow::PreviewChunk, SystemRow::PreviewTotal]
        {
            while let rows = self.store.metadata.scan::<records::Empty>(kind.row(), None, PAGE).await?
                && !rows.is_empty()
            {
                let mut transaction = Transaction::new();
                rows.into_iter().for_each(|(row, _)| transaction.delete(row));
                self.store.try_commit(transaction).await?;
            }
        }
        Ok(SweptPreviews { deleted: 0, next: None })
    }

    /// Reads versions. One that is damaged or in an unreachable database counts as gone, so that it does not keep the others' previews.
    async fn sources(self, rows: Vec<RowKey>) -> Vec<Option<Stored<records::Object>>> {
        match self.store.metadata.get_all(rows.clone()).await {
            Ok(versions) => versions,
            Err(_) => join_all(rows.iter().map(async |row| self.store.metadata.get(row).await.ok()?)).await,
        }
    }

    async fn sweep_page(self, after: Option<RowKey>, is_thorough: bool) -> Result<SweptPreviews, Error> {
        let (bytes, is_first) = (self.bytes().await?, after.is_none());
        let page = self.store.metadata.scan::<StoredPreview>(SystemRow::Preview.row(), after, PAGE).await?;
        if page.is_empty() {
            return if is_first && bytes > 0 {
                self.clear().await
            } else {
                Ok(SweptPreviews { deleted: 0, next: None })
            };
        }
        self.sweep_rows(page, bytes > self.bytes_max / 8 * 7, is_thorough).await
    }

    async fn sweep_rows(
        self,
        page: Vec<(RowKey, Stored<StoredPreview>)>,
        is_crowded: bool,
        is_thorough: bool,
    ) -> Result<SweptPreviews, Error> {
        let versions =
            self.sources(page.iter().map(|(_, preview)| preview.record.source.clone()).collect()).await;
        let now = self.store.now();
        let (next, mut lots, mut due) =
            (page.get(PAGE - 1).map(|(row, _)| row.clone()), [0; PAGE], Vec::new());
        self.store.entropy.fill(&mut lots);
        for (((row, preview), version), lot) in page.into_iter().zip(versions).zip(lots) {
            let (is_excerpt, salt) = (is_excerpt(&preview.record), Some(preview.record.salt));
            if !is_excerpt
                && version.is_none_or(|version| fingerprint(&version.record) != preview.record.fingerprint)
                || preview.record.expires.is_some_and(|expires| expires <= now)
                || is_crowded && lot < 32
                || is_excerpt && !self.prune_or_warning(&row, preview).await
                || is_thorough && !self.rewrite(&row).await?
            {
                due.push(OldPreview { row, salt });
            }
        }
        if !due.is_empty() {
            self.replace(&due, None).await?;
        }
        Ok(SweptPreviews { deleted: due.len() as u64, next })
    }

    /// Returns whether an excerpt can stay. As with versions, an unreachable database must not keep the previews of the others.
    async fn prune_or_warning(self, row: &RowKey, excerpt: Stored<StoredPreview>) -> bool {
        let warn = |error: &Error| tracing::warn!(%error, "an excerpt of a timeline cannot be checked, and is deleted");
        Box::pin(self.prune_excerpt(row, excerpt)).await.inspect_err(warn).unwrap_or(false)
    }

    /// Returns `false` if the preview is damaged or empty, or if there is no room for it.
    async fn rewrite(self, row: &RowKey) -> Result<bool, Error> {
        let Some(Stored { record: preview, .. }) = &self.store.metadata.get::<StoredPreview>(row).await?
        else {
            return Ok(false);
        };
        let content = self.content_or_warning(preview).await;
        // PostgreSQL reuses the space of deleted rows.
        if content.is_empty() || self.store.is_distributed() {
            return Ok(!content.is_empty());
        }
        let old = OldPreview { row: row.clone(), salt: Some(preview.salt) };
        Ok(self.store.parts.has_room_for_caches()
            && self.replace(&[old], Some((row, preview, &content))).await?)
    }

    /// Returns the stored bytes of a preview, or none if they cannot be read.
    pub(super) async fn content_or_warning(self, preview: &StoredPreview) -> Vec<u8> {
        let warn = |error: &Error| {
            tracing::warn!(%error, file = %preview.source.describe(), "a stored preview cannot be read, and is deleted");
        };
        self.content(preview).await.inspect_err(warn).ok().flatten().unwrap_or_default()
    }

    async fn forget_deleted(self) -> Result<(), Error> {
        let counter = SystemRow::PreviewTotal.row();
        let mut retry = self.store.commit_retry(&counter);
        loop {
            retry.next_attempt().await?;
            let (total, revision) = self.total().await?;
            let reset = PreviewTotal { deleted: 0, ..total };
            if total == reset || self.store.replace_row(counter.clone(), revision, &reset).await? {
                return Ok(());
            }
        }
    }
}

#[cfg(test)]
#[path = "sweep_tests.rs"]
mod tests;
