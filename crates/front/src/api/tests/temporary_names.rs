//! Thinning forgets the saves that programs make through temporary names, but no document that was only given such a name.

use std::time::Duration;

use serde_json::json;

use super::Server;
use super::file_history::moment;
use super::files::Person;
use crate::store::trash::entries::KeySelection;
use crate::sys::timer::TestClock;

/// Sends requests: `+KEY` writes `size` bytes, `*KEY` does so as the root user, `0KEY` writes an empty file, `-KEY` deletes, and `FROM>TO` renames.
pub(super) async fn play(person: &Person<'_>, steps: &str, size: u64) {
    for step in steps.split(' ') {
        match (step.split_at(1), step.split_once('>')) {
            (_, Some((from, to))) => person.rename_over(from, to).await,
            (("-", key), _) => person.remove(key).await,
            (("0", key), _) => assert_eq!(person.save(key, 0).await, 200, "{steps}"),
            (("*", key), _) => {
                let (path, body) = (format!("/{}/{key}", person.home), vec![0; size as usize]);
                assert_eq!(person.server.send("PUT", &path, &[], &body).await.status, 200, "{steps}");
            }
            ((_, key), _) => assert_eq!(person.save(key, size).await, 200, "{steps}"),
        }
        moment(person.server).await;
    }
}

#[actix_rt::test]
async fn a_document_of_another_person_outlasts_thinning_under_any_temporary_name() {
    const SIZE: u64 = 77;
    for steps in [
        "doc>c.tmp -c.tmp +c.tmp -c.tmp",
        "old>c.bak doc>c.bak +new new>c.bak",
        "+c.tmp doc>c.tmp +c.tmp -c.tmp",
        "old>x x>c.tmp -c.tmp doc>x x>c.tmp -c.tmp +c.tmp -c.tmp",
        "doc>x.tmp x.tmp>old +old",
        "+c.tmp -c.tmp doc>x.tmp x.tmp>c.tmp -c.tmp +y.tmp y.tmp>c.tmp -c.tmp",
        "doc>old.Ab1 old.Ab1>old +old",
        "doc>old.aBcd12 old.aBcd12>old +old +old",
        "+old.aBcd12 doc>old.aBcd12 old.aBcd12>old +old +old",
        "doc>aside +doc doc>c.bak -c.bak aside>doc doc>c.bak -c.bak +c.bak -c.bak",
    ] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        play(&ada, "*old *doc -doc", 1).await;
        play(&ada, "*doc", SIZE).await;
        play(&ada, steps, 2).await;
        play(&ada, &["+other"; 15].join(" "), 200).await;
        let store = &server.fixture.store;
        let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
        let entries = store.trash().list(home, "", None, 100).await.unwrap();
        let count = |size| entries.iter().filter(|entry| entry.version.record.head.size == size).count();
        assert!(count(SIZE) > 0 && count(200) < 10, "{steps}");
    }
}

#[actix_rt::test]
async fn saves_through_unique_names_or_by_several_people_do_not_fill_the_trash() {
    for steps in [
        "+sedAb# d>d.bak sedAb#>d",
        "+.d.Ab# d>d~ .d.Ab#>d",
        "+d.bak.Ab# d.bak.Ab#>d.bak +d -d.bak",
        "d>d.bak *d -d.bak",
        // rsync, Qt and `sed -i`.
        "+.d.Abcd# .d.Abcd#>d",
        "+d.aBcd# d.aBcd#>d",
        "0sedaBcd# +sedaBcd# sedaBcd#>d",
        "+.d.Abcd# +.d.Abcd# .d.Abcd#>d",
        "d>d~ 0d +d",
        // Python's `tempfile`, and Node's `write-file-atomic`.
        "+tmpk3_x9z# tmpk3_x9z#>d",
        "+d.40961287# d.40961287#>d",
        // Vim and Python on a mounted drive.
        "d>d~ -d~ +d",
        "0tmpk3_x9z# tmpk3_x9z#>d +d",
        // A session of Emacs.
        "d>d~ +d +d",
    ] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        play(&ada, "+d", 100).await;
        for save in 10..30 {
            play(&ada, &steps.replace('#', &save.to_string()), 100).await;
        }
    }
}

#[actix_rt::test]
async fn an_older_file_that_its_author_renames_over_another_outlasts_thinning() {
    let Some(clock) = TestClock::take() else { return };
    for name in ["old.aBcd12", "old.bak", "20260131"] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        play(&ada, &format!("+old +{name}"), 77).await;
        clock.advance(Duration::from_secs(600));
        play(&ada, &format!("{name}>old"), 0).await;
        assert_eq!(outlasting(&ada, "old", 77).await, 2, "{name}");
    }
}

#[actix_rt::test]
async fn an_older_file_with_a_name_like_that_of_a_save_leaves_a_deleted_file_in_the_bin() {
    let Some(clock) = TestClock::take() else { return };
    for (name, age, deleted) in [
        ("plan.2024Q1", 0, 0),
        ("plan.2024Q1", 600, 1),
        ("plan.bak", 0, 0),
        ("plan.bak", 600, 1),
        ("20240101", 600, 1),
    ] {
        let server = Server::new();
        let ada = server.registered("ada", 1000).await;
        play(&ada, &format!("+plan +{name}"), 77).await;
        clock.advance(Duration::from_secs(age));
        play(&ada, &format!("-plan {name}>plan"), 0).await;
        let store = &server.fixture.store;
        let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
        let history = store.trash().histories(home, "plan", None).await.unwrap().0.remove(0);
        assert_eq!(history.deleted_files().count(), deleted, "{name} {age}");
    }
}

/// Overwrites a file until its versions are thinned out, and returns the number of its entries that have a size.
async fn outlasting(person: &Person<'_>, key: &str, size: u64) -> usize {
    play(person, &vec![format!("+{key}"); 15].join(" "), 200).await;
    let store = &person.server.fixture.store;
    let home = store.buckets().get_by_name(&person.home).await.unwrap().unwrap().record.id;
    let entries = store.trash().selected(home, KeySelection::Exact(key), None, 100).await.unwrap();
    let count = |size| entries.iter().filter(|entry| entry.version.record.head.size == size).count();
    assert!(count(200) < 10, "{entries:?}");
    count(size)
}

#[actix_rt::test]
async fn the_first_content_of_a_file_that_was_created_empty_outlasts_thinning() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    play(&ada, "0doc +doc", 77).await;
    assert_eq!(outlasting(&ada, "doc", 77).await, 1);
}

#[actix_rt::test]
async fn a_file_keeps_versions_and_share_whenever_its_backup_file_goes() {
    for steps in ["d>d~ +d", "d>d~ 0d +d", "d>d~ -d~ +d", "+n.tmp d>o.tmp -o.tmp n.tmp>d", "d>d~ +d -d~"] {
        let server = Server::new();
        let (ada, bob) = (server.registered("ada", 10_000).await, server.registered("bob", 1).await);
        play(&ada, "+d", 1).await;
        ada.call("PUT", "shares", json!({ "key": "d", "name": "bob", "access": "read" })).await;
        for size in 2..=4 {
            play(&ada, steps, size).await;
        }
        assert_eq!((ada.earlier("d").await, ada.bin().await.len()), (vec![1, 2, 3], 0), "{steps}");
        assert_eq!(bob.s3("GET", (&ada.home, "d"), "").await, (200, "xxxx".to_owned()), "{steps}");
    }
}

#[actix_rt::test]
async fn a_backup_file_that_stays_neither_takes_versions_along_nor_a_restore_its_file() {
    let Some(clock) = TestClock::take() else { return };
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    play(&ada, "+d", 100).await;
    let mut times = Vec::new();
    for size in 101..=130 {
        play(&ada, "d>d~ +d", size).await;
        times.push((moment(&server).await, size as usize));
    }
    clock.advance(Duration::from_secs(600));
    let versions = ada.earlier("d").await;
    assert!(versions[0] == 100 && (2..10).contains(&versions.len()), "{versions:?}");
    ada.remove("d~").await;
    ada.call("POST", "purge", json!({ "keys": ["d~"] })).await;
    assert_eq!(ada.earlier("d").await, versions);
    let (time, size) = times[10];
    ada.restore_to(time).await.unwrap();
    assert!((100..=size).contains(&ada.size_of("d").await));
}

#[actix_rt::test]
async fn another_folder_or_another_author_completes_no_save() {
    for steps in [
        "x/d>x/d~ -x/d~ -x/ 0x/ +x/d",
        "x/d>x/d~ -x/d~ -x/ +x/d",
        "x/d>x/d~ -x/d~ +y/n.tmp y/n.tmp>x/d",
        "x/d>y/d~ -y/d~ +x/d",
        "x/d>www.sb-bau.de/d -www.sb-bau.de/d +x/d",
        "x/d>x/d~ -x/d~ *x/d",
        "*x/d.part -x/d x/d.part>x/d",
        "x/d>x/20270108 +x/d -x/20270108",
    ] {
        let server = Server::new();
        let (ada, bob) = (server.registered("ada", 10_000).await, server.registered("bob", 1).await);
        play(&ada, "0x/ 0y/ 0www.sb-bau.de/ +x/d", 1).await;
        ada.call("PUT", "shares", json!({ "key": "x/d", "name": "bob", "access": "read" })).await;
        play(&ada, steps, 2).await;
        let status = bob.s3("GET", (&ada.home, "x/d"), "").await.0;
        assert_eq!((status, ada.earlier("x/d").await), (403, Vec::new()), "{steps}");
    }
}

#[actix_rt::test]
async fn a_backup_file_goes_to_the_bin_if_its_content_is_no_version_any_more() {
    let server = Server::new();
    let (ada, bob) = (server.registered("ada", 1000).await, server.registered("bob", 1).await);
    play(&ada, "+d", 1).await;
    ada.call("PUT", "shares", json!({ "key": "d", "name": "bob", "access": "read" })).await;
    play(&ada, "d>d.tmp +d", 2).await;
    let store = &server.fixture.store;
    let home = store.buckets().get_by_name(&ada.home).await.unwrap().unwrap().record.id;
    store.trash().empty((home, KeySelection::Exact("d")), store.now(), None).await.unwrap();
    ada.remove("d.tmp").await;
    assert_eq!((ada.bin().await["d.tmp"], bob.s3("GET", (&ada.home, "d"), "").await.0), (1, 200));
}

#[actix_rt::test]
async fn a_share_returns_after_the_write_of_another_person_only_when_the_save_ends() {
    for (steps, status) in [("d>d~ *d", 403), ("+n.tmp d>o.tmp *d n.tmp>d -o.tmp", 200)] {
        let server = Server::new();
        let (ada, bob) = (server.registered("ada", 10_000).await, server.registered("bob", 1).await);
        play(&ada, "+d", 1).await;
        ada.call("PUT", "shares", json!({ "key": "d", "name": "bob", "access": "read" })).await;
        play(&ada, steps, 2).await;
        assert_eq!(bob.s3("GET", (&ada.home, "d"), "").await.0, status, "{steps}");
        assert_eq!((ada.earlier("d").await[0], ada.bin().await.len()), (1, 0), "{steps}");
    }
}
