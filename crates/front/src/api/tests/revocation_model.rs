//! Random sequences of granting, deriving, revoking, deleting and creating again. After each step, every credential that was
//! ever issued is tried, and compared with a model. `HOLDALL_SEEDS=FIRST..END` chooses other seeds.

use rand::RngExt as _;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use serde_json::Value;
use serde_json::json;

use super::Server;
use super::actors::arn;
use super::actors::issued;
use super::actors::readers;
use super::actors::statement;
use super::actors::trust;
use super::sharing::Caller;
use super::sharing::root;
use super::sharing::visitor;

const NAMES: [&str; 2] = ["ann", "bob"];
const STEPS: usize = 80;

/// A user. One that is created again is another person.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is independent of the others")]
struct ModelUser {
    name: &'static str,
    is_deleted: bool,
    is_disabled: bool,
    may_read: bool,
    is_trusted: bool,
}

/// One value of a password, or of the secret of an access key.
struct ModelSecret {
    user: usize,
    /// Id of the access key; `None` for a password.
    key: Option<String>,
    is_replaced: bool,
    is_active: bool,
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum CredentialKind {
    Key,
    Console,
    Sts,
    Visitor,
}

#[derive(Clone)]
struct ModelCredential {
    kind: CredentialKind,
    caller: Caller,
    user: usize,
    /// All secrets that it derives from. The last one is that of the key or the sign-in.
    secrets: Vec<usize>,
    /// Number of the role whose permissions it has.
    role: Option<usize>,
    link: Option<Value>,
    /// `true` for a console session, and for the role sessions that it starts.
    is_of_sign_in: bool,
    has_ended: bool,
}

struct AccessModel {
    server: Server,
    random: StdRng,
    users: Vec<ModelUser>,
    secrets: Vec<ModelSecret>,
    credentials: Vec<ModelCredential>,
    /// Number of the role that exists now.
    role: usize,
}

impl AccessModel {
    fn is_usable(&self, secret: usize) -> bool {
        let ModelSecret { user, key, is_replaced, is_active } = &self.secrets[secret];
        !is_replaced && *is_active && (key.is_none() || !self.users[*user].is_disabled)
    }

    fn is_valid(&self, credential: &ModelCredential) -> bool {
        let user = &self.users[credential.user];
        !(credential.has_ended || user.is_deleted || user.is_disabled)
            && credential.secrets.iter().all(|secret| self.is_usable(*secret))
            && credential.role.is_none_or(|role| role == self.role)
    }

    fn may_read(&self, credential: &ModelCredential) -> bool {
        self.is_valid(credential) && (credential.role.is_some() || self.users[credential.user].may_read)
    }

    /// Adds a key or a password session with a new secret.
    fn add(&mut self, kind: CredentialKind, caller: Caller, user: usize, mut secrets: Vec<usize>) {
        let key = (kind == CredentialKind::Key).then(|| caller.0.access_key.clone());
        secrets.push(self.secrets.len());
        self.secrets.push(ModelSecret { user, key, is_replaced: false, is_active: true });
        let is_of_sign_in = kind == CredentialKind::Console;
        self.credentials.push(ModelCredential {
            kind,
            caller,
            user,
            secrets,
            role: None,
            link: None,
            is_of_sign_in,
            has_ended: false,
        });
    }

    /// Ends the sessions that derive from one of these secrets. Enabling the secret does not bring them back.
    fn end_sessions(&mut self, is_ended: impl Fn(usize, usize) -> bool) {
        for credential in &mut self.credentials {
            let is_session = matches!(credential.kind, CredentialKind::Console | CredentialKind::Sts);
            credential.has_ended |=
                is_session && credential.secrets.iter().any(|secret| is_ended(credential.user, *secret));
        }
    }

    async fn create_user(&mut self, name: &'static str) {
        let own_keys = statement("Allow", "iam:CreateAccessKey", &arn("user/${aws:username}"));
        let key = self.server.person(name, &[own_keys], &format!("secret-{}", self.secrets.len())).await;
        self.users.push(ModelUser { name, ..ModelUser::default() });
        self.add(CredentialKind::Key, key, self.users.len() - 1, Vec::new());
    }

    /// Chooses the users that a policy names. It always names the root user too, so that it is never empty.
    fn choose(&mut self, set: impl Fn(&mut ModelUser, bool)) -> Vec<String> {
        let mut principals = vec![arn("root")];
        for user in &mut self.users {
            let is_chosen = !user.is_deleted && self.random.random_bool(0.8);
            set(user, is_chosen);
            principals.extend(is_chosen.then(|| arn(&format!("user/{}", user.name))));
        }
        principals
    }

    async fn grant(&mut self) {
        let policy = readers(&self.choose(|user, is_chosen| user.may_read = is_chosen));
        assert_eq!(self.server.send("PUT", "/bkt?policy", &[], policy.as_bytes()).await.status, 204);
        let policy = trust(&self.choose(|user, is_chosen| user.is_trusted = is_chosen));
        self.server
            .administer("UpdateAssumeRolePolicy", &[("RoleName", "reader"), ("PolicyDocument", &policy)])
            .await;
    }

    /// Uses any credential, valid or not, to get another one.
    async fn derive(&mut self) {
        let valid: Vec<_> =
            self.credentials.iter().filter(|credential| self.is_valid(credential)).cloned().collect();
        let all = if valid.is_empty() || self.random.random_bool(0.2) { &self.credentials } else { &valid };
        let from = all[self.random.random_range(0..all.len())].clone();
        let (server, is_valid) = (&self.server, self.is_valid(&from));
        let is_person = is_valid && matches!(from.kind, CredentialKind::Key | CredentialKind::Console);
        let mut new = from.clone();
        let (is_expected, caller) = match self.random.random_range(0..5) {
            0 => (
                is_person,
                server.console_session(&from.caller).await.inspect(|_| new.kind = CredentialKind::Console),
            ),
            1 => {
                new.kind = CredentialKind::Sts;
                (
                    is_valid && from.kind == CredentialKind::Key,
                    issued(&server.act(&from.caller, "GetSessionToken", &[]).await),
                )
            }
            2 => {
                (new.kind, new.role) = (CredentialKind::Sts, Some(self.role));
                let is_user = from.role.is_none() && from.kind != CredentialKind::Visitor;
                (is_valid && is_user && self.users[from.user].is_trusted, server.assume(&from.caller).await)
            }
            3 => {
                let link = json!({ "bucket": "bkt", "key": "file", "access": "read" });
                let (status, link) = server.api(Some(&from.caller), "POST", "share-links", &link).await;
                let caller = if status == 200 { Some(visitor(&server.visit(&link).await.1)) } else { None };
                (new.kind, new.link) = (CredentialKind::Visitor, Some(link));
                (self.may_read(&from) && from.kind != CredentialKind::Visitor, caller)
            }
            _ => return self.derive_key(from, is_person).await,
        };
        assert_eq!(caller.is_some(), is_expected, "{:?} from {:?}", new.kind, from.kind);
        new.is_of_sign_in =
            new.kind == CredentialKind::Console || new.kind == CredentialKind::Sts && from.is_of_sign_in;
        self.credentials.extend(caller.map(|caller| ModelCredential { caller, ..new }));
    }

    async fn derive_key(&mut self, mut from: ModelCredential, is_person: bool) {
        let has_room = self.keys_of(from.user).len() < 2;
        let key = issued(&self.server.act(&from.caller, "CreateAccessKey", &[]).await);
        assert_eq!(key.is_some(), is_person && has_room, "a key from {:?}", from.kind);
        if from.kind == CredentialKind::Key {
            from.secrets.pop();
        }
        if let Some(key) = key {
            self.add(CredentialKind::Key, key, from.user, from.secrets);
        }
    }

    fn keys_of(&self, user: usize) -> Vec<usize> {
        let is_key =
            |secret: &ModelSecret| secret.user == user && secret.key.is_some() && !secret.is_replaced;
        (0..self.secrets.len()).filter(|secret| is_key(&self.secrets[*secret])).collect()
    }

    async fn change_key(&mut self, user: usize) {
        let (name, keys) = (self.users[user].name, self.keys_of(user));
        let Some(&secret) = keys.get(self.random.random_range(0..keys.len().max(1))) else {
            let key =
                issued(&self.server.administer("CreateAccessKey", &[("UserName", name)]).await).unwrap();
            return self.add(CredentialKind::Key, key, user, Vec::new());
        };
        let (id, was_active) = (self.secrets[secret].key.clone().unwrap(), self.secrets[secret].is_active);
        let key = [("UserName", name), ("AccessKeyId", &id)];
        match self.random.random_range(0..5) {
            0 => {
                self.server.administer("DeleteAccessKey", &key).await;
                self.secrets[secret].is_replaced = true;
            }
            1 => {
                let caller =
                    self.server.set_secret(name, &id, &format!("secret-{}", self.secrets.len())).await;
                self.secrets[secret].is_replaced = true;
                self.add(CredentialKind::Key, caller, user, Vec::new());
                self.secrets.last_mut().unwrap().is_active = was_active;
            }
            2 => {
                self.server.administer("UpdateAccessKey", &[key[0], key[1], ("Status", "Inactive")]).await;
                self.secrets[secret].is_active = false;
                self.end_sessions(|_, source| source == secret);
            }
            _ => {
                self.server.administer("UpdateAccessKey", &[key[0], key[1], ("Status", "Active")]).await;
                self.secrets[secret].is_active = true;
                // An administrator who activates a key that has ended with its sources takes it over.
                let own = self
                    .credentials
                    .iter()
                    .position(|credential| credential.secrets.last() == Some(&secret))
                    .unwrap();
                if !self.credentials[own]
                    .secrets
                    .iter()
                    .all(|source| *source == secret || self.is_usable(*source))
                {
                    self.credentials[own].secrets = vec![secret];
                }
            }
        }
    }

    async fn change_password(&mut self, user: usize) {
        let (name, password) = (self.users[user].name, format!("Password-{}", self.random.random::<u32>()));
        let login = [("UserName", name), ("Password", &password)];
        if self.server.act(&root(), "UpdateLoginProfile", &login).await.status == 200 {
            // A new password also ends the sign-ins with a key.
            self.credentials.iter_mut().for_each(|credential| {
                credential.has_ended |= credential.user == user && credential.is_of_sign_in
            });
        } else {
            self.server.administer("CreateLoginProfile", &login).await;
        }
        self.secrets
            .iter_mut()
            .for_each(|secret| secret.is_replaced |= secret.user == user && secret.key.is_none());
        let session = self.server.password_session(name, &password).await;
        assert_eq!(session.is_some(), !self.users[user].is_disabled);
        if let Some(session) = session {
            self.add(CredentialKind::Console, session, user, Vec::new());
        }
    }

    async fn step(&mut self) {
        let name = NAMES[self.random.random_range(0..NAMES.len())];
        let user = self.users.iter().rposition(|user| user.name == name).unwrap();
        match self.random.random_range(0..40) {
            0..22 => self.derive().await,
            22..26 => self.grant().await,
            26..32 => self.change_key(user).await,
            32..34 => self.change_password(user).await,
            34..38 => {
                let is_disabled = self.random.random_bool(0.3);
                self.server
                    .api(Some(&root()), "PUT", "login", &json!({ "user": name, "disabled": is_disabled }))
                    .await;
                self.users[user].is_disabled = is_disabled;
                self.end_sessions(|of, _| is_disabled && of == user);
            }
            38 => {
                self.server.remove_person(name).await;
                self.users[user].is_deleted = true;
                self.create_user(name).await;
            }
            _ => {
                self.server
                    .administer("DeleteRolePolicy", &[("RoleName", "reader"), ("PolicyName", "p")])
                    .await;
                self.server.administer("DeleteRole", &[("RoleName", "reader")]).await;
                let trusted = self.choose(|user, is_chosen| user.is_trusted = is_chosen);
                self.server.add_role(&trusted).await;
                self.role += 1;
            }
        }
    }

    /// Tries every credential. Returns how many could read, and how many could not.
    async fn try_all(&self, place: &str) -> [usize; 2] {
        let mut counts = [0; 2];
        for (number, credential) in self.credentials.iter().enumerate() {
            let reply = self.server.s3(&credential.caller, ("GET", "/bkt/file"), &[], b"").await;
            let is_valid = reply.status == 200 || reply.element("Code") == "AccessDenied";
            let expected = (self.is_valid(credential), self.may_read(credential));
            assert_eq!(
                (is_valid, reply.status == 200),
                expected,
                "{place}: {:?} {number}: {}",
                credential.kind,
                reply.text()
            );
            if let Some(link) = &credential.link {
                assert_eq!(self.server.visit(link).await.0 == 200, expected.0, "{place}: link {number}");
            }
            counts[usize::from(reply.status != 200)] += 1;
        }
        counts
    }
}

#[actix_rt::test]
async fn every_credential_has_exactly_the_access_of_the_model() {
    let seeds = std::env::var("HOLDALL_SEEDS").unwrap_or_else(|_| "0..6".to_owned());
    let (first, end) = seeds.split_once("..").unwrap();
    let (mut allowed, mut refused) = (0, 0);
    for seed in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        let (server, random) = (Server::with_file().await, StdRng::seed_from_u64(seed));
        let mut model = AccessModel {
            server,
            random,
            users: Vec::new(),
            secrets: Vec::new(),
            credentials: Vec::new(),
            role: 0,
        };
        model.server.add_role(&[arn("root")]).await;
        for name in NAMES {
            model.create_user(name).await;
        }
        model.grant().await;
        for step in 0..STEPS {
            model.step().await;
            let counts = model.try_all(&format!("seed {seed}, step {step}")).await;
            (allowed, refused) = (allowed + counts[0], refused + counts[1]);
        }
    }
    assert!(allowed > STEPS && refused > STEPS, "{allowed} reads were allowed, and {refused} refused");
}
