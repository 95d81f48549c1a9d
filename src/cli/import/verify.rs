//! `holdall import verify`: compares the versions of both sides.

use anyhow::bail;

use super::Sides;
use super::buckets::find_hidden;
use super::print_list;
use crate::cli::human;
use crate::cli::terminal::say;
use crate::import::compare::KeyChanges;
use crate::import::copy::Copier;
use crate::import::server::RequestError;
use crate::import::source::SourceBucket;
use crate::import::source::SourceVersion;

/// Numbers of versions by the result of the comparison.
#[derive(Default)]
struct Counts {
    compared: usize,
    missing: usize,
    different: usize,
    newer: usize,
    extra: usize,
}

/// Compares all versions, prints the differences, and fails if there are any. A bucket that fails does not stop the others.
pub(super) async fn run(copier: &Copier, sides: &Sides) -> anyhow::Result<()> {
    let (mut counts, mut failures) = (Counts::default(), Vec::new());
    let buckets = super::chosen_buckets(copier, &sides.buckets).await?;
    let here = copier.target.bucket_names().await?;
    for bucket in &buckets {
        if !here.contains(&bucket.name) {
            let reason = if bucket.has_valid_name() { "" } else { ", and its name is not valid here" };
            failures.push(format!("{}: only the source has this bucket{reason}", bucket.name));
            continue;
        }
        failures.extend(find_hidden(copier, sides, &bucket.name).await?);
        match compare(copier, bucket, &mut counts).await {
            Err(error @ RequestError::Unavailable(_)) => return Err(error.into()),
            result => failures.extend(result.err().map(|error| format!("{}: {error}", bucket.name))),
        }
    }
    let is_only_here =
        |name: &&String| sides.buckets.is_empty() && buckets.iter().all(|bucket| bucket.name != **name);
    here.iter().filter(is_only_here).for_each(|name| say!("only here: the bucket {name}"));
    print_list("Read this:", &copier.source.warnings());
    print_list("Not compared:", &failures);
    let Counts { compared, missing, different, newer, extra } = counts;
    say!(
        "{}: {missing} missing here, {different} different, {newer} newer here, {extra} only here.",
        human::count(compared as u64, "version", "versions")
    );
    if missing + different > 0 {
        bail!("both sides are different");
    }
    if !failures.is_empty() {
        bail!("not everything could be compared; see the list above");
    }
    Ok(())
}

/// Prints and counts the differences of one bucket.
async fn compare(copier: &Copier, bucket: &SourceBucket, counts: &mut Counts) -> Result<(), RequestError> {
    let print = |what: &str, version: &SourceVersion| {
        say!("{what}: {}/{} (version {})", bucket.name, version.key, version.id);
    };
    let visit = |changes: KeyChanges| {
        let KeyChanges { missing, mut different, deleted, other_tags, newer, extra, equal } = changes;
        different.extend(deleted);
        missing.iter().for_each(|(version, _)| print("missing", version));
        different.iter().for_each(|(version, _)| print("different", version));
        other_tags.iter().for_each(|(version, _)| print("other tags", version));
        newer.iter().for_each(|(version, _)| print("newer here", version));
        extra.iter().for_each(|version| print("only here", version));
        counts.missing += missing.len();
        counts.different += different.len() + other_tags.len();
        counts.newer += newer.len();
        counts.extra += extra.len();
        counts.compared += missing.len() + different.len() + other_tags.len() + newer.len() + equal.len();
    };
    copier.verify(&bucket.name, visit).await
}
