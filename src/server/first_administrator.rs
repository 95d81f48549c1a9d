//! The link with which the operator of a new site creates its first administrator.

use std::time::Duration;

use super::storage::runtime;
use holdall_core::config::Config;
use holdall_service::iam::IamContext;
use holdall_service::iam::invitation;
use holdall_service::iam::invitation::InvitationInput;
use holdall_service::ops::Service;

/// Long enough for a DNS record and a certificate.
const VALIDITY: Duration = Duration::from_secs(24 * 3600);

/// Returns the URL of a new invitation, if the site has a public URL. A failure does not stop the start, because the root user
/// can invite the administrator too.
pub(super) fn invite(config: &Config, service: &Service) -> Option<String> {
    let url = &config.site.public_url.as_ref()?.text;
    let code = create(config, service)
        .inspect_err(|error| tracing::warn!(%error, "no first administrator was invited"));
    Some(format!("{}/#/invitation/{}", url.trim_end_matches('/'), code.ok()?))
}

fn create(config: &Config, service: &Service) -> Result<String, Box<dyn std::error::Error>> {
    let input = InvitationInput {
        name: None,
        validity: VALIDITY,
        groups: Vec::new(),
        policies: vec!["arn:aws:iam::aws:policy/AdministratorAccess".to_owned()],
        home: Some(config.console.home_quota),
    };
    let operator = service.operator("InviteFirstAdministrator", None);
    let call = IamContext::new(service.iam(), &operator, "iam:CreateUser")?;
    Ok(runtime()?.block_on(invitation::create(&call, &input))?.0)
}
