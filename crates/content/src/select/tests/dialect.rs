//! Examples of the AWS SQL reference, and Ceph syntax that clients rely on.

use super::code;
use super::csv;
use super::json;
use super::value;
use crate::s3::error_code::ErrorCode;

#[test]
fn functions_return_the_documented_results() {
    for (expression, result) in [
        ("CHAR_LENGTH('')", "0"),
        ("CHARACTER_LENGTH('abcdefg')", "7"),
        ("LOWER('AbCdEfG!@#$')", "abcdefg!@#$"),
        ("UPPER('AbCdEfG!@#$')", "ABCDEFG!@#$"),
        ("SUBSTRING('123456789', 0)", "123456789"),
        ("SUBSTRING('123456789', 2)", "23456789"),
        ("SUBSTRING('123456789', -4)", "123456789"),
        ("SUBSTRING('123456789', 0, 999)", "123456789"),
        ("SUBSTRING('123456789', 1, 5)", "12345"),
        ("SUBSTRING('123456789' FROM 2 FOR 3)", "234"),
        ("SUBSTRING('123456789', -1, 3)", "1"),
        ("TRIM('   foobar   ')", "foobar"),
        ("TRIM(LEADING FROM '   foobar   ')", "foobar   "),
        ("TRIM(TRAILING FROM '   foobar   ')", "   foobar"),
        ("TRIM(BOTH '12' FROM '1112211foobar22211122')", "foobar"),
        ("COALESCE(NULL, MISSING, 1)", "EvaluatorBindingDoesNotExist"),
        ("COALESCE(NULL, NULL, 1)", "1"),
        ("NULLIF(1, 1)", ""),
        ("NULLIF(1, 2)", "1"),
        ("CAST('1' AS INT) + 1", "2"),
        ("CAST(0.456 AS FLOAT)", "0.456"),
        ("CAST('x' AS INT)", "CastFailed"),
        ("CAST('2007-04-05T14:30Z' AS TIMESTAMP)", "2007-04-05T14:30Z"),
        ("DATE_ADD(year, 5, `2010-01-01T`)", "2015-01-01T"),
        ("DATE_DIFF(month, `2010T`, `2011T`)", "12"),
        ("EXTRACT(HOUR FROM `2017-01-02T03:04:05+07:08`)", "3"),
        ("EXTRACT(TIMEZONE_HOUR FROM `2017-01-02T03:04:05+07:08`)", "7"),
        ("TO_STRING(TO_TIMESTAMP('1969-07-20T20:18Z'), 'MMMM d, y')", "\"July 20, 1969\""),
        ("UTCNOW()", "2023-11-14T22:13:20.000Z"),
        ("CASE 2 WHEN 1 THEN 'one' WHEN 2 THEN 'two' ELSE 'many' END", "two"),
        ("FROBNICATE(1)", "UnsupportedFunction"),
        ("LOWER('a', 'b')", "EvaluatorInvalidArguments"),
        ("LOWER(1)", "IncorrectSqlFunctionArgumentType"),
    ] {
        assert_eq!(value(expression), result, "{expression}");
    }
}

#[test]
fn operators_follow_three_valued_logic() {
    for (expression, result) in [
        ("1 + 2 * 3 - 4 / 2", "5"),
        ("-(1.5) % 1", "-0.5"),
        ("NULL = NULL", ""),
        ("NULL AND FALSE", "false"),
        ("NULL OR TRUE", "true"),
        ("NOT NULL", ""),
        ("_9 IS MISSING", "true"),
        ("_1 IS NOT MISSING", "true"),
        ("_9 IS NULL", "true"),
        ("2 BETWEEN 1 AND 3", "true"),
        ("2 NOT BETWEEN 1 AND 3", "false"),
        ("_1 IN ('a', 'b')", "true"),
        ("_1 NOT IN ('b', NULL)", ""),
        ("'abc' LIKE 'a%'", "true"),
        ("'abc' LIKE '_b_'", "true"),
        ("'abc' LIKE 'a%b'", "false"),
        ("'aXbXc' LIKE '%X_'", "true"),
        ("'a%c' LIKE 'a!%c' ESCAPE '!'", "true"),
        ("'abc' LIKE 'a!%c' ESCAPE '!'", "false"),
        ("'abc' LIKE LOWER('A%')", "true"),
        ("'10' > 9", "true"),
        ("(1 = 1) = TRUE", "true"),
    ] {
        assert_eq!(value(expression), result, "{expression}");
    }
}

#[test]
fn aggregates_return_one_record() {
    let rows = "1,a\n2,b\n3,\n";
    let all = "SELECT COUNT(*), COUNT(0), SUM(CAST(_1 AS INT)), AVG(CAST(_1 AS INT)), MIN(_1) + 1, MAX(_1) FROM S3Object";
    assert_eq!(csv(all, rows).unwrap(), "3,3,6,2,2,3\n");
    assert_eq!(csv("SELECT SUM(_1), COUNT(*) FROM S3Object WHERE _1 > 5", rows).unwrap(), ",0\n");
    for (sql, expected) in [
        ("SELECT _1, COUNT(*) FROM S3Object", ErrorCode::UnsupportedSqlStructure),
        ("SELECT _1 FROM S3Object WHERE COUNT(*) > 1", ErrorCode::UnsupportedSqlStructure),
        ("SELECT SUM(*) FROM S3Object", ErrorCode::ParseUnsupportedCallWithStar),
        ("SELECT SUM(_1, _2) FROM S3Object", ErrorCode::ParseNonUnaryAgregateFunctionCall),
        ("SELECT SUM(_2) FROM S3Object", ErrorCode::InvalidDataType),
    ] {
        assert_eq!(code(csv(sql, rows)), expected, "{sql}");
    }
}

/// Examples of the AWS documentation.
#[test]
fn from_paths_select_rows() {
    let rules = "{ \"Rules\": [ {\"id\": \"1\"}, {\"expr\": \"y > x\"}, {\"id\": \"2\", \"expr\": \"z = DEBUG\"} ]}\n\
                 { \"created\": \"June 27\", \"modified\": \"July 6\" }";
    let ids = json("SELECT id FROM S3Object[*].Rules[*].id", rules).unwrap();
    assert_eq!(ids, "{\"id\":\"1\"}\n{}\n{\"id\":\"2\"}\n{}\n");
    let ids = json("SELECT id FROM S3Object[*].Rules[*].id WHERE id IS NOT MISSING", rules).unwrap();
    assert_eq!(ids, "{\"id\":\"1\"}\n{\"id\":\"2\"}\n");

    let susan = r#"{"name": "Susan Smith", "org": "engineering", "projects":
        [{"project_name":"project1", "completed":false}, {"project_name":"project2", "completed":true}]}"#;
    for (sql, result) in [
        ("Select s.name from S3Object s", r#"{"name":"Susan Smith"}"#),
        ("Select s.projects[0].project_name from S3Object s", r#"{"project_name":"project1"}"#),
        ("SELECT _1.name, _1.org FROM S3Object[*]", r#"{"name":"Susan Smith","org":"engineering"}"#),
        ("SELECT p.completed AS done FROM S3Object[*].projects[1] p", r#"{"done":true}"#),
        ("SELECT * FROM S3Object[*].org", r#"{"_1":"engineering"}"#),
        ("SELECT COUNT(*) FROM S3Object[*].projects[*]", r#"{"_1":2}"#),
        ("SELECT s.NAME FROM S3Object s", r#"{"NAME":"Susan Smith"}"#),
        ("SELECT s.\"NAME\" FROM S3Object s", "{}"),
    ] {
        assert_eq!(json(sql, susan).unwrap().trim_end(), result, "{sql}");
    }
    assert_eq!(code(json("SELECT * FROM S3Object.projects", susan)), ErrorCode::ParseInvalidPathComponent);
    assert_eq!(code(csv("SELECT * FROM S3Object[*].a", "a")), ErrorCode::ParseInvalidPathComponent);
    assert_eq!(code(json("SELECT s.a FROM S3Object s", r#"{"a":1,"A":2}"#)), ErrorCode::AmbiguousFieldName);
}

#[test]
fn invalid_queries_return_the_documented_error_code() {
    for (sql, expected) in [
        ("", ErrorCode::ParseUnexpectedToken),
        ("DELETE FROM S3Object", ErrorCode::ParseUnexpectedToken),
        ("SELECT 1", ErrorCode::ParseSelectMissingFrom),
        ("SELECT * FROM other", ErrorCode::ParseUnsupportedSyntax),
        ("SELECT *, _1 FROM S3Object", ErrorCode::ParseAsteriskIsNotAloneInSelectList),
        ("SELECT _1 FROM S3Object GROUP BY _1", ErrorCode::ParseUnexpectedToken),
        ("SELECT _1 FROM S3Object WHERE (SELECT 1) = 1", ErrorCode::ParseUnsupportedSyntax),
        ("SELECT name FROM S3Object", ErrorCode::EvaluatorBindingDoesNotExist),
        ("SELECT _0 FROM S3Object", ErrorCode::InvalidColumnIndex),
        ("SELECT 'open FROM S3Object", ErrorCode::LexerInvalidChar),
    ] {
        assert_eq!(code(csv(sql, "a")), expected, "{sql}");
    }
}

/// AWS returns an error for these queries, so supporting the Ceph syntax breaks no client.
#[test]
fn ceph_syntax_is_supported() {
    let rows = "1,2\n30,40\n";
    assert_eq!(csv("select int(_1)+float(_2) from stdin where _2 = \"40\";", rows).unwrap(), "70\n");
    assert_eq!(csv("select _1 from s3object where _1 like \"_0\"", rows).unwrap(), "30\n");
    let alias = "select int(_1) as a1, int(_2) as a2, (a1+a2) as a3 from s3object where a3>10";
    assert_eq!(csv(alias, rows).unwrap(), "30,40,70\n");
    let circle = csv("select a2+1 as a1, a1+1 as a2 from s3object", rows);
    assert_eq!(code(circle), ErrorCode::ParseUnsupportedAlias);
}
