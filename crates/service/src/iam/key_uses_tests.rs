#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeSet;

use super::*;
use crate::base::Timestamp;
use crate::store::fixture::Fixture;
use crate::sys::timer;

#[tokio::test]
async fn the_uses_of_a_moment_share_a_commit() {
    let (fixture, uses) = (Fixture::new(1, 1), KeyUses::default());
    let used =
        AccessKeyUse { at: Timestamp::from_secs(1), service: "s3".to_owned(), region: "eu".to_owned() };
    (0..100).for_each(|number| uses.record(&fixture.store, format!("KEY{number}"), used.clone()));
    let rows = async {
        loop {
            let all = identity_keys::access_key_use("");
            let rows = fixture.store.identities().scan::<AccessKeyUse>(all, None, 200).await.unwrap();
            if rows.len() == 100 && uses.0.lock().is_none() {
                return rows;
            }
            timer::sleep(INTERVAL / 4).await;
        }
    };
    let rows = timer::timeout(Duration::from_secs(60), rows).await.unwrap();
    assert_eq!(BTreeSet::from_iter(rows.iter().map(|(_, row)| row.revision)).len(), AT_ONCE + 1);
}
