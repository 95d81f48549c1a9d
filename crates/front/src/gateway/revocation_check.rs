//! Checks the credentials of a request again after it has waited: in the queue, or for the end of its body.
//!
//! A client decides how long its body takes. Without this check, the holder of a stolen key could begin a request, and end it
//! after the key was revoked.

use std::sync::Arc;
use std::task::Context;
use std::task::Poll;
use std::task::ready;
use std::time::Duration;
use std::time::Instant;

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;

use crate::iam::VerifiedCaller;
use crate::ops::Service;
use crate::s3::error::Error;
use crate::store::BodyError;
use crate::sys::timer;

/// Time for which an authentication holds. Most requests are faster, and so need no second read of the database.
pub(crate) const AUTHENTICATION_TIME: Duration = Duration::from_secs(1);

/// The second check of one request.
#[derive(Default)]
pub(crate) enum RevocationCheck {
    /// The sender is anonymous, or the check has ended.
    #[default]
    Done,
    Due {
        service: Arc<Service>,
        caller: VerifiedCaller,
        since: Instant,
    },
    Running(LocalBoxFuture<'static, Result<(), Error>>),
}

impl RevocationCheck {
    /// Prepares the check for credentials that were verified at this time.
    pub(super) fn new(service: &Arc<Service>, caller: Option<VerifiedCaller>, since: Instant) -> Self {
        caller.map_or(Self::Done, |caller| Self::Due { service: Arc::clone(service), caller, since })
    }

    /// Fails if the credentials have ended since they were verified.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Error>> {
        *self = match std::mem::take(self) {
            Self::Due { service, caller, since } if timer::now() >= since + AUTHENTICATION_TIME => {
                Self::Running(async move { service.iam().require_unrevoked(&caller).await }.boxed_local())
            }
            Self::Due { .. } => Self::Done,
            other => other,
        };
        let Self::Running(check) = self else { return Poll::Ready(Ok(())) };
        let result = ready!(check.poll_unpin(cx));
        *self = Self::Done;
        Poll::Ready(result)
    }

    /// Returns the last item of a body that has arrived completely: the error of the check, or none.
    pub(crate) fn poll_end<T>(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<T, BodyError>>> {
        self.poll(cx).map(|result| result.err().map(|error| Err(BodyError::new(error.code, error.message))))
    }
}
