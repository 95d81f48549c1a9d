//! Identities that a policy names.

use crate::base::AccountId;

/// An identity that a policy names. The policy has no effect on it before it exists. `None` as its account stands for
/// the account of the resource owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdentityReference<'a> {
    /// An account.
    Account(Option<AccountId>),
    /// The account with this canonical user id.
    CanonicalUser(&'a str),
    /// A user, role, session or identity provider: account and last field of its ARN.
    Arn(Option<AccountId>, &'a str),
    /// The identity provider whose claims a condition compares: its URL without the scheme.
    Claims(&'a str),
}
