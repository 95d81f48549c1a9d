//! Tells people about new shares and about the uploads of visitors, in the console and by mail.
//!
//! The notice of a share is the share itself, as long as it is newer than what its recipient has read. So it ends with the share, and
//! no sender writes to a list of the recipient. Uploads and mail are commits after the change: a crash can lose them, but never the change.

use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream;

use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Principal;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::entity::Entity as _;
use crate::iam::share::ATTEMPTS_MAX;
use crate::iam::share_offer;
use crate::meta::keys::suspended::is_suspended;
use crate::s3::error_code::ErrorCode;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::mail::Coalescing;
use crate::store::mail::NewMail;
use crate::store::records::FileShare;
use crate::store::records::Group;
use crate::store::records::NoticeState;
use crate::store::records::ShareLink;
use crate::store::records::User;

/// Upload links with an unread notice. They are in one row.
const LINKS_MAX: usize = 50;

/// Least time between two mails of one kind to a person who has read the notices since, and to one who has not.
const MAIL_PAUSES: [Duration; 2] = [Duration::from_secs(60 * 60), Duration::from_secs(24 * 60 * 60)];

/// Members of a group who are told at the same time, so that their commits share syncs.
const PARALLEL: usize = 16;

/// The occasion of a notice.
#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum NoticeKind {
    Share,
    Offer,
    Team,
    Upload,
}

/// One event that a person has not marked as read.
pub(crate) struct UnreadNotice {
    pub(crate) kind: NoticeKind,
    pub(crate) at: Timestamp,
    /// Name and unique id of the user who shares.
    pub(crate) sender: Option<(String, String)>,
    pub(crate) bucket: String,
    pub(crate) key: String,
}

/// Returns the events that the caller has not marked as read.
pub(crate) async fn unread(call: &IamContext<'_>) -> Result<Vec<UnreadNotice>, Error> {
    let ((name, id), service, account) = (share_offer::authorize(call)?, call.service, call.account);
    let state: NoticeState = service.record(&identity_keys::notices(account, id)).await?.unwrap_or_default();
    let (profile, now, mut unread) = (service.profile(account, name).await?, service.now(), Vec::new());
    let offers = service.share_rows(account, &share_offer::inbox_of(id)).await?;
    for (row, share) in service.received_shares(call.caller).await?.into_iter().chain(offers) {
        let kind = match share.owner {
            None => NoticeKind::Team,
            Some(_) if share_offer::public_id(&row) == row => NoticeKind::Share,
            Some(_) => NoticeKind::Offer,
        };
        let is_new = share.announced > read_until(&state, now) && share.announced <= now;
        if is_new
            && share.owner_id() != Some(id)
            && !profile.blocks(&share)
            && !service.is_orphan(account, &share).await?
        {
            let FileShare { announced: at, owner: sender, bucket, key, .. } = share;
            unread.push(UnreadNotice { kind, at, sender, bucket, key });
        }
    }
    for (link, at) in state.uploads {
        if let Some(ShareLink { bucket, key, .. }) = service.record(&identity_keys::share_link(&link)).await?
            && !is_suspended(&key)
        {
            unread.push(UnreadNotice { kind: NoticeKind::Upload, at, sender: None, bucket, key });
        }
    }
    Ok(unread)
}

/// Returns the time up to which a person has read. One from a clock that was ahead would hide new notices.
fn read_until(state: &NoticeState, now: Timestamp) -> Timestamp {
    if state.read_until > now { Timestamp::default() } else { state.read_until }
}

/// Marks the notices of the caller up to a time as read.
pub async fn mark_read(call: &IamContext<'_>, until: Timestamp) -> Result<(), Error> {
    let (user, now) = (share_offer::authorize(call)?, call.service.now());
    let mark = |state: &mut NoticeState| {
        state.read_until = read_until(state, now).max(until).min(now);
        state.read_at = now;
        state.uploads.retain(|(_, at)| *at > until);
        true
    };
    call.service.edit_notices(call.account, user, mark).await.map(drop)
}

/// Returns whether a person may get another mail of a kind, of which the last one was sent at `mailed`.
fn is_mail_due(mailed: Timestamp, read_at: Timestamp, now: Timestamp) -> bool {
    now.distance(mailed) >= MAIL_PAUSES[usize::from(read_at < mailed)]
}

/// Returns subject and text of the mail for a share, or else for an upload. It has no text that a stranger has chosen.
fn compose(
    share: Option<&FileShare>,
    is_colleague: bool,
    language: &str,
    url: &str,
) -> (&'static str, String) {
    let sender = share.map(|share| share.owner.as_ref().map(|(name, _)| name));
    let (subject, event) = match (sender, language) {
        (Some(Some(_)), "zh") if !is_colleague => ("有人向您分享了文件", "有用户向您分享了文件。".to_owned()),
        (Some(Some(_)), _) if !is_colleague => {
            ("Files were shared with you", "A user has shared files with you.".to_owned())
        }
        (Some(Some(name)), "zh") => ("有人向您分享了文件", format!("用户 {name} 向您分享了文件。")),
        (Some(Some(name)), _) => {
            ("Files were shared with you", format!("The user {name} has shared files with you."))
        }
        (Some(None), "zh") => ("您已加入团队文件夹", "管理员已将您加入一个团队文件夹。".to_owned()),
        (Some(None), _) => {
            ("You have a new team folder", "An administrator has added you to a team folder.".to_owned())
        }
        (None, "zh") => ("您收到了新文件", "有访客通过您的上传链接发来了文件。".to_owned()),
        (None, _) => {
            ("Files have arrived", "A visitor has sent files through one of your upload links.".to_owned())
        }
    };
    let end = match language {
        "zh" => "该页面也会列出此后的通知，我们不会逐条发送邮件。",
        _ => "That page also lists later notices. You do not get a mail for each of them.",
    };
    (subject, format!("{event}\n\n{url}#/notices\n\n{end}\n"))
}

impl IamService {
    /// Changes the row of a user, if `edit` returns `true` and the user still exists. Returns whether it did.
    async fn edit_notices(
        &self,
        account: AccountId,
        (name, id): (&str, &str),
        edit: impl Fn(&mut NoticeState) -> bool,
    ) -> Result<bool, Error> {
        let (rows, row, user_row) =
            (self.store.identities(), identity_keys::notices(account, id), User::KEY(account, name));
        for _ in 0..ATTEMPTS_MAX {
            let (revision, state) =
                rows.get::<NoticeState>(&row).await?.map(|row| (row.revision, row.record)).unzip();
            let (mut state, mut transaction) = (state.unwrap_or_default(), Transaction::new());
            if !edit(&mut state) {
                return Ok(false);
            }
            let Some(user) = rows.get::<User>(&user_row).await?.filter(|user| user.record.id == id) else {
                return Ok(false);
            };
            transaction.expect_unchanged(user_row.clone(), Some(user.revision));
            transaction.expect_unchanged(row.clone(), revision);
            transaction.put(row.clone(), &state);
            if rows.commit(transaction).await? {
                return Ok(true);
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Tells the owner of a link that its visitor has uploaded a file. While that notice is unread, more uploads cost one read.
    pub(crate) async fn announce_upload(&self, visitor: &Caller, link: &str) -> Result<(), Error> {
        let Principal::User { name, id, .. } = &visitor.principal else { return Ok(()) };
        let now = self.now();
        let add = |state: &mut NoticeState| {
            if state.uploads.iter().any(|(known, at)| known == link && now.distance(*at) < MAIL_PAUSES[0]) {
                return false;
            }
            state.uploads.retain(|(known, _)| known != link);
            state.uploads.insert(0, (link.to_owned(), now));
            state.uploads.truncate(LINKS_MAX);
            true
        };
        match self.edit_notices(visitor.account, (name, id), add).await? {
            true => self.mail_notice(visitor.account, (name, id), None, false).await,
            false => Ok(()),
        }
    }

    /// Mails the recipient of a new share, who has this unique id, or the members of its group.
    pub(in crate::iam) async fn announce_share(
        &self,
        sender: &Caller,
        id: &str,
        share: &FileShare,
    ) -> Result<(), Error> {
        if self.store.mail().site().is_none() {
            return Ok(());
        }
        let (account, colleagues) = (sender.account, self.colleagues(sender).await?);
        let users = match share.is_group {
            true => {
                match self.entity::<Group>(account, &share.recipient).await?.filter(|group| group.id == id) {
                    Some(group) => self.close_members(account, &group).await?,
                    None => Vec::new(),
                }
            }
            false => Vec::from_iter(self.user_by_id(account, &share.recipient, id).await?),
        };
        let others = users.into_iter().filter(|user| !user.is_disabled && share.owner_id() != Some(&user.id));
        let mail = async |user: User| {
            self.mail_notice(account, (&user.name, &user.id), Some(share), colleagues.contains_key(&user.id))
                .await
        };
        stream::iter(others)
            .map(mail)
            .buffer_unordered(PARALLEL)
            .collect::<Vec<_>>()
            .await
            .into_iter()
            .collect()
    }

    /// Queues the mail for a share, or else for an upload, unless the user has had one lately.
    async fn mail_notice(
        &self,
        account: AccountId,
        user: (&str, &str),
        share: Option<&FileShare>,
        is_colleague: bool,
    ) -> Result<(), Error> {
        let (queue, now) = (self.store.mail(), self.now());
        let Some(site) = queue.site() else { return Ok(()) };
        let profile = self.profile(account, user.0).await?;
        let is_blocked = share.is_some_and(|share| profile.blocks(share));
        let Some(to) = profile.email.filter(|_| !is_blocked) else { return Ok(()) };
        let claim = |state: &mut NoticeState| {
            let mailed = if share.is_some() { &mut state.share_mailed } else { &mut state.upload_mailed };
            is_mail_due(std::mem::replace(mailed, now), state.read_at, now)
        };
        if !self.edit_notices(account, user, claim).await? {
            return Ok(());
        }
        let (subject, text) = compose(share, is_colleague, &profile.language, &site.url);
        let coalescing = Some(Coalescing { key: subject.to_owned(), delay: Duration::ZERO });
        Ok(queue
            .add(&NewMail { to, subject: subject.to_owned(), text, lifetime: MAIL_PAUSES[1], coalescing })
            .await?)
    }
}
