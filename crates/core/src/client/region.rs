//! Regions of buckets, as servers name them in redirects and errors.
//!
//! A host in a response is never used. The next request goes to the same host, or to the regional endpoint of a known
//! provider, whose name is built here.

use std::collections::BTreeMap;

use awc::http::uri::Authority;
use parking_lot::Mutex;

use super::ErrorReply;
use super::S3Endpoint;
use super::Uri;
use crate::s3::xml::read::parse;

/// Domains of the providers whose endpoints are `s3.REGION.DOMAIN`.
const PROVIDERS: [&str; 3] = [".amazonaws.com", ".amazonaws.com.cn", ".wasabisys.com"];

/// Codes of errors with status 400 that are about the region. A response to HEAD has no code.
const REGION_CODES: [&str; 4] =
    ["AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion", ""];

/// Maximum number of remembered buckets. An AWS account has at most as many by default.
const ROUTES_MAX: usize = 10_000;

/// Server and region for the requests of a bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct BucketRoute {
    pub(super) endpoint: String,
    pub(super) region: String,
}

/// Routes that differ from the settings, by configured endpoint and bucket.
#[derive(Default)]
pub(super) struct BucketRoutes(Mutex<BTreeMap<(String, String), BucketRoute>>);

impl BucketRoutes {
    pub(super) fn get(&self, server: &S3Endpoint, bucket: &str) -> BucketRoute {
        let known = self.0.lock().get(&(server.endpoint.clone(), bucket.to_owned())).cloned();
        known.unwrap_or_else(|| BucketRoute {
            endpoint: server.endpoint.clone(),
            region: server.credentials.region.clone(),
        })
    }

    pub(super) fn remember(&self, server: &S3Endpoint, bucket: &str, route: BucketRoute) {
        let mut routes = self.0.lock();
        if routes.len() >= ROUTES_MAX {
            routes.clear();
        }
        let BucketRoute { endpoint, region } = &route;
        if routes.insert((server.endpoint.clone(), bucket.to_owned()), route.clone()).as_ref() != Some(&route)
        {
            tracing::info!(bucket, region, endpoint, "the bucket of another server is in another region");
        }
    }
}

/// A response that says that a bucket is elsewhere.
pub(super) struct Relocation {
    region: Option<String>,
    /// Host that the server names, with the scheme if there is one.
    host: Option<String>,
}

impl Relocation {
    /// Returns `None` if the response is about something else.
    pub(super) fn of(reply: &ErrorReply) -> Option<Self> {
        let response = &reply.response;
        let is_redirect = matches!(response.status, 301 | 302 | 307 | 308);
        if !is_redirect && (response.status != 400 || !REGION_CODES.contains(&reply.code.as_str())) {
            return None;
        }
        let document = parse(&response.body).unwrap_or_default();
        let location = response.header("location").and_then(|url| url.parse::<Uri>().ok());
        let host = location.as_ref().and_then(Uri::authority).map(Authority::as_str);
        let host = host.or_else(|| document.text_of("Endpoint")).filter(|host| is_plain(host, b".-_:[]"));
        let named = response.header("x-amz-bucket-region").or_else(|| document.text_of("Region"));
        let region = named.or_else(|| region_in(host?)).filter(|region| is_plain(region, b"-_"));
        let scheme = location.as_ref().and_then(Uri::scheme_str).map(|scheme| format!("{scheme}://"));
        let host = host.map(|host| format!("{}{host}", scheme.unwrap_or_default()));
        let region = region.map(str::to_owned);
        (is_redirect || region.is_some()).then_some(Self { region, host })
    }

    /// Returns the route to try after `tried`; `None` if there is no other that is safe.
    pub(super) fn route(&self, tried: &BucketRoute) -> Option<BucketRoute> {
        let region = self.region.clone()?;
        let endpoint = regional_endpoint(&tried.endpoint, &region).unwrap_or_else(|| tried.endpoint.clone());
        Some(BucketRoute { endpoint, region }).filter(|route| route != tried)
    }

    /// Says where the bucket is, and which settings must change.
    pub(super) fn advice(&self) -> String {
        let host = self.host.as_ref().map(|host| format!(" at {host}")).unwrap_or_default();
        match &self.region {
            Some(region) => format!(
                "the bucket is in the region {region}{host}; set the endpoint of that region, and the region {region}"
            ),
            None => format!("the bucket is elsewhere{host}; set the endpoint and the region of the bucket"),
        }
    }
}

fn is_plain(text: &str, extra: &[u8]) -> bool {
    (1..=255).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || extra.contains(&byte))
}

/// Returns whether a text has the form of `eu-central-1`. With another form, `s3.TEXT.amazonaws.com` could be the
/// host of a stranger's bucket.
fn is_region(text: &str) -> bool {
    let Some((words, number)) = text.rsplit_once('-') else { return false };
    let is_word = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase());
    words.contains('-') && words.split('-').all(is_word) && number.parse::<u8>().is_ok()
}

/// Splits the host of a known provider into the part before its domain, and the domain.
fn split_provider(host: &str) -> Option<(&str, &'static str)> {
    PROVIDERS.into_iter().find_map(|domain| Some((host.strip_suffix(domain)?, domain)))
}

/// Returns the region in a host such as `bucket.s3.eu-west-1.amazonaws.com` or `s3-eu-west-1.amazonaws.com`.
fn region_in(host: &str) -> Option<&str> {
    let label = split_provider(host)?.0.rsplit('.').next()?;
    Some(label.strip_prefix("s3-").unwrap_or(label)).filter(|region| is_region(region))
}

/// Returns the endpoint of a region that is of the same provider and kind as `endpoint`.
fn regional_endpoint(endpoint: &str, region: &str) -> Option<String> {
    let (scheme, host) = endpoint.split_once("://")?;
    let host = host.strip_suffix(":443").filter(|_| scheme == "https").unwrap_or(host).to_ascii_lowercase();
    let (name, domain) = split_provider(&host)?;
    let kind = match region_in(&host) {
        Some(old) => name.strip_suffix(old)?.trim_end_matches(['.', '-']),
        None => name,
    };
    let is_known = matches!(kind, "s3" | "s3.dualstack" | "s3-fips" | "s3-fips.dualstack");
    (is_known && is_region(region)).then(|| format!("{scheme}://{kind}.{region}{domain}"))
}

#[cfg(test)]
#[path = "region_tests.rs"]
mod tests;
