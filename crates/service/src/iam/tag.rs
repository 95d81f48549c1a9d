//! Tags of users, roles, managed policies and identity providers
//! (<https://docs.aws.amazon.com/IAM/latest/UserGuide/id_tags.html>).

use super::Error;
use super::context::ConditionKeys;
use super::context::IamContext;
use super::document::limit_exceeded;
use super::entity::HasTags;
use super::name::Name;
use super::page::Page;
use super::page::Paging;
use crate::s3::error_code::ErrorCode;
use crate::store::records::Tags;

/// Tags of one entity.
const TAGS_MAX: usize = 50;
/// Characters of the key of a tag.
const KEY_CHARS_MAX: usize = 128;
/// Characters of the value of a tag.
const VALUE_CHARS_MAX: usize = 256;

/// TagUser, TagRole, TagPolicy, TagOpenIDConnectProvider. An existing tag gets the new value.
pub async fn tag<T: HasTags>(call: &IamContext<'_>, name: &Name, tags: &Tags) -> Result<(), Error> {
    check(tags)?;
    call.change(async |transaction| {
        let mut entity: T = transaction.find_with(name, &ConditionKeys::tags(tags)).await?;
        let all = entity.tags_mut();
        for (key, value) in tags {
            match all.iter_mut().find(|(known, _)| known.eq_ignore_ascii_case(key)) {
                Some(known) => *known = (key.clone(), value.clone()),
                None => all.push((key.clone(), value.clone())),
            }
        }
        check(all)?;
        transaction.put(&entity);
        Ok(())
    })
    .await
}

/// UntagUser, UntagRole, UntagPolicy, UntagOpenIDConnectProvider. Keys without a tag are ignored.
pub async fn untag<T: HasTags>(call: &IamContext<'_>, name: &Name, keys: &[String]) -> Result<(), Error> {
    let conditions = keys
        .iter()
        .fold(ConditionKeys::default(), |conditions, key| conditions.and("aws:TagKeys", Some(key)));
    call.change(async |transaction| {
        let mut entity: T = transaction.find_with(name, &conditions).await?;
        entity.tags_mut().retain(|(known, _)| !keys.iter().any(|key| key.eq_ignore_ascii_case(known)));
        transaction.put(&entity);
        Ok(())
    })
    .await
}

/// ListUserTags, ListRoleTags, ListPolicyTags, ListOpenIDConnectProviderTags.
pub async fn list<T: HasTags>(
    call: &IamContext<'_>,
    name: &Name,
    paging: &Paging,
) -> Result<Page<(String, String)>, Error> {
    let entity: T = call.begin().find(name).await?;
    Ok(Page::of(entity.info().tags.to_vec(), paging))
}

/// Checks number, length and characters of tags. Keys that differ only in case are duplicates.
pub(super) fn check(tags: &Tags) -> Result<(), Error> {
    if tags.len() > TAGS_MAX {
        return Err(limit_exceeded("TagsPerEntity", TAGS_MAX));
    }
    for (number, (key, value)) in tags.iter().enumerate() {
        let is_sound = (1..=KEY_CHARS_MAX).contains(&key.chars().count())
            && value.chars().count() <= VALUE_CHARS_MAX
            && key.chars().chain(value.chars()).all(is_allowed);
        if !is_sound || key.to_ascii_lowercase().starts_with("aws:") {
            let message = format!(
                "The tag {key} is not valid: too long, reserved, or with characters that tags cannot have"
            );
            return Err(Error::with(ErrorCode::InvalidInput, message));
        }
        if tags[..number].iter().any(|(known, _)| known.eq_ignore_ascii_case(key)) {
            let message = "Duplicate tag keys found. Please note that Tag keys are case insensitive.";
            return Err(Error::with(ErrorCode::InvalidInput, message));
        }
    }
    Ok(())
}

fn is_allowed(char: char) -> bool {
    char.is_alphanumeric() || " _.:/=+-@".contains(char)
}

#[cfg(test)]
#[path = "tag_tests.rs"]
mod tests;
