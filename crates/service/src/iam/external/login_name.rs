//! Finds the user of a person by the login name. Colleagues do not know the random end of the name of the user.

use super::directory::LOGIN_KEY;
use super::rights::values;
use super::user::PersonId;
use super::user::SourceKind;
use super::user::name_part;
use crate::base::AccountId;
use crate::iam::Error;
use crate::iam::IamService;
use crate::store::identity_keys;
use crate::store::records::ExternalUser;
use crate::store::records::User;

/// Claims with the login name. The first one that a person has counts.
const CLAIMS: [&str; 3] = [LOGIN_KEY, "jwt:preferred_username", "jwt:email"];

/// Users with similar names that are examined.
const CANDIDATES_MAX: usize = 100;

impl IamService {
    /// Returns the user of the person with this login name, if there is exactly one.
    pub(in crate::iam) async fn user_by_login(
        &self,
        account: AccountId,
        login: &str,
    ) -> Result<Option<User>, Error> {
        let prefix = identity_keys::users_beginning(account, &format!("{}@", name_part(login)));
        let candidates = self.store.identities().scan::<User>(prefix, None, CANDIDATES_MAX).await?;
        let (is_complete, mut found) = (candidates.len() < CANDIDATES_MAX, Vec::new());
        for (_, user) in candidates {
            // A directory can give a login name to a new person. The shares for a suspended person must not go to a namesake.
            if let Some(person) = PersonId::of_user(&user.record.id)
                && let Some(row) = self.record::<ExternalUser>(&person.key()).await?
                && (!row.is_gone || person.kind == SourceKind::Provider)
                && let Some(own) = CLAIMS.iter().find_map(|claim| values(&row.claims, claim).next())
                && own.eq_ignore_ascii_case(login)
            {
                found.push(user.record);
            }
        }
        Ok(found.pop().filter(|_| is_complete && found.is_empty()))
    }
}
