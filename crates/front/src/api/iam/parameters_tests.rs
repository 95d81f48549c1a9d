#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;

fn code<T>(result: Result<T, Error>) -> Option<ErrorCode> {
    result.err().map(|error| error.code)
}

#[test]
fn lists_are_numbered_from_one_without_gaps() {
    let form = "Tags.member.1.Key=a&Tags.member.1.Value=x+y&Tags.member.2.Key=b%2Fc&Tags.member.4.Key=d\
                &Keys.member.1=k&Empty=";
    let parameters = Parameters::parse(form).unwrap();
    let tags = [("a", "x y"), ("b/c", "")].map(|(key, value)| (key.to_owned(), value.to_owned()));
    assert_eq!(parameters.tags().unwrap(), tags);
    assert_eq!(parameters.list("Keys", "").unwrap(), ["k"]);
    assert_eq!(parameters.list("Empty", "").unwrap(), Vec::<String>::new());
    let long: String = (1..=300).map(|number| format!("&L.member.{number}=x")).collect();
    assert_eq!(code(Parameters::parse(&long).unwrap().list("L", "")), Some(ErrorCode::ValidationError));
}

#[test]
fn a_policy_document_can_begin_with_a_byte_order_mark() {
    let parameters = Parameters::parse("PolicyDocument=%EF%BB%BF%7B%7D&Other=%7B%7D").unwrap();
    assert_eq!(parameters.policy("PolicyDocument").unwrap(), "{}");
    assert_eq!(parameters.policy("Other").unwrap(), "{}");
    assert_eq!(code(parameters.policy("Missing")), Some(ErrorCode::ValidationError));
}

#[test]
fn values_out_of_bounds_are_refused() {
    let parameters =
        Parameters::parse("N=0&Big=99&Flag=yes&Name=a/b&Path=a&MaxItems=1001&PathPrefix=x").unwrap();
    let refused = Some(ErrorCode::ValidationError);
    assert_eq!(code(parameters.number("N", 1..=10)), refused);
    assert_eq!(code(parameters.number("Big", 1..=10)), refused);
    assert_eq!(code(parameters.flag("Flag")), refused);
    assert_eq!(code(parameters.name("Name")), refused);
    assert_eq!(code(parameters.name("Missing")), refused);
    assert_eq!(code(parameters.path("Path")), refused);
    assert_eq!(code(parameters.path_prefix()), refused);
    assert_eq!(code(parameters.paging()), refused);
    assert_eq!(parameters.number("Missing", 1..=10).unwrap(), None);
    let message = parameters.number("Big", 1..=10).unwrap_err().message;
    assert!(message.contains("Value '99' at 'big'"), "{message}");
}

#[test]
fn a_form_of_many_parameters_is_none() {
    assert_eq!(code(Parameters::parse(&"a&".repeat(PARAMETERS_MAX))), Some(ErrorCode::ValidationError));
}
