//! SEARCH (RFC 5323) at `/remote.php/dav`, as far as the galleries of Nextcloud's apps use it: by media type and by date.

use super::DavCall;
use super::find::NAMES_MAX;
use super::find::NEXTCLOUD;
use super::find::live;
use super::invalid;
use super::route::DavRoute;
use super::route::encoded;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::ops::files::drive::DrivePath;
use crate::ops::files::drive::search::DriveSearch;
use crate::ops::files::drive::search::FileFilter;
use crate::s3::date::parse_iso;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::namespaced::XmlName;
use crate::s3::xml::namespaced::XmlTree;

/// Operators of a condition. Each is evaluated for each file, and the apps send up to eight.
const OPERATORS_MAX: usize = 32;

/// The content of a `searchrequest`.
pub(super) struct BasicSearch {
    properties: Vec<XmlName>,
    scope: DrivePath,
    /// The scope as replies repeat it.
    pub(super) href: String,
    pub(super) search: DriveSearch,
}

fn unsupported() -> Error {
    let message = "SEARCH finds files at any depth of one folder, by the start of getcontenttype and by getlastmodified, \
                   in the order of getlastmodified.";
    Error::with(ErrorCode::NotImplemented, message)
}

fn part<'a>(tree: &'a XmlTree, name: &str) -> Result<&'a XmlTree, Error> {
    tree.dav(name).ok_or_else(|| {
        Error::with(ErrorCode::InvalidRequest, format!("The search lacks the element {name}."))
    })
}

/// Returns whether an operator or an order is about a property of WebDAV.
fn is_about(tree: &XmlTree, property: &str) -> bool {
    tree.dav("prop").is_some_and(|named| named.dav(property).is_some())
}

/// Parses a date. The app for Android sends seconds. That for iOS sends RFC 3339, with the year 1 for "no limit".
fn seconds(text: &str) -> Result<i64, Error> {
    let is_early =
        text.split_once('-').is_some_and(|(year, _)| year.parse::<u16>().is_ok_and(|year| year <= 1970));
    let date =
        text.parse().ok().or_else(|| Some(parse_iso(text)?.as_secs() as i64)).or(is_early.then_some(0));
    date.ok_or_else(|| invalid("A date is a number of seconds since 1970, or has the format of RFC 3339."))
}

fn filters(parent: &XmlTree, operators: &mut usize) -> Result<Vec<FileFilter>, Error> {
    parent.children().map(|operator| filter(operator, operators)).collect()
}

fn filter(operator: &XmlTree, operators: &mut usize) -> Result<FileFilter, Error> {
    *operators += 1;
    if *operators > OPERATORS_MAX {
        return Err(invalid("A search has at most 32 operators."));
    }
    let literal = || part(operator, "literal").map(|literal| literal.text.trim());
    let date =
        || if is_about(operator, "getlastmodified") { seconds(literal()?) } else { Err(unsupported()) };
    Ok(match operator.name.local.as_str() {
        name if !operator.name.is_dav(name) => return Err(unsupported()),
        "and" => FileFilter::All(filters(operator, operators)?),
        "or" => FileFilter::Any(filters(operator, operators)?),
        "like" if is_about(operator, "getcontenttype") => {
            let prefix = literal()?.strip_suffix('%').map(|prefix| prefix.trim_end_matches('%'));
            let prefix = prefix.filter(|prefix| !prefix.contains(['%', '_', '\\']));
            FileFilter::TypePrefix(prefix.ok_or_else(unsupported)?.to_owned())
        }
        "lt" => FileFilter::Dated(i64::MIN..=date()?.saturating_sub(1)),
        "lte" => FileFilter::Dated(i64::MIN..=date()?),
        "eq" => FileFilter::Dated(date()?..=date()?),
        "gte" => FileFilter::Dated(date()?..=i64::MAX),
        "gt" => FileFilter::Dated(date()?.saturating_add(1)..=i64::MAX),
        _ => return Err(unsupported()),
    })
}

/// Returns the folder of a search. The apps do not percent-encode its path.
fn scope(from: &XmlTree) -> Result<(DrivePath, String), Error> {
    let scope = part(from, "scope")?;
    if from.children().count() > 1 || scope.dav("depth").is_some_and(|depth| depth.text.trim() != "infinity")
    {
        return Err(unsupported());
    }
    let names = Vec::from_iter(part(scope, "href")?.text.split('/').map(encoded));
    match DavRoute::parse(&format!("/remote.php/dav/{}", names.join("/")))? {
        (DavRoute::Files(path, _), href) => Ok((path, href)),
        _ => Err(invalid("The scope of a search is /files/USER, or a folder below it.")),
    }
}

/// Returns whether the newest files come first.
fn is_descending(orders: Option<&XmlTree>) -> Result<bool, Error> {
    let descends = |order: &XmlTree| order.dav("descending").is_some();
    match Vec::from_iter(orders.into_iter().flat_map(XmlTree::children))[..] {
        [] => Ok(true),
        [date, ref others @ ..]
            if is_about(date, "getlastmodified")
                && others
                    .iter()
                    .all(|name| is_about(name, "displayname") && descends(name) == descends(date)) =>
        {
            Ok(descends(date))
        }
        _ => Err(unsupported()),
    }
}

impl BasicSearch {
    pub(super) fn parse(document: &XmlTree) -> Result<Self, Error> {
        let basic = part(document, "basicsearch")?;
        let mut properties =
            Vec::from_iter(part(part(basic, "select")?, "prop")?.children().map(|tree| tree.name.clone()));
        if properties.len() > NAMES_MAX {
            return Err(invalid("A search selects up to 128 properties."));
        }
        // The app for Android asks for this property in the namespace of ownCloud, and reads it in that of Nextcloud.
        for name in properties.iter_mut().filter(|name| name.local == "has-preview") {
            NEXTCLOUD.clone_into(&mut name.space);
        }
        properties.retain(|name| live(name) != Some("d:lockdiscovery"));
        let limit = match basic.dav("limit") {
            Some(limit) if limit.children().count() > 1 => return Err(unsupported()),
            Some(limit) => part(limit, "nresults")?
                .text
                .trim()
                .parse()
                .map_err(|_| invalid("nresults must be a number."))?,
            None => 0,
        };
        let conditions = basic.dav("where").map(|conditions| filters(conditions, &mut 0)).transpose()?;
        let search = DriveSearch {
            filter: FileFilter::All(conditions.unwrap_or_default()),
            is_descending: is_descending(basic.dav("orderby"))?,
            limit: if limit == 0 { usize::MAX } else { limit },
        };
        let (scope, href) = scope(part(basic, "from")?)?;
        Ok(Self { properties, scope, href, search })
    }
}

impl DavCall<'_, '_> {
    pub(super) async fn search(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        let document = self.document(body, "searchrequest").await?.unwrap_or_default();
        let BasicSearch { properties, scope, href, search } = BasicSearch::parse(&document)?;
        let at = self.drive.locate_beside(&self.at, &scope).await?;
        self.reply_with_results(properties, href, self.drive.search(&at, &search).await?).await
    }
}
