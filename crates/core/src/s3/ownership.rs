//! Object ownership settings of a bucket
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/about-object-ownership.html>).

/// `ObjectOwnership` of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ObjectOwnership {
    /// The bucket owner owns all objects. Access control lists are disabled.
    #[default]
    BucketOwnerEnforced,
    /// The writer owns an object, unless it transfers the ownership with `x-amz-acl:
    /// bucket-owner-full-control`.
    BucketOwnerPreferred,
    /// The writer owns an object.
    ObjectWriter,
}

impl ObjectOwnership {
    /// All settings.
    pub const ALL: [Self; 3] = [Self::BucketOwnerEnforced, Self::BucketOwnerPreferred, Self::ObjectWriter];

    /// Returns the name in documents and headers.
    pub const fn name(self) -> &'static str {
        match self {
            Self::BucketOwnerEnforced => "BucketOwnerEnforced",
            Self::BucketOwnerPreferred => "BucketOwnerPreferred",
            Self::ObjectWriter => "ObjectWriter",
        }
    }

    /// Returns the setting with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|ownership| ownership.name() == name)
    }
}
