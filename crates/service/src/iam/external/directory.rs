//! Sign-in with the password of an LDAP directory, and the check that takes access away from people who have left it.

use std::time::Duration;

use super::lost_groups;
use super::mapping::MappedGroups;
use super::rights::FIXED_KEY;
use super::rights::values;
use super::user::NewSession;
use super::user::PersonFacts;
use super::user::PersonId;
use super::user::SessionRequest;
use super::user::SourceKind;
use super::user::refuse;
use crate::auth::Secret;
use crate::base::Timestamp;
use crate::client::ldap::DirectoryPerson;
use crate::client::ldap::DirectorySession;
use crate::client::ldap::LdapError;
use crate::config::Dn;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::RequestContext;
use crate::iam::console_session::ConsoleSession;
use crate::iam::session::TemporaryCredentials;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::identity_keys;
use crate::store::records::EntityPolicies;
use crate::store::records::ExternalUser;
use crate::store::records::Tags;
use crate::sys::timer;

/// Condition key with the distinguished name of the person.
pub(super) const DN_KEY: &str = "ldap:user";
/// Condition key with the login name.
pub(super) const LOGIN_KEY: &str = "ldap:username";
/// Condition key with the distinguished names of the groups.
pub(super) const GROUPS_KEY: &str = "ldap:groups";

/// Claim of a person who has had credentials. Their permissions can depend on the login name, so it no longer changes.
const SETTLED_KEY: &str = "holdall:LoginIsSettled";

/// Claim with a text that changes with the password.
const PASSWORD_KEY: &str = "holdall:PasswordVersion";

/// Longest login name in bytes. An e-mail address fits.
const LOGIN_BYTES_MAX: usize = 256;

/// Default length of a session of STS.
const SESSION: Duration = Duration::from_secs(60 * 60);

/// Time that a request waits for a free connection.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// People that one step of the check compares on one connection.
const BATCH: usize = 200;

/// AssumeRoleWithLDAPIdentity of MinIO: temporary credentials for a name and a password.
pub async fn assume(
    service: &IamService,
    context: &RequestContext<'_>,
    (login, password): (&str, &Secret),
    request: SessionRequest,
) -> Result<TemporaryCredentials, Error> {
    request.check()?;
    let user = authenticate(service, context, login, password).await?;
    let (action, claims) = ("sts:AssumeRoleWithLDAPIdentity", vec![(FIXED_KEY.to_owned(), String::new())]);
    let new = NewSession { action, request, default_length: SESSION, claims };
    Ok(service.start_external_session(context, &user, Some(new)).await?.credentials)
}

/// Signs in a person to the console.
pub(in crate::iam) async fn sign_in(
    service: &IamService,
    context: &RequestContext<'_>,
    login: &str,
    password: &Secret,
) -> Result<ConsoleSession, Error> {
    let user = authenticate(service, context, login, password).await?;
    service.start_external_session(context, &user, None).await
}

/// Verifies a password, and records the person. Returns the name of the user.
async fn authenticate(
    service: &IamService,
    context: &RequestContext<'_>,
    login: &str,
    password: &Secret,
) -> Result<String, Error> {
    // The text may be a password in the wrong field, so it is not logged.
    let wrong = || refuse(context, "*", "The name or the password is wrong.".to_owned());
    let login = login.trim();
    if !is_login(login) {
        return Err(wrong());
    }
    let (attempts, address) = (&service.password_attempts, context.source_ip);
    let typed = format!("ldap/{}", login.to_lowercase());
    attempts.check(&typed, address, timer::now())?;
    let verified = service.ask_directory(async |directory| {
        let person = directory.person(login).await?;
        // All spellings of a name share one count.
        let subject = person.as_ref().map_or(typed, |person| format!("ldap/{}", person.login.to_lowercase()));
        attempts.check(&subject, address, timer::now())?;
        let is_right = directory.verify(person.as_ref(), password).await?;
        let Some(person) = person.filter(|_| is_right) else {
            attempts.failed(&subject, address, timer::now());
            return Ok(None);
        };
        attempts.succeeded(&subject, address);
        Ok(Some((settled_facts(service, directory, person.clone(), login).await?, person)))
    });
    let (facts, person) = verified.await?.ok_or_else(wrong)?;
    let id = person_id(&person);
    let user = service.user_of(&id).await?;
    let has_policies = service.has_access_by_groups(&service.groups_in(&facts.claims).await?).await?
        || user
            .as_ref()
            .is_some_and(|user| user.policies != EntityPolicies::default() || !user.groups.is_empty());
    if has_policies || user.is_some() {
        let name = service.record_person(&id, &person.login, &facts).await?;
        if has_policies {
            return Ok(name);
        }
    }
    let dn = person.dn.to_string();
    let message = format!("No policy is attached to {dn} or to one of its groups. Ask an administrator.");
    Err(refuse(context, &dn, message))
}

pub(super) fn is_login(text: &str) -> bool {
    (1..=LOGIN_BYTES_MAX).contains(&text.len()) && !text.contains(char::is_control)
}

pub(super) fn person_id(person: &DirectoryPerson) -> PersonId {
    PersonId::new(SourceKind::Directory, &person.id)
}

/// Returns the facts about a person who gets credentials. The login name of earlier credentials goes before `typed`, as long as the
/// entry has it.
pub(super) async fn settled_facts(
    service: &IamService,
    directory: &mut DirectorySession<'_>,
    mut person: DirectoryPerson,
    typed: &str,
) -> Result<PersonFacts, Error> {
    let id = person_id(&person);
    let row = match service.user_of(&id).await? {
        Some(_) => service.record::<ExternalUser>(&id.key()).await?,
        None => None,
    };
    let earlier =
        row.as_ref().filter(|row| is_settled(row)).and_then(|row| values(&row.claims, LOGIN_KEY).next());
    let login = earlier.into_iter().chain([typed]).find(|login| person.choose_login(login)).unwrap_or(typed);
    let mut facts = facts(directory, &person, login).await?;
    if let Some(row) = &row {
        lost_groups::keep(directory, &*service.mapped_groups().await?, &row.claims, &mut facts.claims)
            .await?;
    }
    facts.claims.push((SETTLED_KEY.to_owned(), String::new()));
    Ok(facts)
}

fn is_settled(row: &ExternalUser) -> bool {
    values(&row.claims, SETTLED_KEY).next().is_some()
}

/// Returns whether a person has changed the password between two answers of the directory. Rows of earlier releases do not tell.
pub(super) fn has_new_password(before: &Tags, now: &Tags) -> bool {
    let versions = values(before, PASSWORD_KEY).next().zip(values(now, PASSWORD_KEY).next());
    versions.is_some_and(|(before, now)| !now.is_empty() && now != before)
}

/// Reads the groups of a person, and returns all facts. `typed` is the name that the person has signed in with.
pub(super) async fn facts(
    directory: &mut DirectorySession<'_>,
    person: &DirectoryPerson,
    typed: &str,
) -> Result<PersonFacts, LdapError> {
    // MinIO uses the name as it was typed, so people whom the directory writes with capitals have folders without.
    let login = if typed == person.login.to_lowercase() { typed } else { &person.login };
    let own = [
        (DN_KEY, person.dn.ascii()),
        (LOGIN_KEY, login.to_owned()),
        (PASSWORD_KEY, person.password_version.clone()),
    ];
    let groups = directory.groups(person).await?;
    // MinIO does not see the primary group. A policy that has given nothing there must not admit the whole domain here.
    let mut primary = directory.primary_groups(person).await?;
    primary.retain(|group| !groups.contains(group));
    let all = own.into_iter().chain(groups.iter().map(Dn::ascii).map(|group| (GROUPS_KEY, group)));
    let all = all.chain(primary.iter().map(Dn::ascii).map(|group| (lost_groups::DENYING_KEY, group)));
    let claims = all.map(|(key, value)| (key.to_owned(), value)).collect();
    Ok(PersonFacts {
        claims,
        display_name: person.display_name.clone(),
        is_gone: person.is_disabled,
        ..PersonFacts::default()
    })
}

/// Returns the row of a person as it should be now. An entry that has taken over the login name is another person.
async fn current_row(
    directory: &mut DirectorySession<'_>,
    mapped: &MappedGroups,
    row: &ExternalUser,
) -> Result<ExternalUser, LdapError> {
    let login = values(&row.claims, LOGIN_KEY).next().unwrap_or_default();
    let is_same = |person: &DirectoryPerson| Some(person_id(person)) == PersonId::of_user(&row.user_id);
    match directory.person(login).await?.filter(|person| is_same(person) && !person.is_disabled) {
        Some(person) => {
            let mut facts = facts(directory, &person, login).await?;
            lost_groups::keep(directory, mapped, &row.claims, &mut facts.claims).await?;
            facts.claims.extend(is_settled(row).then(|| (SETTLED_KEY.to_owned(), String::new())));
            Ok(facts.row(&row.user, &row.user_id))
        }
        None => Ok(ExternalUser { is_gone: true, ..row.clone() }),
    }
}

/// Progress of a comparison of all known people with the directory.
#[derive(Default)]
pub struct DirectoryPass {
    /// The last person who was compared.
    after: Option<RowKey>,
    /// The last error about a single person. It must not keep the others from being compared.
    failure: Option<String>,
    /// Time since which the directory cannot be searched at all.
    outage: Option<Timestamp>,
    /// `true` if the last step has ended a pass, even with an error.
    pub has_ended: bool,
}

impl IamService {
    /// Runs requests on a new connection to the directory.
    pub(super) async fn ask_directory<T>(
        &self,
        ask: impl AsyncFnOnce(&mut DirectorySession<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let Some(directory) = &self.sources.directory else {
            let message = "This server has no LDAP directory; the setting ldap.address names one.";
            return Err(Error::with(ErrorCode::InvalidRequest, message));
        };
        let Ok(Ok(_turn)) = timer::timeout(WAIT_MAX, self.sources.connections.acquire()).await else {
            return Err(Error::with(
                ErrorCode::SlowDown,
                "Too many requests wait for the directory. Try again.",
            ));
        };
        let mut session = Box::pin(directory.open(self.clock.now())).await?;
        let answer = Box::pin(ask(&mut session)).await;
        session.close().await;
        answer
    }

    /// Returns the time between two comparisons with the directory, or checks of `openid.absence_limit`.
    #[doc(hidden)]
    pub fn directory_interval(&self) -> Option<Duration> {
        self.sources
            .directory
            .as_ref()
            .map(|directory| directory.settings.check_interval)
            .or(self.absence_interval())
    }

    /// Compares the next people with the directory. Returns `true` at the end of the pass.
    ///
    /// # Errors
    /// The reason why some people could not be compared. They keep what they have.
    #[doc(hidden)]
    pub async fn check_directory(&self, pass: &mut DirectoryPass) -> Result<bool, String> {
        if pass.after.is_none() || pass.outage.is_some() {
            self.suspend_absent().await.map_err(|error| error.to_string())?;
        }
        let Some(directory) = &self.sources.directory else { return Ok(true) };
        pass.has_ended = false;
        let prefix = identity_keys::external_user(SourceKind::Directory.mark());
        let rows = self.store.identities().scan::<ExternalUser>(prefix, pass.after.clone(), BATCH).await;
        let rows = rows.map_err(|error| error.to_string())?;
        let mapped = self.mapped_groups().await.map_err(|error| error.to_string())?;
        let failed = |error: LdapError| format!("the directory gave no answer: {error}");
        let open = async {
            let mut session = directory.open(self.clock.now()).await?;
            session.check_bases().await.map(|()| session)
        };
        let mut session = match open.await {
            Ok(session) => session,
            Err(error) => {
                let began = *pass.outage.get_or_insert(self.clock.now());
                self.note_outage(began).await.map_err(|error| error.to_string())?;
                return Err(failed(error));
            }
        };
        pass.outage = None;
        for (key, row) in &rows {
            let (row, user) = (&row.record, &row.record.user);
            match current_row(&mut session, &mapped, row).await {
                Ok(current) if current == *row => {}
                Ok(current) => {
                    self.update_person(row, &current).await.map_err(|error| error.to_string())?;
                    tracing::info!(
                        user,
                        has_access = !current.is_gone,
                        "a person has changed in the directory"
                    );
                }
                Err(error @ LdapError::Connection(_)) => {
                    // If this person causes the error, the next attempt must still reach the others.
                    pass.after = Some(key.clone());
                    pass.failure = Some(format!("{user}: {error}"));
                    return Err(failed(error));
                }
                Err(error) => pass.failure = Some(format!("{user}: {error}")),
            }
            pass.after = Some(key.clone());
        }
        if rows.len() < BATCH && pass.failure.is_none() {
            pass.failure =
                self.lost_denial(&mut session, &mapped).await.map_err(|error| error.to_string())?;
        }
        session.close().await;
        match rows.len() < BATCH {
            true => {
                let ended =
                    std::mem::replace(pass, DirectoryPass { has_ended: true, ..DirectoryPass::default() });
                ended.failure.map_or(Ok(true), Err)
            }
            false => Ok(false),
        }
    }
}

#[cfg(test)]
#[path = "directory_tests.rs"]
mod tests;
