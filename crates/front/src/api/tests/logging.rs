use super::Server;
use crate::base::Timestamp;

pub(super) fn status(target: &str, inside: &str) -> String {
    format!(
        "<BucketLoggingStatus><LoggingEnabled><TargetBucket>{target}</TargetBucket><TargetPrefix>log/</TargetPrefix>{inside}\
         </LoggingEnabled></BucketLoggingStatus>"
    )
}

impl Server {
    /// Returns and removes the log entries so far.
    pub(super) fn log_lines(&self) -> Vec<String> {
        let Some(log) = self.fixture.store.access_logs().take(Timestamp::from_millis(u64::MAX)) else {
            return Vec::new();
        };
        let lines = log.lines.lines().map(str::to_owned).collect();
        log.is_written();
        lines
    }
}

#[actix_rt::test]
async fn requests_are_logged_if_the_bucket_has_logging() {
    let server = Server::with_bucket().await;
    assert_eq!(server.send("PUT", "/logs", &[], b"").await.status, 200);
    server.send("PUT", "/bkt/a", &[], b"x").await;
    assert!(server.log_lines().is_empty(), "logging is disabled");
    let form = "<TargetObjectKeyFormat><SimplePrefix/></TargetObjectKeyFormat>";
    assert_eq!(server.send("PUT", "/bkt?logging", &[], status("logs", form).as_bytes()).await.status, 200);
    let configured = server.send("GET", "/bkt?logging", &[], b"").await;
    assert!(configured.text().contains("<TargetBucket>logs</TargetBucket><TargetPrefix>log/</TargetPrefix>"));
    assert!(configured.text().contains("<SimplePrefix></SimplePrefix>"), "{}", configured.text());
    server.log_lines();
    let put = server.send("PUT", "/bkt/a%20b", &[("user-agent", "tests")], b"body").await;
    server.presigned("GET", "/bkt/a%20b", &[], b"").await;
    server.raw("GET", "/bkt/none", &[], b"").await;
    let lines = server.log_lines();
    assert_eq!(lines.len(), 3, "{lines:#?}");
    let id = put.header("x-amz-request-id").unwrap();
    for (line, parts) in lines.iter().zip([
        [
            id,
            " REST.PUT.OBJECT a%20b \"PUT /bkt/a%20b HTTP/1.1\" 200 - - 4 ",
            " \"tests\" ",
            " SigV4 - AuthHeader ",
        ],
        [" REST.GET.OBJECT ", "&X-Amz-Signature=- HTTP/1.1\" 200 - 4 4 ", " SigV4 - QueryString ", " bkt ["],
        [" - - ", " REST.GET.OBJECT none ", " 403 AccessDenied ", " - - - - - - -"],
    ]) {
        assert!(parts.iter().all(|part| line.contains(part)), "{parts:?}\n{line}");
    }
    server.send("PUT", "/bkt?logging", &[], b"<BucketLoggingStatus/>").await;
    server.log_lines();
    server.send("GET", "/bkt/a%20b", &[], b"").await;
    assert!(server.log_lines().is_empty());
}

#[actix_rt::test]
async fn the_target_bucket_of_a_log_is_checked() {
    let server = Server::with_bucket().await;
    let put = |target: &'static str, inside: &'static str| {
        let server = &server;
        async move { server.send("PUT", "/bkt?logging", &[], status(target, inside).as_bytes()).await }
    };
    let grants = "<TargetGrants><Grant><Grantee><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>\
        <Permission>READ</Permission></Grant></TargetGrants>";
    assert_eq!(put("none", "").await.error(), (400, "InvalidTargetBucketForLogging".to_owned()));
    assert_eq!(put("bkt", grants).await.error(), (400, "InvalidBucketAclWithObjectOwnership".to_owned()));
    let far = b"<CreateBucketConfiguration><LocationConstraint>eu-west-1</LocationConstraint></CreateBucketConfiguration>";
    assert_eq!(server.send("PUT", "/far", &[], far).await.status, 200);
    assert_eq!(put("far", "").await.error(), (403, "CrossLocationLoggingProhibitted".to_owned()));
    let lists = ("x-amz-object-ownership", "ObjectWriter");
    assert_eq!(server.send("PUT", "/lists", &[lists], b"").await.status, 200);
    assert_eq!(put("lists", grants).await.status, 200);
    assert!(server.send("GET", "/bkt?logging", &[], b"").await.text().contains("/global/AllUsers</URI>"));
    let payer = b"<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>";
    assert_eq!(server.send("PUT", "/lists?requestPayment", &[], payer).await.status, 200);
    assert_eq!(put("lists", "").await.error(), (400, "InvalidTargetBucketForLogging".to_owned()));
}
