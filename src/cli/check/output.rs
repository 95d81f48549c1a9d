//! Text output of checks and rebuilds.

use std::fmt::Write as _;

use crate::check::Report;
use crate::check::rebuild::MISSING;
use crate::check::rebuild::Plan;
use crate::check::rebuild::Rebuilt;
use crate::check::vote::SoleVoter;
use crate::cli::human;
use crate::cli::human::size;

/// Returns the summary and the findings. Writing to a string cannot fail.
pub(super) fn report(report: &Report) -> String {
    let mut text = String::new();
    let copies = human::count(report.copies as u64, "copy", "copies");
    let _ = writeln!(text, "deployment {}, {copies} of each blob\n", report.deployment);
    for volume in &report.volumes {
        let (path, bytes) = (volume.path.display(), size(volume.bytes));
        let _ =
            writeln!(text, "  volume     {path}: {} part files of {bytes}, {} bad", volume.files, volume.bad);
    }
    for replica in &report.metadata {
        let state = match (replica.commit, replica.chain) {
            (Some(commit), Some(chain)) => format!("commit {commit}, chain {chain:08x}"),
            _ if replica.unused => "not checked, because its volume has no vote on metadata".to_owned(),
            _ => "cannot be opened".to_owned(),
        };
        let _ = writeln!(text, "  metadata   {}: {state}", replica.path.display());
    }
    let counts = &report.counts;
    let _ = writeln!(
        text,
        "  rows       {} buckets, {} objects of {}, {} open uploads of {} parts, {} inline bodies",
        counts.buckets,
        counts.objects,
        size(counts.bytes),
        counts.uploads,
        counts.parts,
        counts.inline
    );
    let by_copies =
        counts.blobs_by_copies.iter().rev().map(|(copies, blobs)| format!("{blobs} with {copies}"));
    let by_copies: Vec<String> = by_copies.collect();
    let by_copies = if by_copies.is_empty() { String::new() } else { format!(": {}", by_copies.join(", ")) };
    let _ = writeln!(
        text,
        "  blobs      {}{by_copies}; {} more wait for deletion",
        counts.blobs, counts.awaiting_reclaim
    );
    if counts.named_by_copies_alone > 0 {
        let count = counts.named_by_copies_alone;
        let _ = writeln!(
            text,
            "             {count} are referenced only by copies, because their source object was deleted"
        );
    }
    let depth = match report.deep {
        true => format!("every block was read, {}", size(counts.verified_bytes)),
        false => "part files were opened, not read; --deep reads every block".to_owned(),
    };
    let _ = writeln!(text, "  depth      {depth}\n");
    findings(&mut text, report);
    text
}

fn findings(text: &mut String, report: &Report) {
    for finding in &report.findings {
        let (severity, count) = (finding.severity.name(), finding.count);
        let _ = writeln!(text, "{severity:<9} {count:>7} × {}", finding.what);
        for example in &finding.examples {
            let _ = writeln!(text, "                    {example}");
        }
        let more = count - (finding.examples.len() as u64).min(count);
        if more > 0 && !finding.examples.is_empty() {
            let _ = writeln!(text, "                    … and {more} more");
        }
        let _ = writeln!(text, "                    → {}\n", finding.remedy);
    }
    match report.findings.iter().map(|finding| finding.count).sum::<u64>() {
        0 => {
            text.push_str("Clean: all data that the metadata refers to exists, and there is no other data.\n")
        }
        1 => text.push_str("1 finding.\n"),
        count => drop(writeln!(text, "{count} findings.")),
    }
}

/// Returns the plan of a rebuild.
pub(super) fn plan(plan: &Plan) -> String {
    let mut text = String::from("The metadata will be rebuilt from the part files on\n\n");
    for volume in &plan.volumes {
        let _ = writeln!(text, "  {}", volume.display());
    }
    for path in &plan.absent {
        let _ = writeln!(text, "  {}: MISSING. Data that exists only there will be lost", path.display());
    }
    text.push('\n');
    for (from, to) in &plan.moved {
        let _ = writeln!(text, "  {} will be moved to {}", from.display(), to.display());
    }
    for (_, path) in &plan.into {
        let _ = writeln!(text, "  the new metadata will be in {}", path.display());
    }
    text.push('\n');
    for (path, commit) in &plan.usable {
        let _ = writeln!(
            text,
            "  {} CAN BE OPENED, at commit {commit}, and contains more information",
            path.display()
        );
    }
    missing(&mut text);
    text
}

fn missing(text: &mut String) {
    text.push_str("Lost, because the part files do not contain it:\n\n");
    for what in MISSING {
        let _ = writeln!(text, "  - {what}");
    }
    text.push('\n');
}

/// Returns the consequences of continuing with a single metadata replica.
pub(super) fn sole_voter(sole: &SoleVoter) -> String {
    let mut text = String::new();
    let (volume, commit) = (sole.volume.display(), sole.commit);
    let _ = writeln!(
        text,
        "The deployment continues with only the metadata on {volume}, from commit {commit}.\n"
    );
    for (path, commit) in &sole.others {
        let _ = writeln!(text, "  {} is at commit {commit}", path.display());
    }
    for path in &sole.absent {
        let _ = writeln!(text, "  {} is missing", path.display());
    }
    for (from, to) in &sole.moved {
        let _ = writeln!(text, "  {} will be moved to {}", from.display(), to.display());
    }
    if let Some((path, commit)) = sole.better() {
        let _ =
            writeln!(text, "\n{} HAS MORE COMMITS: {}. Use that replica instead.", path.display(), commit);
    }
    text.push_str(
        "\nCommits that exist only on other replicas are lost: recently written objects may be missing, recently changed\n\
         objects may be old, and recently deleted objects may exist again. The number is unknown. If a missing replica\n\
         returns, the server replaces it with a copy of this one.\n\n",
    );
    text
}

/// Returns the result of a rebuild.
pub(super) fn rebuilt(rebuilt: &Rebuilt, seconds: f64) -> String {
    let mut text = String::new();
    let rate = rebuilt.objects as f64 / seconds.max(0.001);
    let _ = writeln!(
        text,
        "Restored {} objects with {} in {} buckets, {rate:.0} objects/s\n",
        rebuilt.objects,
        size(rebuilt.bytes),
        rebuilt.buckets
    );
    let lines = [
        ("part files read", rebuilt.files),
        ("damaged or unreadable files", rebuilt.bad_files),
        ("blobs without an owner description", rebuilt.unknown_blobs),
        ("older versions skipped", rebuilt.superseded),
        ("objects of deleted buckets skipped", rebuilt.in_deleted_buckets),
        ("uploads restored as objects", rebuilt.uploads_as_objects),
        ("uploads restored as open uploads", rebuilt.open_uploads),
        ("uploads with missing parts", rebuilt.uploads_with_gaps),
        ("blobs queued for repair", rebuilt.short_of_copies),
    ];
    for (what, count) in lines {
        let _ = writeln!(text, "  {what:<38} {count:>10}");
    }
    text.push('\n');
    for what in &rebuilt.assumed {
        let _ = writeln!(text, "  restored from an upload that may be incomplete: {what}");
    }
    for what in &rebuilt.left_out {
        let _ = writeln!(text, "  {what}");
    }
    for (from, to) in &rebuilt.moved {
        let _ = writeln!(text, "  {} was moved to {}", from.display(), to.display());
    }
    text.push('\n');
    missing(&mut text);
    text.push_str(
        "The server deletes the skipped files once they are a day old. If you need them, copy them before the next start.\n",
    );
    text
}
