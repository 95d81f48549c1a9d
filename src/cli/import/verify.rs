//! `holdall import verify`: compares the versions of both sides.

use anyhow::bail;

use crate::cli::human;
use crate::cli::terminal::say;
use crate::import::compare::KeyChanges;
use crate::import::copy::Copier;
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

/// Compares all versions, prints the differences, and fails if there are any.
pub(super) async fn run(copier: &Copier, names: &[String]) -> anyhow::Result<()> {
    let mut counts = Counts::default();
    for bucket in super::chosen_buckets(copier, names).await? {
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
        copier.verify(&bucket.name, visit).await?;
    }
    let Counts { compared, missing, different, newer, extra } = counts;
    say!(
        "{}: {missing} missing here, {different} different, {newer} newer here, {extra} only here.",
        human::count(compared as u64, "version", "versions")
    );
    if missing + different > 0 {
        bail!("both sides are different");
    }
    Ok(())
}
