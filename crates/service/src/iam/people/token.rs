//! Tokens for links and for the setup of a second factor. They are sealed with the master key, and not stored.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use serde::Serialize;
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use crate::base::AccountId;
use crate::base::Timestamp;
use crate::iam::Error;
use crate::iam::IamService;
use crate::iam::load_caller::LoadedCaller;
use crate::s3::error_code::ErrorCode;

/// Content of a token.
#[derive(Serialize, Deserialize)]
pub(super) struct UserToken<T> {
    pub account: AccountId,
    pub name: String,
    pub id: String,
    pub expires: Timestamp,
    pub content: T,
}

/// Returns the error for a token that cannot be used.
pub(super) fn ended() -> Error {
    Error::with(ErrorCode::NoSuchEntity, "The link was already used, or has expired. Ask for a new one.")
}

impl IamService {
    /// Returns the text of a token. Only [`Self::open_user_token`] with the same purpose accepts it.
    pub(super) fn seal_user_token<T: Serialize>(&self, purpose: &str, token: &UserToken<T>) -> String {
        let json = Zeroizing::new(serde_json::to_vec(token).unwrap_or_default());
        URL_SAFE_NO_PAD.encode(self.root.master_key.derive_for_tokens(purpose).seal(
            &json,
            purpose,
            self.entropy.as_ref(),
        ))
    }

    /// Returns the user and the content of a token, if it is still valid and its user is enabled.
    pub(super) async fn open_user_token<T: DeserializeOwned>(
        &self,
        purpose: &str,
        text: &str,
    ) -> Result<(LoadedCaller, T), Error> {
        let sealed = URL_SAFE_NO_PAD.decode(text).map_err(|_| ended())?;
        let json =
            self.root.master_key.derive_for_tokens(purpose).open(&sealed, purpose).map_err(|_| ended())?;
        let token: UserToken<T> = serde_json::from_slice(&json).map_err(|_| ended())?;
        let user = self.load_user_by_name(token.account, &token.name).await?;
        let user = user.filter(|user| user.caller.user_id() == token.id && token.expires > self.clock.now());
        Ok((user.ok_or_else(ended)?, token.content))
    }
}
