//! The released items of `ops`.

pub use holdall_service::ops::released::Settings;
pub use holdall_service::ops::{
    ClaimedCaller, Error, OperationContext, OperationRequest, RequestBuckets, RequestContext,
    RootCredentials, Service, SourceObject,
};

pub mod account {
    pub use holdall_service::ops::account::{public_access, set_public_access};
}

pub mod administration {}

pub mod authorization {
    pub mod required_permissions {
        pub use holdall_service::ops::authorization::required_permissions::{OperationRequest, SourceObject};
    }
}

pub mod bucket {
    pub mod accelerate {
        pub use holdall_service::ops::bucket::accelerate::{get, put};
    }

    pub mod acl {
        pub use holdall_service::ops::bucket::acl::{NewAcl, Output, get, put};
    }

    pub mod configuration {
        pub use holdall_service::ops::bucket::configuration::{delete, get, list, put};
    }

    pub mod cors {
        pub use holdall_service::ops::bucket::cors::{delete, get, put, rules};
    }

    pub mod create {
        pub use holdall_service::ops::bucket::create::{Input, Output, run};
    }

    pub mod delete {
        pub use holdall_service::ops::bucket::delete::run;
    }

    pub mod encryption {
        pub use holdall_service::ops::bucket::encryption::{delete, get, put};
    }

    pub mod head {
        pub use holdall_service::ops::bucket::head::{Output, run};
    }

    pub mod lifecycle {
        pub use holdall_service::ops::bucket::lifecycle::{delete, get, put};
    }

    pub mod list {
        pub use holdall_service::ops::bucket::list::{Entry, Input, MAX_BUCKETS, Output, run};
    }

    pub mod listen {
        pub use holdall_service::ops::bucket::listen::{Input, Messages, run};
    }

    pub mod logging {
        pub use holdall_service::ops::bucket::logging::{get, is_logged, put};
    }

    pub mod notification {
        pub use holdall_service::ops::bucket::notification::{get, put};
    }

    pub mod object_lock {
        pub use holdall_service::ops::bucket::object_lock::{get, put};
    }

    pub mod ownership {
        pub use holdall_service::ops::bucket::ownership::{delete, get, put};
    }

    pub mod policy {
        pub use holdall_service::ops::bucket::policy::{POLICY_BYTES_MAX, delete, get, put, status};
    }

    pub mod public_access {
        pub use holdall_service::ops::bucket::public_access::{delete, get, put};
    }

    pub mod replication {
        pub use holdall_service::ops::bucket::replication::{delete, get, put};
    }

    pub mod request_payment {
        pub use holdall_service::ops::bucket::request_payment::{check_requester_pays, get, put};
    }

    pub mod tagging {
        pub use holdall_service::ops::bucket::tagging::{add, delete, get, list, put, remove};
    }

    pub mod versioning {
        pub use holdall_service::ops::bucket::versioning::{get, put};
    }

    pub mod website {
        pub use holdall_service::ops::bucket::website::{delete, get, put, website};
    }
}

pub mod encryption {
    pub use holdall_service::ops::encryption::{
        EncryptionInfo, KeyError, KeyFuture, KeyId, KeyService, Settings, Vault, VaultFuture, VaultResponse,
        VaultToken, VaultTransport,
    };
}

pub mod event_target {
    pub use holdall_service::ops::event_target::PutEventTargetOutcome;
    pub use holdall_service::ops::released::CheckEventTarget;
}

pub mod multipart {
    pub use holdall_service::ops::multipart::{UploadRef, initiator_of};

    pub mod abort {
        pub use holdall_service::ops::multipart::abort::run;
    }

    pub mod complete {
        pub use holdall_service::ops::multipart::complete::{Input, Output, PART_BYTES_MIN, run};
    }

    pub mod copy_part {
        pub use holdall_service::ops::multipart::copy_part::{Input, Output, run};
    }

    pub mod create {
        pub use holdall_service::ops::multipart::create::{Input, Output, run};
    }

    pub mod list_parts {
        pub use holdall_service::ops::multipart::list_parts::{Entry, Input, MAX_PARTS, Output, run};
    }

    pub mod list_uploads {
        pub use holdall_service::ops::multipart::list_uploads::{Input, MAX_UPLOADS, run};
    }

    pub mod upload_part {
        pub use holdall_service::ops::multipart::upload_part::{Input, Output, run};
    }
}

pub mod object {
    pub use holdall_service::ops::object::{
        BODY_BYTES_MAX, ContentHeaders, Expiration, NewObjectAttributes, OBJECT_BYTES_MAX, ObjectInfo,
        ObjectRef, Restoration,
    };

    pub mod acl {
        pub use holdall_service::ops::object::acl::{get, put};
    }

    pub mod append {
        pub use holdall_service::ops::object::append::run;
    }

    pub mod attributes {
        pub use holdall_service::ops::object::attributes::{Input, Output, Part, Parts, run};
    }

    pub mod copy {
        pub use holdall_service::ops::object::copy::{CopySource, Input, Output, run};
    }

    pub mod delete {
        pub use holdall_service::ops::object::delete::{Input, run};
    }

    pub mod delete_many {
        pub use holdall_service::ops::object::delete_many::{DeleteResult, run};
    }

    pub mod encryption {
        pub use holdall_service::ops::object::encryption::update;
    }

    pub mod get {
        pub use holdall_service::ops::object::get::{Input, Output, SelectedRange, Selection, run};
    }

    pub mod head {
        pub use holdall_service::ops::object::head::{Output, run};
    }

    pub mod list {
        pub use holdall_service::ops::object::list::{Input, MAX_KEYS, Output, run};
    }

    pub mod list_v2 {
        pub use holdall_service::ops::object::list_v2::{Input, Output, run};
    }

    pub mod list_versions {
        pub use holdall_service::ops::object::list_versions::{Input, Output, run};
    }

    pub mod listed_metadata {
        pub use holdall_service::ops::object::listed_metadata::{ListedMetadata, ListedParts};
    }

    pub mod object_lock {
        pub mod legal_hold {
            pub use holdall_service::ops::object::object_lock::legal_hold::{get, put};
        }

        pub mod retention {
            pub use holdall_service::ops::object::object_lock::retention::{get, put};
        }
    }

    pub mod put {
        pub use holdall_service::ops::object::put::{Input, Output, run};
    }

    pub mod rename {
        pub use holdall_service::ops::object::rename::{Input, run};
    }

    pub mod restore {
        pub use holdall_service::ops::object::restore::{Output, run};
    }

    #[cfg(feature = "select")]
    pub mod select {
        pub use holdall_service::ops::object::select::{Input, SelectReply, run, threads};
    }

    pub mod tagging {
        pub use holdall_service::ops::object::tagging::{delete, get, put};
    }

    pub mod zip {
        pub use holdall_service::ops::object::zip::{Input, ZipStream, run};
    }
}

pub mod old_server {
    pub use holdall_service::ops::old_server::{
        FORWARDED, OFF, OldServerClient, OldServerFuture, OldServerRequest, OldServerResponse,
        OldServerTransport, READ_THROUGH_HEADER, ResponseBody,
    };
}

pub mod quota {
    pub use holdall_service::ops::quota::{BUCKETS_MAX, BucketUsage};
}

pub mod server_info {
    pub use holdall_service::ops::server_info::ServerInfo;
}

pub mod setup {
    pub use holdall_service::ops::setup::apply;
}
