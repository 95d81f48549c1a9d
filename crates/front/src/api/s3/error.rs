//! S3 error documents. Each stage returns an [`Error`], and one function writes it as XML
//! (<https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>).

use crate::base::RequestId;
use crate::s3::xml::write::Writer;

pub use crate::s3::error::Error;

/// Writes the error document of the S3 Control API. Its SDKs do not read the one of S3.
pub fn control_document(error: &Error, request: RequestId, host: &str) -> Vec<u8> {
    let mut writer = Writer::bare(512);
    writer.open("ErrorResponse").open("Error");
    write_elements(&mut writer, error);
    writer.close("Error").text("RequestId", &request.to_string()).text("HostId", host);
    writer.finish("ErrorResponse")
}

/// Writes the error document. `resource` is the path as the client sent it.
pub fn document(error: &Error, resource: &str, request: RequestId, host: &str) -> Vec<u8> {
    let mut writer = Writer::bare(512);
    write_elements(writer.open("Error"), error);
    writer.text("Resource", resource).text("RequestId", &request.to_string()).text("HostId", host);
    writer.finish("Error")
}

fn write_elements(writer: &mut Writer, error: &Error) {
    for (element, text) in error.elements() {
        if element == "Message" {
            writer.text(element, text)
        } else {
            writer.name(element, text)
        };
    }
}

#[cfg(test)]
#[path = "error_tests.rs"]
mod tests;
