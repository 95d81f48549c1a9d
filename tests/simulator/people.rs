//! The steps that change users, their credentials and their rights.

use holdall::auth::sign::encoded;
use serde_json::Value;
use serde_json::json;

use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::model::Access;
use crate::model::Bucket;
use crate::model::BucketKind;
use crate::model::Credential;
use crate::model::Grant;
use crate::model::USERS;
use crate::model::Validity;
use crate::site::Site;
use crate::step::UserChange;
use crate::world::Played;
use crate::world::World;
use crate::world::elements;
use crate::world::json_of;
use crate::world::success;

pub const LIST_ALL: &str =
    r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListBucket","Resource":"*"}]}"#;

/// Keeps one user from reading one of the two folders between which files move.
const DENY_FOLDER: &str = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"s3:GetObject","Resource":"arn:aws:s3:::*/other/*"}]}"#;

fn inline_policy() -> String {
    format!("PolicyName=list&PolicyDocument={}", encoded(LIST_ALL))
}

fn credential(user: &'static str, reply: &Reply, parent: Option<String>) -> Credential {
    let [id, secret] = ["AccessKeyId", "SecretAccessKey"].map(|name| elements(reply, name).remove(0));
    Credential {
        user,
        id,
        secret,
        session: elements(reply, "SessionToken").pop().zip(parent),
        validity: Validity::Active,
        is_leaked: false,
    }
}

impl World<'_> {
    pub fn iam(&self, action: &str, parameters: &str) -> Result<Reply, String> {
        self.calls.borrow_mut().insert(action.to_owned());
        self.send(|root| root.call("iam", &format!("Action={action}&Version=2010-05-08&{parameters}")))
    }

    pub fn client_of(&self, site: &Site, credential: &Credential) -> Client {
        let client = site.client().with_keys(&credential.id, &credential.secret);
        credential.session.iter().fold(client, |client, (token, _)| client.with_token(token))
    }

    /// Creates the users with a key each, and a group and a policy that let them list all buckets.
    pub fn create_users(&mut self) -> Result<(), String> {
        self.iam("CreateGroup", "GroupName=listers")?;
        self.iam("PutGroupPolicy", &format!("GroupName=listers&{}", inline_policy()))?;
        self.iam("CreatePolicy", &inline_policy())?;
        USERS.into_iter().try_for_each(|user| self.create_user(user))
    }

    fn create_user(&mut self, user: &'static str) -> Result<(), String> {
        self.iam("CreateUser", &format!("UserName={user}"))?;
        if user == USERS[0] {
            self.iam(
                "PutUserPolicy",
                &format!("UserName={user}&PolicyName=deny&PolicyDocument={}", encoded(DENY_FOLDER)),
            )?;
        }
        self.change_user(user, UserChange::CreateKey).map(drop)
    }

    pub fn change_user(&mut self, user: &'static str, change: UserChange) -> Played {
        let (keys, name) = (Vec::from_iter(self.model.keys_of(user).cloned()), format!("UserName={user}"));
        match (change, keys.first()) {
            (UserChange::CreateKey, _) if keys.len() < 2 => {
                let key = credential(user, &self.iam("CreateAccessKey", &name)?, None);
                self.model.credentials.push(key);
            }
            (UserChange::ToggleKey, Some(key)) => self.toggle_key(key)?,
            (UserChange::DeleteKey, Some(Credential { id, .. })) => {
                self.iam("DeleteAccessKey", &format!("{name}&AccessKeyId={id}"))?;
                self.model.end_credentials(|other| {
                    other.id == *id || other.session.as_ref().is_some_and(|(_, key)| key == id)
                });
            }
            (UserChange::StartSession, Some(key)) if key.validity == Validity::Active => {
                let form = "Action=GetSessionToken&Version=2011-06-15&DurationSeconds=129600";
                let reply = success(self.repeat(|| self.client_of(&self.sites[0], key).call("sts", form)))?;
                self.model.credentials.push(credential(user, &reply, Some(key.id.clone())));
            }
            (UserChange::Toggle(grant), _) => self.toggle_grant(user, grant)?,
            (UserChange::Replace, _) => {
                self.command(0, "DELETE", &format!("users/{user}?force=true"), &Value::Null)?;
                self.model.end_credentials(|other| other.user == user);
                self.model.grants.retain(|(other, _)| *other != user);
                self.model
                    .buckets
                    .iter_mut()
                    .flatten()
                    .for_each(|bucket| bucket.members.retain(|member, _| *member != user));
                self.create_user(user)?;
            }
            (UserChange::Revoke, _) => {
                self.command(0, "DELETE", &format!("users/{user}?only_access=true"), &Value::Null)?;
                self.model.end_credentials(|other| other.user == user);
                self.model.credentials.iter_mut().for_each(|other| other.is_leaked |= other.user == user);
                self.change_user(user, UserChange::CreateKey)?;
            }
            (UserChange::ApplyLeakedKeys, _) => return self.apply_leaked_keys(user),
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Leaves the model as it is, because none of these keys may work again.
    fn apply_leaked_keys(&self, user: &str) -> Played {
        let leaked = self
            .model
            .credentials
            .iter()
            .filter(|key| key.user == user && key.is_leaked && key.session.is_none());
        let keys = Vec::from_iter(
            leaked.map(|key| json!({ "user": user, "access_key": key.id, "secret_key": key.secret })),
        );
        self.command(0, "POST", "setup", &json!({ "key": keys }))?;
        Ok(!keys.is_empty())
    }

    fn toggle_key(&mut self, key: &Credential) -> Result<(), String> {
        let validity = if key.validity == Validity::Active { Validity::Inactive } else { Validity::Active };
        self.iam(
            "UpdateAccessKey",
            &format!("UserName={}&AccessKeyId={}&Status={validity:?}", key.user, key.id),
        )?;
        self.model
            .credentials
            .iter_mut()
            .filter(|other| other.id == key.id)
            .for_each(|key| key.validity = validity);
        self.model
            .end_credentials(|other| other.session.as_ref().is_some_and(|(_, parent)| *parent == key.id));
        Ok(())
    }

    fn toggle_grant(&mut self, user: &'static str, grant: Grant) -> Result<(), String> {
        let is_added = !self.model.grants.remove(&(user, grant)) && self.model.grants.insert((user, grant));
        let (actions, parameters) = match grant {
            Grant::InlinePolicy if is_added => (["", "PutUserPolicy"], inline_policy()),
            Grant::InlinePolicy => (["DeleteUserPolicy", ""], "PolicyName=list".to_owned()),
            Grant::Group => (["RemoveUserFromGroup", "AddUserToGroup"], "GroupName=listers".to_owned()),
            Grant::ManagedPolicy => {
                let arn = elements(&self.iam("ListPolicies", "Scope=Local")?, "Arn");
                let arn =
                    arn.into_iter().find(|arn| arn.ends_with("/list")).ok_or("the policy is missing")?;
                (["DetachUserPolicy", "AttachUserPolicy"], format!("PolicyArn={}", encoded(&arn)))
            }
        };
        self.iam(actions[usize::from(is_added)], &format!("UserName={user}&{parameters}")).map(drop)
    }

    pub fn set_member(&mut self, slot: usize, user: &'static str, access: Access) -> Played {
        let is_changed =
            |bucket: &&Bucket| bucket.settings.kind == BucketKind::Team && bucket.access_of(user) != access;
        let Some(Bucket { name, .. }) = self.model.buckets[slot].as_ref().filter(is_changed) else {
            return Ok(false);
        };
        if access == Access::None {
            let shares =
                json_of(&self.console("POST", "files/shares", &json!({ "bucket": name, "key": "" }))?);
            let share = shares["shares"].as_array().unwrap().iter().find(|share| share["name"] == user);
            let id = &share.ok_or("the member is not listed")?["id"];
            self.console("DELETE", "files/shares", &json!({ "bucket": name, "key": "", "id": id }))?;
        } else {
            let access = if access == Access::Read { "read" } else { "change" };
            self.console(
                "PUT",
                "files/shares",
                &json!({ "bucket": name, "key": "", "name": user, "access": access }),
            )?;
        }
        self.model.buckets[slot].as_mut().unwrap().members.insert(user, access);
        Ok(true)
    }
}
