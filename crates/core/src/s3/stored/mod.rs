//! Stored forms of the protocol types that rows contain, such as grants and checksums.
//!
//! In rows, the order of fields and variants is the format; names are not stored. The types in [`crate::s3`]
//! follow the S3 API, and anybody may reorder them. Therefore each of them that is part of a row has a second
//! definition here, and this definition has the order on disk. It converts nothing and copies nothing at run
//! time: serde reads and writes the protocol type directly, in the order of its stored form.
//!
//! Released definitions never change, except in these ways:
//!
//! - **New variant:** the crate does not compile until it is here as well. Append it, also in the tests of
//!   the records.
//! - **New field:** the crate does not compile until it is here as well. Append it, and increase the format
//!   of each record that contains the type: see `Record` in `meta::records`. If something follows the type in a
//!   record, older rows cannot be read with the new definition. Then the record needs a separate reader for
//!   its older formats.
//! - **New type:** add it here, then use it in a record.
//!
//! Types without an order need no definition here: identifiers and times in [`crate::base`] are a single
//! value each. `#[serde(transparent)]` refuses a second field there.

mod bucket;
mod lifecycle;
mod object;

/// Implements `Serialize` and `Deserialize` for protocol types by the definitions given.
macro_rules! stored {
    ($($keyword:tt $type:ident $definition:tt)*) => {
        $(
            const _: () = {
                use $type as Protocol;

                #[derive(serde::Serialize, serde::Deserialize)]
                #[serde(remote = "Protocol")]
                $keyword Stored $definition

                impl serde::Serialize for Protocol {
                    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                        Stored::serialize(self, serializer)
                    }
                }

                impl<'de> serde::Deserialize<'de> for Protocol {
                    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                        Stored::deserialize(deserializer)
                    }
                }
            };
        )*
    };
}

use stored;
