//! Authorization of PutObjectRetention and PutObjectLegalHold. Conditions read the lock in the body, as they read it in the
//! headers of an upload.

use std::borrow::Cow;

use super::Authorizer;
use super::RequestedChange;
use super::required_permissions::required_permissions;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::ops::RequestContext;
use crate::policy::RequestValues;
use crate::s3::date;
use crate::s3::object_lock::Retention;

/// The lock in the body of a request.
#[derive(Clone, Copy)]
pub(in crate::ops) enum RequestedLock {
    /// `None` removes the retention.
    Retention(Option<Retention>),
    LegalHold(bool),
}

impl OperationContext<'_> {
    /// Requires the permissions of the operation for this lock.
    pub(in crate::ops) async fn authorize_lock(&self, lock: RequestedLock) -> Result<(), Error> {
        let request = WithLock { request: self.context.request, lock };
        let context = RequestContext { request: &request, ..*self.context };
        let permissions = required_permissions(&self.operation_request, self.context.request);
        let buckets = self.buckets.borrow().clone();
        let authorizer = Authorizer { service: self.service, context: &context, buckets: &buckets };
        authorizer.require(&permissions, RequestedChange::default()).await.map(drop)
    }
}

/// The request as if it had a lock in its headers. Its own such headers have no effect, so they do not count.
struct WithLock<'a> {
    request: &'a dyn RequestValues,
    lock: RequestedLock,
}

impl RequestValues for WithLock<'_> {
    fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        let Some(attribute) = name.strip_prefix("x-amz-object-lock-") else {
            return self.request.header(name);
        };
        match (attribute, self.lock) {
            ("mode", RequestedLock::Retention(retention)) => Some(retention?.mode.name().into()),
            ("retain-until-date", RequestedLock::Retention(retention)) => {
                Some(date::iso(retention?.until).into())
            }
            ("legal-hold", RequestedLock::LegalHold(is_on)) => Some(if is_on { "ON" } else { "OFF" }.into()),
            _ => None,
        }
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        self.request.parameter(name)
    }
}
