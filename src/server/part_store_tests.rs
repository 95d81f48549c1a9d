#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use holdall_core::auth::Secret;
use holdall_core::sys::clock::SystemClock;

fn refusal(url: &str) -> Option<String> {
    let secret = Secret::new("c2VjcmV0".to_owned());
    let credentials = Credentials { access_key: "key".to_owned(), secret, region: "us-east-1".to_owned() };
    parse(url, Some(credentials), Arc::new(SystemClock)).err()
}

#[test]
fn urls_of_part_stores_are_accepted() {
    for url in [
        "s3://parts@s3.example.com",
        "s3+http://parts@127.0.0.1:9000/a/b_c/",
        "s3://parts@[::1]:9000/",
        "gs://parts/a",
        "gs://my_parts.example.com",
        "s3://my_parts@storage.googleapis.com",
        "az://account/parts",
        "az+http://account@127.0.0.1:10000/parts/a",
    ] {
        assert_eq!(refusal(url), None, "{url}");
    }
}

#[test]
fn a_bad_url_is_refused_with_its_fault() {
    for (url, fault) in [
        ("parts", "no scheme"),
        ("ftp://host/parts", "the scheme ftp is unknown"),
        ("s3:parts@host", "// must follow the scheme"),
        ("s3://s3.example.com/parts", "no @ between bucket and endpoint"),
        ("s3://Parts@host", "\"Parts\" is not a valid bucket name"),
        ("s3://parts@", "\"\" is not a valid endpoint"),
        ("s3://parts@https://host", "\"https:\" is not a valid endpoint"),
        ("s3://parts@host:port", "\"host:port\" is not a valid endpoint"),
        ("s3://parts@host/a/../b", "the prefix \"a/../b\""),
        ("rados:/etc/ceph/ceph.conf", "no # before the pool"),
        ("rados:ceph.conf#parts", "not an absolute path"),
        ("rados:/etc/ceph/ceph.conf#", "the name of the pool is missing"),
        ("rados:/etc/ceph/ceph.conf#parts?id=a", "only ?user=name"),
        ("gs://Parts", "\"Parts\" is not a valid bucket name"),
        ("gs://_parts", "\"_parts\" is not a valid bucket name"),
        ("s3://my_parts@host", "\"my_parts\" is not a valid bucket name"),
        ("az://account", "the container is missing"),
        ("az://my.account/parts", "\"my.account\" is not a valid Azure account name"),
        ("s3://parts@host/a?b", "the prefix \"a?b\""),
    ] {
        let refusal = refusal(url).unwrap_or_default();
        assert!(refusal.contains(fault), "{url}: {refusal}");
    }
    let missing = parse("s3://parts@host", None, Arc::new(SystemClock)).err().unwrap();
    assert!(missing.contains("access key"), "{missing}");
}

#[cfg(not(feature = "hdfs"))]
#[test]
fn a_build_without_hdfs_names_the_missing_feature() {
    let refusal = refusal("hdfs://namenode:8020/holdall").unwrap();
    assert!(refusal.contains("has no HDFS") && refusal.contains("feature `hdfs`"), "{refusal}");
}
