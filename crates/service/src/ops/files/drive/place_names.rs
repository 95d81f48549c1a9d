//! Gives the shares and team folders of a person their names in the drive.
//!
//! A client saves files to a path that it has seen earlier. So a place gets its name once, when the drive first shows it, and the
//! name stays reserved for the bucket of the place after the place is gone.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::collections::HashSet;

use futures_util::future::join_all;

use super::Drive;
use super::PlaceList;
use crate::base::AccountId;
use crate::base::Principal;
use crate::meta::keys::SystemRow;
use crate::ops::Error;
use crate::ops::Service;
use crate::ops::files::names::fold;
use crate::ops::files::names::is_valid;
use crate::ops::files::places::Places;
use crate::s3::error_code::ErrorCode;
use crate::store::RowKey;
use crate::store::Transaction;
use crate::store::file_ids::digest;
use crate::store::identity_keys;
use crate::store::records::Empty;
use crate::store::records::PlaceName;
use crate::store::records::PlaceNames;
use crate::store::records::User;

/// Names of former places that stay reserved in one list: twice the shares that a person can have at once.
const FORMER_MAX: usize = 1000;

/// Attempts to store names while other requests of the person store theirs.
const ATTEMPTS_MAX: usize = 16;

/// Users whose names an upgrade stores at once.
const USERS_AT_ONCE: usize = 64;

/// Hexadecimal digits that tell places with the same name apart.
const PREFIX_DIGITS: usize = 6;

/// Returns a place with the name that its owner has given it.
fn wanted(name: &str, bucket: &str, key: &str) -> PlaceName {
    PlaceName { name: name.to_owned(), bucket: bucket.to_owned(), place: digest(&[bucket, key]) }
}

/// Sorts places (name, bucket and key), removes those that a drive cannot show, and returns the names that the others want.
pub(super) fn wanted_by(places: &mut Vec<(String, String, String)>) -> Vec<PlaceName> {
    places.retain(|(name, ..)| is_valid(name));
    places.sort();
    places.dedup();
    places.iter().map(|(name, bucket, key)| wanted(name, bucket, key)).collect()
}

/// Returns whether `shown` was derived from the name that the owner has given a place.
fn is_shown_as(place: &PlaceName, shown: &str) -> bool {
    let without_prefix = shown.split_once(' ').filter(|(first, _)| first.starts_with(prefix(place)));
    shown == place.name || without_prefix.is_some_and(|(_, name)| name == place.name)
}

fn prefix(place: &PlaceName) -> &str {
    &place.place[..PREFIX_DIGITS]
}

/// Returns the key of the names in one list of a user. Other lists have none, because the names of buckets are unique.
fn row_of(account: AccountId, user_id: &str, list: PlaceList) -> Option<RowKey> {
    match list {
        PlaceList::Shared => Some(identity_keys::share_names(account, user_id)),
        PlaceList::Teams => Some(identity_keys::team_names(account, user_id)),
        PlaceList::Top | PlaceList::Buckets => None,
    }
}

impl Drive<'_> {
    /// Returns the name of each place in a list, and stores the names of new ones.
    pub(super) async fn names_of(&self, list: PlaceList, places: &[PlaceName]) -> Result<Vec<String>, Error> {
        let caller = self.files.caller;
        let row = match &caller.principal {
            Principal::User { id, .. } => row_of(caller.account, id, list),
            _ => None,
        };
        let Some(row) = row else { return Ok(places.iter().map(|place| place.name.clone()).collect()) };
        // A standby or a full disk refuses the commit, and must still let the person read. The next request tries again.
        let (names, _stored) = self.files.service.name_places(row, places).await?;
        Ok(names)
    }
}

impl Service {
    /// Returns the name of each place in the list with this key, and the result of the commit that stores the new ones.
    async fn name_places(
        &self,
        row: RowKey,
        places: &[PlaceName],
    ) -> Result<(Vec<String>, Result<(), Error>), Error> {
        let identities = self.store.identities();
        for _ in 0..ATTEMPTS_MAX {
            let stored = identities.get::<PlaceNames>(&row).await?;
            let revision = stored.as_ref().map(|stored| stored.revision);
            let before = stored.map(|stored| stored.record).unwrap_or_default();
            let mut table = before.clone();
            let names = assign(&mut table.0, places);
            if table == before {
                return Ok((names, Ok(())));
            }
            let mut transaction = Transaction::new();
            transaction.expect_unchanged(row.clone(), revision);
            transaction.put(row.clone(), &table);
            match identities.commit(transaction).await {
                Ok(false) => {}
                committed => return Ok((names, committed.map(drop).map_err(Error::from))),
            }
        }
        Err(Error::new(ErrorCode::SlowDown))
    }

    /// Stores the names that releases before format 14 showed in the drives of all users. They stored none, and a share may end before
    /// its recipient opens the drive again. Returns the first error, after it has tried all users.
    pub(in crate::ops) async fn record_place_names(&self) -> Result<(), Error> {
        let identities = self.store.identities();
        if identities.scan::<Empty>(SystemRow::Share.row(), None, 1).await?.is_empty() {
            return Ok(());
        }
        let mut result = Ok(());
        for account in self.iam.all_accounts().await? {
            let mut after = None;
            loop {
                let users =
                    identities.scan::<User>(identity_keys::users(account), after, USERS_AT_ONCE).await?;
                let Some((last, _)) = users.last() else { break };
                after = Some(last.clone());
                let recorded = users.iter().map(|(_, user)| self.record_names_of(account, &user.record));
                result = join_all(recorded).await.into_iter().fold(result, Result::and);
            }
        }
        result
    }

    async fn record_names_of(&self, account: AccountId, user: &User) -> Result<(), Error> {
        let (mut places, mut known) = (Places::default(), BTreeSet::new());
        // The listed places get their names first, so that no hidden one contests them.
        for shares in
            self.iam.shares_at_upgrade(account, user).await?.into_iter().filter(|shares| !shares.is_empty())
        {
            self.add_received(&mut places, &mut known, account, &user.id, shares).await?;
            for list in [PlaceList::Shared, PlaceList::Teams] {
                let wanted = wanted_by(&mut places.of_list(list));
                if let Some(row) = row_of(account, &user.id, list).filter(|_| !wanted.is_empty()) {
                    self.name_places(row, &wanted).await?.1?;
                }
            }
        }
        Ok(())
    }
}

/// Returns the name of each place, and adds those that `table` lacks to it.
fn assign(table: &mut Vec<PlaceName>, places: &[PlaceName]) -> Vec<String> {
    let mut given: HashMap<&str, Vec<&str>> = HashMap::new();
    table.iter().for_each(|entry| given.entry(&entry.place).or_default().push(&entry.name));
    let find =
        |place: &PlaceName| given.get(&*place.place)?.iter().find(|name| is_shown_as(place, name)).copied();
    let known: Vec<Option<String>> = places.iter().map(|place| find(place).map(str::to_owned)).collect();
    if known.iter().all(Option::is_some) {
        return known.into_iter().flatten().collect();
    }
    let mut in_use: HashSet<String> = known.iter().flatten().map(|name| fold(name)).collect();
    let new = places.iter().zip(&known).filter(|(_, name)| name.is_none()).map(|(place, _)| place);
    let contested = contested(new);
    reserve(table, &contested);
    let owners = owners(table, places);
    let mut added = Vec::new();
    let mut add = |place: &PlaceName| {
        // Of several new places with one name, none gets it: the person could not tell whose it is.
        let plain = Some(place.name.clone()).filter(|name| !contested.contains_key(&fold(name)));
        let is_free = |name: &String| {
            !in_use.contains(&fold(name))
                && owners
                    .get(&fold(name))
                    .is_none_or(|owners| owners.iter().all(|owner| *owner == place.bucket))
        };
        let name = plain.into_iter().chain(prefixed(place)).find(is_free).unwrap_or_default();
        in_use.insert(fold(&name));
        added.push(PlaceName { name: name.clone(), ..place.clone() });
        name
    };
    let names = places.iter().zip(known).map(|(place, known)| known.unwrap_or_else(|| add(place))).collect();
    let taken: HashSet<String> = added.iter().map(|entry| fold(&entry.name)).collect();
    table.retain(|entry| !taken.contains(&fold(&entry.name)));
    table.extend(added);
    forget_surplus(table, &in_use);
    names
}

/// Returns the folded names that several of these places have, each with its places.
fn contested<'a>(places: impl Iterator<Item = &'a PlaceName>) -> BTreeMap<String, Vec<&'a PlaceName>> {
    let mut by_name = BTreeMap::<_, Vec<_>>::new();
    places.for_each(|place| by_name.entry(fold(&place.name)).or_default().push(place));
    by_name.retain(|_, places| places.len() > 1);
    by_name
}

/// Reserves each contested name that has no owner for all its contenders, so that it is free for none of them. Earlier releases
/// stored no names, and a client may know one of these places by the plain name.
fn reserve(table: &mut Vec<PlaceName>, contested: &BTreeMap<String, Vec<&PlaceName>>) {
    let owned: HashSet<String> = table.iter().map(|entry| fold(&entry.name)).collect();
    for (name, places) in contested.iter().filter(|(name, _)| !owned.contains(*name)) {
        let buckets: BTreeSet<&String> = places.iter().map(|place| &place.bucket).collect();
        let reservation =
            |bucket: &String| PlaceName { name: name.clone(), bucket: bucket.clone(), place: String::new() };
        table.extend(buckets.into_iter().map(reservation));
    }
}

/// Returns the buckets for which each folded name is reserved. An earlier release may have shown any of the places with its prefix.
fn owners(table: &[PlaceName], places: &[PlaceName]) -> HashMap<String, HashSet<String>> {
    let stored = table.iter().map(|entry| (entry.name.clone(), &entry.bucket));
    let generated = places.iter().filter_map(|place| Some((prefixed(place).next()?, &place.bucket)));
    let mut owners = HashMap::<_, HashSet<_>>::new();
    for (name, bucket) in stored.chain(generated) {
        owners.entry(fold(&name)).or_default().insert(bucket.clone());
    }
    owners
}

/// Returns an endless series of different names for a place whose own name is taken.
fn prefixed(place: &PlaceName) -> impl Iterator<Item = String> {
    let (prefix, name) = (prefix(place), &place.name);
    std::iter::once(format!("{prefix} {name}"))
        .chain((2_u64..).map(move |number| format!("{prefix}-{number} {name}")))
}

/// Forgets the oldest former places beyond [`FORMER_MAX`]. Those of the bucket with the most go first, so that one owner cannot
/// push out the names of another.
fn forget_surplus(table: &mut Vec<PlaceName>, in_use: &HashSet<String>) {
    let mut former: HashMap<&str, Vec<usize>> = HashMap::new();
    for (index, entry) in
        table.iter().enumerate().rev().filter(|(_, entry)| !in_use.contains(&fold(&entry.name)))
    {
        former.entry(&entry.bucket).or_default().push(index);
    }
    // Each entry is ranked by the number of newer ones of its bucket, and then by its age.
    let rank = |(newer, index)| (newer, std::cmp::Reverse(index));
    let mut ranked: Vec<_> =
        former.into_values().flat_map(|indexes| indexes.into_iter().enumerate()).map(rank).collect();
    ranked.sort_unstable();
    let surplus: HashSet<usize> = ranked.into_iter().skip(FORMER_MAX).map(|(_, index)| index.0).collect();
    let mut indexes = 0..;
    table.retain(|_| indexes.next().is_some_and(|index| !surplus.contains(&index)));
}

#[cfg(test)]
#[path = "place_names_tests.rs"]
mod tests;
