#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;

fn written(output: &Output, fields: &[(&str, Value)]) -> String {
    let mut out = Vec::new();
    let mut record = Record::begin(output, &mut out);
    for (name, value) in fields {
        record.value(name, value).unwrap();
    }
    record.end();
    String::from_utf8(out).unwrap()
}

#[test]
fn csv_fields_are_quoted_when_needed() {
    let csv = |quotes_always| Output::Csv {
        record_delimiter: "\n".to_owned(),
        field_delimiter: ",".to_owned(),
        quote: '"',
        quote_escape: '"',
        quotes_always,
    };
    let text = |text: &str| ("c", Value::Text(text.to_owned()));
    let fields =
        [("c", Value::Missing), text("a,b"), text("say \"x\""), ("c", Value::Boolean(true)), text("plain")];
    assert_eq!(written(&csv(false), &fields), ",\"a,b\",\"say \"\"x\"\"\",true,plain\n");
    assert_eq!(written(&csv(true), &fields[3..]), "\"true\",\"plain\"\n");
    let nested = Record::begin(&csv(false), &mut Vec::new()).value("c", &Value::List(Vec::new()));
    assert_eq!(nested.unwrap_err().code, ErrorCode::InvalidDataType);
}

#[test]
fn json_output_omits_missing_values() {
    let json = Output::Json { record_delimiter: ";".to_owned() };
    let list = Value::List(vec![
        Value::integer(1),
        Value::Null,
        Value::Struct(vec![("b".to_owned(), Value::integer(2))]),
    ]);
    let fields =
        [("m", Value::Missing), ("n", Value::Null), ("l", list), ("t", Value::Text("\"\n".to_owned()))];
    assert_eq!(written(&json, &fields), r#"{"n":null,"l":[1,null,{"b":2}],"t":"\"\n"};"#);
}
