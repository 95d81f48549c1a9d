//! PROPPATCH. It makes all its changes or none.

use actix_web::http::StatusCode;

use super::DavCall;
use super::XML_START;
use super::find;
use super::invalid;
use super::xml;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::files::drive::properties::PropertyChange;
use crate::ops::files::list::parse_date;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::namespaced::XmlTree;

/// Returns the change that one element asks for, or the status that refuses it.
pub(super) fn change(property: &XmlTree, is_set: bool) -> Result<PropertyChange, &'static str> {
    let (name, text) = (&property.name, property.text.trim());
    let date = match (name.space.as_str(), name.local.as_str()) {
        _ if find::live(name).is_some() => return Err("403 Forbidden"),
        _ if !is_set => return Ok(PropertyChange::Remove(name.clone())),
        ("urn:schemas-microsoft-com:", "Win32LastModifiedTime") => match date::parse_http(text) {
            Some(date) => Some(date),
            // Windows removes its copy after a failure, also for a date before 1970.
            None => return Ok(PropertyChange::Set((name.clone(), property.content()))),
        },
        ("DAV:", "lastmodified") => parse_date(text).or_else(|| date::parse_http(text)),
        _ => return Ok(PropertyChange::Set((name.clone(), property.content()))),
    };
    date.map(PropertyChange::Date).ok_or("409 Conflict")
}

fn miscounted() -> Error {
    invalid("PROPPATCH sets or removes 1 to 128 properties.")
}

impl DavCall<'_, '_> {
    /// Returns whether a property is the checksum that the file has. rclone sends it with each new date.
    async fn repeats_checksum(&self, property: &XmlTree) -> Result<bool, Error> {
        let sent = property.children().next().filter(|_| find::live(&property.name) == Some("oc:checksums"));
        let Some(sent) = sent else { return Ok(false) };
        Ok(self.drive.entry(&self.at).await?.checksum.is_some_and(|own| own.eq_ignore_ascii_case(&sent.text)))
    }

    pub(super) async fn patch(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        let document = self.document(body, "propertyupdate").await?.unwrap_or_default();
        let (mut results, mut changes) = (Vec::new(), Vec::new());
        for step in document.children().filter(|step| step.name.is_dav("set") || step.name.is_dav("remove")) {
            for property in step.dav("prop").into_iter().flat_map(XmlTree::children) {
                let refusal = match step.name.is_dav("set") {
                    true if self.repeats_checksum(property).await? => None,
                    is_set => change(property, is_set).map(|change| changes.push(change)).err(),
                };
                results.push((&property.name, refusal));
                if results.len() > find::NAMES_MAX {
                    return Err(miscounted());
                }
            }
        }
        if results.is_empty() {
            return Err(miscounted());
        }
        let met = self.met().await?;
        let common = match results.iter().all(|(_, refusal)| refusal.is_none()) {
            true => match self.drive.change_properties(&self.at, &changes, &met).await {
                Err(error) if error.code == ErrorCode::MetadataTooLarge => "507 Insufficient Storage",
                changed => changed.map(|()| "200 OK")?,
            },
            false => self.drive.entry(&self.at).await.map(|_| "424 Failed Dependency")?,
        };
        let slash = if self.request.path.ends_with('/') { "/" } else { "" };
        let mut out = format!("{XML_START}{}<d:response><d:href>{}{slash}</d:href>", find::START, self.href);
        for (name, status) in results {
            let mut element = String::new();
            name.write(&mut element, "");
            find::write_status(&mut out, &element, status.unwrap_or(common));
        }
        Ok(xml(StatusCode::MULTI_STATUS, out + "</d:response>" + find::END))
    }
}
