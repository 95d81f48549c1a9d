//! Uploads in chunks: MKCOL begins one, PUT adds a chunk, and MOVE of the name `.file` makes it a file.

use actix_web::http::StatusCode;

use super::DavCall;
use crate::http::body::request_body::RequestBody;
use crate::http::reply::Reply;
use crate::ops::Error;
use crate::s3::error_code::ErrorCode;

impl DavCall<'_, '_> {
    pub(super) async fn chunks(
        &self,
        id: &str,
        name: Option<&str>,
        body: &mut RequestBody,
    ) -> Result<Reply, Error> {
        let (drive, length) = (&self.drive, self.number("oc-total-length")?);
        let status = match (self.request.method, name) {
            ("MKCOL", None) => {
                self.refuse_body(body).await?;
                drive.begin_chunks(id, length).await.map(|()| StatusCode::CREATED)?
            }
            ("PUT", Some(name)) => drive
                .write_chunk((id, name), self.content(body, false)?)
                .await
                .map(|()| StatusCode::CREATED)?,
            ("DELETE", name) => drive.delete_chunks(id, name).await.map(|()| StatusCode::NO_CONTENT)?,
            ("PROPFIND", None) => return self.find_among(body, drive.chunks(id).await?).await,
            ("MOVE", Some(".file")) => {
                let (to, new) = (self.destination().await?, self.new_file()?);
                let met = self.met_with(&to, self.request.text("overwrite")? == Some("F")).await?;
                return Ok(self.dated(&drive.join_chunks((id, length), (&to, new), &met).await?));
            }
            _ => return Err(Error::new(ErrorCode::MethodNotAllowed)),
        };
        Ok(Reply::empty(status))
    }
}
