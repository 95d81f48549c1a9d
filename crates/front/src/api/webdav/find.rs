//! PROPFIND. The reply is sent while the folder is read. After an error, the connection closes before the end of the document, so no
//! client takes a part of a listing for the whole.

use std::collections::VecDeque;
use std::fmt::Write as _;

use actix_web::http::StatusCode;
use bytes::Bytes;
use futures_util::stream;

use super::DavCall;
use super::XML_START;
use super::invalid;
use super::lock;
use super::route::encoded;
use super::xml;
use crate::base::Timestamp;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::ops::Error;
use crate::ops::files::drive::CONDITION;
use crate::ops::files::drive::content::ANY_TYPE;
use crate::ops::files::drive::entry::DriveEntry;
use crate::ops::files::drive::entry::client_id;
use crate::ops::files::drive::listing::DriveListing;
use crate::ops::files::drive::numbers::file_number;
use crate::s3::date;
use crate::s3::error_code::ErrorCode;
use crate::s3::xml::namespaced::XmlName;
use crate::s3::xml::namespaced::XmlTree;
use crate::s3::xml::namespaced::escaped;
use crate::thumbnail::is_picture_name;

/// Nextcloud's client takes a later date, from February 2106 on, for damage and never downloads the file.
const LAST_DATE_FOR_SYNC: Timestamp = Timestamp::from_secs(0xFFFF_FFFE);

/// Namespaces of the properties of sync clients.
const OWNCLOUD: &str = "http://owncloud.org/ns";
pub(super) const NEXTCLOUD: &str = "http://nextcloud.org/ns";

pub(super) const START: &str =
    r#"<d:multistatus xmlns:d="DAV:" xmlns:oc="http://owncloud.org/ns" xmlns:nc="http://nextcloud.org/ns">"#;

pub(super) const END: &str = "</d:multistatus>";

/// Properties that one request can name. The reply repeats them for each entry.
pub(super) const NAMES_MAX: usize = 128;

/// Size from which a piece of the reply is sent, in bytes.
const PIECE_BYTES: usize = 32 << 10;

/// The properties that the server maintains, with the prefixes of [`START`]. A request for all gets the first eight.
const LIVE: [&str; 17] = [
    "d:resourcetype",
    "d:getcontentlength",
    "d:getcontenttype",
    "d:getetag",
    "d:getlastmodified",
    "d:creationdate",
    "d:supportedlock",
    "d:lockdiscovery",
    "d:quota-used-bytes",
    "d:quota-available-bytes",
    "oc:id",
    "oc:fileid",
    "oc:permissions",
    "oc:size",
    "oc:checksums",
    "oc:data-fingerprint",
    "nc:has-preview",
];

/// Returns the name in [`LIVE`] of a property that the server maintains.
pub(super) fn live(name: &XmlName) -> Option<&'static str> {
    let prefix = [("DAV:", "d:"), (OWNCLOUD, "oc:"), (NEXTCLOUD, "nc:")]
        .iter()
        .find(|(space, _)| *space == name.space)?
        .1;
    LIVE.into_iter().find(|known| known.strip_prefix(prefix) == Some(&name.local))
}

/// Appends the properties that have one status, if there are any.
pub(super) fn write_status(out: &mut String, properties: &str, status: &str) {
    if !properties.is_empty() {
        let _ = write!(
            out,
            "<d:propstat><d:prop>{properties}</d:prop><d:status>HTTP/1.1 {status}</d:status></d:propstat>"
        );
    }
}

/// Writes the entries of one reply.
struct EntryWriter {
    /// The properties that the request names.
    named: Vec<(XmlName, Option<&'static str>)>,
    wants_all: bool,
    wants_values: bool,
    href: String,
    is_sync: bool,
    now: Timestamp,
    fingerprint: String,
}

impl EntryWriter {
    fn write(&self, out: &mut String, entry: &DriveEntry) {
        let mut href = self.href.clone();
        href.extend(entry.name.split_terminator('/').map(|name| format!("/{}", encoded(name))));
        href.extend(entry.is_folder.then_some('/'));
        let (mut found, mut missing) = (String::new(), String::new());
        let shown = |value| if self.wants_values { value } else { String::new() };
        let write_live = |found: &mut String, name: &str| {
            let value = self.value(name, entry, &href).map(shown);
            value.map(|value| write!(found, "<{name}>{value}</{name}>")).is_some()
        };
        let all = if self.wants_all { &LIVE[..8] } else { &[] };
        all.iter().for_each(|name| _ = write_live(&mut found, name));
        for (name, content) in
            entry.properties.iter().filter(|(name, _)| self.wants_all && live(name).is_none())
        {
            name.write(&mut found, &shown(content.clone()));
        }
        for (name, live) in &self.named {
            match (live, entry.properties.iter().find(|(known, _)| known == name)) {
                (Some(live), _) if all.contains(live) || write_live(&mut found, live) => {}
                (None, Some(_)) if self.wants_all => {}
                (None, Some((_, content))) => name.write(&mut found, content),
                _ => name.write(&mut missing, ""),
            }
        }
        let _ = write!(out, "<d:response><d:href>{href}</d:href>");
        write_status(out, if found.is_empty() && missing.is_empty() { " " } else { &found }, "200 OK");
        write_status(out, &missing, "404 Not Found");
        out.push_str("</d:response>");
    }

    /// Returns a property of [`LIVE`] as XML, if the entry has it.
    fn value(&self, name: &str, entry: &DriveEntry, href: &str) -> Option<String> {
        let file = Some(entry).filter(|entry| !entry.is_folder);
        Some(match name {
            "d:resourcetype" => if entry.is_folder { "<d:collection/>" } else { "" }.to_owned(),
            // The app for Android needs a length for folders too.
            "d:getcontentlength" if entry.is_folder => self.is_sync.then(|| "0".to_owned())?,
            "d:getcontentlength" | "oc:size" => entry.size.to_string(),
            "d:getcontenttype" => escaped(file?.content_type.as_deref().unwrap_or(ANY_TYPE)),
            "d:getetag" => format!("\"{}\"", entry.etag),
            "d:getlastmodified" if self.is_sync => date::http(entry.date.min(LAST_DATE_FOR_SYNC)),
            "d:getlastmodified" => date::http(entry.date),
            "d:creationdate" => date::iso(entry.date).replace(".000Z", "Z"),
            "d:supportedlock" => lock::SUPPORTED.to_owned(),
            "d:lockdiscovery" => {
                entry.locks.iter().map(|lock| lock::describe(lock, href, self.now)).collect()
            }
            "d:quota-used-bytes" => entry.space?.0.to_string(),
            "d:quota-available-bytes" => match entry.space? {
                (used, Some(quota)) => quota.saturating_sub(used).to_string(),
                // Sync clients read this number as "no limit".
                (_, None) => self.is_sync.then(|| "-3".to_owned())?,
            },
            "oc:id" => client_id(&entry.id, &self.fingerprint),
            "oc:fileid" => file_number(&entry.id, &self.fingerprint)?.to_string(),
            "nc:has-preview" => (entry.size > 0 && is_picture_name(href)).to_string(),
            "oc:permissions" => {
                let changes = if entry.is_folder { "CK" } else { "W" };
                ["G", if entry.may_remove { "DNV" } else { "" }, if entry.may_change { changes } else { "" }]
                    .concat()
            }
            "oc:checksums" => format!("<oc:checksum>{}</oc:checksum>", entry.checksum.as_ref()?),
            _ => entry.fingerprint.clone()? + &escaped(&self.fingerprint),
        })
    }
}

/// A reply that is being sent.
struct ListingReply {
    writer: EntryWriter,
    page: VecDeque<DriveEntry>,
    /// `None` after the end of the document.
    listing: Option<DriveListing>,
    piece: String,
}

impl ListingReply {
    /// Writes entries until the piece is long enough or the document has ended.
    async fn fill(&mut self) -> Result<(), Error> {
        while let Some(listing) = self.listing.as_mut().filter(|_| self.piece.len() < PIECE_BYTES) {
            if let Some(entry) = self.page.pop_front() {
                self.writer.write(&mut self.piece, &entry);
            } else if let Some(page) = listing.next().await? {
                self.page = page.into();
            } else {
                self.piece.push_str(END);
                self.listing = None;
            }
        }
        Ok(())
    }
}

impl DavCall<'_, '_> {
    async fn writer(&self, body: &mut RequestBody) -> Result<EntryWriter, Error> {
        let document = self.document(body, "propfind").await?;
        let part = |name| document.as_ref().and_then(|document| document.dav(name));
        let (wants_values, names) = (part("propname").is_none(), part("prop").or(part("include")));
        let wants_all = document.is_none() || part("allprop").is_some() || !wants_values;
        let named: Vec<_> = names
            .into_iter()
            .flat_map(XmlTree::children)
            .map(|tree| (tree.name.clone(), live(&tree.name)))
            .collect();
        if named.len() > NAMES_MAX || !wants_all && names.is_none() {
            return Err(invalid("PROPFIND asks for allprop, propname, or up to 128 properties."));
        }
        Ok(EntryWriter {
            named,
            wants_all,
            wants_values,
            href: self.href.clone(),
            is_sync: self.is_sync,
            now: self.drive.now(),
            fingerprint: self.fingerprint.to_owned(),
        })
    }

    pub(super) async fn find(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        let (depth, writer) = (self.depth()?, self.writer(body).await?);
        if depth != Some(1) {
            let entry = self.drive.entry(&self.at).await?;
            if depth.is_none() && entry.is_folder {
                let error = Error::with(ErrorCode::AccessDenied, "A listing has a depth of 0 or 1.");
                return Err(error.element(CONDITION, "propfind-finite-depth"));
            }
            return Ok(whole(&writer, &[entry]));
        }
        let _turn = self.admitted.reserve_listing().await?;
        let (entry, listing) = self.drive.list(&self.at).await?;
        // Sync clients take the first entry for the folder itself.
        send(writer, Some(entry), listing).await
    }

    /// Answers a search below the folder `href`.
    pub(super) async fn reply_with_results(
        &self,
        names: Vec<XmlName>,
        href: String,
        results: DriveListing,
    ) -> Result<Reply, Error> {
        let writer = EntryWriter {
            named: names.iter().map(|name| (name.clone(), live(name))).collect(),
            wants_all: false,
            wants_values: true,
            href,
            is_sync: true,
            now: self.drive.now(),
            fingerprint: self.fingerprint.to_owned(),
        };
        send(writer, None, results).await
    }

    /// Answers with a folder and the entries in it, which are all known.
    pub(super) async fn find_among(
        &self,
        body: &mut RequestBody,
        mut entries: Vec<DriveEntry>,
    ) -> Result<Reply, Error> {
        let mut writer = self.writer(body).await?;
        // The reply is built in memory, so the request must not choose its size.
        writer.named.retain(|(_, live)| live.is_some());
        writer.named.truncate(LIVE.len());
        entries.truncate(if self.depth()? == Some(0) { 1 } else { usize::MAX });
        Ok(whole(&writer, &entries))
    }

    /// Answers for a folder above the drive.
    pub(super) async fn find_top(&self, body: &mut RequestBody) -> Result<Reply, Error> {
        let date = self.drive.now();
        let folder = |name: &str| DriveEntry {
            name: name.to_owned(),
            is_folder: true,
            date,
            etag: date.as_millis().to_string(),
            ..DriveEntry::default()
        };
        self.find_among(
            body,
            [folder("")].into_iter().chain(self.href.is_empty().then(|| folder("dav"))).collect(),
        )
        .await
    }
}

async fn send(writer: EntryWriter, first: Option<DriveEntry>, listing: DriveListing) -> Result<Reply, Error> {
    let mut reply = ListingReply {
        writer,
        page: first.into_iter().collect(),
        listing: Some(listing),
        piece: [XML_START, START].concat(),
    };
    reply.fill().await?;
    if reply.listing.is_none() {
        return Ok(xml(StatusCode::MULTI_STATUS, reply.piece));
    }
    let pieces = stream::try_unfold(reply, async |mut reply| {
        reply.fill().await?;
        let piece = Bytes::from(std::mem::take(&mut reply.piece));
        Ok((!piece.is_empty()).then_some((piece, reply)))
    });
    Ok(Reply {
        body: ReplyBody::Stream(None, Box::pin(pieces)),
        ..xml(StatusCode::MULTI_STATUS, String::new())
    })
}

fn whole(writer: &EntryWriter, entries: &[DriveEntry]) -> Reply {
    let mut document = [XML_START, START].concat();
    entries.iter().for_each(|entry| writer.write(&mut document, entry));
    xml(StatusCode::MULTI_STATUS, document + END)
}
