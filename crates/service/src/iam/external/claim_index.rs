//! Finds the people of a directory or provider by their login name, and by their groups. Colleagues do not know the random end of the
//! name of a user.
//!
//! The index changes in the commit that changes the claims. The row of an earlier login name stays, and shows that the name is ambiguous.

use std::collections::BTreeSet;

use super::directory::GROUPS_KEY;
use super::directory::LOGIN_KEY;
use super::mapping::dn_in;
use super::provider_groups;
use super::rights::values;
use super::user::PersonId;
use super::user::SourceKind;
use crate::base::AccountId;
use crate::config::Dn;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::id;
use crate::iam::transaction::IamTransaction;
use crate::meta::keys::SystemRow;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::ExternalUser;
use crate::store::records::Group;
use crate::store::records::User;

/// Claims with the login name. The first one that a person has counts.
const CLAIMS: [&str; 3] = [LOGIN_KEY, "jwt:preferred_username", "jwt:email"];

/// People with one login name that are examined.
const CANDIDATES_MAX: usize = 100;

/// People whose rows the upgrade writes in one commit.
const BATCH: usize = 100;

fn login_in(row: &ExternalUser) -> Option<&str> {
    CLAIMS.iter().find_map(|claim| values(&row.claims, claim).next())
}

fn login_term(login: &str) -> String {
    format!("login\n{}", login.to_ascii_lowercase())
}

/// Returns the term for a group of a provider, or of the directory if `source` is empty.
fn group_term(source: &str, group: &str) -> String {
    format!("group\n{source}\n{group}")
}

fn group_terms(row: &ExternalUser) -> BTreeSet<String> {
    match row.source.as_str() {
        _ if row.is_gone => BTreeSet::new(),
        "" => values(&row.claims, GROUPS_KEY)
            .filter_map(Dn::parse)
            .map(|dn| group_term("", &dn.key()))
            .collect(),
        source => {
            values(&row.claims, provider_groups::CLAIM_KEY).map(|name| group_term(source, name)).collect()
        }
    }
}

/// Returns all terms of a person. The name of the user begins with the first login name.
fn terms(row: &ExternalUser) -> BTreeSet<String> {
    let logins = login_in(row).into_iter().chain(row.user.rsplit_once('@').map(|(first, _)| first));
    logins.map(login_term).chain(group_terms(row)).collect()
}

fn index_row(term: &str, user: &str) -> RowKey {
    SystemRow::ClaimIndex.key(format_args!("{}/{user}", id::of_secret(term)))
}

/// Brings the index up to date in the transaction that writes the row of a person.
pub(super) fn follow(
    transaction: &mut IamTransaction<'_>,
    before: Option<&ExternalUser>,
    row: &ExternalUser,
) {
    let (before, new) = (before.filter(|before| before.user == row.user), terms(row));
    for term in before.map(group_terms).unwrap_or_default().difference(&new) {
        transaction.delete(index_row(term, &row.user));
    }
    for term in new.difference(&before.map(terms).unwrap_or_default()) {
        transaction.put_empty(index_row(term, &row.user));
    }
}

/// Deletes the row of a person with those of the index.
pub(in crate::iam) async fn delete_person(
    transaction: &mut IamTransaction<'_>,
    key: RowKey,
) -> Result<(), Error> {
    if let Some(row) = transaction.read::<ExternalUser>(key.clone()).await? {
        terms(&row).iter().for_each(|term| transaction.delete(index_row(term, &row.user)));
    }
    transaction.delete(key);
    Ok(())
}

impl IamService {
    /// Returns the names of up to `limit` users with a term.
    async fn claiming(&self, term: &str, limit: usize) -> Result<Vec<String>, Error> {
        let prefix = index_row(term, "");
        let rows = self.store.identities().scan::<Empty>(prefix.clone(), None, limit).await?;
        Ok(rows
            .iter()
            .map(|(row, _)| String::from_utf8_lossy(&row.bytes()[prefix.bytes().len()..]).into_owned())
            .collect())
    }

    /// Returns the names of up to `limit` users for each directory or provider that has put them into a group of the main account.
    pub(in crate::iam) async fn claiming_group(
        &self,
        group: &Group,
        limit: usize,
    ) -> Result<Vec<String>, Error> {
        if let Some(dn) = dn_in(&group.path) {
            return self.claiming(&group_term("", &dn.key()), limit).await;
        }
        let Some((client_id, name)) = provider_groups::names_in(&group.path) else { return Ok(Vec::new()) };
        let mut users = Vec::new();
        for provider in
            self.sources.providers.iter().filter(|provider| provider.settings.client_id == client_id)
        {
            users.extend(self.claiming(&group_term(&provider.source(), &name), limit).await?);
        }
        Ok(users)
    }

    /// Returns the present login name of the person of a user; `None` for a local user.
    pub(in crate::iam) async fn login_name_of(&self, user_id: &str) -> Result<Option<String>, Error> {
        let Some(person) = PersonId::of_user(user_id) else { return Ok(None) };
        Ok(self.record::<ExternalUser>(&person.key()).await?.as_ref().and_then(login_in).map(str::to_owned))
    }

    /// Returns the user of the person with this login name, unless the name can also mean another person.
    pub(in crate::iam) async fn user_by_login(
        &self,
        account: AccountId,
        login: &str,
    ) -> Result<Option<User>, Error> {
        let (names, mut found) = (self.claiming(&login_term(login), CANDIDATES_MAX).await?, Vec::new());
        for name in &names {
            if let Some(user) = self.entity::<User>(account, name).await?
                && let Some(person) = PersonId::of_user(&user.id)
                && let Some(row) = self.record::<ExternalUser>(&person.key()).await?
            {
                let has_it = login_in(&row).is_some_and(|own| own.eq_ignore_ascii_case(login));
                // The operator of a directory gives a name to a new person. At a provider, anybody may take a name that is free.
                if person.kind == SourceKind::Provider || has_it && !row.is_gone {
                    found.push(has_it.then_some(user));
                }
            }
        }
        Ok(found.pop().flatten().filter(|_| names.len() < CANDIDATES_MAX && found.is_empty()))
    }

    /// Adds the people of earlier formats to the index, at the first start with format 14.
    pub(crate) async fn index_claims(&self) -> Result<(), Error> {
        let (rows, mut after) = (self.store.identities(), None);
        loop {
            let people =
                rows.scan::<ExternalUser>(identity_keys::external_user(""), after.clone(), BATCH).await?;
            let Some((last, _)) = people.last() else { return Ok(()) };
            let mut transaction = Transaction::new();
            for (key, row) in &people {
                transaction.expect_unchanged(key.clone(), Some(row.revision));
                terms(&row.record)
                    .iter()
                    .for_each(|term| transaction.put_empty(index_row(term, &row.record.user)));
            }
            if rows.commit(transaction).await? {
                after = Some(last.clone());
            }
        }
    }
}
