//! A Deny applies to values that are in no header: those of the bucket, of a body, and of the source of an object.

use serde_json::Value;
use serde_json::json;

use super::Server;

impl Server {
    /// Sets a policy that allows everything to everybody, except an action on a resource under a condition.
    pub(super) async fn deny(&self, action: &str, resource: &str, condition: Value) {
        self.send("DELETE", "/bkt?publicAccessBlock", &[], b"").await;
        let policy = json!({ "Version": "2012-10-17", "Statement": [
            { "Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::bkt/*" },
            { "Effect": "Deny", "Principal": "*", "Action": action, "Resource": format!("arn:aws:s3:::{resource}"),
              "Condition": condition },
        ] });
        let reply = self.send("PUT", "/bkt?policy", &[], policy.to_string().as_bytes()).await;
        assert_eq!(reply.status, 204, "{}", reply.text());
    }
}

#[actix_rt::test]
async fn the_account_of_a_bucket_is_known_for_callers_outside_it() {
    let server = Server::with_bucket().await;
    server.send("PUT", "/bkt/k", &[], b"x").await;
    for key in ["aws:ResourceAccount", "s3:ResourceAccount"] {
        for (operator, status) in [("StringEquals", 403), ("StringNotEquals", 200)] {
            server.deny("s3:GetObject", "bkt/*", json!({ operator: { key: "000000000000" } })).await;
            assert_eq!(server.raw("GET", "/bkt/k", &[], b"").await.status, status, "{operator} {key}");
        }
    }
}

#[actix_rt::test]
async fn a_policy_reads_the_fields_of_an_inventory() {
    let server = Server::with_bucket().await;
    let condition = json!({ "ForAnyValue:StringEquals": { "s3:InventoryAccessibleOptionalFields": "ETag" } });
    server.deny("s3:PutInventoryConfiguration", "bkt", condition).await;
    for (field, status) in [("ETag", 403), ("StorageClass", 204)] {
        let body = format!(
            "<InventoryConfiguration><Destination><S3BucketDestination><Bucket>arn:aws:s3:::bkt</Bucket><Format>CSV</Format>\
            </S3BucketDestination></Destination><IsEnabled>false</IsEnabled><Id>i</Id>\
            <IncludedObjectVersions>All</IncludedObjectVersions><Schedule><Frequency>Daily</Frequency></Schedule>\
            <OptionalFields><Field>Size</Field><Field>{field}</Field></OptionalFields></InventoryConfiguration>"
        );
        assert_eq!(
            server.send("PUT", "/bkt?inventory&id=i", &[], body.as_bytes()).await.status,
            status,
            "{field}"
        );
    }
}
