//! Converts the answers of releases in which AWS was recorded to differ. Everything else in them must stay.

use super::data::Answer;
use super::data::Recorded;
use crate::harness::raw::Reply;

/// Returns the answer that a recorded request must get now. `reply` provides only what the release did not send.
pub(super) fn corrected(recorded: &Recorded, reply: &Reply) -> Answer {
    let mut answer = recorded.answer.clone();
    let sent =
        |name: &str| reply.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.clone());
    if let Some(old) = &recorded.answer.text {
        let new = document(old, &String::from_utf8_lossy(&reply.body));
        if let Some(length) = answer.headers.get_mut("content-length") {
            *length = (length.parse::<usize>().unwrap() + new.len() - old.len()).to_string();
        }
        if old.contains("<ListBucketResult") {
            answer
                .headers
                .extend(sent("x-amz-bucket-region").map(|region| ("x-amz-bucket-region".to_owned(), region)));
        }
        answer.text = Some(new);
    }
    if recorded.method == "HEAD" && answer.headers.contains_key("x-amz-access-point-alias") {
        answer.headers.insert("content-type".to_owned(), "application/xml".to_owned());
    }
    if let Some(rule) = answer.headers.get_mut("x-amz-expiration") {
        *rule = rule.replace("%2D", "-").replace("%5F", "_").replace("%2E", ".");
    }
    if answer.code.as_deref() == Some("InvalidPart") && recorded.target.contains("partNumber") {
        (answer.status, answer.code) = (416, Some("InvalidPartNumber".to_owned()));
    }
    answer
}

fn document(old: &str, new: &str) -> String {
    let has_root = |root: &str| old.contains(&format!("<{root} "));
    if has_root("LocationConstraint") {
        old.replace("\"></LocationConstraint>", "\"/>")
    } else if has_root("ListAllMyBucketsResult") || has_root("ListPartsResult") {
        whole_seconds(old)
    } else if has_root("ListMultipartUploadsResult") {
        let markers = between(new, "<NextKeyMarker>", "</NextUploadIdMarker>")
            .filter(|_| !old.contains("<NextKeyMarker>"));
        whole_seconds(old)
            .replace("</UploadIdMarker>", &format!("</UploadIdMarker>{}", markers.unwrap_or_default()))
    } else if has_root("AccessControlPolicy") {
        owner_first(old)
    } else if let Some(checksum) =
        between(old, "<Checksum>", "</Checksum>").filter(|_| has_root("GetObjectAttributesResponse"))
    {
        between(checksum, "-", "<")
            .map_or(old.to_owned(), |parts| old.replace(checksum, &checksum.replacen(parts, "<", 1)))
    } else {
        old.to_owned()
    }
}

/// Returns the first piece of a text that has this start and end.
fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    let rest = &text[text.find(start)?..];
    Some(&rest[..rest.find(end)? + end.len()])
}

fn whole_seconds(text: &str) -> String {
    let rounded = |piece: &str| match piece.rsplit_once('.') {
        Some((start, fraction)) if fraction.len() == "000Z</".len() => format!("{start}.000Z</"),
        _ => piece.to_owned(),
    };
    text.split_inclusive("Z</").map(rounded).collect()
}

fn owner_first(text: &str) -> String {
    let (Some(owner), Some(first), Some(end)) =
        (between(text, "<ID>", "</ID>"), text.find("<Grant>"), text.find("</AccessControlList>"))
    else {
        return text.to_owned();
    };
    let mut grants: Vec<&str> = text[first..end].split_inclusive("</Grant>").collect();
    grants.sort_by_key(|grant| !grant.contains(owner));
    [&text[..first], &grants.concat(), &text[end..]].concat()
}
