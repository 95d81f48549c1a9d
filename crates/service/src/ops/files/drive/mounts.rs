//! Finds the place that a path of a drive names, and the places that its lists contain.

use super::BucketPath;
use super::Drive;
use super::DriveLocation;
use super::DrivePath;
use super::PlaceList;
use super::not_found;
use super::place_names;
use crate::ops::Error;
use crate::ops::OperationRequest;
use crate::ops::bucket::list;
use crate::ops::files::FileAccess;
use crate::ops::files::places::Places;
use crate::s3::error_code::ErrorCode;
use crate::s3::operation::Operation;
use crate::store::sharing::is_folder;

/// The lists at the top of a person's drive.
pub(super) const LISTS: [(&str, PlaceList); 3] = [
    ("Shared with me", PlaceList::Shared),
    ("Team folders", PlaceList::Teams),
    ("Buckets", PlaceList::Buckets),
];

/// Ending for a file or folder at the top of a home that has the name of a list.
const OWN: &str = " (own)";

fn is_like_list(name: &str) -> bool {
    LISTS.iter().any(|(list, _)| *list == name.trim_end_matches(OWN))
}

/// Returns the name under which a drive shows a file or folder at the top of a home.
pub(super) fn shown_in_home(name: &str) -> String {
    if is_like_list(name) { format!("{name}{OWN}") } else { name.to_owned() }
}

/// A place in a list.
pub(super) struct Mount {
    pub(super) name: String,
    pub(super) path: BucketPath,
    pub(super) is_folder: bool,
}

impl Drive<'_> {
    /// Returns what a path means for the caller. `is_person` is `false` for an access key.
    pub async fn locate(&self, path: &DrivePath, is_person: bool) -> Result<DriveLocation, Error> {
        let located =
            |stored, list, is_mount| DriveLocation { path: path.clone(), is_person, stored, list, is_mount };
        if let Some((number, fingerprint)) = &path.number {
            return Ok(located(
                Some(Box::pin(self.find_picture(*number, fingerprint, is_person)).await?),
                None,
                false,
            ));
        }
        let below = |BucketPath { bucket, stem }, rest: &[String]| {
            let names: Vec<&str> =
                [&stem].into_iter().chain(rest).map(String::as_str).filter(|name| !name.is_empty()).collect();
            located(Some(BucketPath { bucket, stem: names.join("/") }), None, rest.is_empty())
        };
        let top = |bucket: &str| BucketPath { bucket: bucket.to_owned(), stem: String::new() };
        let Some((first, rest)) = path.names.split_first() else {
            let home = if is_person { self.home().await? } else { None };
            return Ok(located(home.as_deref().map(top), Some(PlaceList::Top), true));
        };
        if !is_person {
            return Ok(below(top(first), rest));
        }
        let Some((_, list)) = LISTS.iter().find(|(name, _)| name == first) else {
            let stem = first.strip_suffix(OWN).filter(|_| is_like_list(first)).unwrap_or(first).to_owned();
            let first = BucketPath { bucket: self.home().await?.ok_or_else(not_found)?, stem };
            return Ok(DriveLocation { is_mount: false, ..below(first, rest) });
        };
        match rest.split_first() {
            _ if *list == PlaceList::Buckets && path.is_sync => Err(not_found()),
            None => Ok(located(None, Some(*list), true)),
            Some((bucket, rest)) if *list == PlaceList::Buckets => Ok(below(top(bucket), rest)),
            Some((name, rest)) => {
                let mounts = self.mounts(&self.files.places().await?, *list).await?;
                Ok(below(
                    mounts.into_iter().find(|mount| mount.name == *name).ok_or_else(not_found)?.path,
                    rest,
                ))
            }
        }
    }

    /// Returns what another path of the same request means.
    pub async fn locate_beside(&self, at: &DriveLocation, path: &DrivePath) -> Result<DriveLocation, Error> {
        self.locate(path, at.is_person).await
    }

    pub(super) async fn home(&self) -> Result<Option<String>, Error> {
        self.files.service.home_folder(self.files.caller).await
    }

    /// Returns the places in a list. [`PlaceList::Top`] is that of an access key.
    pub(super) async fn mounts(&self, places: &Places, list: PlaceList) -> Result<Vec<Mount>, Error> {
        let mut found = places.of_list(list);
        if list == PlaceList::Top {
            found.extend(places.of_list(PlaceList::Buckets));
        }
        if matches!(list, PlaceList::Top | PlaceList::Buckets) && places.lists_buckets {
            found.extend(
                self.listed_buckets().await?.into_iter().map(|name| (name.clone(), name, String::new())),
            );
        }
        let wanted = place_names::wanted_by(&mut found);
        let mount = |((_, bucket, key), name): ((String, String, String), String)| Mount {
            name,
            is_folder: is_folder(&key),
            path: BucketPath { bucket, stem: key.trim_end_matches('/').to_owned() },
        };
        Ok(found.into_iter().zip(self.names_of(list, &wanted).await?).map(mount).collect())
    }

    /// Returns the buckets of ListBuckets whose top the caller may list.
    async fn listed_buckets(&self) -> Result<Vec<String>, Error> {
        let (service, mut names, mut token) = (self.files.service, Vec::new(), None);
        let request =
            OperationRequest { operation: Operation::ListBuckets, bucket: None, key: None, source: None };
        loop {
            let page = async {
                let call =
                    service.call(self.files.context, request, service.request_buckets(None).await?).await?;
                list::run(&call, list::Input { token, ..list::Input::default() }).await
            };
            let page = match Box::pin(page).await {
                Err(error) if error.code == ErrorCode::AccessDenied => return Ok(names),
                page => page?,
            };
            for entry in page.buckets {
                if let Some(bucket) = self.files.find(&entry.name).await?
                    && self.files.allows(&bucket, FileAccess::List("")).await?
                {
                    names.push(entry.name);
                }
            }
            token = page.next_token;
            if token.is_none() {
                return Ok(names);
            }
        }
    }
}
