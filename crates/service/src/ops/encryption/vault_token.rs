//! Sources of the token for requests to a Vault.

use std::path::PathBuf;

use parking_lot::Mutex;
use zeroize::Zeroizing;

use crate::auth::Secret;
use crate::store::ThreadPool;
use crate::sys::disk::read_text_file;

/// Token for requests to a Vault.
pub enum VaultToken {
    /// An agent between this server and the Vault adds the token.
    AddedByAgent,
    /// Token from the settings.
    Fixed(Secret),
    /// File that another program, such as Vault Agent, rewrites before its token ends.
    File(TokenFile),
}

/// File with a token.
pub struct TokenFile {
    path: PathBuf,
    /// Token that was read last.
    last: Mutex<Option<Secret>>,
    thread: ThreadPool,
}

impl VaultToken {
    /// Returns the token in a file, which is read when the first request needs it.
    pub fn in_file(path: PathBuf) -> Self {
        Self::File(TokenFile { path, last: Mutex::default(), thread: ThreadPool::new("vault-token", 1) })
    }

    /// Returns the token to send, if there is one.
    pub(super) async fn current(&self) -> Result<Option<Secret>, String> {
        let file = match self {
            Self::AddedByAgent => return Ok(None),
            Self::Fixed(token) => return Ok(Some(token.clone())),
            Self::File(file) => file,
        };
        let last = file.last.lock().clone();
        match last {
            Some(token) => Ok(Some(token)),
            None => file.read().await.map(Some),
        }
    }

    /// Reads the file again, if there is one. Returns its token if that is another one than `old`.
    pub(super) async fn replacement(&self, old: Option<&Secret>) -> Option<Secret> {
        let Self::File(file) = self else { return None };
        match file.read().await {
            Ok(token) => old.is_none_or(|old| !old.matches(&token)).then_some(token),
            Err(reason) => {
                tracing::warn!(reason, "the server keeps the last Vault token");
                None
            }
        }
    }
}

impl TokenFile {
    async fn read(&self) -> Result<Secret, String> {
        let path = self.path.clone();
        let text = self.thread.run(move || read_text_file(&path).map(Zeroizing::new)).await;
        let failed =
            |reason: String| format!("the token file {} cannot be used: {reason}", self.path.display());
        let text =
            text.map_err(|error| failed(error.to_string()))?.map_err(|error| failed(error.to_string()))?;
        let token = text.trim();
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(failed("it must contain a token and nothing else".to_owned()));
        }
        let token = Secret::new(token.to_owned());
        *self.last.lock() = Some(token.clone());
        Ok(token)
    }
}
