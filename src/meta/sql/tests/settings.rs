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
