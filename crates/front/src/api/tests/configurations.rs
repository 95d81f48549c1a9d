use super::Server;

#[actix_rt::test]
async fn small_configurations_are_stored() {
    let server = Server::with_bucket().await;
    let payer = "<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>";
    let accelerate = "<AccelerateConfiguration><Status>Suspended</Status></AccelerateConfiguration>";
    let notification = "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:us-east-1:1:q</Queue>\
        <Event>s3:ObjectCreated:*</Event><Filter><S3Key><FilterRule><Name>suffix</Name><Value>.jpg</Value></FilterRule>\
        </S3Key></Filter></QueueConfiguration></NotificationConfiguration>";
    for (uri, before, document, element, after) in [
        ("/bkt?requestPayment", "BucketOwner", payer, "Payer", "Requester"),
        ("/bkt?accelerate", "AccelerateConfiguration", accelerate, "Status", "Suspended"),
        ("/bkt?notification", "NotificationConfiguration", notification, "QueueConfiguration", ""),
    ] {
        assert!(server.send("GET", uri, &[], b"").await.text().contains(before), "{uri}");
        assert_eq!(server.send("PUT", uri, &[], b"<x/>").await.error(), (400, "MalformedXML".to_owned()));
        assert_eq!(server.send("PUT", uri, &[], document.as_bytes()).await.status, 200);
        assert_eq!(server.send("GET", uri, &[], b"").await.element(element), after, "{uri}");
    }
    let rule = server.send("GET", "/bkt?notification", &[], b"").await.xml();
    let rule = rule.child("QueueConfiguration").unwrap();
    assert!(rule.text_of("Id").is_some_and(|id| id.len() == 32), "it gets an id");
    let filter = rule.child("Filter").unwrap().child("S3Key").unwrap().child("FilterRule").unwrap();
    assert_eq!((filter.text_of("Name"), filter.text_of("Value")), (Some("Suffix"), Some(".jpg")));
    assert_eq!(server.send("PUT", "/dotted.name", &[], b"").await.status, 200);
    let refused = server.send("PUT", "/dotted.name?accelerate", &[], accelerate.as_bytes()).await;
    assert_eq!(refused.error(), (400, "InvalidRequest".to_owned()));
}

#[actix_rt::test]
async fn configurations_have_ids() {
    let server = Server::with_bucket().await;
    let document = |id: &str| {
        format!(
            "<MetricsConfiguration><Id>{id}</Id><Filter><Prefix>a&amp;b</Prefix></Filter></MetricsConfiguration>"
        )
    };
    let put = |id: &'static str, text: String| {
        let server = &server;
        async move { server.send("PUT", &format!("/bkt?metrics&id={id}"), &[], text.as_bytes()).await }
    };
    for id in ["b", "a"] {
        assert_eq!(put(id, document(id)).await.status, 204);
    }
    let found = server.send("GET", "/bkt?metrics&id=a", &[], b"").await;
    assert!(found.text().contains("<Id>a</Id><Filter><Prefix>a&amp;b</Prefix></Filter>"), "{}", found.text());
    let list = server.send("GET", "/bkt?metrics", &[], b"").await.xml();
    let ids: Vec<&str> = list.all("MetricsConfiguration").map(|one| one.text_of("Id").unwrap()).collect();
    assert_eq!((ids.as_slice(), list.text_of("IsTruncated")), (["a", "b"].as_slice(), Some("false")));
    assert!(!server.send("GET", "/bkt?inventory", &[], b"").await.text().contains("Configuration>"));
    assert_eq!(put("c", document("a")).await.error(), (400, "IdMismatch".to_owned()));
    assert_eq!(put("", document("")).await.error(), (400, "InvalidArgument".to_owned()));
    assert_eq!(
        put("d", "<MetricsConfiguration/>".to_owned()).await.error(),
        (400, "MalformedXML".to_owned())
    );
    assert_eq!(server.send("DELETE", "/bkt?metrics&id=a", &[], b"").await.status, 204);
    for method in ["GET", "DELETE"] {
        let gone = server.send(method, "/bkt?metrics&id=a", &[], b"").await;
        assert_eq!(gone.error(), (404, "NoSuchConfiguration".to_owned()), "{method}");
    }
}

#[actix_rt::test]
async fn a_bucket_has_at_most_a_thousand_configurations_of_a_kind() {
    let server = Server::with_bucket().await;
    for number in 0..=1000 {
        let document = format!("<MetricsConfiguration><Id>{number}</Id></MetricsConfiguration>");
        let response =
            server.send("PUT", &format!("/bkt?metrics&id={number}"), &[], document.as_bytes()).await;
        assert_eq!(response.status, if number < 1000 { 204 } else { 400 });
    }
}

#[actix_rt::test]
async fn the_total_size_of_configurations_is_limited() {
    let server = Server::with_bucket().await;
    let tag = format!("<Tag><Key>k</Key><Value>{}</Value></Tag>", "v".repeat(1024)).repeat(10);
    for number in 0..100 {
        let filter = format!("<Filter><And>{tag}</And></Filter>");
        let document = format!("<MetricsConfiguration><Id>{number}</Id>{filter}</MetricsConfiguration>");
        let response =
            server.send("PUT", &format!("/bkt?metrics&id={number}"), &[], document.as_bytes()).await;
        if response.status != 204 {
            assert_eq!(response.error(), (400, "TooManyConfigurations".to_owned()));
            assert!(number > 20, "{number}");
            return;
        }
    }
    panic!("there is no end of them");
}

/// Terraform modules set `mfa_delete = "Disabled"`, and then expect it in the reply.
#[actix_rt::test]
async fn disabled_mfa_delete_is_returned_once_a_client_has_sent_it() {
    let server = Server::with_bucket().await;
    let set = async |inner: &str| {
        let document = format!("<VersioningConfiguration>{inner}</VersioningConfiguration>");
        server.send("PUT", "/bkt?versioning", &[], document.as_bytes()).await
    };
    let get = async || {
        let reply = server.send("GET", "/bkt?versioning", &[], b"").await.xml();
        ["Status", "MfaDelete"].map(|name| reply.text_of(name).map(str::to_owned))
    };
    let (enabled, disabled) = (Some("Enabled".to_owned()), Some("Disabled".to_owned()));
    assert_eq!(get().await, [None, None]);
    assert_eq!(set("<Status>Enabled</Status>").await.status, 200);
    assert_eq!(get().await, [enabled.clone(), None]);
    assert_eq!(set("<Status>Enabled</Status><MfaDelete>Disabled</MfaDelete>").await.status, 200);
    assert_eq!(get().await, [enabled.clone(), disabled.clone()]);
    assert_eq!(set("<Status>Enabled</Status>").await.status, 200);
    assert_eq!(get().await, [enabled, disabled], "the setting remains");
    let refused = set("<Status>Enabled</Status><MfaDelete>Enabled</MfaDelete>").await;
    assert_eq!(refused.error(), (501, "NotImplemented".to_owned()));
    assert!(refused.element("Message").ends_with(": Element MfaDelete."), "{}", refused.text());
}
