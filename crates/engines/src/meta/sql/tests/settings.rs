//! Databases whose settings differ from those of a developer's machine.

use super::*;
use crate::meta::sql::statements::REFUSED;
use crate::meta::sql::usage;

#[test]
fn counters_are_read_from_errors_in_any_language() {
    for (open, close) in [("\"", "\""), ("»", "«"), ("«", "»"), ("« ", " »")] {
        let usage = usage::parse(&format!("bigint: {open}{REFUSED}1 2 3 -1 5{close}")).unwrap();
        assert_eq!(
            (usage.objects, usage.bytes, usage.quota.objects, usage.quota.bytes),
            (2, 3, None, Some(5))
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn commits_are_synchronous_whatever_the_database_has() {
    let database = TestDatabase::create("asynchronous");
    database.sql(&format!(
        "ALTER DATABASE {} SET synchronous_commit TO off",
        database.sql("SELECT current_database()")[0][0]
    ));
    assert_eq!(database.sql("SHOW synchronous_commit")[0][0], "off");
    drop(database.connect());
    assert_eq!(database.sql("SHOW synchronous_commit")[0][0], "on");
    let separator = if database.url.contains('?') { '&' } else { '?' };
    let url = format!("{}{separator}options=-csynchronous_commit%3Doff", database.url);
    let refusal = SqlMetadataStore::connect(&url).err().unwrap().to_string();
    assert!(refusal.contains("synchronous_commit stays off"), "{refusal}");
}

#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn a_role_that_only_owns_its_schema_is_enough() {
    let (database, role) = (TestDatabase::create("schema_owner"), format!("owner_{}", std::process::id()));
    database.sql(&format!(
        "CREATE ROLE {role} LOGIN PASSWORD 'secret'; CREATE SCHEMA holdall AUTHORIZATION {role}"
    ));
    let (scheme, rest) = database.url.split_once("://").unwrap();
    let url = format!("{scheme}://{role}:secret@{}", rest.split_once('@').map_or(rest, |(_, host)| host));
    let opened = SqlMetadataStore::connect(&url).map(drop);
    database.sql(&format!("DROP OWNED BY {role} CASCADE; DROP ROLE {role}"));
    opened.unwrap();
}
