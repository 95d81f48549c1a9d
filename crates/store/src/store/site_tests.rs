#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::meta::records::DuePass;
use crate::meta::records::site::InvalidSites;

/// The limit in `docs/reference/limits.md`.
const SITES_MAX: usize = 16;

const SITE: &str = "0123456789abcdef";

fn position(run: u64, epoch: u64, commits: (u64, u64)) -> SitePosition {
    SitePosition { site: SITE.to_owned(), run, epoch, first_commit: commits.0, last_commit: commits.1 }
}

#[test]
fn a_restart_differs_from_a_restore() {
    use DuePass::Compare;
    use DuePass::Repair;
    let before = position(1, 5, (80, 100));
    for (now, pass, what) in [
        (position(1, 5, (80, 99)), None, "an earlier response"),
        (position(1, 6, (120, 130)), None, "an election"),
        (position(2, 6, (101, 101)), None, "a restart"),
        (position(2, 6, (100, 900)), Some(Repair), "a backup that lacks one commit"),
        (position(2, 4, (70, 900)), Some(Repair), "a backup of an earlier start"),
        (position(2, 5, (80, 90)), Some(Repair), "the same backup again"),
        (position(2, 5, (80, 900)), Some(Repair), "the same backup again, with later writes"),
        (position(2, 8, (95, 900)), Some(Repair), "a backup, and restarts"),
        (position(2, 7, (150, 900)), Some(Compare), "a start that the source has not seen"),
        (position(2, 0, (0, 0)), Some(Compare), "a move to a shared database"),
        (SitePosition { site: "f".repeat(16), ..before.clone() }, Some(Repair), "a new bucket"),
    ] {
        assert_eq!(before.pass_after(&now), pass, "{what}");
    }
    let shared = position(7, 0, (0, 0));
    assert_eq!(
        (shared.pass_after(&shared), shared.pass_after(&position(8, 0, (0, 0)))),
        (None, Some(Compare))
    );
    assert_eq!(before.clone().followed_by(position(1, 5, (80, 99))), before);
    assert_eq!(before.followed_by(position(2, 4, (7, 9))).last_commit, 9);
}

#[test]
fn positions_and_sites_have_a_text() {
    let position = position(1, 2, (3, 4));
    assert_eq!(format!("{position} later").parse(), Ok(position));
    assert!("site 1 2 3 4".parse::<SitePosition>().is_err() && SITE.parse::<SitePosition>().is_err());
    assert_eq!(parse_sites(&[SITE; SITES_MAX].join(",")).unwrap().len(), SITES_MAX);
    for text in [String::new(), format!("{SITE},"), "x".repeat(16), [SITE; SITES_MAX + 1].join(",")] {
        assert_eq!(parse_sites(&text), Err(InvalidSites), "{text}");
    }
}
