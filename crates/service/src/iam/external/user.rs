//! The user that stands for a person of a directory or provider: its id, its rows and its sessions.

use std::sync::Arc;
use std::time::Duration;

use super::claim_index;
use super::directory::has_new_password;
use crate::auth::SessionSource;
use crate::auth::SessionToken;
use crate::base::AccountId;
use crate::base::Caller;
use crate::base::Identity;
use crate::base::Lineage;
use crate::base::SignIn;
use crate::base::SignInMethod;
use crate::iam::Error;
use crate::iam::IamContext;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::access_key;
use crate::iam::console_session;
use crate::iam::console_session::ConsoleSession;
use crate::iam::context::ConditionKeys;
use crate::iam::entity::Entity as _;
use crate::iam::id;
use crate::iam::load_caller::LoadedCaller;
use crate::iam::login;
use crate::iam::people::profile;
use crate::iam::session;
use crate::iam::session::SECONDS_MIN;
use crate::iam::session::SessionPolicies;
use crate::iam::sign_in::ACTION;
use crate::iam::transaction::IamTransaction;
use crate::policy::minio;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Tags;
use crate::store::records::User;
use crate::store::records::UserProfile;

/// Beginning of the unique ids of all users.
const ID_PREFIX: &str = "AIDA";

/// Characters of a [`PersonId`]: one for the kind, and a digest.
const PERSON_CHARS: usize = 33;

/// Random characters at the end of the unique id and of the name. No other user can take the name before.
const RANDOM_CHARS: usize = 8;

/// Characters of the person's own name in the name of the user, which has at most 64.
const NAME_CHARS_MAX: usize = 48;

/// Longest session in seconds: a year, as on MinIO.
pub(super) const SECONDS_MAX: u32 = 365 * 24 * 60 * 60;

/// Action in the audit log for a change of what is known about a person.
const RECORD_ACTION: &str = "holdall:RecordExternalUser";

/// Kind of the source of a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SourceKind {
    Directory,
    Provider,
}

impl SourceKind {
    /// Returns the first character of a [`PersonId`]. Random ids contain neither of these digits.
    pub(super) const fn mark(self) -> &'static str {
        match self {
            Self::Directory => "0",
            Self::Provider => "1",
        }
    }

    /// Returns the word in the paths and names of the users.
    const fn word(self) -> &'static str {
        match self {
            Self::Directory => "ldap",
            Self::Provider => "openid",
        }
    }
}

/// Identifies a person in row keys and unique ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PersonId {
    pub(super) kind: SourceKind,
    text: String,
}

impl PersonId {
    /// Returns the id of the person who has this id at the source.
    pub(super) fn new(kind: SourceKind, id: &str) -> Self {
        Self { kind, text: format!("{}{}", kind.mark(), id::of_secret(id).to_ascii_uppercase()) }
    }

    /// Returns the person in the unique id of a user; `None` for a local user.
    pub(super) fn of_user(user_id: &str) -> Option<Self> {
        let text = user_id.strip_prefix(ID_PREFIX)?.get(..PERSON_CHARS)?;
        let kinds = [SourceKind::Directory, SourceKind::Provider];
        let kind = kinds.into_iter().find(|kind| text.starts_with(kind.mark()))?;
        Some(Self { kind, text: text.to_owned() })
    }

    pub(super) fn key(&self) -> RowKey {
        identity_keys::external_user(&self.text)
    }

    /// Returns the key of the row with the time of the person's last revocation.
    pub(super) fn revocation_key(&self) -> RowKey {
        identity_keys::compromised_person(&self.text)
    }
}

/// Returns whether the user with this unique id stands for a person of a directory or provider.
pub(crate) fn is_external(user_id: &str) -> bool {
    PersonId::of_user(user_id).is_some()
}

/// Returns the key of the second row of such a user.
pub(in crate::iam) fn row_key(user_id: &str) -> Option<RowKey> {
    PersonId::of_user(user_id).map(|person| person.key())
}

/// Returns the name under which the console greets a caller.
pub fn display_name(caller: &Caller) -> &str {
    let name = caller.arn.rsplit(['/', ':']).next().unwrap_or_default();
    name.rsplit_once('@').filter(|_| is_external(&caller.user_id())).map_or(name, |(own, _)| own)
}

/// Answer of a directory or provider about a person.
#[derive(Debug, Clone, Default)]
pub(super) struct PersonFacts {
    /// The provider that has answered; empty for the directory.
    pub(super) source: String,
    /// The name for people that a new user gets. It can be empty or unusable.
    pub(super) display_name: String,
    /// Values of condition keys.
    pub(super) claims: Tags,
    /// Names of the policies in the token.
    pub(super) policies: Vec<String>,
    /// `true` if the directory no longer has the person, or has disabled the account.
    pub(super) is_gone: bool,
}

impl PersonFacts {
    pub(super) fn row(&self, user: &str, user_id: &str) -> ExternalUser {
        let Self { source, claims, policies, is_gone, display_name: _ } = self.clone();
        ExternalUser { user: user.to_owned(), user_id: user_id.to_owned(), source, claims, policies, is_gone }
    }
}

/// Wishes of a client for its session.
#[derive(Debug, Clone, Default)]
pub struct SessionRequest {
    /// Length in seconds; `None` for the default.
    pub seconds: Option<u32>,
    pub policies: SessionPolicies,
}

impl SessionRequest {
    /// Checks the length.
    pub(super) fn check(&self) -> Result<(), Error> {
        if self.seconds.is_none_or(|seconds| (SECONDS_MIN..=SECONDS_MAX).contains(&seconds)) {
            return Ok(());
        }
        let message = format!("DurationSeconds must be between {SECONDS_MIN} and {SECONDS_MAX}");
        Err(Error::with(ErrorCode::ValidationError, message))
    }
}

/// A session that is about to begin.
pub(super) struct NewSession {
    /// Action that no policy of the person may deny.
    pub(super) action: &'static str,
    pub(super) request: SessionRequest,
    /// Length if the request names none.
    pub(super) default_length: Duration,
    pub(super) claims: Tags,
}

impl IamService {
    /// Returns the user of a person, if the person has one.
    pub(super) async fn user_of(&self, person: &PersonId) -> Result<Option<User>, Error> {
        let Some(row) = self.record::<ExternalUser>(&person.key()).await? else { return Ok(None) };
        Ok(self.entity::<User>(AccountId::MAIN, &row.user).await?.filter(|user| user.id == row.user_id))
    }

    /// Stores the facts about a person, and creates the user if there is none. Returns the name of the user. `name` is
    /// the person's own.
    pub(super) async fn record_person(
        &self,
        person: &PersonId,
        name: &str,
        facts: &PersonFacts,
    ) -> Result<String, Error> {
        let context = self.operator(ACTION, None);
        let call = IamContext::new(self, &context, RECORD_ACTION)?;
        call.change(async |transaction| {
            transaction.may_only_read = true;
            let before = transaction.read::<ExternalUser>(person.key()).await?;
            let user = match read_user(transaction, before.as_ref()).await? {
                Some(user) => user,
                None => {
                    let user = self.new_user(person, name);
                    if transaction.read::<User>(User::KEY(AccountId::MAIN, &user.name)).await?.is_some() {
                        return Err(Error::new(ErrorCode::SlowDown));
                    }
                    if let Ok(display_name @ Some(_)) = profile::display_name(&facts.display_name) {
                        profile::put(
                            transaction,
                            &user.name,
                            &UserProfile { display_name, ..UserProfile::default() },
                        );
                    }
                    user
                }
            };
            let row = facts.row(&user.name, &user.id);
            if before.as_ref() != Some(&row) {
                write(transaction, person, &user, (before.as_ref(), &row)).await?;
            }
            Ok(user.name)
        })
        .await
    }

    /// Replaces the row of a person, unless a sign-in has written a newer one since `before` was read.
    pub(super) async fn update_person(&self, before: &ExternalUser, row: &ExternalUser) -> Result<(), Error> {
        let Some(person) = PersonId::of_user(&before.user_id) else { return Ok(()) };
        let context = self.operator("CheckDirectory", None);
        let call = IamContext::new(self, &context, RECORD_ACTION)?;
        call.change(async |transaction| {
            let current = transaction.read::<ExternalUser>(person.key()).await?;
            match read_user(transaction, current.as_ref().filter(|current| *current == before)).await? {
                Some(user) => write(transaction, &person, &user, (Some(before), row)).await,
                None => Ok(()),
            }
        })
        .await
    }

    fn new_user(&self, person: &PersonId, name: &str) -> User {
        let random: String = id::unique("", self.entropy.as_ref()).chars().take(RANDOM_CHARS).collect();
        let word = person.kind.word();
        User {
            id: format!("{ID_PREFIX}{}{random}", person.text),
            name: format!("{}@{word}-{}", name_part(name), random.to_ascii_lowercase()),
            path: format!("/{word}/"),
            created: self.clock.now(),
            tags: Vec::new(),
            policies: EntityPolicies::default(),
            boundary: None,
            groups: Vec::new(),
            is_disabled: false,
        }
    }

    /// Starts a session of a person whose password or token has been verified. Without `new`, it is an ordinary session
    /// of the console, which can be renewed.
    pub(super) async fn start_external_session(
        &self,
        context: &RequestContext<'_>,
        name: &str,
        new: Option<NewSession>,
    ) -> Result<ConsoleSession, Error> {
        let Some(LoadedCaller { caller, policies, .. }) =
            self.load_user_by_name(AccountId::MAIN, name).await?
        else {
            return Err(refuse(context, name, format!("An administrator has disabled the user {name}.")));
        };
        let identity = Identity::Authenticated(Arc::new(caller.clone()));
        let context = &RequestContext { identity: &identity, permissions: &policies, ..*context };
        let sign_in = SignIn {
            method: SignInMethod::Password { user: name.to_owned(), id: caller.user_id() },
            at: self.clock.now(),
            ended_sessions: self.login_of(&caller).await?.ended_sessions,
        };
        let lineage = console_session::lineage(Lineage::default(), &caller, &sign_in, None);
        let session = match new {
            Some(new) => self.issue_fixed_session(context, sign_in, lineage, new).await?,
            None => console_session::issue(self, context, sign_in, lineage).await?,
        };
        context.entry(ACTION, &caller.arn).changed();
        Ok(session)
    }

    async fn issue_fixed_session(
        &self,
        context: &RequestContext<'_>,
        sign_in: SignIn,
        lineage: Lineage,
        NewSession { action, mut request, default_length, claims }: NewSession,
    ) -> Result<ConsoleSession, Error> {
        let call = IamContext::new(self, context, action)?;
        let seconds = request.seconds.map(|seconds| seconds.to_string());
        if !call.is_not_denied("*", &[], &ConditionKeys::default().and("sts:DurationSeconds", seconds)) {
            return Err(call.deny(action, "*"));
        }
        request.policies.policy = request.policies.policy.as_deref().map(minio::adopt);
        request.policies.check(self, AccountId::MAIN).await?;
        let lifetime = request.seconds.map_or(default_length, |seconds| Duration::from_secs(seconds.into()));
        let (expires, source) = (sign_in.at.plus(lifetime), SessionSource::SignIn(sign_in));
        let token =
            SessionToken { claims, ..session::new(self, AccountId::MAIN, source, expires, request.policies) };
        Ok(ConsoleSession {
            credentials: session::issue(self, token, lineage)?,
            lifetime,
            caller: call.caller.clone(),
            is_administrator: console_session::is_administrator(self, context, call.caller),
        })
    }
}

/// Returns the characters of a text that the name of a user or group can have.
pub(super) fn name_part(text: &str) -> String {
    let letter = |char: char| if char.is_ascii_alphanumeric() || "_.@-".contains(char) { char } else { '-' };
    text.chars().take(NAME_CHARS_MAX).map(letter).collect()
}

/// Logs a refused sign-in, and returns its error.
pub(super) fn refuse(context: &RequestContext<'_>, person: &str, message: String) -> Error {
    context.entry(ACTION, person).refused(ErrorCode::AccessDenied.as_str(), None);
    Error::with(ErrorCode::AccessDenied, message)
}

async fn read_user(
    transaction: &mut IamTransaction<'_>,
    row: Option<&ExternalUser>,
) -> Result<Option<User>, Error> {
    let Some(row) = row else { return Ok(None) };
    let user = transaction.read::<User>(User::KEY(AccountId::MAIN, &row.user)).await?;
    Ok(user.filter(|user| user.id == row.user_id))
}

/// Writes both rows of a person. The row of the user makes the caches load it again. The sessions of a person who is
/// gone end for good, and so do the sign-ins with an old password, and those whose policies a former group may have limited.
async fn write(
    transaction: &mut IamTransaction<'_>,
    person: &PersonId,
    user: &User,
    (before, row): (Option<&ExternalUser>, &ExternalUser),
) -> Result<(), Error> {
    transaction.authorize_entity(user)?;
    transaction.put(user);
    transaction.put_row(person.key(), row);
    claim_index::follow(transaction, before, row);
    if row.is_gone {
        for id in access_key::ids(transaction, &user.name).await? {
            transaction.end_sessions_of_key(&id).await?;
        }
    }
    if row.is_gone
        || before.is_some_and(|before| has_new_password(&before.claims, &row.claims))
        || Box::pin(transaction.call.service.has_left_group(before, row)).await?
    {
        login::end_sessions(transaction, &user.id).await?;
    }
    Ok(())
}
