//! Blocks public access to a bucket, whatever its policy and its access control lists allow
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html>).

/// `PublicAccessBlockConfiguration`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PublicAccessBlock {
    /// `BlockPublicAcls`: requests with a public access control list are rejected.
    pub block_acls: bool,
    /// `IgnorePublicAcls`: public grants in access control lists have no effect.
    pub ignore_acls: bool,
    /// `BlockPublicPolicy`: requests that set a public bucket policy are rejected.
    pub block_policy: bool,
    /// `RestrictPublicBuckets`: a public bucket policy applies only to callers of the owner's account.
    pub restrict_buckets: bool,
}

impl PublicAccessBlock {
    /// All settings are on.
    pub const ALL: Self =
        Self { block_acls: true, ignore_acls: true, block_policy: true, restrict_buckets: true };

    /// Returns the settings that are on in one of both.
    #[must_use]
    pub const fn or(self, other: Self) -> Self {
        Self {
            block_acls: self.block_acls || other.block_acls,
            ignore_acls: self.ignore_acls || other.ignore_acls,
            block_policy: self.block_policy || other.block_policy,
            restrict_buckets: self.restrict_buckets || other.restrict_buckets,
        }
    }
}
