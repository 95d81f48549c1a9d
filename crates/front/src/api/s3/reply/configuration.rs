//! Replies of operations on the other bucket configurations.

use super::access::write_grants;
use crate::http::reply::Reply;
use crate::s3::configuration::Kind;
use crate::s3::cors;
use crate::s3::logging::KeyFormat;
use crate::s3::logging::Logging;
use crate::s3::notification::Notifications;
use crate::s3::replication::Replication;
use crate::s3::website::Host;
use crate::s3::website::KeyReplacement;
use crate::s3::website::Website;
use crate::s3::xml::read::Element;
use crate::s3::xml::write::Writer;

/// Builds the reply to GetBucketCors.
pub fn cors(rules: &[cors::CorsRule]) -> Reply {
    let mut writer = Writer::document("CORSConfiguration", 256 + rules.len() * 256);
    for rule in rules {
        writer.open("CORSRule").optional("ID", rule.id.as_deref());
        for (element, texts) in [
            ("AllowedOrigin", &rule.origins),
            ("AllowedMethod", &rule.methods),
            ("AllowedHeader", &rule.headers),
            ("ExposeHeader", &rule.exposed),
        ] {
            for text in texts {
                writer.text(element, text);
            }
        }
        if let Some(seconds) = rule.max_age {
            writer.number("MaxAgeSeconds", u64::from(seconds));
        }
        writer.close("CORSRule");
    }
    Reply::document(writer.finish("CORSConfiguration"))
}

/// Builds the reply to GetBucketLogging. The document is empty if logging is disabled.
pub fn logging(logging: Option<&Logging>) -> Reply {
    let mut writer = Writer::document("BucketLoggingStatus", 512);
    if let Some(logging) = logging {
        writer.open("LoggingEnabled").text("TargetBucket", &logging.bucket);
        writer.text("TargetPrefix", &logging.prefix);
        if !logging.grants.is_empty() {
            writer.open("TargetGrants");
            write_grants(&mut writer, &logging.grants);
            writer.close("TargetGrants");
        }
        if let Some(format) = logging.format {
            write_key_format(&mut writer, format);
        }
        writer.close("LoggingEnabled");
    }
    Reply::document(writer.finish("BucketLoggingStatus"))
}

fn write_key_format(writer: &mut Writer, format: KeyFormat) {
    let date_source = match format {
        KeyFormat::Simple => None,
        KeyFormat::ByDeliveryTime => Some("DeliveryTime"),
        KeyFormat::ByEventTime => Some("EventTime"),
    };
    writer.open("TargetObjectKeyFormat");
    match date_source {
        None => writer.text("SimplePrefix", ""),
        Some(source) => {
            writer.open("PartitionedPrefix").text("PartitionDateSource", source);
            writer.close("PartitionedPrefix")
        }
    };
    writer.close("TargetObjectKeyFormat");
}

/// Builds the reply to GetBucketWebsite.
pub fn website(website: &Website) -> Reply {
    let mut writer = Writer::document("WebsiteConfiguration", 1024);
    let write_host = |writer: &mut Writer, host: &Host| {
        writer.optional("Protocol", host.protocol.as_deref()).optional("HostName", host.name.as_deref());
    };
    match website {
        Website::RedirectAllRequests(host) => {
            writer.open("RedirectAllRequestsTo");
            write_host(&mut writer, host);
            writer.close("RedirectAllRequestsTo");
        }
        Website::Pages { index, error, rules } => {
            writer.open("IndexDocument").text("Suffix", index).close("IndexDocument");
            if let Some(key) = error {
                writer.open("ErrorDocument").text("Key", key).close("ErrorDocument");
            }
            if !rules.is_empty() {
                writer.open("RoutingRules");
            }
            for rule in rules {
                writer.open("RoutingRule");
                if rule.prefix.is_some() || rule.error.is_some() {
                    let error = rule.error.map(|status| status.to_string());
                    writer.open("Condition").optional("KeyPrefixEquals", rule.prefix.as_deref());
                    writer.optional("HttpErrorCodeReturnedEquals", error.as_deref()).close("Condition");
                }
                writer.open("Redirect");
                write_host(&mut writer, &rule.host);
                match &rule.key {
                    KeyReplacement::Same => {}
                    KeyReplacement::Other(key) => _ = writer.text("ReplaceKeyWith", key),
                    KeyReplacement::Prefix(prefix) => _ = writer.text("ReplaceKeyPrefixWith", prefix),
                }
                writer.optional("HttpRedirectCode", rule.status.map(|status| status.to_string()).as_deref());
                writer.close("Redirect").close("RoutingRule");
            }
            if !rules.is_empty() {
                writer.close("RoutingRules");
            }
        }
    }
    Reply::document(writer.finish("WebsiteConfiguration"))
}

/// Builds the reply to GetBucketRequestPayment.
pub fn request_payment(by_requester: bool) -> Reply {
    let mut writer = Writer::document("RequestPaymentConfiguration", 256);
    writer.text("Payer", if by_requester { "Requester" } else { "BucketOwner" });
    Reply::document(writer.finish("RequestPaymentConfiguration"))
}

/// Builds the reply to GetBucketAccelerateConfiguration. The document is empty if acceleration was never
/// configured.
pub fn acceleration(is_enabled: Option<bool>) -> Reply {
    let mut writer = Writer::document("AccelerateConfiguration", 256);
    writer.optional("Status", is_enabled.map(|is_enabled| if is_enabled { "Enabled" } else { "Suspended" }));
    Reply::document(writer.finish("AccelerateConfiguration"))
}

/// Builds the reply to GetBucketNotificationConfiguration.
pub fn notifications(notifications: &Notifications) -> Reply {
    notifications_with_names(notifications, ("Prefix", "Suffix"))
}

/// Like [`notifications`], with these names for the filters.
pub(crate) fn notifications_with_names(
    notifications: &Notifications,
    (prefix, suffix): (&str, &str),
) -> Reply {
    let mut writer = Writer::document("NotificationConfiguration", 256 + notifications.rules.len() * 512);
    for rule in &notifications.rules {
        let (element, receiver) = rule.receiver.elements();
        writer.open(element).text("Id", &rule.id).text(receiver, &rule.arn);
        for event in &rule.events {
            writer.text("Event", event);
        }
        if rule.prefix.is_some() || rule.suffix.is_some() {
            writer.open("Filter").open("S3Key");
            for (name, value) in [(prefix, &rule.prefix), (suffix, &rule.suffix)] {
                if let Some(value) = value {
                    writer.open("FilterRule").text("Name", name).text("Value", value).close("FilterRule");
                }
            }
            writer.close("S3Key").close("Filter");
        }
        writer.close(element);
    }
    if notifications.event_bus {
        writer.text("EventBridgeConfiguration", "");
    }
    Reply::document(writer.finish("NotificationConfiguration"))
}

/// Builds the reply to GetBucketReplication: the document as the client sent it. `mc` sends filters with empty elements beside their
/// condition. minio-py cannot read those, so they are left out.
pub fn replication(replication: &Replication) -> Reply {
    let mut writer = Writer::document("ReplicationConfiguration", 256 + replication.rules.len() * 512);
    let mut document = replication.document.clone();
    let filters = document.children.iter_mut().flat_map(|rule| &mut rule.children);
    for filter in filters.filter(|element| element.name == "Filter") {
        let is_empty = !has_text(filter);
        filter.children.retain(|condition| has_text(condition) || (is_empty && condition.name == "Prefix"));
    }
    writer.inside(&document);
    Reply::document(writer.finish("ReplicationConfiguration"))
}

fn has_text(element: &Element) -> bool {
    (element.children.is_empty() && !element.text.is_empty()) || element.children.iter().any(has_text)
}

/// Builds the reply to GetBucketMetricsConfiguration and the same operation of other configurations.
pub fn one(kind: Kind, configuration: &Element) -> Reply {
    let mut writer = Writer::document(kind.element(), 1024);
    writer.inside(configuration);
    Reply::document(writer.finish(kind.element()))
}

/// Builds the reply to ListBucketMetricsConfigurations and the same operation of other configurations, if
/// it has only one page.
pub fn list(kind: Kind, configurations: &[Element]) -> Reply {
    page(kind, configurations, None, None)
}

/// Like [`list`], with the continuation tokens of this page and of the next one.
pub(crate) fn page(kind: Kind, configurations: &[Element], token: Option<&str>, next: Option<&str>) -> Reply {
    let root = match kind {
        Kind::Analytics => "ListBucketAnalyticsConfigurationResult",
        Kind::IntelligentTiering => "ListBucketIntelligentTieringConfigurationsOutput",
        Kind::Inventory => "ListInventoryConfigurationsResult",
        Kind::Metrics => "ListMetricsConfigurationsResult",
    };
    let mut writer = Writer::document(root, 256 + configurations.len() * 512);
    for configuration in configurations {
        writer.element(configuration);
    }
    writer
        .boolean("IsTruncated", next.is_some())
        .optional("ContinuationToken", token)
        .optional("NextContinuationToken", next);
    Reply::document(writer.finish(root))
}
