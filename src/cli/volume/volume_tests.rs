#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use holdall_front::api::admin::wire::Replica;

pub(super) fn volume(id: &str, path: &str) -> Volume {
    Volume {
        id: format!("{id:0<32}"),
        path: path.to_owned(),
        state: "active".to_owned(),
        health: "healthy".to_owned(),
        since: None,
        reason: None,
        replaced_elsewhere: false,
        capacity_bytes: 10 << 30,
        available_bytes: Some(3 << 29),
        metadata: None,
        progress: None,
    }
}

fn selected(text: &str) -> Result<String, String> {
    let volumes = vec![volume("abc1", "/mnt/a"), volume("abd2", "/mnt/b"), volume("f00", "/mnt/abc1")];
    select_volume(volumes, text).map(|volume| volume.path).map_err(|error| error.to_string())
}

#[test]
fn a_volume_is_selected_by_path_or_id_prefix() {
    for (text, path) in [
        ("abc", "/mnt/a"),
        ("ABD", "/mnt/b"),
        ("f", "/mnt/abc1"),
        ("/mnt/b", "/mnt/b"),
        ("/mnt/b/", "/mnt/b"),
        (&*format!("{:0<32}", "abc1"), "/mnt/a"),
    ] {
        assert_eq!(selected(text), Ok(path.to_owned()), "{text}");
    }
    let both = selected("ab").unwrap_err();
    assert!(both.contains("/mnt/a") && both.contains("/mnt/b"), "{both}");
    for text in ["", "x", "/mnt", "/mnt/c"] {
        assert!(selected(text).is_err(), "{text}");
    }
}

#[test]
fn the_table_shows_size_state_and_metadata_role() {
    let mut absent = volume("abd2", "/mnt/b");
    "absent".clone_into(&mut absent.health);
    absent.replaced_elsewhere = true;
    absent.available_bytes = None;
    absent.metadata = Some(Replica {
        role: "rebuilding".to_owned(),
        voter: false,
        commit: 1,
        behind: None,
        done_bytes: Some(50),
        total_bytes: Some(200),
        reason: None,
    });
    let text = list::table(&[volume("abc1", "/mnt/a"), absent]).to_owned();
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[0], "ID            PATH        SIZE     FREE  STATE   HEALTH            METADATA");
    assert_eq!(lines[1], "abc100000000  /mnt/a  10.0 GiB  1.5 GiB  active  healthy           -");
    assert_eq!(
        lines[2],
        "abd200000000  /mnt/b  10.0 GiB        -  active  absent, given up  rebuilding 25 %"
    );
}

#[test]
fn the_list_shows_role_and_class_also_for_a_server_without_them() {
    let old: LabelledVolume =
        serde_json::from_value(serde_json::to_value(volume("a", "/a")).unwrap()).unwrap();
    let new = LabelledVolume { role: "data".to_owned(), class: Some("hdd".to_owned()), ..old.clone() };
    let text = list::table_with_labels(&[old, new]).to_owned();
    let ends = ["METADATA  ROLE  CLASS", "both  -", "data  hdd"];
    assert!(
        text.lines().count() == 3 && text.lines().zip(ends).all(|(line, end)| line.ends_with(end)),
        "{text}"
    );
}

#[test]
fn an_unavailable_volume_is_not_reported_as_removable() {
    assert_eq!(drained("healthy", true), "is drained and can be removed");
    assert_eq!(drained("suspect", false), "is being drained");
    for is_done in [false, true] {
        let text = drained("absent", is_done);
        assert!(text.contains("--force") && !text.contains("can be removed"), "{text}");
    }
}
