//! The things that a person of a crowd does.

use serde::Serialize;
use serde_json::Value;
use serde_json::json;

use super::CrowdClient;
use super::people;
use super::people::Person;
use crate::cli::bench::client::Body;
use crate::cli::bench::client::Call;
use crate::cli::bench::client::Failure;
use crate::cli::bench::client::Keep;
use crate::cli::bench::client::Signer;

/// Number of names to which a person uploads. The first one is the file that the person reads.
const FILES: u64 = 16;

/// One thing that a person does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum CrowdAction {
    /// GetObject
    Download,
    /// HeadObject
    Head,
    /// ListObjectsV2
    List,
    /// Opens the home in the console
    Browse,
    /// PutObject
    Upload,
    /// Creates a link, and deletes it
    Share,
    /// Signs in with a password
    SignIn,
    /// Registers with an invitation of the root user
    Register,
}

/// The actions among a thousand.
const MIX: [(CrowdAction, u64); 7] = [
    (CrowdAction::Download, 550),
    (CrowdAction::Head, 150),
    (CrowdAction::List, 150),
    (CrowdAction::Browse, 44),
    (CrowdAction::Upload, 100),
    (CrowdAction::Share, 5),
    (CrowdAction::SignIn, 1),
];

impl CrowdAction {
    /// Returns the action of the mix for a random number.
    pub(super) fn of_mix(random: u64) -> Self {
        let mut end = 0;
        let found = MIX.into_iter().find(|(_, share)| {
            end += share;
            random % 1000 < end
        });
        found.map_or(Self::Download, |(action, _)| action)
    }
}

impl CrowdClient {
    /// Sends a call of the console.
    pub(super) async fn call(
        &mut self,
        signer: Option<Signer>,
        method: &str,
        name: &str,
        document: &Value,
    ) -> Result<Value, Failure> {
        let (path, body) = (format!("/-/api/{name}"), document.to_string());
        self.console.sign_with(signer);
        self.console
            .send(&Call {
                body: Body::Bytes(body.as_bytes()),
                keep: Keep::Body,
                ..Call::new(method, &path, "")
            })
            .await?;
        serde_json::from_slice(self.console.body()).map_err(|_| Failure::Wrong("no JSON"))
    }

    async fn send(&mut self, signer: Signer, call: &Call<'_>) -> Result<(), Failure> {
        self.s3.sign_with(Some(signer));
        self.s3.send(call).await.map(drop)
    }

    /// Does an action. `random` chooses the name and the content of an upload.
    pub(super) async fn act(
        &mut self,
        action: CrowdAction,
        person: &Person,
        random: u64,
    ) -> Result<(), Failure> {
        let signer = || self.site.signer(&person.access_key, &person.secret_key);
        let (home, file) = (&person.home, |number| format!("/{}/file-{number}", person.home));
        match action {
            CrowdAction::Download => self.send(signer(), &Call::new("GET", &file(0), "")).await,
            CrowdAction::Head => self.send(signer(), &Call::new("HEAD", &file(0), "")).await,
            CrowdAction::List => {
                self.send(signer(), &Call::new("GET", &format!("/{home}"), "delimiter=%2F&list-type=2")).await
            }
            CrowdAction::Upload => {
                let body = Body::Generated { body_id: random, length: self.site.args.size };
                self.send(signer(), &Call { body, ..Call::new("PUT", &file(random % FILES), "") }).await
            }
            CrowdAction::Browse => self
                .call(Some(signer()), "POST", "files/list", &json!({ "bucket": home, "folder": "" }))
                .await
                .map(drop),
            CrowdAction::Share => {
                let (creator, deleter) = (signer(), signer());
                let link = json!({ "bucket": home, "key": "file-0", "access": "read" });
                let link = self.call(Some(creator), "POST", "share-links", &link).await?;
                let name = format!("share-links/{}", link["id"].as_str().ok_or(Failure::Wrong("no link"))?);
                self.call(Some(deleter), "DELETE", &name, &json!({})).await.map(drop)
            }
            CrowdAction::SignIn => self
                .call(None, "POST", "sign-in", &json!({ "user": person.name, "password": person.password() }))
                .await
                .map(drop),
            CrowdAction::Register => {
                let invitation = json!({ "name": people::new_name(), "home": true, "quota": people::QUOTA });
                let invitation =
                    self.call(Some(self.site.root()), "POST", "invitations", &invitation).await?;
                let registration = json!({ "code": invitation["code"], "password": person.password() });
                self.call(None, "POST", "register", &registration).await.map(drop)
            }
        }
    }
}
