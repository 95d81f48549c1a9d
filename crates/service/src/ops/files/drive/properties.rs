//! Properties that clients give to files and folders. They are user metadata of the object, or of the marker of a folder. So they
//! count for the quota, and follow it into copies, the trash and backups.

use percent_encoding::AsciiSet;
use percent_encoding::CONTROLS;
use percent_encoding::percent_decode_str;
use percent_encoding::utf8_percent_encode;

use super::Drive;
use super::DriveLocation;
use super::Occupant;
use super::conditions::MetConditions;
use super::conditions::failed;
use super::locks::PathChange;
use super::not_found;
use crate::base::Timestamp;
use crate::ops::Error;
use crate::ops::files::object_key;
use crate::ops::object::ObjectRef;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::s3::xml::namespaced;
use crate::s3::xml::namespaced::XmlName;
use crate::store::authors::client_metadata;
use crate::store::file_tasks::FILE_DATE;

/// Name of the user metadata. Its value is `namespace,name,content;` for each property.
pub(super) const METADATA: &str = "webdav";

/// Size of all user metadata of an object with properties, in bytes: the limit of S3, less room for a date.
const BYTES_MAX: usize = 2048 - 32;

/// The value is sent as a header of S3, which loses spaces at its ends, and must stay ASCII.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b',').add(b';');

/// The name of a property, and its content as XML.
pub type CustomProperty = (XmlName, String);

/// One change of a property.
pub enum PropertyChange {
    Set(CustomProperty),
    Remove(XmlName),
    Date(Timestamp),
}

/// Returns the properties in the metadata of an object. Clients of S3 can write anything there, so each is parsed again.
pub(super) fn read(metadata: &[(String, String)]) -> Vec<CustomProperty> {
    let Some((_, text)) = metadata.iter().find(|(name, _)| name == METADATA) else { return Vec::new() };
    let property = |text: &str| {
        let mut fields =
            text.split(',').map(|field| percent_decode_str(field).decode_utf8_lossy().into_owned());
        let (name, mut element) = (XmlName { space: fields.next()?, local: fields.next()? }, String::new());
        name.write(&mut element, &fields.next()?);
        let tree = namespaced::parse(element.as_bytes()).ok()?;
        Some((tree.name.clone(), tree.content()))
    };
    text.split_terminator(';').filter_map(property).collect()
}

fn apply(metadata: &mut Vec<(String, String)>, changes: &[PropertyChange]) -> Result<(), Error> {
    let mut properties = read(metadata);
    for change in changes {
        match change {
            PropertyChange::Set(new) => {
                properties.retain(|(name, _)| *name != new.0);
                properties.push(new.clone());
            }
            PropertyChange::Remove(old) => properties.retain(|(name, _)| name != old),
            PropertyChange::Date(date) => {
                metadata.retain(|(name, _)| name != FILE_DATE);
                metadata.push((FILE_DATE.to_owned(), date.as_secs().to_string()));
            }
        }
    }
    let encoded = |(name, content): &CustomProperty| {
        [&name.space, &name.local, content]
            .map(|field| utf8_percent_encode(field, ESCAPED).to_string())
            .join(",")
            + ";"
    };
    metadata.retain(|(name, _)| name != METADATA);
    metadata.extend(
        (!properties.is_empty()).then(|| (METADATA.to_owned(), properties.iter().map(encoded).collect())),
    );
    let bytes = client_metadata(metadata)
        .filter(|(name, _)| name != FILE_DATE)
        .map(|(name, value)| name.len() + value.len());
    match bytes.sum::<usize>() > BYTES_MAX {
        true => Err(Error::with(
            ErrorCode::MetadataTooLarge,
            "The properties and the metadata of a file have up to 2,016 bytes.",
        )),
        false => Ok(()),
    }
}

impl Drive<'_> {
    /// Makes all changes in one commit, which creates no version.
    pub async fn change_properties(
        &self,
        at: &DriveLocation,
        changes: &[PropertyChange],
        met: &MetConditions,
    ) -> Result<(), Error> {
        let path = at.stored()?;
        let bucket = self.files.open(&path.bucket).await?;
        let occupant = self.visible(&bucket, path).await?.ok_or_else(not_found)?;
        self.require_unlocked((&bucket, path), PathChange::Content, met).await?;
        let key = if matches!(occupant, Occupant::File(_)) { path.stem.clone() } else { path.folder() };
        if key.is_empty() {
            return Err(Error::with(ErrorCode::AccessDenied, "The top of a bucket has no properties."));
        }
        if matches!(occupant, Occupant::Folder(None)) {
            self.files.mark_folder(&bucket, &key).await?;
        }
        let (name, now) = (
            ObjectRef { bucket: bucket.name.clone(), key: object_key(&key)?, version: None },
            self.files.store().now(),
        );
        let updated = self.files.operate(&bucket, Operation::PutObject, &key, async |call| {
            call.update_metadata(&name, async |_, object| {
                met.on(path).write(Some(&object.record.head.etag)).map_err(|_| failed())?;
                if object.record.body.is_locked(now, false) {
                    return Err(Error::with(ErrorCode::AccessDenied, "Object lock protects this file."));
                }
                apply(&mut object.record.body.user_metadata, changes)
            })
            .await
        });
        updated.await.map(drop)
    }
}
