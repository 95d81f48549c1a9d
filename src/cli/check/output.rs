//! Text output of checks and rebuilds.

use crate::check::Report;
use crate::check::engines::SharedReport;
use crate::check::rebuild::MISSING;
use crate::check::rebuild::MISSING_SETTINGS;
use crate::check::rebuild::Plan;
use crate::check::rebuild::Rebuilt;
use crate::check::vote::SoleVoter;
use crate::cli::human;
use crate::cli::human::count;
use crate::cli::human::size;
use crate::cli::terminal::Lines;

/// Returns the summary and the findings.
pub(super) fn report(report: &Report) -> Lines {
    let mut text = Lines::default();
    let copies = human::count(report.copies as u64, "copy", "copies");
    text.push(format_args!("deployment {}, {copies} of each blob, or all of its shards", report.deployment));
    text.gap();
    for volume in &report.volumes {
        let (path, bytes) = (volume.path.display(), size(volume.bytes));
        text.push(format_args!(
            "  volume     {path}: {} part files of {bytes}, {} bad",
            volume.files, volume.bad
        ));
    }
    for replica in &report.metadata {
        let state = match (replica.commit, replica.chain) {
            (Some(commit), Some(chain)) => format!("commit {commit}, chain {chain:08x}"),
            _ if replica.unused => "not checked, because its volume has no vote on metadata".to_owned(),
            _ => "cannot be opened".to_owned(),
        };
        text.push(format_args!("  metadata   {}: {state}", replica.path.display()));
    }
    let counts = &report.counts;
    text.push(format_args!(
        "  rows       {} buckets, {} objects of {}, {} open uploads of {} parts, {} inline bodies",
        counts.buckets,
        counts.objects,
        size(counts.bytes),
        counts.uploads,
        counts.parts,
        counts.inline
    ));
    let by_copies =
        counts.blobs_by_copies.iter().rev().map(|(copies, blobs)| format!("{blobs} with {copies}"));
    let by_copies: Vec<String> = by_copies.collect();
    let by_copies = match by_copies.is_empty() {
        true => String::new(),
        false => format!(": {} (copies, or shards with the same protection)", by_copies.join(", ")),
    };
    text.push(format_args!(
        "  blobs      {}{by_copies}; {} more wait for deletion",
        counts.blobs, counts.awaiting_reclaim
    ));
    if counts.named_by_copies_alone > 0 {
        let count = counts.named_by_copies_alone;
        text.push(format_args!(
            "             {count} are referenced only by copies, because their source object was deleted"
        ));
    }
    let depth = match report.deep {
        true => format!("every block was read, {}", size(counts.verified_bytes)),
        false => "part files were opened, not read; --deep reads every block".to_owned(),
    };
    text.push(format_args!("  depth      {depth}"));
    text.gap();
    findings(&mut text, report);
    text
}

fn findings(text: &mut Lines, report: &Report) {
    for finding in &report.findings {
        let (severity, count) = (finding.severity.name(), finding.count);
        text.push(format_args!("{severity:<9} {count:>7} × {}", finding.what));
        for example in &finding.examples {
            text.push(format_args!("                    {example}"));
        }
        let more = count - (finding.examples.len() as u64).min(count);
        if more > 0 && !finding.examples.is_empty() {
            text.push(format_args!("                    … and {more} more"));
        }
        text.push(format_args!("                    → {}", finding.remedy));
        text.gap();
    }
    match report.findings.iter().map(|finding| finding.count).sum::<u64>() {
        0 => text.push("Clean: all data that the metadata refers to exists, and there is no other data."),
        1 => text.push("1 finding."),
        count => text.push(format_args!("{count} findings.")),
    }
}

/// Returns the plan of a rebuild.
pub(in crate::cli) fn plan(plan: &Plan) -> Lines {
    let mut text = Lines::default();
    text.push("The metadata will be rebuilt from the part files on");
    text.gap();
    for volume in &plan.volumes {
        text.push(format_args!("  {}", volume.display()));
    }
    for path in &plan.absent {
        text.push(format_args!(
            "  {}: MISSING or removed. Data that exists only there will be lost",
            path.display()
        ));
    }
    text.gap();
    for (from, to) in &plan.moved {
        text.push(format_args!("  {} will be moved to {}", from.display(), to.display()));
    }
    for (_, path) in &plan.into {
        text.push(format_args!("  the new metadata will be in {}", path.display()));
    }
    text.gap();
    for (path, commit) in &plan.usable {
        text.push(format_args!(
            "  {} CAN BE OPENED, at commit {commit}, and contains more information",
            path.display()
        ));
    }
    missing(&mut text);
    text
}

fn missing(text: &mut Lines) {
    text.push("Lost, because the part files do not contain it:");
    text.gap();
    for what in MISSING.into_iter().chain(MISSING_SETTINGS) {
        text.push(format_args!("  - {what}"));
    }
    text.gap();
}

/// Returns the consequences of continuing with a single metadata replica.
pub(in crate::cli) fn sole_voter(sole: &SoleVoter) -> Lines {
    let mut text = Lines::default();
    let (volume, commit) = (sole.volume.display(), sole.commit);
    text.push(format_args!(
        "The deployment continues with only the metadata on {volume}, from commit {commit}."
    ));
    text.gap();
    for (path, commit) in &sole.others {
        text.push(format_args!("  {} is at commit {commit}", path.display()));
    }
    for path in &sole.absent {
        text.push(format_args!("  {} is missing", path.display()));
    }
    for (from, to) in &sole.moved {
        text.push(format_args!("  {} will be moved to {}", from.display(), to.display()));
    }
    if let Some((path, commit)) = sole.better() {
        text.gap();
        text.push(format_args!("{} HAS MORE COMMITS: {}. Use that replica instead.", path.display(), commit));
    }
    text.gap();
    text.push("Commits that exist only on other replicas are lost: recently written objects may be missing, recently changed");
    text.push("objects may be old, and recently deleted objects may exist again. The number is unknown. Part files that this");
    text.push("replica does not know are deleted as orphans. If a missing volume returns, the server refuses it until you run");
    text.push("this command again with that volume mounted.");
    text.gap();
    text
}

/// Returns the result of a rebuild.
pub(in crate::cli) fn rebuilt(rebuilt: &Rebuilt, seconds: f64) -> Lines {
    let mut text = Lines::default();
    let rate = rebuilt.objects as f64 / seconds.max(0.001);
    text.push(format_args!(
        "Restored {} objects with {} in {} buckets, {rate:.0} objects/s",
        rebuilt.objects,
        size(rebuilt.bytes),
        rebuilt.buckets
    ));
    text.gap();
    let lines = [
        ("part files read", rebuilt.files),
        ("damaged or unreadable files", rebuilt.bad_files),
        ("blobs without an owner description", rebuilt.unknown_blobs),
        ("older versions and replaced parts", rebuilt.superseded),
        ("objects of deleted buckets", rebuilt.in_deleted_buckets),
        ("uploads restored as objects", rebuilt.uploads_as_objects),
        ("uploads restored as open uploads", rebuilt.open_uploads),
        ("uploads with missing parts", rebuilt.uploads_with_gaps),
        ("blobs queued for repair", rebuilt.short_of_copies),
    ];
    for (what, count) in lines {
        text.push(format_args!("  {what:<38} {count:>10}"));
    }
    text.gap();
    for what in &rebuilt.assumed {
        text.push(format_args!("  restored from an upload that may be incomplete: {what}"));
    }
    for what in &rebuilt.left_out {
        text.push(format_args!("  {what}"));
    }
    for (from, to) in &rebuilt.moved {
        text.push(format_args!("  {} was moved to {}", from.display(), to.display()));
    }
    text.gap();
    missing(&mut text);
    text.push(
        "The server deletes the skipped files once they are a day old. If you need them, copy them before the next start.",
    );
    text
}

/// Formats the result of a check of shared engines.
pub(super) fn shared_report(report: &SharedReport) -> Lines {
    let parts = |number| count(number, "part", "parts");
    let mut text = Lines::default();
    report
        .refusal
        .iter()
        .for_each(|refusal| text.push(format_args!("Servers refuse these engines: {refusal}.")));
    text.push(format_args!("{} with {} verified.", parts(report.sound_parts), size(report.bytes)));
    match report.orphans {
        Some(0) => text.push("No orphans."),
        Some(orphans) => {
            text.push(format_args!("{} that this database does not know (orphans).", parts(orphans)))
        }
        None => text.push(format_args!(
            "Orphans were not counted: {}",
            report.listing_error.as_deref().unwrap_or_default()
        )),
    }
    if report.rows.count > 0 {
        let rows = count(report.rows.count, "row contradicts", "rows contradict");
        text.push(format_args!(
            "The database is incomplete, as after a restore that broke off. {rows} others:"
        ));
        report.rows.examples.iter().for_each(|example| text.push(format_args!("  - {example}")));
    }
    if report.unread_parts > 0 {
        text.push(format_args!("{} could not be read:", parts(report.unread_parts)));
        report.unread.iter().for_each(|why| text.push(format_args!("  - {why}")));
    }
    if report.damaged_parts > 0 {
        text.push(format_args!("{} missing or damaged; --examples lists more:", parts(report.damaged_parts)));
        report.damaged.iter().for_each(|part| text.push(format_args!("  - {part}")));
        text.push("This check changes nothing. Run `holdall job start scrub`, so that the servers report these parts and repair them.");
    }
    if report.is_clean() {
        text.push("No damage.");
    }
    text
}
