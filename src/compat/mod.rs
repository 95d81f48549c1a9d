//! Paths that a released version of the library had, for items that are in another module now.
//!
//! Programs that were written against a release keep compiling. Each module here has the name of the module that
//! re-exports it, hidden from the documentation. The server itself never uses these paths.
#![expect(missing_docs, reason = "the items are documented where they are defined")]

mod admission;
mod client;

pub mod root {
    pub use crate::api::admin;
}

pub mod auth {
    pub use crate::crypto::BodyKey;
    pub use crate::crypto::DataKey;
    pub use crate::crypto::MasterKey;
    pub use crate::crypto::Sealing;
    pub use crate::crypto::Tampered;
    pub use crate::crypto::UnsealError;
    pub use crate::crypto::Window;
    pub use crate::crypto::opened_bytes;
    pub use crate::crypto::sealed_bytes;
    pub use crate::crypto::windows;
}

pub mod http {
    pub use crate::api::iam;
    pub use crate::api::minio;
    pub use crate::api::s3::app;
    pub use crate::api::s3::cors;
    pub use crate::api::s3::dispatch;
    pub use crate::api::s3::error;
    pub use crate::api::s3::extract;
    pub use crate::api::s3::pipeline;
    pub use crate::api::s3::post_object;
    pub use crate::api::s3::route;
    pub use crate::api::s3::website;
    pub use crate::gateway::query;
    pub use crate::gateway::rate_limit;
    pub use crate::gateway::read_marks;
    pub use crate::gateway::request;
    pub use crate::gateway::request_log;

    pub mod client {
        pub use crate::gateway::ClientInfo;
        pub use crate::http::head::UsesTls;
    }

    pub mod server_access_log {
        pub use crate::compat::admission::begin_entry;
        pub use crate::gateway::access_log::PendingLogEntry;
    }

    pub mod signed_host {
        pub use crate::compat::admission::verify;
    }

    pub mod console {
        pub use crate::console::*;
    }

    pub mod azure_client {
        pub use crate::client::storage::azure::AzureClient;
    }

    pub mod bucket_client {
        pub use crate::client::storage::s3::BucketClient;
        pub use crate::client::storage::s3::RemoteBucket as Bucket;
    }

    pub mod fetch {
        pub use crate::client::HttpClient as Fetcher;
    }

    pub mod old_server {
        pub use crate::ops::old_server::OldServerTransport;
    }

    pub mod replication_transport {
        pub use crate::compat::client::ReplicationTransport;
    }

    pub mod s3_client {
        pub use crate::client::S3Client;
        pub use crate::client::StreamedResponse;
    }

    pub mod trace_transport {
        pub use crate::client::TraceTransport;
    }

    pub mod webhook {
        pub use crate::brokers::webhook::Webhook;
        pub use crate::brokers::webhook::url;
    }
}

pub mod http_reply {
    pub use crate::api::s3::reply::access;
    pub use crate::api::s3::reply::bucket;
    pub use crate::api::s3::reply::configuration;
    pub use crate::api::s3::reply::multipart;
    pub use crate::api::s3::reply::object;
    #[cfg(feature = "select")]
    pub use crate::api::s3::reply::select;
}

pub mod post_object {
    pub use crate::compat::admission::serve;
}

pub mod server {
    pub mod check {
        pub use crate::check::*;
    }
}
