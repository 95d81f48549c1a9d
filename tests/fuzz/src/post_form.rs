//! An upload with an HTML form: the value of `Content-Type` in the first line, and then the body.

use std::future::poll_fn;

use actix_web::dev::Payload;
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::stream;
use holdall::http::post_object::multipart_form;
use holdall::http::post_object::multipart_form::PostForm;
use holdall::store::ByteSource as _;

/// Runs the target.
pub fn run(input: &[u8]) -> bool {
    let Some((content_type, body)) = super::split_line(input) else { return false };
    let Ok(boundary) = multipart_form::boundary(content_type) else { return false };
    let [whole, pieces @ ..] = [body.len().max(1), 1, 7].map(|piece_bytes| {
        parse(body, &boundary, piece_bytes).now_or_never().expect("the whole body has arrived")
    });
    assert!(pieces.iter().all(|parsed| *parsed == whole), "the result depends on the pieces");
    let Some((form, file)) = whole else { return false };
    let field_bytes: usize = form.fields.iter().map(|(name, value)| name.len() + value.len()).sum();
    assert!(field_bytes <= multipart_form::FIELDS_BYTES_MAX);
    assert!(!form.filename.contains(['/', '\\']));
    let delimiter = format!("\r\n--{boundary}");
    assert!(!file.windows(delimiter.len()).any(|bytes| bytes == delimiter.as_bytes()));
    true
}

/// Returns the fields and the file of a body that arrives in pieces of this length, or `None` if it is refused.
async fn parse(body: &[u8], boundary: &str, piece_bytes: usize) -> Option<(PostForm, Vec<u8>)> {
    let pieces: Vec<_> = body.chunks(piece_bytes).map(|piece| Ok(Bytes::copy_from_slice(piece))).collect();
    let payload = Payload::Stream { payload: Box::pin(stream::iter(pieces)) as _ };
    let (form, mut file) = multipart_form::read(payload, boundary).await.ok()?;
    let mut content = Vec::new();
    while let Some(chunk) = poll_fn(|context| file.poll_chunk(context)).await {
        content.extend_from_slice(&chunk.ok()?);
    }
    Some((form, content))
}
