//! The fuzz target `webdav`: paths, the header `If`, and the XML of requests.

use super::conditions;
use super::patch;
use super::previews;
use super::route::DavRoute;
use super::search::BasicSearch;
use crate::gateway::query::Query;
use crate::s3::xml::namespaced;
use crate::s3::xml::namespaced::XmlTree;

/// Reads the input as each of the three. Returns whether it is one of them.
pub fn run(input: &[u8]) -> bool {
    let text = std::str::from_utf8(input).unwrap_or_default().trim_end();
    path(text)
        | preview(text).is_some()
        | conditions::lists(text).is_ok()
        | namespaced::parse(input).inspect(properties).inspect(search).is_ok()
}

fn preview(text: &str) -> Option<DavRoute> {
    let (path, query) = text.split_once('?').unwrap_or((text, ""));
    let route = previews::route(DavRoute::parse(path).ok()?.0, &Query::parse(query).ok()?, "");
    route.ok().filter(|route| matches!(route, DavRoute::Preview(..)))
}

/// The scope of a search is a path of the drive.
fn search(document: &XmlTree) {
    if let Ok(parsed) = BasicSearch::parse(document) {
        assert!(path(&parsed.href), "{}", parsed.href);
        parsed.search.filter.matches("image/é", 1);
    }
}

/// A path of the drive never leaves it, and the form in replies names the same path.
fn path(text: &str) -> bool {
    let Ok((DavRoute::Files(..), shown)) = DavRoute::parse(text) else { return false };
    let in_drive = if shown.starts_with("/remote.php/dav/files/") { 5 } else { 2 };
    assert!(shown.split('/').skip(in_drive).all(|name| name != ".." && !name.contains("%2F")), "{shown}");
    assert_eq!(DavRoute::parse(&shown).map(|(_, again)| again).ok(), Some(shown));
    true
}

/// A property that a client has set comes back as the same XML, so it cannot add elements to the replies of other people.
fn properties(document: &XmlTree) {
    for property in document.children().filter_map(|step| step.dav("prop")).flat_map(XmlTree::children) {
        let _ = patch::change(property, true);
        let (mut written, content) = (String::new(), property.content());
        property.name.write(&mut written, &content);
        // Each written element declares its namespace, which can exceed the limits of a request.
        if written.len() < 4096 {
            let again = namespaced::parse(written.as_bytes()).ok();
            assert!(
                again.is_some_and(|again| again.name == property.name && again.content() == content),
                "{written}"
            );
        }
    }
}
