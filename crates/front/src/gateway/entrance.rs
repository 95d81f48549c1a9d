//! The ways in which a request can enter the server.

use crate::s3::operation::Operation;

macro_rules! entrances {
    ($($(#[$doc:meta])* $entrance:ident $name:literal $service:literal $protocol:literal;)*) => {
        /// A way in which a request can enter the server. `api/tests/entrances.rs` tries each of them.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Entrance {
            $($(#[$doc])* $entrance,)*
        }

        impl Entrance {
            #[cfg(test)]
            pub const ALL: &[Self] = &[$(Self::$entrance,)*];

            /// Returns the operation in logs and metrics, for requests that are no operation of S3.
            pub(super) const fn name(self) -> &'static str {
                match self { $(Self::$entrance => $name,)* }
            }

            /// Returns the service that GetAccessKeyLastUsed reports.
            pub(super) const fn service(self) -> &'static str {
                match self { $(Self::$entrance => $service,)* }
            }

            /// Returns the first word of an operation in the access log of a bucket.
            pub(super) const fn protocol(self) -> &'static str {
                match self { $(Self::$entrance => $protocol,)* }
            }
        }
    };
}

entrances! {
    // entrance name service protocol
    /// An operation of S3, signed in headers or query, or anonymous.
    S3 "S3" "s3" "REST";
    /// An upload with an HTML form.
    Form "Form" "s3" "REST";
    /// The CORS request of a browser before an operation of S3.
    Preflight "Preflight" "s3" "REST";
    /// A call of IAM.
    Iam "Iam" "iam" "REST";
    /// A call of STS.
    Sts "Iam" "sts" "REST";
    /// A call of MinIO's admin API.
    MinioAdmin "Iam" "iam" "REST";
    /// A call of the console's page.
    Console "Console" "console" "REST";
    /// The download of folders and files as a ZIP archive.
    Zip "Zip" "s3" "ZIP";
    /// A preview or an earlier version of a file, for the viewer of the console.
    Thumbnail "Thumbnail" "s3" "THUMBNAIL";
    /// The download of a share link by a program such as curl.
    ShareLink "ShareLink" "s3" "REST";
    /// A page of a website.
    Website "Website" "s3" "WEBSITE";
    /// A request of WebDAV, or of a sync client.
    WebDav "WebDav" "s3" "WEBDAV";
}

impl Entrance {
    /// Returns whether a request of S3 or WebDAV asks for a change. The method of a call does not tell that.
    pub(super) fn is_change(self, method: &str, operation: Option<Operation>) -> bool {
        match (self, method) {
            (Self::S3 | Self::Form, "POST") => operation != Some(Operation::SelectObjectContent),
            (Self::S3 | Self::WebDav, "PUT" | "DELETE")
            | (Self::WebDav, "MKCOL" | "COPY" | "MOVE" | "PROPPATCH" | "LOCK" | "UNLOCK") => true,
            _ => false,
        }
    }
}

#[cfg(test)]
#[path = "entrance_tests.rs"]
mod tests;
