//! Plans of all statements.

use super::*;
use crate::meta::keys::ColumnFamily;

/// Returns all statements that have a plan.
fn statements() -> Vec<Statement> {
    let families = ColumnFamily::ALL.iter().copied().filter(|family| *family != ColumnFamily::Usage);
    let of_rows = [
        Statement::Get,
        Statement::Scan,
        Statement::ScanToEnd,
        Statement::Seeks,
        Statement::Replace,
        Statement::Take,
        Statement::Hold,
        Statement::Create,
        Statement::Put,
        Statement::Delete,
        Statement::Missing,
    ];
    let others = [
        Statement::Time,
        Statement::Generations,
        Statement::Probe,
        Statement::Outdate,
        Statement::Outdated,
        Statement::GetWithBody,
        Statement::Events,
        Statement::Lock,
        Statement::Usage,
        Statement::Usages,
        Statement::CreateSlot,
        Statement::Count,
        Statement::LockBucket,
        Statement::CheckBucket,
        Statement::SetUsage,
        Statement::DropUsage,
    ];
    families.flat_map(|family| of_rows.map(|statement| statement(family))).chain(others).collect()
}

/// A plan may be made while a table is empty, and is used when it has a million rows.
#[test]
#[ignore = "needs PostgreSQL: HOLDALL_TEST_POSTGRES"]
fn no_statement_reads_a_complete_table_even_if_it_was_planned_for_an_empty_one() {
    let database = TestDatabase::create("plans");
    drop(database.connect());
    database.sql("VACUUM ANALYZE");
    for statement in statements() {
        let text = statement.text();
        let count = (1..).take_while(|number| text.contains(&format!("${number}"))).count();
        let params = vec!["NULL"; count].join(", ");
        let execute = if count == 0 { "x".to_owned() } else { format!("x({params})") };
        let plan = database.sql(&format!(
            "SET plan_cache_mode = force_generic_plan; PREPARE x AS {text}; EXPLAIN EXECUTE {execute}"
        ));
        let plan: String = plan.concat().join("\n");
        assert!(!plan.contains("Seq Scan") && !plan.contains("Bitmap"), "{statement:?}: {plan}");
        let reads_rows = plan.contains(" on current") || plan.contains(" on usage");
        assert!(
            !reads_rows || plan.contains("Index Cond") || plan.contains("Insert"),
            "{statement:?}: {plan}"
        );
    }
}
