//! Takes out of the settings of a bucket what this server would refuse, so that the rest arrives. Pure.

use holdall_core::client::s3_documents;
use holdall_core::s3::document;
use holdall_core::s3::lifecycle;
use holdall_core::s3::tagging;
use holdall_core::s3::xml::read::Element;
use holdall_core::s3::xml::read::parse;
use holdall_core::s3::xml::write::Writer;

/// A document, and a sentence for each part that was taken out.
pub(super) type Reduced = (Vec<u8>, Vec<String>);

/// Actions of lifecycle rules.
const ACTIONS: [&str; 7] = [
    "Expiration",
    "NoncurrentVersionExpiration",
    "DelMarkerExpiration",
    "AllVersionsExpiration",
    "AbortIncompleteMultipartUpload",
    "Transition",
    "NoncurrentVersionTransition",
];

/// Settings of a bucket that the import only names. They refer to accounts, buckets and addresses of the source.
pub(super) const UNCOPIED: [&str; 4] = ["acl", "website", "logging", "inventory"];

/// Returns whether the document of a setting in [`UNCOPIED`] differs from that of a new bucket.
pub(super) fn is_in_use(document: &[u8]) -> bool {
    let Ok(root) = parse(document) else { return false };
    match root.name.as_str() {
        "AccessControlPolicy" => {
            let owner = root.child("Owner").and_then(|owner| owner.text_of("ID"));
            let grants = root.child("AccessControlList").into_iter().flat_map(|list| list.all("Grant"));
            grants.filter_map(|grant| grant.child("Grantee")).any(|grantee| grantee.text_of("ID") != owner)
        }
        "WebsiteConfiguration" => !root.children.is_empty(),
        "BucketLoggingStatus" => root.child("LoggingEnabled").is_some(),
        "ListInventoryConfigurationsResult" => root.child("InventoryConfiguration").is_some(),
        _ => false,
    }
}

/// Returns the lifecycle rules that work here. On MinIO, each transition names a tier on another server.
pub(super) fn lifecycle_rules(document: &[u8], is_minio: bool) -> Reduced {
    let Ok(root) = parse(document) else { return (document.to_vec(), Vec::new()) };
    let (mut rules, mut left_out) = (Vec::new(), Vec::new());
    for mut rule in root.all("Rule").cloned() {
        let id = rule.text_of("ID").unwrap_or_default().to_owned();
        if is_minio {
            for tier in take_transitions(&mut rule) {
                left_out.push(format!(
                    "the rule {id:?} does not move objects to the tier {tier} (docs/guides/archive.md)"
                ));
            }
            make_strict(&mut rule);
            if !rule.children.iter().any(|child| ACTIONS.contains(&child.name.as_str())) {
                continue;
            }
        }
        match lifecycle::read(&configuration(std::slice::from_ref(&rule)), String::new) {
            Ok(_) => rules.push(rule),
            Err(error) => left_out.push(format!("the rule {id:?} is left out: {error}")),
        }
    }
    (configuration(&rules), left_out)
}

/// Removes the transitions of a rule, and returns their storage classes.
fn take_transitions(rule: &mut Element) -> Vec<String> {
    let transitions = rule.children.extract_if(.., |child| child.name.ends_with("Transition"));
    transitions.filter_map(|transition| transition.text_of("StorageClass").map(str::to_owned)).collect()
}

/// Rewrites forms that only MinIO accepts. The rule keeps its meaning.
fn make_strict(rule: &mut Element) {
    if rule.text_of("Prefix").is_some_and(|prefix| !prefix.is_empty()) {
        rule.children.retain(|child| child.name != "Filter" || has_text(child));
    } else {
        rule.children.retain(|child| child.name != "Prefix");
        if rule.child("Filter").is_none() {
            rule.children.push(Element { name: "Filter".to_owned(), ..Element::default() });
        }
    }
    // A delete marker has no tags, so such an action never applies.
    let filter = rule.child("Filter").map(|filter| filter.child("And").unwrap_or(filter));
    if filter.is_some_and(|filter| filter.all("Tag").any(has_text)) {
        rule.children.retain(|child| child.text_of("ExpiredObjectDeleteMarker") != Some("true"));
    }
}

fn has_text(element: &Element) -> bool {
    !element.text.is_empty() || element.children.iter().any(has_text)
}

fn configuration(rules: &[Element]) -> Vec<u8> {
    let mut writer = Writer::document("LifecycleConfiguration", 512 * rules.len());
    for rule in rules {
        writer.element(rule);
    }
    writer.finish("LifecycleConfiguration")
}

/// Returns the tags of a bucket that are valid here.
pub(super) fn bucket_tags(document: &[u8]) -> Reduced {
    let Ok(mut tags) = document::tagging(document) else { return (document.to_vec(), Vec::new()) };
    let mut left_out = Vec::new();
    tags.retain(|tag| {
        let error = tagging::checked(vec![tag.clone()], 1).err();
        left_out.extend(error.map(|error| format!("the tag {:?} is left out: {error}", tag.0)));
        error.is_none()
    });
    match tags.is_empty() {
        true => (b"<Tagging/>".to_vec(), left_out),
        false => (s3_documents::tagging(&tags), left_out),
    }
}

#[cfg(test)]
#[path = "setting_documents_tests.rs"]
mod tests;
