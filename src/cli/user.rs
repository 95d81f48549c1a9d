//! `holdall user`: manages users of a running server. `aws iam` can do the same and more.

use anyhow::Context as _;
use clap::Args;
use clap::Subcommand;

use super::confirmation::ConfirmationArgs;
use super::human;
use super::remote::AdminClient;
use super::remote::RemoteArgs;
use super::terminal::Lines;
use super::terminal::say;
use holdall_core::auth::sign::encoded;
use holdall_front::api::admin::identity::wire::HandedOverHomes;
use holdall_front::api::admin::identity::wire::NewUser;
use holdall_front::api::admin::identity::wire::User;
use holdall_front::api::admin::identity::wire::Users;
use holdall_front::api::admin::wire::Bucket;

/// Manage the users of a running server
#[derive(Debug, Args)]
pub(super) struct UserArgs {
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
    /// List all users of the account
    #[command(after_help = "Examples:\n  holdall user list\n  holdall user list --account blue")]
    List,
    /// Create a user
    #[command(after_help = "\
A user without policies has no permissions. Built-in policies: AdministratorAccess,
AmazonS3FullAccess, AmazonS3ReadOnlyAccess, IAMFullAccess, IAMReadOnlyAccess. Use `aws iam` to
create others.

Examples:
  holdall user create backup --policy AmazonS3FullAccess
  holdall key create --user backup")]
    Create {
        /// Name of the user
        name: String,
        /// Managed policy to attach, by name or ARN; can be repeated. For your own policy documents, use `aws
        /// iam put-user-policy` or `holdall apply`
        #[arg(long = "policy", value_name = "POLICY")]
        policies: Vec<String>,
    },
    /// Revoke all credentials of a user after a leak, and keep the user
    #[command(after_help = "\
This revokes the keys, sessions, password, e-mail address, second factor, app passwords, links, shares
and invitations of the user. Its policies, groups and files stay. Afterwards, create a new key or
set a new password.

Examples:
  holdall user revoke alice")]
    Revoke {
        /// Name of the user
        name: String,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Give the files of a user to another user, with their versions and shares
    #[command(after_help = "\
The new owner finds the home among the team folders. The former owner gets an empty home, and its
links into the old one are deleted. Run this before you delete the user. After an interruption,
repeat the command.

Examples:
  holdall user hand-over alice --to bob")]
    HandOver {
        /// Name of the user who owns the files, or the bucket of a home whose owner was deleted
        name: String,
        /// Name of the new owner
        #[arg(long, value_name = "USER")]
        to: String,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
    /// Delete a user
    #[command(after_help = "Examples:\n  holdall user delete backup\n  holdall user delete backup --force")]
    Delete {
        /// Name of the user
        name: String,
        /// Also delete its keys, detach its policies and remove it from its groups
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        confirmation: ConfirmationArgs,
    },
}

/// Runs `holdall user`.
///
/// # Errors
/// The server cannot be reached, or it rejects the request.
pub(super) fn run(args: &UserArgs) -> anyhow::Result<()> {
    let mut remote = AdminClient::new(&args.remote)?;
    let account = format!("account={}", encoded(&args.account));
    match &args.command {
        Command::List => {
            let users = all(&mut remote, &account)?;
            let text = table(&users);
            args.remote.print(&Users { users, next: None }, text)
        }
        Command::Create { name, policies } => {
            let new = NewUser { name: name.clone(), policies: policies.clone() };
            let user: User = remote.change("POST", &format!("/admin/v1/users?{account}"), Some(&new))?;
            let hint = format!("Use `holdall key create --user {name}` to create a key.");
            args.remote.print(&user, format!("Created the user {}. {hint}", user.arn))
        }
        Command::Revoke { name, confirmation } => {
            confirmation.ask("revoke", || {
                let arn = arn_of(&mut remote, &account, name)?;
                Ok(format!("This revokes all credentials, links, shares and invitations of {arn}."))
            })?;
            remote.delete(
                &format!("/admin/v1/users/{}", encoded(name)),
                &format!("{account}&only_access=true"),
            )?;
            say!("Revoked all credentials, links, shares and invitations of the user {name}.");
            Ok(())
        }
        Command::HandOver { name, to, confirmation } => {
            confirmation.ask("hand over", || {
                let heir = arn_of(&mut remote, &account, to)?;
                if let Err(error) = arn_of(&mut remote, &account, name) {
                    remote.get::<Bucket>(&format!("/admin/v1/buckets/{}", encoded(name))).map_err(|_| error)?;
                    return Ok(format!("If the bucket {name} is a home without an owner, this gives it to {heir}."));
                }
                Ok(format!("This gives any files of {name} to {heir}, and deletes the links that {name} made to them."))
            })?;
            let target = format!("/admin/v1/users/{}/handover?{account}&to={}", encoded(name), encoded(to));
            let homes: HandedOverHomes = remote.change("POST", &target, None::<&()>)?;
            let text = match homes.buckets.is_empty() {
                true => format!("The user {name} has no files to hand over."),
                false => format!("The user {to} now owns {}.", list(&homes.buckets)),
            };
            args.remote.print(&homes, text)
        }
        Command::Delete { name, force, confirmation } => {
            confirmation.ask("delete", || {
                let keys = if *force { " with its keys" } else { "" };
                Ok(format!(
                    "This deletes the user {}{keys}. Its shares and links are revoked, and a home is left without an owner unless you \
                     run `holdall user hand-over` first.", arn_of(&mut remote, &account, name)?))
            })?;
            remote
                .delete(&format!("/admin/v1/users/{}", encoded(name)), &format!("{account}&force={force}"))?;
            say!("Deleted the user {name}.");
            Ok(())
        }
    }
}

/// Returns all users of an account. `account` is the parameter of the query.
pub(super) fn all(remote: &mut AdminClient, account: &str) -> anyhow::Result<Vec<User>> {
    let (mut all, mut after) = (Vec::new(), String::new());
    loop {
        let page: Users = remote.get(&format!("/admin/v1/users?{account}{after}"))?;
        all.extend(page.users);
        match page.next {
            Some(next) => after = format!("&after={}", encoded(&next)),
            None => return Ok(all),
        }
    }
}

/// Returns the ARN of a user. As in IAM, names are compared without case.
fn arn_of(remote: &mut AdminClient, account: &str, name: &str) -> anyhow::Result<String> {
    let user = all(remote, account)?.into_iter().find(|user| user.name.eq_ignore_ascii_case(name));
    Ok(user.with_context(|| format!("there is no user {name}"))?.arn)
}

fn table(users: &[User]) -> Lines {
    let name = |arn: &String| arn.rsplit('/').next().unwrap_or_default().to_owned();
    let row = |user: &User| {
        let policies: Vec<String> =
            user.policies.iter().map(name).chain(user.inline_policies.clone()).collect();
        let state = if user.disabled { " (disabled)" } else { "" };
        vec![format!("{}{state}", user.name), list(&user.groups), list(&policies), user.arn.clone()]
    };
    let rows: Vec<_> = users.iter().map(row).collect();
    human::table(&["NAME", "GROUPS", "POLICIES", "ARN"], &rows)
}

fn list(names: &[String]) -> String {
    if names.is_empty() { "-".to_owned() } else { names.join(", ") }
}
