//! Plays the lines of `chores.txt` in their order, between the other steps. A row that a copy or a kill loses makes a later line fail.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use holdall::auth::sign::encoded;
use md5::Digest as _;

use crate::harness::raw::Reply;
use crate::people::LIST_ALL;
use crate::world::Played;
use crate::world::World;
use crate::world::call;
use crate::world::ensure;
use crate::world::json_of;

/// Stands for the bucket of the present round.
const BUCKET: &str = "chores";

const TRUST: &str = r#"{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"000000000000"}}}"#;

/// Parameters of every call of IAM, unless its line has them. Each action uses those that it knows.
const PARAMETERS: [(&str, &str); 14] = [
    ("UserName", "chore"),
    ("GroupName", "chore"),
    ("RoleName", "chore"),
    ("PolicyName", "chore"),
    ("PolicyArn", "arn:aws:iam::000000000000:policy/chore"),
    ("PolicyDocument", LIST_ALL),
    ("AssumeRolePolicyDocument", TRUST),
    ("PermissionsBoundary", "arn:aws:iam::000000000000:policy/chore"),
    ("Tags.member.1.Key", "key"),
    ("Tags.member.1.Value", "value"),
    ("TagKeys.member.1", "key"),
    ("Url", "https://provider.example"),
    ("OpenIDConnectProviderArn", "arn:aws:iam::000000000000:oidc-provider/provider.example"),
    ("ClientID", "app"),
];

fn lines() -> impl Iterator<Item = &'static str> {
    include_str!("chores.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
}

impl World<'_> {
    /// Each round has a bucket of its own, because no setup file can name a home that was handed over.
    pub fn chores_bucket(&self) -> String {
        format!("{BUCKET}-{}", self.model.chores_round)
    }

    /// Plays the next lines. After the last one, the bucket is deleted, and they begin again.
    pub fn do_chores(&mut self, count: usize) -> Played {
        for line in lines().skip(self.model.chores_done).take(count) {
            self.do_chore(&line.replace(BUCKET, &self.chores_bucket()))
                .map_err(|message| format!("{line:.80}: {message}"))?;
            self.model.chores_done += 1;
        }
        if self.model.chores_done == lines().count() {
            self.model.chores_done = 0;
            self.remove_bucket(&self.chores_bucket())?;
            self.model.chores_round += 1;
        }
        Ok(true)
    }

    fn do_chore(&self, line: &str) -> Result<(), String> {
        let mut fields = line.split('|').map(str::trim);
        let (api, request) = (fields.next().unwrap(), fields.next().unwrap());
        let (verb, target) = request.split_once(' ').unwrap_or((request, ""));
        let expected = fields.next().unwrap_or_default();
        let (headers, body): (Vec<_>, Vec<_>) = fields.partition(|field| field.starts_with("x-amz-"));
        let text = match api {
            "s3" => self.s3_chore(verb, target, &headers, &body.concat())?.text(),
            "iam" => {
                let others = PARAMETERS.iter().filter(|(name, _)| !target.starts_with(&format!("{name}=")));
                let others = others.map(|(name, value)| format!("&{name}={}", encoded(value)));
                self.iam(verb, &(target.replace("TRUST", &encoded(TRUST)) + &String::from_iter(others)))?
                    .text()
            }
            "giver" | "taker" | "third" => self.person_chore(api, verb, target, &body.concat())?.text(),
            _ => self
                .command(0, verb, target, &serde_json::from_str(&body.concat()).unwrap_or_default())?
                .to_string(),
        };
        ensure(text.contains(expected), || format!("the reply is {text}"))
    }

    /// Sends a call of the file layer with the key of a user. `OFFER` stands for the id of the first offer to this user.
    fn person_chore(&self, user: &str, method: &str, name: &str, body: &str) -> Result<Reply, String> {
        let mut document: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
        if document["id"] == "OFFER" {
            document["id"] =
                json_of(&self.person_chore(user, "GET", "offers", "")?)["offers"][0]["id"].take();
        }
        let (console, path) =
            (self.sites[0].running().console_address.unwrap(), format!("/-/api/files/{name}"));
        let (key, secret) = (format!("{}KEY", user.to_uppercase()), format!("secret-of-the-{user}"));
        self.send(|root| call(&root.at(console).with_keys(&key, &secret), method, &path, &document))
    }

    fn s3_chore(&self, method: &str, target: &str, headers: &[&str], body: &str) -> Result<Reply, String> {
        let digest = BASE64.encode(md5::Md5::digest(body));
        let account = target.starts_with("/v20180820/").then_some("x-amz-account-id: 000000000000");
        self.send(|root| {
            let request = root.request(method, target).header("content-md5", &digest).body(body);
            let headers = headers.iter().chain(&account).filter_map(|header| header.split_once(": "));
            headers.fold(request, |request, (name, value)| request.header(name, value)).send()
        })
    }
}
