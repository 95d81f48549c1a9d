//! `holdall account`: manages accounts (tenants) of a running server.

use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use super::terminal::say;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::identity::wire::Account;
use holdall_front::api::admin::identity::wire::AccountNames;
use holdall_front::api::admin::identity::wire::Accounts;

/// Manage the accounts of a running server
#[derive(Debug, Args)]
pub(super) struct AccountArgs {
    #[command(flatten)]
    remote: RemoteArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List all accounts
    #[command(after_help = "Examples:\n  holdall account list")]
    List,
    /// Create an account
    #[command(after_help = "\
The account cannot be used until it has an access key.

Examples:
  holdall account create blue --email blue@example.com
  holdall key create --account blue            # a key of its root user")]
    Create {
        #[command(flatten)]
        names: Names,
    },
    /// Rename an account
    #[command(after_help = "Examples:\n  holdall account rename blue green --email green@example.com")]
    Rename {
        /// Id or name of the account
        account: String,
        #[command(flatten)]
        names: Names,
    },
    /// Delete an account with its users, roles, policies and keys
    #[command(
        after_help = "An account with buckets cannot be deleted.\n\nExamples:\n  holdall account delete blue"
    )]
    Delete {
        /// Id or name of the account
        account: String,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

#[derive(Debug, Args)]
struct Names {
    /// Display name
    name: String,
    /// Email address of the contact; access control lists can use it to name the account
    #[arg(long)]
    email: Option<String>,
}

/// Runs `holdall account`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &AccountArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let path_of = |account: &str| format!("/admin/v1/accounts/{}", encoded(account));
    let document = |names: &Names| AccountNames { name: names.name.clone(), email: names.email.clone() };
    let account: Account = match &args.command {
        Command::List => {
            let accounts: Accounts = remote.get("/admin/v1/accounts")?;
            return args.remote.print(&accounts, table(&accounts.accounts));
        }
        Command::Delete { account, confirmation } => {
            confirmation.ask("delete", || {
                let Account { name, id, .. } = remote.get(&path_of(account))?;
                Ok(format!(
                    "This deletes the account {name} ({id}) with its users, roles, policies and keys."
                ))
            })?;
            remote.delete(&path_of(account), "")?;
            say!("Deleted the account {account} with its users, roles, policies and keys.");
            return Ok(());
        }
        Command::Create { names } => remote.change("POST", "/admin/v1/accounts", Some(&document(names)))?,
        Command::Rename { account, names } => {
            remote.change("PUT", &path_of(account), Some(&document(names)))?
        }
    };
    args.remote.print(&account, format!("The account {} has the id {}.", account.name, account.id))
}

fn table(accounts: &[Account]) -> Lines {
    let row = |account: &Account| {
        let email = account.email.clone().unwrap_or_else(|| "-".to_owned());
        vec![account.name.clone(), account.id.clone(), email, account.canonical_id.clone()]
    };
    let rows: Vec<_> = accounts.iter().map(row).collect();
    human::table(&["NAME", "ID", "EMAIL", "CANONICAL ID"], &rows)
}
