use super::*;

fn of_variable(text: &str) -> Option<Vec<String>> {
    let databases = parse(&[text.to_owned()])?;
    Some(databases.iter().map(|database| format!("{} {}", database.name, *database.url)).collect())
}

#[test]
fn the_hosts_of_one_url_stay_together() {
    let found = of_variable("b=postgresql://u@b1,b2:5433/db?sslmode=require,c-2=postgres://c/db");
    assert_eq!(
        found.unwrap_or_default(),
        ["b postgresql://u@b1,b2:5433/db?sslmode=require", "c-2 postgres://c/db"]
    );
}

#[test]
fn each_url_needs_a_name_of_its_own() {
    let wrong = [
        "postgresql://b/db",
        "b=postgresql://b,postgresql://c/db",
        "b=postgresql://b/db,c=host=c",
        "b=postgresql://b/db,b=postgresql://c/db",
        "first=postgresql://b/db",
        "../b=postgresql://b/db",
    ];
    wrong.into_iter().for_each(|text| assert_eq!(of_variable(text), None, "{text}"));
}
