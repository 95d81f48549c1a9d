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
            ("MOVE", Some(".file")) => return Box::pin(self.join(id, length)).await,
            _ => return Err(Error::new(ErrorCode::MethodNotAllowed)),
        };
        Ok(Reply::empty(status))
    }

    async fn join(&self, id: &str, length: Option<u64>) -> Result<Reply, Error> {
        let (new, mut revocation) = (self.new_file()?, self.admitted.revocation_check());
        let verified = self.drive.verify_chunks(id, length, self.file_checksums()?.first()).await?;
        // The verification can take minutes, so credentials, destination and locks are checked after it.
        std::future::poll_fn(|task| revocation.poll(task)).await?;
        let to = self.destination().await?;
        let met = self.met_with(&to, self.request.text("overwrite")? == Some("F")).await?;
        Ok(self.dated(&self.drive.join_chunks(id, &verified, (&to, new), &met).await?))
    }
}
