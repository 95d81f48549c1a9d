//! The released items of `http`.

#[doc(hidden)]
pub use holdall_front::api::s3::app;

#[doc(hidden)]
pub mod azure_client {
    #[doc(hidden)]
    pub use holdall_core::client::storage::azure::AzureClient;
}

pub mod body {
    pub use holdall_front::http::body::{DecodedBody, payload_error};

    pub mod chunked {
        pub use holdall_front::http::body::chunked::{DecodeError, Decoder, Trailers};
    }

    pub mod document {
        pub use holdall_front::http::body::document::{DOCUMENT_BYTES_MAX, LIST_BYTES_MAX, read};
    }

    pub mod headers {
        pub use holdall_front::http::body::headers::{
            BodyEncoding, BodyHeaders, has_body, invalid_checksum, parse_body_headers,
            parse_completion_headers,
        };
    }

    pub mod request_body {
        pub use holdall_front::http::body::request_body::RequestBody;
    }
}

#[doc(hidden)]
pub mod bucket_client {
    #[doc(hidden)]
    pub use holdall_core::client::storage::s3::{BucketClient, RemoteBucket as Bucket};
}

#[doc(hidden)]
pub mod client {
    #[doc(hidden)]
    pub use holdall_front::gateway::ClientInfo;
    #[doc(hidden)]
    pub use holdall_front::http::head::UsesTls;
}

#[doc(hidden)]
pub mod console {
    pub use holdall_front::console::{AdminApi, AdminReply, AdminRequest, Console, app};
}

#[doc(hidden)]
pub mod cors {
    pub use holdall_front::api::s3::cors::{add_headers, preflight};
}

#[doc(hidden)]
pub mod dispatch {
    pub use holdall_front::api::s3::dispatch::{AuthorizedRequest, dispatch};
}

#[doc(hidden)]
pub mod error {
    pub use holdall_front::api::s3::error::{Error, control_document, document};
}

#[doc(hidden)]
pub mod extract {
    pub use holdall_front::api::s3::extract::{
        algorithm, bucket_of, key_of, name_of, not_implemented, switch, version,
    };

    pub mod access {
        pub use holdall_front::api::s3::extract::access::{
            acl, added_tags, new_acl, new_object_tags, new_tags, ownership, removed_tag_keys, tags,
        };
    }

    pub mod attributes {
        pub use holdall_front::api::s3::extract::attributes::{Source, USER_METADATA_BYTES_MAX, attributes};
    }

    pub mod bucket {
        pub use holdall_front::api::s3::extract::bucket::{
            create, encoding, list, objects, objects_v2, versions,
        };
    }

    pub mod conditions {
        pub use holdall_front::api::s3::extract::conditions::{
            copy_source, delete, read, rename_source, write,
        };
    }

    pub mod copy_source {
        pub use holdall_front::api::s3::extract::copy_source::{name, source};
    }

    pub mod encryption {
        pub use holdall_front::api::s3::extract::encryption::{
            customer_key, of_bucket, of_object, reading_key, requested, source_key,
        };
    }

    pub mod multipart {
        pub use holdall_front::api::s3::extract::multipart::{
            complete, copy_part, create, list_parts, list_uploads, target, upload_part,
        };
    }

    pub mod object {
        pub use holdall_front::api::s3::extract::object::{
            attributes, copy, delete, get, part_number, put, rename, write_offset,
        };
    }

    pub mod unsupported {
        pub use holdall_front::api::s3::extract::unsupported::refuse_unsupported;
    }
}

#[doc(hidden)]
pub mod fetch {
    #[doc(hidden)]
    pub use holdall_core::client::HttpClient as Fetcher;
}

pub mod guard {
    pub use holdall_front::http::guard::{HEADERS_CAP, SocketBody};
}

#[doc(hidden)]
pub mod iam {
    pub use holdall_front::api::iam::{LargeFormLimit, serve};

    pub mod action {
        pub use holdall_front::api::iam::action::{IamAction, StsAction, UnknownAction};
    }

    pub mod error {
        pub use holdall_front::api::iam::error::reply;
    }
}

pub mod limits {
    pub use holdall_front::http::limits::Limits;
}

#[doc(hidden)]
pub mod minio {
    pub use holdall_front::api::minio::{
        MinioRequest, NewRemoteTarget, RemoteTargets, TargetFuture, answer, serve,
    };

    pub mod canned_policies {
        pub use holdall_front::api::minio::canned_policies::documents;
    }
}

#[doc(hidden)]
pub mod old_server {
    #[doc(hidden)]
    pub use holdall_service::ops::old_server::OldServerTransport;
}

#[doc(hidden)]
pub mod pipeline {
    pub use holdall_front::api::s3::pipeline::Pipeline;
}

#[doc(hidden)]
pub mod post_object {
    #[doc(hidden)]
    pub use crate::compat::admission::serve;

    pub mod multipart_form {
        pub use holdall_front::api::s3::post_object::multipart_form::{
            FIELDS_BYTES_MAX, FormFile, PostForm, boundary, read,
        };
    }
}

#[doc(hidden)]
pub mod query {
    pub use holdall_front::gateway::query::{Query, decoded};
}

#[doc(hidden)]
pub mod rate_limit {
    pub use holdall_front::gateway::rate_limit::{ByteAccounts, RETRY_AFTER, RateLimiter};
}

#[doc(hidden)]
pub mod read_marks {
    pub use holdall_front::gateway::read_marks::ReadMarks;
}

#[doc(hidden)]
pub mod replication_transport {
    #[doc(hidden)]
    pub use crate::compat::client::ReplicationTransport;
}

pub mod reply {
    pub use holdall_front::http::reply::{Reply, ReplyBody};

    #[doc(hidden)]
    pub mod access {
        pub use holdall_front::api::s3::reply::access::{
            acl, ownership, policy, policy_status, public_access_block, resource_tags, tags,
        };
    }

    #[doc(hidden)]
    pub mod bucket {
        pub use holdall_front::api::s3::reply::bucket::{
            Encoding, ListForm, create, head, list, location, object_lock, objects, objects_v2, versioning,
            versions,
        };
    }

    #[doc(hidden)]
    pub mod configuration {
        pub use holdall_front::api::s3::reply::configuration::{
            acceleration, cors, list, logging, notifications, one, replication, request_payment, website,
        };
    }

    #[doc(hidden)]
    pub mod multipart {
        pub use holdall_front::api::s3::reply::multipart::{
            complete, copy_part, create, list_parts, list_uploads, upload_part,
        };
    }

    #[doc(hidden)]
    pub mod object {
        pub use holdall_front::api::s3::reply::object::{
            ReplyOptions, RequestedAttributes, append, attributes, copy, delete, delete_many, get, head,
            legal_hold, put, retention, set_checksum, set_encryption, set_expiration,
        };
    }

    #[cfg(feature = "select")]
    #[doc(hidden)]
    pub mod select {
        pub use holdall_front::api::s3::reply::select::event_stream;
    }

    pub mod stream {
        pub use holdall_front::http::reply::stream::{LengthOnly, ObjectBody, StreamedBody};
    }
}

#[doc(hidden)]
pub mod request {
    pub use holdall_front::gateway::request::{Request, latin1, latin1_bytes, number};
}

#[doc(hidden)]
pub mod request_log {
    pub use holdall_front::gateway::request_log::RequestLog;
}

#[doc(hidden)]
pub mod route {
    pub use holdall_front::api::s3::route::{RequestLine, Route, Target, bucket_name, key_too_long, route};
}

#[doc(hidden)]
pub mod s3_client {
    #[doc(hidden)]
    pub use holdall_core::client::{S3Client, StreamedResponse};
}

pub mod server {
    pub use holdall_front::http::server::{Server, bind, serve};
}

#[doc(hidden)]
pub mod server_access_log {
    #[doc(hidden)]
    pub use crate::compat::admission::begin_entry;
    #[doc(hidden)]
    pub use holdall_front::gateway::access_log::PendingLogEntry;
}

#[doc(hidden)]
pub mod signed_host {
    #[doc(hidden)]
    pub use crate::compat::admission::verify;
}

#[doc(hidden)]
pub mod trace_transport {
    #[doc(hidden)]
    pub use holdall_core::client::TraceTransport;
}

#[doc(hidden)]
pub mod webhook {
    #[doc(hidden)]
    pub use holdall_jobs::brokers::webhook::Webhook;

    /// Returns the URL of a webhook, without user and password.
    pub fn url(target: &crate::config::EventTarget) -> Result<holdall_core::client::Uri, String> {
        holdall_jobs::brokers::webhook::url(&target.internal())
    }
}

#[doc(hidden)]
pub mod website {
    pub use holdall_front::api::s3::website::{Websites, app};
}
