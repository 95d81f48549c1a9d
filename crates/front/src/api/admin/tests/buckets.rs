//! Usage and quotas of buckets, with a real store.

use serde_json::json;

use super::TestListener;

#[test]
fn a_bucket_shows_its_usage_and_accepts_a_quota() {
    let (listener, fixture) = TestListener::with_identities();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let bucket = fixture.bucket("photos").await;
        fixture.put(&bucket, "one", b"12345").await;
    });
    let listed = listener.get("/admin/v1/buckets").json();
    assert_eq!(listed["buckets"], json!([listener.get("/admin/v1/buckets/photos").json()]));
    assert_eq!((&listed["buckets"][0]["objects"], &listed["buckets"][0]["bytes"]), (&json!(1), &json!(5)));

    let quota = json!({"objects": 2, "bytes": null});
    let set = listener.send_json("PUT", "/admin/v1/buckets/photos/quota", &quota);
    assert_eq!((set.status, &set.json()["quota"]), (200, &quota));

    assert_eq!(listener.get("/admin/v1/buckets/none").status, 404);
    assert_eq!(listener.send_json("PUT", "/admin/v1/buckets/none/quota", &quota).status, 404);
    assert_eq!(
        listener.send_json("PUT", "/admin/v1/buckets/photos/quota", &json!({"objects": -1})).status,
        400
    );
    assert_eq!(listener.get("/admin/v1/buckets?before=a").status, 400);
    assert_eq!(listener.get("/admin/v1/buckets?after=photos").json()["buckets"], json!([]));
}

#[test]
fn the_compression_of_a_bucket_can_be_set() {
    let (listener, fixture) = TestListener::with_identities();
    tokio::runtime::Runtime::new().unwrap().block_on(fixture.bucket("logs"));
    let path = "/admin/v1/buckets/logs/compression";
    assert_eq!(listener.get(path).json(), json!({"compression": "default", "enabled": false}));
    for (choice, enabled) in [("zstd", true), ("off", false), ("default", false)] {
        let expected = json!({"compression": choice, "enabled": enabled});
        assert_eq!(listener.send_json("PUT", path, &json!({"compression": choice})).json(), expected);
        assert_eq!(listener.get(path).json(), expected);
    }
    for invalid in [json!({"compression": "gzip"}), json!({}), json!({"compression": "zstd", "level": 3})] {
        assert_eq!(listener.send_json("PUT", path, &invalid).status, 400);
    }
    let missing = "/admin/v1/buckets/none/compression";
    assert_eq!(listener.get(missing).status, 404);
    assert_eq!(listener.send_json("PUT", missing, &json!({"compression": "zstd"})).status, 404);
}

#[test]
fn lifecycle_rules_can_be_previewed() {
    let (listener, _fixture) = TestListener::with_identities();
    let preview = |bucket: &str, options: &serde_json::Value| {
        listener.send_json("POST", &format!("/admin/v1/buckets/{bucket}/lifecycle"), options)
    };
    let rules = "<LifecycleConfiguration><Rule><ID>new</ID><Filter/><Status>Enabled</Status><Expiration><Days>1</Days>\
                 </Expiration></Rule></LifecycleConfiguration>";
    assert_eq!(preview("photos", &json!({})).json()["planned"][0]["rule"], "own");
    let preview_of_new_rules = preview("photos", &json!({"configuration": rules, "days": 3}));
    assert_eq!(preview_of_new_rules.json()["planned"][0]["rule"], "new");
    assert_eq!(preview("missing", &json!({})).status, 404);
    assert_eq!(preview("photos", &json!({"configuration": "<Rules/>"})).status, 400);
    assert_eq!(preview("photos", &json!({"days": 40_000})).status, 400);
}

#[test]
fn a_bucket_remembers_the_source_of_its_import() {
    let (listener, fixture) = TestListener::with_identities();
    tokio::runtime::Runtime::new().unwrap().block_on(fixture.bucket("photos"));
    let path = "/admin/v1/buckets/photos/import-source";
    assert_eq!(listener.get(path).json(), json!({"source": null}));
    for source in [json!({"source": "http://minio:9000"}), json!({"source": null})] {
        assert_eq!(listener.send_json("PUT", path, &source).status, 200);
        assert_eq!(listener.get(path).json(), source);
    }
    assert_eq!(listener.send_json("PUT", path, &json!({"source": "x".repeat(301)})).status, 400);
    assert_eq!(listener.get("/admin/v1/buckets/none/import-source").status, 404);
    let imported = json!({"source": null, "settings": ["quota"]});
    for sent in [&imported, &json!({"source": null})] {
        assert_eq!(listener.send_json("PUT", path, sent).json(), imported);
    }
    assert_eq!(listener.send_json("PUT", path, &json!({"settings": ["x".repeat(301)]})).status, 400);
}
