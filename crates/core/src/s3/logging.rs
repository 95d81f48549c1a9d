//! Server access logging: writes requests for a bucket to log objects in another bucket
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerLogs.html>).

use super::acl::GRANTS_MAX;
use super::acl::Grant;
use super::acl::Permission;
use super::acl::RequestedGrantee;
use super::date;
use super::document::grant;
use super::document::root;
use super::xml::read::Element;
use super::xml::read::Malformed;
use crate::base::AccountId;
use crate::base::Timestamp;

/// Maximum length of the prefix in bytes. It leaves enough of the key's length for the rest.
const PREFIX_BYTES_MAX: usize = 800;

/// `LoggingEnabled`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logging {
    /// Bucket that logs are written to.
    pub bucket: String,
    /// Prefix of the keys of log objects.
    pub prefix: String,
    /// Grants on the log objects, in addition to their owner.
    pub grants: Vec<Grant>,
    /// Format of the keys. `None` has the same meaning as [`KeyFormat::Simple`], but was not part of the
    /// request.
    pub format: Option<KeyFormat>,
}

/// `TargetObjectKeyFormat`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyFormat {
    /// Time only.
    Simple,
    /// Account, region, bucket, day of delivery, time.
    ByDeliveryTime,
    /// Account, region, bucket, day of the requests, time.
    ByEventTime,
}

/// A PutBucketLogging request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggingRequest {
    /// As in [`Logging`].
    pub bucket: String,
    /// As in [`Logging`].
    pub prefix: String,
    /// As in [`Logging`], with grantees as the request identifies them.
    pub grants: Vec<(RequestedGrantee, Permission)>,
    /// As in [`Logging`].
    pub format: Option<KeyFormat>,
}

/// Parses `BucketLoggingStatus`
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLogging.html>). `None` disables logging.
pub fn read(document: &[u8]) -> Result<Option<LoggingRequest>, Malformed> {
    let root = root(document, "BucketLoggingStatus")?;
    let Some(enabled) = root.child("LoggingEnabled") else {
        return if root.children.is_empty() { Ok(None) } else { Err(Malformed) };
    };
    let grants = enabled.child("TargetGrants");
    let grants: Vec<_> = grants.into_iter().flat_map(|grants| grants.all("Grant")).map(grant).collect();
    let grants = grants.into_iter().collect::<Result<Vec<_>, _>>().map_err(|_| Malformed)?;
    let prefix = enabled.text_of("TargetPrefix").ok_or(Malformed)?.to_owned();
    if grants.len() > GRANTS_MAX || prefix.len() > PREFIX_BYTES_MAX {
        return Err(Malformed);
    }
    let bucket = enabled.text_of("TargetBucket").ok_or(Malformed)?.trim().to_owned();
    let format = enabled.child("TargetObjectKeyFormat").map(format).transpose()?;
    Ok(Some(LoggingRequest { bucket, prefix, grants, format }))
}

fn format(format: &Element) -> Result<KeyFormat, Malformed> {
    let [format] = format.children.as_slice() else { return Err(Malformed) };
    match (format.name.as_str(), format.text_of("PartitionDateSource")) {
        ("SimplePrefix", None) => Ok(KeyFormat::Simple),
        ("PartitionedPrefix", None | Some("DeliveryTime")) => Ok(KeyFormat::ByDeliveryTime),
        ("PartitionedPrefix", Some("EventTime")) => Ok(KeyFormat::ByEventTime),
        _ => Err(Malformed),
    }
}

/// Values in the key of a log object.
#[derive(Debug, Clone, Copy)]
pub struct LogKeySource<'a> {
    /// Account of the bucket.
    pub account: AccountId,
    /// Region of the bucket.
    pub region: &'a str,
    /// Name of the bucket.
    pub bucket: &'a str,
    /// Any time on the day of the requests.
    pub day: Timestamp,
}

impl Logging {
    /// Returns the key of a log object that is delivered `now`. `unique` distinguishes it from others of the
    /// same second.
    pub fn key(&self, source: &LogKeySource<'_>, now: Timestamp, unique: &str) -> String {
        let LogKeySource { account, region, bucket, day } = source;
        let (partition, at) = match self.format {
            None | Some(KeyFormat::Simple) => (String::new(), date::iso(now)),
            Some(KeyFormat::ByDeliveryTime) => (date::iso(now), date::iso(now)),
            // The log contains requests of the entire day, so the key contains midnight.
            Some(KeyFormat::ByEventTime) => {
                let day = date::iso(*day);
                (day.clone(), format!("{}T00:00:00", &day[..10]))
            }
        };
        let partition = match partition.get(..10) {
            Some(day) => format!("{account}/{region}/{bucket}/{}/", day.replace('-', "/")),
            None => partition,
        };
        format!("{}{partition}{}-{unique}", self.prefix, at[..19].replace(['T', ':'], "-"))
    }
}

#[cfg(test)]
#[path = "logging_tests.rs"]
mod tests;
