#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

const ID: DatabaseId = DatabaseId { cluster: 7, database: 16_384, tables: 16_400 };

fn primary(timeline: i64, started: i64) -> DatabaseInstance {
    DatabaseInstance {
        id: ID,
        run: PrimaryRun { timeline, started },
        accepts_writes: true,
        is_standby: false,
    }
}

/// Returns the next mark of a server whose URL has the hosts a and b.
fn after(mark: &Mark, instance: &DatabaseInstance) -> Mark {
    mark.next(mark, instance, &["a".to_owned(), "b".to_owned()], "s3://parts")
}

fn first() -> Mark {
    after(&Mark::unbound(&[9; 16]), &primary(1, 100))
}

#[test]
fn a_restart_and_a_failover_need_no_command() {
    let mark = first();
    assert_eq!(mark.judge(&mark, &primary(1, 100), "another name of a"), Ok(()));
    assert_eq!(mark.judge(&mark, &primary(1, 200), "a"), Ok(()));
    assert_eq!(mark.judge(&mark, &primary(2, 50), "b"), Ok(()));
    // The server was killed between its two writes.
    let pending = after(&mark, &primary(2, 50));
    assert_eq!(pending.judge(&mark, &primary(2, 50), "b"), Ok(()));
    assert!(!pending.has_lost(&mark));
}

#[test]
fn a_restored_dump_is_a_copy_wherever_it_is() {
    let mark = first();
    for id in
        [DatabaseId { cluster: 8, ..ID }, DatabaseId { database: 1, ..ID }, DatabaseId { tables: 1, ..ID }]
    {
        let restored = DatabaseInstance { id, ..primary(1, 100) };
        let copy = Err(Mismatch::Copy { found: id, bound: ID });
        assert_eq!(mark.judge(&mark, &restored, "a"), copy);
        assert_eq!(
            Mark::unbound(&[9; 16]).judge(&mark, &restored, "a"),
            copy,
            "a dump from before the binding"
        );
    }
    let hidden = DatabaseInstance { id: DatabaseId { cluster: 0, ..ID }, ..primary(0, 100) };
    assert_eq!(mark.judge(&mark, &hidden, "a"), Ok(()), "the database no longer reveals its numbers");
}

#[test]
fn a_copy_of_the_files_is_refused_by_its_address_or_by_what_it_lacks() {
    let (copied, copy) = (first(), primary(1, 300));
    assert_eq!(copied.judge(&copied, &copy, "c"), Err(Mismatch::UnknownHost));
    assert_eq!(copied.judge(&copied, &primary(2, 300), "c"), Err(Mismatch::UnknownHost));
    let original = after(&copied, &primary(1, 100));
    assert_eq!(copied.judge(&original, &copy, "a"), Err(Mismatch::LacksChanges));
    assert_eq!(copied.judge(&original, &primary(2, 300), "a"), Err(Mismatch::LacksChanges));
}

#[test]
fn of_two_primaries_only_the_one_with_the_stored_mark_goes_on() {
    let (one, other) = (after(&first(), &primary(1, 100)), after(&first(), &primary(1, 300)));
    let further = after(&other, &primary(1, 300));
    assert_eq!(further.judge(&one, &primary(1, 300), "b"), Err(Mismatch::LacksChanges));
    assert_eq!(one.judge(&other, &primary(1, 100), "a"), Err(Mismatch::LacksChanges));
}

#[test]
fn a_former_primary_is_refused() {
    let promoted = after(&first(), &primary(2, 50));
    let refusal = first().judge(&promoted, &primary(1, 200), "a");
    assert_eq!(refusal, Err(Mismatch::OlderTimeline { found: 1, bound: 2 }));
}

#[test]
fn an_adopted_restore_replaces_the_original() {
    let (restored, instance) = (first(), primary(1, 300));
    let original = after(&after(&restored, &primary(1, 100)), &primary(2, 50));
    let adopted = restored.without_history().next(&original, &instance, &["c".to_owned()], "s3://parts");
    assert_eq!(adopted.judge(&adopted, &primary(1, 400), "c"), Ok(()));
    assert_eq!(original.judge(&adopted, &primary(2, 50), "b"), Err(Mismatch::LacksChanges));
    assert!(adopted.sequence > original.sequence);
}

#[test]
fn a_part_store_that_went_back_has_lost_marks() {
    let third = after(&after(&first(), &primary(1, 100)), &primary(1, 100));
    assert!(third.has_lost(&first()) && !third.has_lost(&third));
}

#[test]
fn marks_keep_their_format() {
    let document = r#"{"format":1,"database":{"cluster":7,"database":16384,"tables":16400},"sequence":1,"published":0,"runs":[{"timeline":1,"started":100,"last":1}],"hosts":["a","b"],"stores":["s3://parts"],"delete_from":0,"sweep_from":0,"verify_from":0}"#;
    let bytes = [&[9; 16], document.as_bytes()].concat();
    assert_eq!((Mark::decode(&bytes), first().encode()), (Ok(first()), bytes.clone()));
    assert_eq!(Mark::decode(&[9; 16]), Ok(Mark::unbound(&[9; 16])), "the object of earlier releases");
    assert_eq!(Mark::decode(&bytes[..40]), Err(Mismatch::NoMark));
    assert_eq!(Mark::decode(&[&[9; 16][..], br#"{"format":2}"#].concat()), Err(Mismatch::NewerFormat));
}

#[test]
fn a_mark_does_not_grow_without_end() {
    let mut mark = first();
    for number in 0..200 {
        mark = mark.next(&mark, &primary(1, number), &[format!("host{number}")], &format!("store{number}"));
    }
    assert_eq!((mark.runs.len(), mark.hosts.len(), mark.stores.len()), (RUNS_MAX, NAMES_MAX, NAMES_MAX));
    assert!(mark.describes(&primary(1, 199), &["host199".to_owned()], "store199"));
}
