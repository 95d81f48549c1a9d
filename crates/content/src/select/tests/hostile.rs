//! Queries and objects that try to use up memory, time or the stack.

use std::cell::Cell;
use std::sync::Arc;

use super::Object;
use super::ReceivedMessages;
use super::code;
use super::csv;
use super::json;
use super::select;
use crate::base::Timestamp;
use crate::s3::error_code::ErrorCode;
use crate::select::Request;
use crate::select::Source;
use crate::select::run_guarded;

#[test]
fn records_above_the_maximum_length_return_an_error() {
    let long = "x".repeat(3 << 20);
    assert_eq!(code(csv("select count(*) from s3object", &long)), ErrorCode::OverMaxRecordSize);
    let list = format!("{{\"a\":[{}1]}}", "1,".repeat(1 << 20));
    assert_eq!(code(json("select count(*) from s3object", &list)), ErrorCode::OverMaxRecordSize);
    // The limit applies to each row of a long document, not to the document.
    assert_eq!(json("select count(*) from s3object[*].a[*]", &list).unwrap(), "{\"_1\":1048577}\n");
    let many = format!("select {}_1 from s3object", "_1,".repeat(3000));
    assert_eq!(code(csv(&many, &"x".repeat(1000))), ErrorCode::OverMaxRecordSize);
}

#[test]
fn queries_above_the_maximum_depth_return_an_error() {
    for (sql, expected) in [
        (format!("select {}1 from s3object", "1+".repeat(2400)), None),
        (format!("select {}1 from s3object", "1+".repeat(20_000)), Some(ErrorCode::MaxOperatorsExceeded)),
        (
            format!("select {}1{} from s3object", "(".repeat(500), ")".repeat(500)),
            Some(ErrorCode::ParseUnexpectedToken),
        ),
        (format!("select '{}' from s3object", "x".repeat(300_000)), Some(ErrorCode::ExpressionTooLong)),
    ] {
        assert_eq!(csv(&sql, "a").err().map(|error| error.code), expected, "{}", &sql[..40]);
    }
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    assert_eq!(code(json("select * from s3object", &deep)), ErrorCode::JSONParsingError);
    // Aliases that refer to each other, in a long chain or many times.
    let long = format!("select {0}b as a, {0}a as b from s3object", "1+".repeat(1000));
    assert_eq!(code(csv(&long, "a")), ErrorCode::MaxOperatorsExceeded);
    let often: String = (1..40).map(|n| format!(", a{}+a{} as a{n}", n - 1, n - 1)).collect();
    assert_eq!(
        code(csv(&format!("select 1 as a0{often} from s3object"), "a")),
        ErrorCode::MaxOperatorsExceeded
    );
}

#[test]
fn like_patterns_have_no_exponential_run_time() {
    let text = "a".repeat(100_000);
    let sql = format!("select count(*) from s3object where _1 like '{}b'", "a%".repeat(50));
    assert_eq!(csv(&sql, &text).unwrap(), "0\n");
}

/// Asserts that a query over CSV with a header ends at a limit whose description contains `limit`.
#[track_caller]
fn assert_limit(sql: &str, object: &str, limit: &str) {
    let input = "<CSV><FileHeaderInfo>USE</FileHeaderInfo></CSV>";
    let error = select(sql, object.as_bytes(), input, "CSV", "").err().unwrap();
    assert_eq!(error.code, ErrorCode::MaxOperatorsExceeded, "{error}");
    assert!(error.message.contains(limit), "{error}");
}

const ROW_LIMIT: &str = "32000000 steps for one record";

#[test]
fn the_work_for_one_record_is_limited() {
    let wide = format!("a\n{}\n", "a".repeat(1_000_000));
    for condition in [
        format!("'b' in ({}a)", "a,".repeat(500)),
        format!("{}a{} = 'b'", "lower(".repeat(20), ")".repeat(20)),
        format!("a like '%{}b'", "a".repeat(20_000)),
    ] {
        assert_limit(&format!("select 1 from s3object where {condition}"), &wide, ROW_LIMIT);
    }
    let padded = format!("a\n{}1\n", "0".repeat(1_000_000));
    assert_limit(&format!("select a in ({}2) from s3object", "2,".repeat(500)), &padded, ROW_LIMIT);
    let list = format!("{{\"a\":[{}1]}}", "1,".repeat(100_000));
    let copies = format!("select 1 in ({}a) from s3object", "a,".repeat(100));
    assert!(json(&copies, &list).unwrap_err().message.contains(ROW_LIMIT));
}

#[test]
fn ordinary_queries_over_the_longest_records_stay_below_the_limit() {
    let wide = "a".repeat(1_000_000);
    let coalesce = format!("select char_length(coalesce({}_1)) from s3object", "_1,".repeat(2000));
    assert_eq!(csv(&coalesce, &wide).unwrap(), "1000000\n");
    let trim = format!("select trim(both '{}a' from _1) from s3object", "b".repeat(200_000));
    assert_eq!(csv(&trim, &wide).unwrap(), "\n");
    assert_eq!(csv("select count(*) from s3object where upper(_1) like '%AAB%'", &wide).unwrap(), "0\n");
    let list = format!("select _1 from s3object where _1 in ({}2)", "1,".repeat(50_000));
    assert_eq!(csv(&list, "2\n3\n").unwrap(), "2\n");
}

#[test]
fn the_work_of_a_query_is_limited_by_the_size_of_its_input() {
    let sql =
        format!("select '{}' as c from s3object where a in ({}c)", "x".repeat(100_000), "c,".repeat(50));
    assert_limit(&sql, &"a\n".repeat(1000), "for each stored byte");
}

#[test]
fn the_work_of_binding_is_limited() {
    let doubled: String = (1..12).map(|n| format!(", a{0} = a{0} as a{n}", n - 1)).collect();
    assert_limit(&format!("select '{}' as a0{doubled} from s3object", "x".repeat(200_000)), "h\n", ROW_LIMIT);
    assert_limit(&format!("select {}_1 from s3object", "_1,".repeat(1000)), &",".repeat(200_000), ROW_LIMIT);
}

#[test]
fn the_work_of_parsing_is_limited() {
    assert_limit(&format!("select coalesce({}1) from s3object", "1,".repeat(100_000)), "a", "5000 columns");
    assert_limit(&format!("select 1 in ({}1) from s3object", "1,".repeat(100_000)), "a", "50000 values");
    // CAST without AS is read a second time, as a function.
    let list = format!("1 in ({}1)", "1,".repeat(50_000));
    let casts = format!("select {}{list}{} from s3object", "cast(".repeat(30), ")".repeat(30));
    assert_limit(&casts, "a", "steps to be parsed");
    let missing = format!("select ({list}){} from s3object", " is missing".repeat(2000));
    assert_eq!(csv(&missing, "a").unwrap(), "false\n");
    let statement = "select 1 in ((delete from a)) from s3object";
    assert_eq!(code(csv(statement, "a")), ErrorCode::ParseUnsupportedSyntax);
}

#[test]
fn the_deepest_queries_fit_on_the_stack() {
    for (before, after) in [
        ("", "+1"),
        ("", "||1"),
        ("", "::int"),
        ("", "[1]"),
        ("", ".a"),
        ("", " like 'a'"),
        ("", " at time zone 'a'"),
        ("-", ""),
        ("not ", ""),
        ("interval ", ""),
        ("array<", ""),
        ("[", ""),
        ("{", ""),
        ("case ", ""),
        ("nullable(", ""),
    ] {
        for count in [1600, 2490, 4990] {
            let sql =
                format!("select {}_1{} is true from s3object", before.repeat(count), after.repeat(count));
            let error = csv(&sql, "1").err();
            assert!(error.is_none_or(|error| error.code.status() == 400 && error.message.len() < 1000));
        }
    }
}

#[test]
fn long_delimiters_count_for_the_length_of_a_record() {
    let output = format!("CSV><FieldDelimiter>{}</FieldDelimiter></CSV><Other", "x".repeat(10_000));
    let result = select("select * from s3object", ",".repeat(1000).as_bytes(), "<CSV/>", &output, "");
    assert_eq!(result.err().map(|error| error.code), Some(ErrorCode::OverMaxRecordSize));
}

#[test]
fn a_query_looks_for_its_client_after_each_costly_record() {
    let document = "<SelectRequest><Expression>select count(*) from s3object where lower(_1) = ''</Expression>\
                    <ExpressionType>SQL</ExpressionType><InputSerialization><CSV/></InputSerialization>\
                    <OutputSerialization><CSV/></OutputSerialization></SelectRequest>";
    let request = Request::read(document.as_bytes()).unwrap();
    let source: Arc<dyn Source> = Arc::new(Object(("a".repeat(50_000) + "\n").repeat(10).into_bytes()));
    let (checks, mut messages) = (Cell::new(0), ReceivedMessages::default());
    let is_wanted = || checks.replace(checks.get() + 1) < 5;
    assert!(run_guarded(&request, &source, &mut messages, Timestamp::from_secs(0), &is_wanted).is_err());
    assert_eq!(checks.get(), 6);
}
