//! The endpoint for the settings in force. It gets them without secrets, so it cannot show one.

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use parking_lot::RwLock;
use serde::Serialize;

use super::handler::json;
use crate::config::EffectiveSetting;
use crate::config::Loaded;
use crate::config::Origin;

/// The settings in force. Clones share them. There are none if a program has started the server through the library.
#[derive(Clone, Default)]
pub struct ShownSettings(Arc<RwLock<Vec<ShownSetting>>>);

#[derive(Serialize)]
struct ShownSetting {
    setting: &'static str,
    variable: &'static str,
    meaning: &'static str,
    /// `None` for a secret that is set.
    value: Option<String>,
    /// `None` for a default.
    source: Option<String>,
}

impl ShownSettings {
    /// Replaces the settings.
    pub fn set(&self, loaded: &Loaded) {
        *self.0.write() = loaded.effective().into_iter().map(shown).collect();
    }

    pub(super) fn reply(&self) -> HttpResponse {
        json(StatusCode::OK, &serde_json::json!({ "settings": *self.0.read() }))
    }
}

fn shown(EffectiveSetting { setting, value, origin }: EffectiveSetting) -> ShownSetting {
    let source = (origin != Origin::Default).then(|| origin.to_string());
    let value = value.map(|value| match source {
        None => value,
        Some(_) if setting.many => Vec::from_iter(value.split(", ").map(only_host)).join(", "),
        Some(_) => only_host(&value),
    });
    ShownSetting { setting: setting.key, variable: setting.variable, meaning: setting.meaning, value, source }
}

/// Reduces a URL to its scheme, host and port, because any other part can be a credential. Other texts stay.
fn only_host(text: &str) -> String {
    let Some((scheme, rest)) = text.split_once("://") else { return text.to_owned() };
    let (authority, tail) = rest.split_at(rest.find(['/', '?', '#', ';']).unwrap_or(rest.len()));
    if tail.contains('@') {
        // The apparent host can be the beginning of a password.
        return format!("{scheme}://…");
    }
    let host = authority.rsplit_once('@').map_or(authority.to_owned(), |(_, host)| format!("…@{host}"));
    format!("{scheme}://{host}{}", if tail.len() > 1 { "/…" } else { tail })
}
