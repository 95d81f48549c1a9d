#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::base::MAIN_CANONICAL_ID;
use crate::jobs::Command;
use crate::meta::records;
use crate::meta::records::BucketPolicy;
use crate::s3::acl::CannedAcl;
use crate::s3::acl::Grant;
use crate::s3::acl::Permission;
use crate::s3::logging::Logging;
use crate::s3::name::ObjectKey;
use crate::store::ListQuery;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;

/// Bucket policy from the AWS documentation.
const POLICY: &str = r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Service":"logging.s3.amazonaws.com"},
    "Action":"s3:PutObject","Resource":"arn:aws:s3:::logs/web/*","Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:s3:::SOURCE"},
    "StringEquals":{"aws:SourceAccount":"000000000000"}}}]}"#;

/// Writes an access log of the bucket `pics` to the bucket `logs`, which `change` has configured. Returns the
/// keys in `logs`.
async fn logged(change: impl Fn(&mut records::Bucket)) -> Vec<String> {
    logged_with(&[], change).await.0
}

/// The same for a log with grants. Also returns whether its object has an ACL.
async fn logged_with(grants: &[Grant], change: impl Fn(&mut records::Bucket)) -> (Vec<String>, bool) {
    let fixture = Fixture::new(1, 1);
    let store = &fixture.store;
    for name in ["pics", "logs"] {
        let mut bucket = records::Bucket {
            id: store.new_bucket_id(),
            name: name.to_owned(),
            created: Timestamp::default(),
            owner: MAIN_CANONICAL_ID.to_owned(),
            region: "us-east-1".to_owned(),
            documents: Default::default(),
        };
        match name {
            "pics" => bucket.configure(&BucketLogging(Logging {
                bucket: "logs".to_owned(),
                prefix: "web/".to_owned(),
                grants: grants.to_vec(),
                format: None,
            })),
            _ => change(&mut bucket),
        }
        store.buckets().create(bucket, None).await.unwrap().unwrap();
    }
    store.access_logs().add("pics", Timestamp::from_millis(1000), "a record");
    let clock = Arc::new(SystemClock);
    let job = AccessLogJob::new(Arc::clone(store), clock, Arc::new(seeded()), Duration::ZERO)
        .in_region("eu-west-1");
    job.write(Timestamp::from_millis(2000)).await.unwrap();
    assert!(
        store.access_logs().take(Timestamp::from_millis(u64::MAX)).is_none(),
        "the log is written or dropped"
    );
    let logs = store.buckets().get(&BucketName::new("logs").unwrap()).await.unwrap().unwrap();
    let page =
        store.objects().list(logs.record.id, ListQuery { limit: 10, ..ListQuery::default() }).await.unwrap();
    let mut has_acl = false;
    for item in &page.items {
        let object = store.objects().get(logs.record.id, &ObjectKey::new(item.name()).unwrap()).await;
        has_acl |= object.unwrap().unwrap().record.body.acl.is_some();
    }
    let lacks_grants = !grants.is_empty() && !has_acl;
    assert_eq!(job.current_refusal().await.unwrap().is_some(), page.items.is_empty() || lacks_grants);
    let pics = store.buckets().get(&BucketName::new("pics").unwrap()).await.unwrap().unwrap();
    let stop_logging = |row: &mut records::Bucket| {
        row.forget::<BucketLogging>();
        Ok::<_, ()>(())
    };
    store.buckets().change(&pics, stop_logging).await.unwrap();
    assert_eq!(job.current_refusal().await.unwrap(), None);
    (page.items.iter().map(|item| item.name().to_owned()).collect(), has_acl)
}

#[tokio::test]
async fn a_log_is_written_where_policy_or_acl_allows_it() {
    let policy = |source: &str| BucketPolicy(POLICY.replace("SOURCE", source));
    let keys = logged(|logs| logs.configure(&policy("pics"))).await;
    assert!(keys.len() == 1 && keys[0].starts_with("web/20"), "{keys:?}");
    let by_list = |logs: &mut records::Bucket| {
        logs.configure(&records::BucketOwnership(None));
        let owner = MAIN_CANONICAL_ID;
        logs.configure(&records::BucketAcl(CannedAcl::LogDeliveryWrite.grants(owner, owner)));
    };
    assert_eq!(logged(by_list).await.len(), 1);
}

#[tokio::test]
async fn a_log_is_not_written_without_permission() {
    let policy = |source: &str| BucketPolicy(POLICY.replace("SOURCE", source));
    assert!(logged(|_| ()).await.is_empty(), "no permission");
    assert!(logged(|logs| logs.configure(&policy("other"))).await.is_empty());
    assert!(logged(|logs| logs.configure(&BucketPolicy("{".to_owned()))).await.is_empty());
    let elsewhere = POLICY.replace("SOURCE", "pics").replace("web/", "other/");
    assert!(logged(|logs| logs.configure(&BucketPolicy(elsewhere.clone()))).await.is_empty());
    let by_list = |logs: &mut records::Bucket| {
        let owner = MAIN_CANONICAL_ID;
        logs.configure(&records::BucketAcl(CannedAcl::LogDeliveryWrite.grants(owner, owner)));
    };
    assert!(logged(by_list).await.is_empty(), "ACLs are disabled");
}

#[tokio::test]
async fn a_policy_sees_the_region_and_the_account_of_the_target() {
    for (region, count) in [("eu-west-1", 1), ("us-east-1", 0)] {
        let keys = format!(r#"RequestedRegion":"{region}","s3:ResourceAccount"#);
        let policy = BucketPolicy(POLICY.replace("SOURCE", "pics").replace("SourceAccount", &keys));
        assert_eq!(logged(|logs| logs.configure(&policy)).await.len(), count, "{region}");
    }
}

#[tokio::test]
async fn lost_records_fail_the_job_until_an_operator_starts_it() {
    let (fixture, clock) = (Fixture::new(1, 1), Arc::new(SystemClock));
    fixture.store.access_logs().add("pics", Timestamp::default(), &"x".repeat(32 << 20));
    let control = JobControl::new("access-logs", 0, Arc::default(), clock.clone());
    let mut job = AccessLogJob::new(Arc::clone(&fixture.store), clock, Arc::new(seeded()), Duration::ZERO);
    for _ in 0..2 {
        job.step(&control).await.unwrap();
        assert!(control.status().last_error.unwrap().contains("waiting: 1;"));
    }
    control.command(Command::Start);
    job.step(&control).await.unwrap();
    assert_eq!(control.status().last_error, None);
}

#[tokio::test]
async fn a_log_gets_no_grants_that_its_target_forbids() {
    const DENY: &str = r#"{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObjectAcl",
        "Resource":"arn:aws:s3:::logs/*","Condition":CONDITION}]}"#;
    let owner = MAIN_CANONICAL_ID;
    let (public, named) =
        (CannedAcl::PublicRead.grants(owner, owner), vec![Grant::account("other", Permission::FullControl)]);
    let reader = |grantee| format!(r#"{{"StringLike":{{"s3:x-amz-grant-read":"{grantee}"}}}}"#);
    let not_canned = r#"{"StringNotEquals":{"s3:x-amz-acl":"bucket-owner-full-control"}}"#.to_owned();
    for (grants, has_block, forbidden, is_granted) in [
        (&public, false, reader("id=*"), true),
        (&public, true, reader("id=*"), false),
        (&public, false, reader("*/groups/global/*"), false),
        (&named, true, reader("*/groups/global/*"), true),
        (&named, true, reader("id=other"), false),
        (&named, true, not_canned, false),
    ] {
        let target = |logs: &mut records::Bucket| {
            logs.configure(&records::BucketOwnership(None));
            logs.configure(&records::BucketAcl(CannedAcl::LogDeliveryWrite.grants(owner, owner)));
            logs.configure(&BucketPolicy(DENY.replace("CONDITION", &forbidden)));
            if !has_block {
                logs.configure(&records::BucketPublicAccess(None));
            }
        };
        let (keys, has_acl) = logged_with(grants, target).await;
        assert_eq!((keys.len(), has_acl), (1, is_granted), "{grants:?} {has_block} {forbidden}");
    }
}

#[tokio::test]
async fn a_log_goes_to_the_target_of_its_own_bucket_although_another_has_that_name_now() {
    let fixture = Fixture::new(1, 1);
    let (store, mut targets) = (&fixture.store, Vec::new());
    for target in ["logs", "other"] {
        let policy = BucketPolicy(POLICY.replace("SOURCE", "pics").replace("logs/", &format!("{target}/")));
        let logging = Logging {
            bucket: target.to_owned(),
            prefix: "web/".to_owned(),
            grants: Vec::new(),
            format: None,
        };
        let of_main = async |name, change: &dyn Fn(&mut records::Bucket)| {
            let (id, owner) = (store.new_bucket_id(), MAIN_CANONICAL_ID.to_owned());
            let (created, region) = (Timestamp::default(), "us-east-1".to_owned());
            let mut row = records::Bucket {
                id,
                name: String::from(name),
                created,
                owner,
                region,
                documents: Default::default(),
            };
            change(&mut row);
            store.buckets().create(row, None).await.unwrap().unwrap();
            store.buckets().get_by_name(name).await.unwrap().unwrap()
        };
        targets.push(of_main(target, &|row| row.configure(&policy)).await.record.id);
        let source = of_main("pics", &|row| row.configure(&BucketLogging(logging.clone()))).await;
        store.access_logs().add_for(&source, Timestamp::from_millis(1000), target);
        store.buckets().delete(&BucketName::new("pics").unwrap()).await.unwrap();
    }
    let job = AccessLogJob::new(Arc::clone(store), Arc::new(SystemClock), Arc::new(seeded()), Duration::ZERO);
    job.write(Timestamp::from_millis(2000)).await.unwrap();
    for (target, line) in targets.into_iter().zip(["logs\n", "other\n"]) {
        let logs = store.current_objects((target, ""), None, 10).await.unwrap();
        assert_eq!(Vec::from_iter(logs.iter().map(|(_, log)| log.record.head.size)), [line.len() as u64]);
    }
}
