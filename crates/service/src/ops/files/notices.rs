//! The notices of a person: new shares, and the upload links through which files have arrived.

use std::cmp::Reverse;

use serde::Serialize;

use super::FileAccess;
use super::FileLayer;
use crate::iam::IamContext;
use crate::iam::people::colleagues::NamedPerson;
use crate::iam::people::notices;
use crate::iam::people::notices::NoticeKind;
use crate::iam::share_link::link_header;
use crate::ops::Error;
use crate::ops::OperationContext;

/// Notices in a reply.
const SHOWN_MAX: usize = 50;

/// One or more events of the same kind and sender. The other fields describe the latest one.
#[derive(Serialize)]
pub struct ShownNotice {
    kind: NoticeKind,
    /// Milliseconds since 1970.
    at: u64,
    count: usize,
    sender: Option<NamedPerson>,
    bucket: String,
    key: String,
}

impl FileLayer<'_> {
    /// Returns the notices that the caller has not marked as read, newest first. Offers come last, so strangers displace nothing.
    pub async fn notices(&self, call: &IamContext<'_>) -> Result<Vec<ShownNotice>, Error> {
        let (mut unread, mut shown) = (notices::unread(call).await?, Vec::<ShownNotice>::new());
        unread.sort_by_key(|notice| (notice.kind == NoticeKind::Offer, Reverse(notice.at)));
        for notices::UnreadNotice { kind, at, sender, bucket, key } in unread {
            let is_same = |known: &&mut ShownNotice| match (&known.sender, &sender) {
                _ if known.kind != kind => false,
                (Some(person), Some((_, id))) => person.id == *id,
                _ => known.bucket == bucket && known.key == key,
            };
            if let Some(known) = shown.iter_mut().find(is_same) {
                known.count += 1;
            } else if shown.len() < SHOWN_MAX
                && let Some(place) = self.find(&bucket).await?
                // A link follows its folder also after its owner has lost access.
                && (kind != NoticeKind::Upload || self.allows(&place, FileAccess::List(&key)).await?)
            {
                let sender = match sender {
                    Some((name, id)) => self.service.iam().person(self.caller.account, &name, &id).await?,
                    None => None,
                };
                shown.push(ShownNotice { kind, at: at.as_millis(), count: 1, sender, bucket, key });
            }
        }
        Ok(shown)
    }
}

impl OperationContext<'_> {
    /// Tells the owner of a link that a file has arrived, if the caller is a visitor.
    pub(in crate::ops) async fn announce_upload(&self) {
        if let Some(caller) = self.context.identity.caller()
            && let Some((_, link)) = link_header(Some(caller))
            // Its future would enlarge that of every upload.
            && let Err(error) = Box::pin(self.service.iam().announce_upload(caller, link)).await
        {
            tracing::warn!(%error, link, "the upload of a visitor was not announced");
        }
    }
}
