//! Error pages of websites, in HTML
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/CustomErrorDocSupport.html>).

use actix_web::http::header;
use actix_web::http::header::HeaderValue;

use crate::base::RequestId;
use crate::http::reply::Reply;
use crate::http::reply::ReplyBody;
use crate::s3::HOST_ID;
use crate::s3::error::Error;

/// Error of a website request.
pub struct WebsiteError {
    /// Error of the requested page.
    pub error: Error,
    /// Error of the custom error document, if that could not be read either.
    pub of_error_document: Option<Box<Error>>,
}

impl From<Error> for WebsiteError {
    fn from(error: Error) -> Self {
        Self { error, of_error_document: None }
    }
}

/// Builds the HTML error page. Without `has_body`, the reply has headers only.
pub fn reply(error: &Error, of_error_document: Option<&Error>, request: RequestId, has_body: bool) -> Reply {
    let mut reply = Reply::of_error(error.code);
    let status = reply.status;
    reply.set("x-amz-error-code", error.code.as_str());
    reply.set("x-amz-error-message", &error.message);
    if !has_body {
        return reply;
    }
    let title = format!("{} {}", status.as_str(), status.canonical_reason().unwrap_or_default());
    let mut page = format!("<html>\n<head><title>{title}</title></head>\n<body>\n<h1>{title}</h1>\n<ul>\n");
    page += &list_items(error);
    page += &list_item("RequestId", &request.to_string());
    page += &list_item("HostId", HOST_ID);
    page += "</ul>\n";
    if let Some(error) = of_error_document {
        page += "<h3>An Error Occurred While Attempting to Retrieve a Custom Error Document</h3>\n<ul>\n";
        page += &list_items(error);
        page += "</ul>\n";
    }
    page += "<hr/>\n</body>\n</html>\n";
    reply.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    reply.body = ReplyBody::Bytes(page.into_bytes());
    reply
}

fn list_items(error: &Error) -> String {
    let mut list_items = list_item("Code", error.code.as_str()) + &list_item("Message", &error.message);
    for (name, value) in &error.extra {
        list_items += &list_item(name, value);
    }
    list_items
}

/// Returns a list item with escaped text. Values can come from the request, so they may contain markup of an
/// attacker.
fn list_item(name: &str, value: &str) -> String {
    let value = value.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    format!("<li>{name}: {value}</li>\n")
}
