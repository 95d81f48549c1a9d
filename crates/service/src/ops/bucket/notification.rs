//! GetBucketNotificationConfiguration and PutBucketNotificationConfiguration
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetBucketNotificationConfiguration.html>,
//! <https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html>).

use crate::base::AccountId;
use crate::config::EventTarget;
use crate::ops::Error;
use crate::ops::OperationContext;
use crate::s3::name::BucketName;
use crate::s3::notification::LOCAL_TARGET;
use crate::s3::notification::NotificationRule;
use crate::s3::notification::Notifications;
use crate::store::records::BucketNotifications;

use super::configured;

/// Returns the notification configuration; the default is one without rules.
pub async fn get(call: &OperationContext<'_>, bucket: &BucketName) -> Result<Notifications, Error> {
    let notifications = configured::<BucketNotifications>(&call.bucket(bucket).await?.record)?;
    Ok(notifications.map(|set| set.0).unwrap_or_default())
}

/// Checks that the targets of this deployment exist that the rules name.
async fn check_targets(call: &OperationContext<'_>, notifications: &Notifications) -> Result<(), Error> {
    let service = call.service;
    let local = || notifications.rules.iter().filter(|rule| rule.arn.starts_with(LOCAL_TARGET));
    let is_in = |arns: &[String], rule: &NotificationRule| arns.iter().any(|arn| *arn == rule.target());
    let mut known = service.event_target_arns();
    if local().all(|rule| is_in(&known, rule)) {
        return Ok(());
    }
    let added = service.event_targets_of_administrators().await?;
    known.extend(added.iter().flatten().flat_map(EventTarget::arns));
    let Some(rule) = local().find(|rule| !is_in(&known, rule)) else { return Ok(()) };
    let targets = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
    // The names of targets can be those of other tenants.
    let is_of_main = call.authorized.caller().is_some_and(|caller| caller.account == AccountId::MAIN);
    let hint = if is_of_main { format!(" This server has these targets: {targets}") } else { String::new() };
    Err(Error::invalid_argument(
        rule.receiver.elements().1,
        &rule.arn,
        format!("A specified destination ARN does not exist.{hint}"),
    ))
}

/// Replaces the notification configuration. Rules without an id get a random one.
pub async fn put(
    call: &OperationContext<'_>,
    bucket: &BucketName,
    mut notifications: Notifications,
) -> Result<(), Error> {
    check_targets(call, &notifications).await?;
    for rule in notifications.rules.iter_mut().filter(|rule| rule.id.is_empty()) {
        let mut id = [0; 16];
        call.service.entropy.fill(&mut id);
        rule.id = hex::encode(id);
    }
    let notifications = BucketNotifications(notifications);
    call.configure(bucket, |row| match notifications.0 == Notifications::default() {
        true => row.forget::<BucketNotifications>(),
        false => row.configure(&notifications),
    })
    .await
}
