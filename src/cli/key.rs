//! `holdall key`: manages access keys of users, root users and service accounts.

use std::path::PathBuf;

use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::input_output::read_file;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::secret;
use super::terminal::Lines;
use super::terminal::say;
use super::user;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::identity::wire::AccessKey;
use holdall_front::api::admin::identity::wire::AccessKeys;
use holdall_front::api::admin::identity::wire::Accounts;
use holdall_front::api::admin::identity::wire::KeyState;
use holdall_front::api::admin::identity::wire::NewAccessKey;

/// Manage the access keys of a running server
#[derive(Debug, Args)]
pub(super) struct KeyArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    /// Id or name of the account
    #[arg(long, value_name = "ACCOUNT", default_value = "main", global = true)]
    account: String,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the keys of a user, or of the root user of an account
    #[command(after_help = "Examples:\n  holdall key list --user backup")]
    List {
        /// Name of the user [default: the root user of the account]
        #[arg(long)]
        user: Option<String>,
    },
    /// Create a key and print its secret, which is shown only once
    #[command(after_help = "\
With --policy, the key belongs to a service account: it has the permissions of its user, limited
by the policy.

Examples:
  holdall key create --user backup
  holdall key create --user backup --policy only-photos.json --description 'photo upload'
  holdall key create --account blue
  holdall key create --user old --access-key OLDKEY --secret-key-file old.secret")]
    Create(Create),
    /// Enable a disabled key
    #[command(after_help = "Examples:\n  holdall key enable AKIA…")]
    Enable {
        /// Access key id
        key: String,
    },
    /// Disable a key until it is enabled again
    #[command(after_help = "Examples:\n  holdall key disable AKIA…")]
    Disable {
        /// Access key id
        key: String,
    },
    /// Delete a key and revoke the sessions that it started
    #[command(after_help = "Examples:\n  holdall key delete AKIA…")]
    Delete {
        /// Access key id
        key: String,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

#[derive(Debug, Args)]
struct Create {
    /// Name of the user [default: the root user of the account]
    #[arg(long)]
    user: Option<String>,
    /// File with a policy document; the key can only be used for requests that this policy allows too
    #[arg(long, value_name = "FILE")]
    policy: Option<PathBuf>,
    /// Purpose of the key
    #[arg(long, value_name = "TEXT", default_value = "")]
    description: String,
    /// Expiry date, such as 2026-01-31T12:00:00Z
    #[arg(long, value_name = "DATE")]
    expires: Option<String>,
    /// Id of an existing key to import
    #[arg(long, value_name = "ID", requires = "secret_key_file")]
    access_key: Option<String>,
    /// File with the secret of the imported key
    #[arg(long, value_name = "FILE", requires = "access_key")]
    secret_key_file: Option<PathBuf>,
}

/// Runs `holdall key`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &KeyArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let account = format!("account={}", encoded(&args.account));
    let path_of = |key: &str| format!("/admin/v1/keys/{}", encoded(key));
    let mut set = |key: &str, active| remote.change("PUT", &path_of(key), Some(&KeyState { active }));
    let key: AccessKey = match &args.command {
        Command::Enable { key } => set(key, true)?,
        Command::Disable { key } => set(key, false)?,
        Command::Create(create) => {
            remote.change("POST", &format!("/admin/v1/keys?{account}"), Some(&create.document()?))?
        }
        Command::Delete { key, confirmation } => {
            // The search takes a request for each user, so it must not delay the deletion of a leaked key.
            confirmation.ask("delete", || match confirmation.dry_run {
                true => {
                    let owner = owner_of(&mut remote, key)?;
                    Ok(format!("This deletes the key {key} of {owner}, and revokes its sessions."))
                }
                false => Ok(format!("If the key {key} exists, this deletes it and revokes its sessions.")),
            })?;
            remote.delete(&path_of(key), "")?;
            say!("Deleted the key {key}.");
            return Ok(());
        }
        Command::List { user } => {
            let user = user.as_ref().map(|user| format!("&user={}", encoded(user))).unwrap_or_default();
            let keys: AccessKeys = remote.get(&format!("/admin/v1/keys?{account}{user}"))?;
            return args.remote.print(&keys, table(&keys.keys));
        }
    };
    let id = &key.access_key;
    let text = match &key.secret_key {
        Some(secret) => Lines::from_iter([
            &format!("access key  {id}"),
            &format!("secret key  {secret}"),
            "",
            "The secret is not shown again.",
        ]),
        None => format!("The key {id} is {}.", state(&key)).into(),
    };
    args.remote.print(&key, text)
}

/// Searches all accounts for a key, as its deletion does, and describes its owner.
fn owner_of(remote: &mut AdminClient, key: &str) -> anyhow::Result<String> {
    let has_key = |remote: &mut AdminClient, query: &str| {
        let AccessKeys { keys } = remote.get(&format!("/admin/v1/keys?{query}"))?;
        anyhow::Ok(keys.iter().any(|listed| listed.access_key == key))
    };
    for account in remote.get::<Accounts>("/admin/v1/accounts")?.accounts {
        let query = format!("account={}", encoded(&account.id));
        if has_key(remote, &query)? {
            return Ok(format!("the root user of the account {}", account.name));
        }
        for owner in user::all(remote, &query)? {
            if has_key(remote, &format!("{query}&user={}", encoded(&owner.name)))? {
                return Ok(owner.arn);
            }
        }
    }
    anyhow::bail!("there is no key {key}")
}

impl Create {
    fn document(&self) -> anyhow::Result<NewAccessKey> {
        Ok(NewAccessKey {
            user: self.user.clone(),
            access_key: self.access_key.clone(),
            secret_key: secret::file_or(self.secret_key_file.as_deref(), None)?,
            policy: self.policy.as_deref().map(read_file).transpose()?,
            description: self.description.clone(),
            expires: self.expires.clone(),
        })
    }
}

fn state(key: &AccessKey) -> &'static str {
    if key.active { "enabled" } else { "disabled" }
}

fn table(keys: &[AccessKey]) -> Lines {
    let row = |key: &AccessKey| {
        let kind = if key.limited { "service account" } else { "user" };
        let expires = key.expires.clone().unwrap_or_else(|| "never".to_owned());
        vec![key.access_key.clone(), state(key).to_owned(), kind.to_owned(), expires, key.description.clone()]
    };
    let rows: Vec<_> = keys.iter().map(row).collect();
    human::table(&["KEY", "STATE", "TYPE", "EXPIRES", "DESCRIPTION"], &rows)
}
