//! Files of the page. They are part of the binary.
//!
//! The page is made of plain ES modules, so nothing has to be built. Debug builds read the files from the source tree: save, and
//! reload the page.

use std::borrow::Cow;
use std::io::Write as _;

use actix_web::HttpRequest;
use actix_web::HttpResponse;
use actix_web::http::header;
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::Digest as _;
use sha2::Sha256;

use crate::sys::entropy::Entropy;

/// Place in `index.html` of the value that permits its script.
const NONCE: &str = "{nonce}";

/// A file with its path below `page/` and its content.
type File = (&'static str, &'static [u8]);

macro_rules! files {
    ($($name:literal)*) => { &[$(($name, include_bytes!(concat!("page/", $name)))),*] };
}

/// All files of the page.
#[rustfmt::skip] // One line for each folder.
const FILES: &[File] = files![
    "app.js" "client.js" "format.js" "icon.svg" "icons.js" "index.html" "navigation.js" "places.js" "public.css" "session.js" "settings.js"
    "sigv4.js" "style.css" "text.js" "theme.js" "ui.js"
    "pages/account.js" "pages/confirm.js" "pages/connect.js" "pages/deleted.js" "pages/files.js" "pages/forgot.js" "pages/recent.js"
    "pages/register.js" "pages/reset.js" "pages/search.js" "pages/shared-with-me.js" "pages/shares.js" "pages/sign-in.js" "pages/teams.js"
    "pages/photos.js" "pages/visit.js" "pages/sharing/offers.js"
    "pages/administration/accounts.js" "pages/administration/anonymous.js" "pages/administration/api.js" "pages/administration/bucket.js"
    "pages/administration/buckets.js" "pages/administration/chart.js" "pages/administration/delete-bucket.js"
    "pages/administration/documents.js" "pages/administration/editor.js" "pages/administration/events.js" "pages/administration/figures.js"
    "pages/administration/jobs.js" "pages/administration/overview.js" "pages/administration/replication.js"
    "pages/administration/backups.js" "pages/administration/configuration.js" "pages/administration/logs.js"
    "pages/administration/mail.js" "pages/administration/site.js"
    "pages/administration/settings.js" "pages/administration/trash.js" "pages/administration/volumes.js"
    "pages/files/actions.js" "pages/files/buckets.js" "pages/files/calls.js" "pages/files/changes.js" "pages/files/destination.js"
    "pages/files/dialogs.js" "pages/files/download.js" "pages/files/drag.js" "pages/files/editor.js" "pages/files/entries.js"
    "pages/files/folder.js" "pages/files/grid.js" "pages/files/kinds.js" "pages/files/layout.js" "pages/files/list.js" "pages/files/listing.js"
    "pages/files/members.js" "pages/files/object.js" "pages/files/operations.js" "pages/files/preview.js" "pages/files/restoration.js"
    "pages/files/rewind.js" "pages/files/rows.js" "pages/files/search-field.js" "pages/files/selection.js" "pages/files/tasks.js"
    "pages/files/text-file.js" "pages/files/thumbnail.js" "pages/files/versions.js" "pages/files/work.js"
    "pages/files/author.js" "pages/files/details.js" "pages/files/picker.js" "pages/notices.js"
    "pages/preview/archive.js" "pages/preview/office.js" "pages/preview/source.js" "pages/preview/zip.js"
    "pages/preview/content.js" "pages/preview/csv.js" "pages/preview/encodings.js" "pages/preview/markdown-worker.js"
    "pages/preview/markdown.js" "pages/preview/pdf.js" "pages/preview/picture.js" "pages/preview/viewer.js"
    "pages/sharing/dialog.js" "pages/sharing/links.js" "pages/sharing/qr.js" "pages/sharing/shared-folder.js" "pages/sharing/shared.js"
    "pages/sharing/upload.js"
    "people/api.js" "people/devices.js" "people/drive.js" "people/groups.js" "people/invitations.js" "people/keys.js" "people/parts.js"
    "people/policies.js" "people/profile.js" "people/provider.js" "people/public.js" "people/search.js" "people/second-factor.js"
    "people/sessions.js" "people/simulator.js" "people/user-account.js" "people/user-list.js" "people/user-search.js" "people/users.js"
    "texts/accounts-en.js" "texts/accounts-zh.js" "texts/administration-en.js" "texts/administration-zh.js" "texts/drive-en.js"
    "texts/drive-zh.js" "texts/en.js" "texts/files-en.js" "texts/files-zh.js" "texts/objects-en.js" "texts/objects-zh.js"
    "texts/people-en.js" "texts/people-zh.js" "texts/public-en.js" "texts/public-zh.js" "texts/zh.js"
    "uploads/checksum.js" "uploads/collect.js" "uploads/crc32.js" "uploads/list.js" "uploads/meter.js" "uploads/multipart.js"
    "uploads/panel.js" "uploads/pause.js" "uploads/persist.js" "uploads/queue.js" "uploads/records.js" "uploads/room.js" "uploads/worker.js"
    "vendor/marked.js" "vendor/pdf-worker.js" "vendor/pdf.js" "vendor/preact.js" "vendor/uqr.js"
    "vendor/pdf/Adobe-GB1-UCS2.bcmap" "vendor/pdf/GB-EUC-H.bcmap" "vendor/pdf/GBK-EUC-H.bcmap" "vendor/pdf/GBK2K-H.bcmap"
    "vendor/pdf/LICENSE" "vendor/pdf/UniGB-UCS2-H.bcmap" "vendor/pdf/UniGB-UTF16-H.bcmap" "vendor/pdf/jbig2_nowasm_fallback.js"
];

/// Returns the page, with a security policy that permits only its own scripts.
pub fn page(entropy: &dyn Entropy) -> HttpResponse {
    let mut nonce = [0; 16];
    entropy.fill(&mut nonce);
    let nonce = hex::encode(nonce);
    let policy = format!(
        "default-src 'self'; script-src 'nonce-{nonce}' 'strict-dynamic'; img-src 'self' blob: data:; media-src 'self' blob:; \
         frame-src 'self' blob:; connect-src *; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    );
    let page = content("index.html").map(|page| String::from_utf8_lossy(&page).replace(NONCE, &nonce));
    HttpResponse::Ok()
        .insert_header((header::CONTENT_TYPE, "text/html; charset=utf-8"))
        .insert_header((header::CONTENT_SECURITY_POLICY, policy))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .insert_header((header::REFERRER_POLICY, "no-referrer"))
        .insert_header((header::CACHE_CONTROL, "no-store"))
        .body(page.unwrap_or_default())
}

/// Returns a file of the page. Browsers keep it, and ask whether it has changed. So a file is compressed only for the first visit.
pub fn file(name: &str, request: &HttpRequest) -> HttpResponse {
    let Some(content) = content(name).filter(|_| name != "index.html") else {
        return HttpResponse::NotFound().body(format!("the console has no file {name:?}\n"));
    };
    let tag = format!("\"{}\"", hex::encode(&Sha256::digest(&content)[..8]));
    let has = |name, text: &str| {
        let value = request.headers().get(name).and_then(|value| value.to_str().ok());
        value.is_some_and(|value| value.split(',').any(|part| part.trim().trim_start_matches("W/") == text))
    };
    if has(header::IF_NONE_MATCH, &tag) {
        return HttpResponse::NotModified().insert_header((header::ETAG, tag)).finish();
    }
    let mut reply = HttpResponse::Ok();
    let content = match has(header::ACCEPT_ENCODING, "gzip") {
        true => {
            reply.insert_header((header::CONTENT_ENCODING, "gzip"));
            compressed(&content)
        }
        false => content.into_owned(),
    };
    reply
        .insert_header((header::ETAG, tag))
        .insert_header((header::VARY, "accept-encoding"))
        .insert_header((header::CACHE_CONTROL, "no-cache"))
        .insert_header((header::CONTENT_TYPE, content_type(name)))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .body(content)
}

fn compressed(content: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    // Writing into memory does not fail.
    let _ = encoder.write_all(content);
    encoder.finish().unwrap_or_default()
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("html") => "text/html; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// Returns a file as browsers get it. The comments of libraries stay, because they have the licences.
fn content(name: &str) -> Option<Cow<'static, [u8]>> {
    let (file, is_own_script) = (original(name)?, name.ends_with(".js") && !name.starts_with("vendor/"));
    Some(if is_own_script {
        without_doc_comments(&String::from_utf8_lossy(&file)).into_bytes().into()
    } else {
        file
    })
}

/// Removes the doc comments that begin a line. All lines keep their numbers.
fn without_doc_comments(script: &str) -> String {
    let (mut kept, mut is_comment) = (String::with_capacity(script.len()), false);
    for line in script.lines() {
        is_comment |= line.trim_start().starts_with("/** ") || line.trim() == "/**";
        let code = if is_comment { line.split_once("*/").map(|(_, code)| code) } else { Some(line) };
        is_comment = code.is_none();
        kept.extend([code.unwrap_or_default(), "\n"]);
    }
    kept
}

/// Returns the content of a file, or `None` if there is no such file. A debug build also has new files that are not in the list yet.
fn original(name: &str) -> Option<Cow<'static, [u8]>> {
    #[cfg(debug_assertions)]
    if let Some(source) = source(name) {
        return Some(source.into());
    }
    FILES.iter().find(|(known, _)| *known == name).map(|(_, embedded)| Cow::Borrowed(*embedded))
}

#[cfg(debug_assertions)]
fn source(name: &str) -> Option<Vec<u8>> {
    let is_below = name.split('/').all(|part| !matches!(part, "" | "." | ".."));
    is_below
        .then(|| crate::sys::source_tree::read(&format!("crates/front/src/console/page/{name}")))
        .flatten()
}

#[cfg(test)]
#[path = "files_tests.rs"]
mod tests;
