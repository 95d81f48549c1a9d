//! Released items that name the released event target. The server uses none of this.

use super::webhook::Webhook;
use crate::client::HttpClient;
use crate::config::released::EventTarget;

impl Webhook {
    /// Creates the client of a webhook.
    ///
    /// # Errors
    /// The URL is not valid, or TLS cannot be set up.
    pub fn new(target: &EventTarget, client: &HttpClient) -> Result<Self, String> {
        Self::of(&target.internal(), client)
    }
}
