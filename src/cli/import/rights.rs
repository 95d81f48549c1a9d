//! Imports and compares permissions: users, groups, policies, service accounts and the policies of buckets.
//!
//! Whatever cannot arrive fails closed. A user who would lack one of its policies or groups arrives disabled, the output names it,
//! and the command fails at its end.

use std::collections::BTreeSet;

use actix_rt::SystemRunner;
use anyhow::bail;
use serde_json::Value;

use super::Sides;
use super::buckets::different_settings;
use super::check_one_deployment;
use super::chosen_buckets;
use super::print_list;
use crate::cli::human;
use crate::cli::remote::AdminClient;
use crate::cli::remote::RemoteArgs;
use crate::cli::terminal::say;
use crate::import::copy::Copier;
use crate::import::identity_entries::IdentityEntries;
use crate::import::identity_entries::marked;
use crate::import::s3_source::ServerKind;
use crate::import::server::Request;
use crate::import::server::RequestError;
use crate::import::server::persist;
use crate::import::source::SourceBucket;
use crate::import::sources::Source;
use holdall_core::policy::minio;
use holdall_front::api::admin::identity::wire::Applied;
use holdall_service::iam::import::entry::CHANGED_HERE;
use holdall_service::iam::import::entry::CHANGED_ON_BOTH_SIDES;
use holdall_service::iam::import::entry::IdentityEntry;
use holdall_service::iam::import::entry::IdentityImport;
use holdall_service::iam::import::entry::IdentityKind;
use holdall_service::iam::import::entry::ImportStep;
use holdall_service::iam::import::entry::ListedIdentities;
use holdall_service::iam::import::entry::ListedIdentity;
use holdall_service::iam::import::entry::NOT_IN_DIRECTORY;
use holdall_service::iam::import::entry::NOTHING;
use holdall_service::iam::import::entry::REVOKED_HERE;

const PATH: &str = "/admin/v1/identities";

/// The permissions of a source, and what has become of them.
#[derive(Default)]
pub(super) struct Rights {
    /// Name of the source, under which this server remembers what came from there.
    source: String,
    identities: Option<IdentityEntries>,
    notes: Vec<String>,
    /// Permissions that are not equal on both sides, one sentence each.
    failures: Vec<String>,
    /// Identities and policies that exist only here, and stay.
    only_here: Vec<String>,
    /// `true` if a person of the directory could neither get its policies nor be disabled. Its groups must not allow what
    /// these policies deny.
    has_open_person: bool,
    /// `true` if identities that were changed here stay as they are. Single buckets can move when others are in use here.
    keeps_changes: bool,
}

impl Rights {
    /// Marks the policies of the buckets of a MinIO server, so that they keep their meaning.
    pub(super) fn new(source: &Source, sides: &Sides, buckets: &mut [SourceBucket]) -> Self {
        let settings = buckets.iter_mut().flat_map(|bucket| &mut bucket.settings);
        for (_, text) in settings.filter(|(name, _)| name == "policy" && is_minio(source)) {
            if let Ok(document) = serde_json::from_slice::<Value>(text) {
                *text = marked(&document).into_bytes();
            }
        }
        let address: Vec<&str> = sides.source.iter().map(|part| part.trim_end_matches('/')).collect();
        Self { source: address.join(" "), keeps_changes: !sides.buckets.is_empty(), ..Self::default() }
    }

    /// Reads the identities. A key that imports single buckets need not be allowed that; any other error is a failure.
    pub(super) async fn read_identities(&mut self, source: &Source, sides: &Sides) {
        let identities = async {
            // The source gets another address during the switch, and its deployment id stays.
            if let Some(server) = source.server()
                && let Some(deployment) = server.deployment().await?.filter(|found| !found.id.is_empty())
            {
                self.source = format!("MinIO {}", deployment.id);
            }
            source.identities_and_logins().await
        };
        let (reason, is_failure) = match identities.await {
            Ok(Some((identities, logins))) => {
                let mut entries =
                    identities.entries(sides.access_key.as_deref().unwrap_or_default(), &logins);
                self.notes.append(&mut entries.notes);
                self.notes.push(
                    "temporary credentials of MinIO do not work here; programs must get new ones".to_owned(),
                );
                self.failures.append(&mut entries.lost);
                self.identities = Some(entries);
                return;
            }
            Ok(None) => {
                let reason = if is_minio(source) {
                    "the source has none"
                } else {
                    "they can be imported only from MinIO"
                };
                return self.notes.push(format!("users, groups and policies are not copied: {reason}"));
            }
            Err(error) if error.has_status(403) => {
                ("the access key is not allowed admin:ExportIAM".to_owned(), sides.buckets.is_empty())
            }
            Err(error) => (format!("the source has failed to export them: {error}"), true),
        };
        let list = if is_failure { &mut self.failures } else { &mut self.notes };
        list.push(format!("users, groups and policies cannot be read: {reason}"));
    }

    /// Returns what the operator should know before the import.
    pub(super) fn problems(&self) -> impl Iterator<Item = String> {
        let overwrites = (self.identities.is_some() && !self.keeps_changes).then(|| {
            "imported identities that you have changed or deleted here become as at the source".to_owned()
        });
        self.notes.iter().chain(&self.failures).cloned().chain(overwrites)
    }

    /// Makes the identities equal. Those that an earlier run has brought and the source has removed are disabled, or deleted.
    pub(super) fn import_identities(&mut self, admin: &mut AdminClient, deletes: bool) -> anyhow::Result<()> {
        let Some(IdentityEntries { entries, .. }) = self.identities.take() else { return Ok(()) };
        let (keys, others): (Vec<_>, Vec<_>) = absent_at_source(admin, &entries)?
            .into_iter()
            .partition(|listed| listed.kind <= IdentityKind::User);

        // Revoked keys end first. Groups and policies can go only after their users have lost them.
        let mut changes = self.withdraw(admin, keys, deletes);
        let mut incomplete = BTreeSet::new();
        for entry in entries {
            changes += u64::from(self.import(admin, entry, &mut incomplete));
        }
        changes += self.withdraw(admin, others, deletes);
        say!("Identities: {}.", human::count(changes, "change", "changes"));
        Ok(())
    }

    /// Imports one identity, and returns whether that has changed it. `incomplete` has those that did not arrive as they are.
    fn import(
        &mut self,
        admin: &mut AdminClient,
        mut entry: IdentityEntry,
        incomplete: &mut BTreeSet<(IdentityKind, String)>,
    ) -> bool {
        let (kind, name, mut lacking) = (entry.kind, entry.listed_name(), Vec::new());
        for (of, names) in
            [(IdentityKind::Policy, &mut entry.policies), (IdentityKind::Group, &mut entry.groups)]
        {
            let failed = names.extract_if(.., |name| incomplete.contains(&(of, name.clone())));
            lacking.extend(failed.map(|name| format!("the {of} {name}")));
        }
        let owner = if entry.login.is_some() { IdentityKind::DirectoryUser } else { IdentityKind::User };
        let user = entry
            .user
            .iter()
            .filter(|user| incomplete.contains(&(owner, IdentityEntry::named(owner, user).listed_name())));
        lacking.extend(user.map(|user| format!("the user {user}")));
        if kind == IdentityKind::DirectoryGroup && self.has_open_person {
            lacking.push("the policies of some people".to_owned());
        }
        let can_close = kind <= IdentityKind::DirectoryGroup;
        entry.disabled |= can_close && !lacking.is_empty();
        let step = if self.keeps_changes { ImportStep::Merge } else { ImportStep::Apply };
        let sent = self.send(admin, step, &entry);
        if sent.as_ref().is_ok_and(|differences| self.note_local_change(&entry, differences)) {
            return false;
        }
        let (reason, has_changed, is_closed) = match sent {
            Ok(differences) if differences == [NOT_IN_DIRECTORY] => {
                (NOT_IN_DIRECTORY.to_owned(), false, false)
            }
            Ok(differences) if lacking.is_empty() => return !differences.is_empty(),
            Ok(differences) => {
                (format!("it lacks {}", lacking.join(" and ")), !differences.is_empty(), can_close)
            }
            Err(error) => {
                let is_closed = can_close && self.close(admin, entry);
                self.has_open_person |= kind == IdentityKind::DirectoryUser && !is_closed;
                (error.to_string(), false, is_closed)
            }
        };
        let outcome = if is_closed { "is disabled" } else { "did not arrive" };
        self.failures.push(format!("{kind} {name} {outcome}: {reason}"));
        incomplete.insert((kind, name));
        has_changed
    }

    /// Tells the operator if an identity was changed here. Returns `true` if that change stays.
    fn note_local_change(&mut self, entry: &IdentityEntry, differences: &[String]) -> bool {
        let [change, rest @ ..] = differences else { return false };
        let line = format!("{} {}, {change}: {}", entry.kind, entry.name, rest.join(", "));
        match (change.as_str(), self.keeps_changes) {
            (REVOKED_HERE, _) => {
                self.failures.push(format!("{line}; revoke it at the source too, or restore it here"));
                return true;
            }
            (CHANGED_HERE, true) => self.only_here.push(line),
            (CHANGED_ON_BOTH_SIDES, true) => self.failures.push(line),
            (CHANGED_HERE | CHANGED_ON_BOTH_SIDES, false) => say!("Now as at the source: {line}."),
            _ => return false,
        }
        self.keeps_changes
    }

    /// Disables an identity that this server has refused as it is. Returns `false` if that fails too.
    fn close(&self, admin: &mut AdminClient, entry: IdentityEntry) -> bool {
        let (policies, groups, document) = (Vec::new(), Vec::new(), NOTHING.to_owned());
        let bare = IdentityEntry { policies, groups, document, disabled: true, expires: None, ..entry };
        self.send(admin, ImportStep::Apply, &bare).is_ok()
            || !bare.kind.is_of_directory() && self.send(admin, ImportStep::Disable, &bare).is_ok()
    }

    /// Disables or deletes what the source has removed, and returns the number of changes.
    fn withdraw(&mut self, admin: &mut AdminClient, absent: Vec<ListedIdentity>, deletes: bool) -> u64 {
        let mut changes = 0;
        for listed in absent {
            let ListedIdentity { kind, name, .. } = &listed;
            if !self.has_brought(&listed) || !deletes && !gives_access(&listed) {
                self.only_here.push(self.describe(&listed));
                continue;
            }
            let step = if deletes { ImportStep::Delete } else { ImportStep::Disable };
            match self.send(admin, step, &IdentityEntry::named(*kind, name)) {
                Ok(done) => {
                    say!("The source has removed the {kind} {name}: {}.", done.concat());
                    changes += 1;
                }
                Err(error) if gives_access(&listed) => {
                    self.failures
                        .push(format!("{kind} {name} was removed at the source, and still works: {error}"));
                }
                Err(error) => self.only_here.push(format!("{kind} {name}: {error}")),
            }
        }
        changes
    }

    fn has_brought(&self, listed: &ListedIdentity) -> bool {
        listed.source.as_ref() == Some(&self.source)
    }

    fn describe(&self, listed: &ListedIdentity) -> String {
        let ListedIdentity { kind, name, disabled, source } = listed;
        let state = if *disabled { " (disabled)" } else { "" };
        match source {
            Some(_) if self.has_brought(listed) => format!("{kind} {name}{state}: --delete removes it"),
            Some(other) => format!("{kind} {name}{state}: imported from {other}"),
            None => format!("{kind} {name}{state}"),
        }
    }

    fn send(
        &self,
        admin: &mut AdminClient,
        step: ImportStep,
        entry: &IdentityEntry,
    ) -> anyhow::Result<Vec<String>> {
        let import = IdentityImport { source: self.source.clone(), step, entry: entry.clone() };
        Ok(admin.change::<Applied>("POST", PATH, Some(&import))?.changes)
    }

    /// Compares the identities, and changes nothing.
    fn compare_identities(&mut self, admin: &mut AdminClient) -> anyhow::Result<()> {
        let Some(IdentityEntries { entries, .. }) = self.identities.take() else {
            print_list("Not compared:", &self.notes);
            return Ok(());
        };
        for listed in absent_at_source(admin, &entries)? {
            match self.has_brought(&listed) && gives_access(&listed) {
                true => self.failures.push(format!("{} {}: removed at the source", listed.kind, listed.name)),
                false => self.only_here.push(self.describe(&listed)),
            }
        }
        for entry in &entries {
            let differences =
                self.send(admin, ImportStep::Compare, entry).unwrap_or_else(|error| vec![error.to_string()]);
            if !differences.is_empty() {
                self.failures.push(format!("{} {}: {}", entry.kind, entry.name, differences.join(", ")));
            }
        }
        say!("{} compared.", human::count(entries.len() as u64, "identity", "identities"));
        Ok(())
    }

    /// Compares the policies of buckets. With the step `Disable`, it also deletes a policy from MinIO that the source no longer
    /// has in this form. With `Delete`, it deletes any policy of a bucket that has none at the source.
    pub(super) async fn check_buckets(
        &mut self,
        copier: &Copier,
        buckets: &[SourceBucket],
        step: ImportStep,
    ) -> Result<(), RequestError> {
        let here = &copier.target;
        let read = |text: &[u8]| serde_json::from_slice::<Value>(text).ok().map(minio::normalized);
        for SourceBucket { name, settings, .. } in buckets.iter().filter(|bucket| bucket.has_valid_name()) {
            let request = |method| Request::new(method, name, "").with("policy", "");
            let current = match persist(async || here.read(request("GET")).await).await {
                Err(error) if error.has_status(404) => None,
                text => read(&text?),
            };
            let wanted =
                settings.iter().find(|(setting, _)| setting == "policy").and_then(|(_, text)| read(text));
            let is_unknown = wanted.is_none() && !copier.source.proves_absence(name, "policy");
            if is_unknown
                && step == ImportStep::Compare
                && copier.source.server().is_some()
                && is_minio(&copier.source)
            {
                self.failures.push(format!("bucket {name}: the source does not show its policy"));
                continue;
            }
            if current == wanted {
                continue;
            }
            if is_unknown {
                self.only_here
                    .push(format!("the policy of the bucket {name}, unless the source hides its own"));
                continue;
            }
            let is_imported = current.as_ref().is_some_and(|policy| policy.get(minio::DIALECT).is_some());
            let removes =
                step != ImportStep::Compare && is_imported || step == ImportStep::Delete && wanted.is_none();
            if removes {
                persist(async || here.send(request("DELETE")).await).await?;
            }
            match wanted {
                Some(_) => {
                    self.failures.push(format!("bucket {name}: it does not have the policy of the source"))
                }
                None if removes => say!("The source has removed the policy of the bucket {name}: deleted."),
                None if is_imported => {
                    self.failures.push(format!("bucket {name}: the source has removed its policy"))
                }
                None => self.only_here.push(format!("the policy of the bucket {name}")),
            }
        }
        Ok(())
    }

    /// Prints what is not equal.
    ///
    /// # Errors
    /// A permission of the source is not the same here.
    pub(super) fn report(&self) -> anyhow::Result<()> {
        print_list("Permissions that only this server has:", &self.only_here);
        print_list("Permissions that are not as at the source:", &self.failures);
        if !self.failures.is_empty() {
            bail!(
                "the permissions have {}",
                human::count(self.failures.len() as u64, "difference", "differences")
            );
        }
        Ok(())
    }
}

/// Compares the permissions of both sides and the settings of the buckets; with `--bucket`, no identities.
///
/// # Errors
/// They are different, or cannot be read.
pub(super) fn verify(
    system: &SystemRunner,
    copier: &Copier,
    sides: &Sides,
    remote: &RemoteArgs,
) -> anyhow::Result<()> {
    let mut buckets = system.block_on(chosen_buckets(copier, &sides.buckets))?;
    let mut rights = Rights::new(&copier.source, sides, &mut buckets);
    system.block_on(rights.check_buckets(copier, &buckets, ImportStep::Compare))?;
    let mut admin = AdminClient::new(remote)?;
    check_one_deployment(system, &copier.target, &mut admin)?;
    let settings = different_settings(system, copier, &mut buckets, &mut admin)?;
    if sides.buckets.is_empty() {
        system.block_on(rights.read_identities(&copier.source, sides));
        rights.compare_identities(&mut admin)?;
    }
    print_list("Settings that are not as at the source:", &settings);
    rights.report()?;
    if !settings.is_empty() {
        bail!("the settings of buckets are different");
    }
    Ok(())
}

fn is_minio(source: &Source) -> bool {
    match source {
        Source::Server(server) => server.kind() == ServerKind::Minio,
        Source::Disks(_) => true,
    }
}

/// Returns whether an identity gives access: an access key that works, or an entry of the directory with policies.
fn gives_access(listed: &ListedIdentity) -> bool {
    listed.kind <= IdentityKind::DirectoryGroup && !listed.disabled
}

/// Returns the identities that exist only here, each before those that it depends on.
fn absent_at_source(
    admin: &mut AdminClient,
    entries: &[IdentityEntry],
) -> anyhow::Result<Vec<ListedIdentity>> {
    let known: BTreeSet<_> = entries.iter().map(|entry| (entry.kind, entry.listed_name())).collect();
    let mut absent = admin.get::<ListedIdentities>(PATH)?.identities;
    absent.retain(|listed| !known.contains(&(listed.kind, listed.name.clone())));
    absent.sort_by_key(|listed| listed.kind);
    Ok(absent)
}
