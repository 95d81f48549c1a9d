use super::*;

#[test]
fn the_url_of_a_target_names_its_bucket() {
    let place = |url| place(url).ok();
    let expected = Some(("http://a:9000".to_owned(), "backup".to_owned()));
    assert_eq!(place("http://a:9000/backup"), expected);
    assert_eq!(place("http://a:9000/backup/"), expected);
    for url in
        ["a/backup", "http://a", "http:///backup", "ftp://a/backup", "http://u:p@a/backup", "http://a/b/c"]
    {
        assert_eq!(place(url), None, "{url}");
    }
}
