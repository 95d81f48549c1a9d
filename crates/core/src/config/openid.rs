//! Settings of OpenID Connect providers whose people get policies by name, without a role.

use std::time::Duration;

use zeroize::Zeroizing;

use super::Setting;
use super::given::Given;
use super::setting::PLAIN;

const TEXT: Setting = Setting { allowed: "any text", apply: |_, given| given.text().map(drop), ..PLAIN };

const NAMES: Setting = Setting { many: true, apply: |_, _| Some(()), ..PLAIN };

const URL: Setting = Setting {
    allowed: "a URL with https:// or http://",
    apply: |_, given| given.text().filter(|text| is_url(text)).map(drop),
    ..PLAIN
};

/// Key of the secret that belongs to `console.client_id`.
pub(super) const CONSOLE_SECRET: &str = "console.client_secret";

/// Key of the one setting that applies to all providers.
pub(super) const ABSENCE_LIMIT: &str = "openid.absence_limit";

/// The settings.
pub(super) const OPENID: [Setting; 11] = [
    Setting {
        key: CONSOLE_SECRET,
        variable: "HOLDALL_CONSOLE_CLIENT_SECRET",
        meaning: "Secret of console.client_id, if the identity provider requires one",
        is_secret: true,
        ..TEXT
    },
    Setting {
        key: "openid.config_url",
        variable: "HOLDALL_OPENID_CONFIG_URL",
        meaning: "Discovery document of an identity provider whose users receive policies without a role; it ends with /.well-known/openid-configuration",
        ..URL
    },
    Setting {
        key: "openid.client_id",
        variable: "HOLDALL_OPENID_CLIENT_ID",
        meaning: "Client id at this provider, and the audience of its tokens",
        ..TEXT
    },
    Setting {
        key: "openid.client_secret",
        variable: "HOLDALL_OPENID_CLIENT_SECRET",
        meaning: "Secret of openid.client_id",
        is_secret: true,
        ..TEXT
    },
    Setting {
        key: "openid.claim_name",
        variable: "HOLDALL_OPENID_CLAIM_NAME",
        meaning: "Claim that lists the policies of a user",
        default: "policy",
        ..TEXT
    },
    Setting {
        key: "openid.role_policy",
        variable: "HOLDALL_OPENID_ROLE_POLICY",
        meaning: "Policies for all users of this provider, instead of those in the claim",
        allowed: "names of policies",
        ..NAMES
    },
    Setting {
        key: "openid.claim_userinfo",
        variable: "HOLDALL_OPENID_CLAIM_USERINFO",
        meaning: "Add the claims from the provider's UserInfo endpoint to those of the token",
        default: "false",
        allowed: "true or false",
        apply: |_, given| given.truth().map(drop),
        ..PLAIN
    },
    Setting {
        key: "openid.scopes",
        variable: "HOLDALL_OPENID_SCOPES",
        meaning: "Scopes that the console requests",
        default: "those of openid, profile, email and groups that the provider has, and the one with the name of the claim",
        allowed: "names of scopes",
        ..NAMES
    },
    Setting {
        key: "openid.redirect_uri",
        variable: "HOLDALL_OPENID_REDIRECT_URI",
        meaning: "URL to which the provider redirects the browser after sign-in",
        default: "/oauth_callback at the address of the console",
        ..URL
    },
    Setting {
        key: "openid.display_name",
        variable: "HOLDALL_OPENID_DISPLAY_NAME",
        meaning: "Name of the provider on the console's sign-in button",
        ..TEXT
    },
    Setting {
        key: ABSENCE_LIMIT,
        variable: "HOLDALL_OPENID_ABSENCE_LIMIT",
        meaning: "Time without a sign-in after which the keys, links and shares of a user of any provider are suspended until the next sign-in",
        allowed: "a duration from 1s to 365d",
        apply: |_, given| absence_limit(given).map(drop),
        ..PLAIN
    },
];

pub(super) fn absence_limit(given: &Given) -> Option<Duration> {
    given.duration(1..=365 * 24 * 60 * 60)
}

/// Source of the policies of a provider's people.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OpenIdPolicies {
    /// The claim with this name lists them.
    Claim(String),
    /// All people get the policies with these names.
    Fixed(Vec<String>),
}

/// Settings of one provider.
#[derive(Clone, PartialEq, Eq)]
pub struct OpenIdSettings {
    pub config_url: String,
    pub client_id: String,
    pub client_secret: Option<Zeroizing<String>>,
    pub policies: OpenIdPolicies,
    pub reads_userinfo: bool,
    /// Empty for the default.
    pub scopes: Vec<String>,
    pub redirect_uri: Option<String>,
    pub display_name: String,
}

fn is_url(text: &str) -> bool {
    text.starts_with("https://") || text.starts_with("http://")
}

/// Returns the settings of a provider; `None` if none of them is set. `given` returns the value of a key. The error says
/// what is wrong.
pub(super) fn read(given: &dyn Fn(&str) -> Option<Given>) -> Result<Option<OpenIdSettings>, &'static str> {
    if OPENID
        .iter()
        .all(|setting| [CONSOLE_SECRET, ABSENCE_LIMIT].contains(&setting.key) || given(setting.key).is_none())
    {
        return Ok(None);
    }
    let text = |key| given(key)?.text().filter(|text| !text.is_empty()).map(str::to_owned);
    let names = |key| -> Vec<String> {
        let all = given(key).map(|given| given.list().to_vec()).unwrap_or_default();
        all.into_iter().filter(|name| !name.is_empty()).collect()
    };
    let policies =
        match (text("openid.claim_name").filter(|name| name != "policy"), names("openid.role_policy")) {
            (claim, fixed) if fixed.is_empty() => {
                OpenIdPolicies::Claim(claim.unwrap_or_else(|| "policy".to_owned()))
            }
            (None, fixed) => OpenIdPolicies::Fixed(fixed),
            (Some(_), _) => {
                return Err("openid.claim_name and openid.role_policy are both set; remove one of them");
            }
        };
    let config_url = text("openid.config_url").filter(|url| is_url(url));
    Ok(Some(OpenIdSettings {
        config_url: config_url
            .ok_or("the sign-in with OpenID Connect also needs a URL in openid.config_url")?,
        client_id: text("openid.client_id")
            .ok_or("the sign-in with OpenID Connect also needs openid.client_id")?,
        client_secret: text("openid.client_secret").map(Zeroizing::new),
        policies,
        reads_userinfo: given("openid.claim_userinfo").and_then(|given| given.truth()).unwrap_or(false),
        scopes: names("openid.scopes"),
        redirect_uri: text("openid.redirect_uri"),
        display_name: text("openid.display_name").unwrap_or_default(),
    }))
}
