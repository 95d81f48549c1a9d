//! The list of a person's sessions. A session is valid without an entry, so people can sign in to a standby, and when the disks
//! are full. The list only ends the sessions that it names as ended.

use std::time::Duration;

use crate::base::AccountId;
use crate::base::Caller;
use crate::base::SignIn;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::console_session;
use crate::iam::login;
use crate::s3::error_code::ErrorCode;
use crate::store::Expect;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::ListedSession;
use crate::store::records::SessionList;

/// Open sessions in a list. The one that was unused for the longest time leaves it first.
const OPEN_MAX: usize = 50;

/// Ended sessions in a list. Beyond this, all sessions of the person end, which empties the list.
const ENDED_MAX: usize = 500;

/// Characters of the name of a browser.
const AGENT_CHARS_MAX: usize = 200;

/// Attempts to write an entry while other sign-ins change the list.
const ATTEMPTS_MAX: usize = 8;

/// Returns a list without the sessions that are over.
fn current(list: Option<SessionList>, ended_sessions: u32, now: Timestamp) -> SessionList {
    let mut list = list.filter(|list| list.ended_sessions == ended_sessions).unwrap_or_default();
    list.open.retain(|session| session.expires > now);
    list.ended.retain(|started| started.plus(console_session::STAY) > now);
    SessionList { ended_sessions, ..list }
}

/// Returns the open sessions of the caller, the newest first.
pub async fn list(call: &IamContext<'_>) -> Result<Vec<ListedSession>, Error> {
    let mut transaction = call.begin();
    let user = login::own_id(&mut transaction).await?;
    let ended_sessions = login::read(&mut transaction, &user).await?.ended_sessions;
    let stored = transaction.read(identity_keys::sessions(call.account, &user)).await?;
    Ok(current(stored, ended_sessions, call.service.clock.now()).open)
}

/// Ends the caller's session that has started at this time.
pub async fn end(call: &IamContext<'_>, started: Timestamp) -> Result<(), Error> {
    let own =
        call.caller.session.as_ref().and_then(|session| session.sign_in.as_ref()).map(|sign_in| sign_in.at);
    call.change(async |transaction| {
        transaction.authorize_for_self();
        let user = login::own_id(transaction).await?;
        let (mut login, row) =
            (login::read(transaction, &user).await?, identity_keys::sessions(call.account, &user));
        let mut list =
            current(transaction.read(row.clone()).await?, login.ended_sessions, call.service.clock.now());
        let is_listed = list.open.extract_if(.., |session| session.started == started).count() > 0;
        if !is_listed && own != Some(started) {
            return Err(Error::with(ErrorCode::NoSuchEntity, "The session is no longer valid."));
        }
        list.ended.push(started);
        login.ended_sessions += u32::from(list.ended.len() > ENDED_MAX);
        transaction.put_row(row, &list);
        // This row makes all servers load their callers again.
        login::put(transaction, &user, &login);
        Ok(())
    })
    .await
}

impl IamService {
    /// Returns whether the session that has started at this time was ended by itself.
    pub(in crate::iam) async fn is_session_ended(
        &self,
        (account, user): (AccountId, &str),
        started: Option<Timestamp>,
    ) -> Result<bool, Error> {
        let list = self.record::<SessionList>(&identity_keys::sessions(account, user)).await?;
        Ok(list.zip(started).is_some_and(|(list, started)| list.ended.contains(&started)))
    }

    /// Returns the time for a new sign-in of a caller. No other session in the list has it, so it names the session.
    pub(in crate::iam) async fn sign_in_time(&self, caller: &Caller) -> Result<Timestamp, Error> {
        let list: SessionList = self.record(&row_of(caller)).await?.unwrap_or_default();
        let mut time = self.clock.now();
        while list.ended.contains(&time) || list.open.iter().any(|session| session.started == time) {
            time = time.plus(Duration::from_millis(1));
        }
        Ok(time)
    }

    /// Adds a session to the list of its caller, or notes its renewal.
    pub(in crate::iam) async fn list_session(
        &self,
        context: &RequestContext<'_>,
        sign_in: &SignIn,
        expires: Timestamp,
    ) -> Result<(), Error> {
        let (key, now) = (row_of(context.require_caller()?), self.clock.now());
        let user_agent =
            context.request.header("user-agent").unwrap_or_default().chars().take(AGENT_CHARS_MAX).collect();
        let address = context.source_ip.map(|address| address.to_string());
        let session = ListedSession { started: sign_in.at, used: now, expires, address, user_agent };
        for _ in 0..ATTEMPTS_MAX {
            let (row, mut transaction) =
                (self.store.identities().get::<SessionList>(&key).await?, Transaction::new());
            if row.as_ref().is_some_and(|row| row.record.ended_sessions > sign_in.ended_sessions) {
                return Ok(());
            }
            transaction.expect(
                row.as_ref()
                    .map_or(Expect::Absent(key.clone()), |row| Expect::Revision(key.clone(), row.revision)),
            );
            let mut list = current(row.map(|row| row.record), sign_in.ended_sessions, now);
            list.open.retain(|other| other.started != session.started);
            list.open
                .splice(0..0, Some(session.clone()).filter(|session| !list.ended.contains(&session.started)));
            list.open.truncate(OPEN_MAX);
            transaction.put(key.clone(), &list);
            if self.store.identities().commit(transaction).await? {
                return Ok(());
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }
}

fn row_of(caller: &Caller) -> RowKey {
    identity_keys::sessions(caller.account, &if caller.is_root() { String::new() } else { caller.user_id() })
}
