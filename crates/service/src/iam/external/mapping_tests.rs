use super::*;
use crate::auth::Secret;
use crate::crypto::MasterKey;
use crate::iam::RootCredentials;
use crate::store::Machine;
use crate::store::Transaction;
use crate::store::fixture::Fixture;
use crate::sys::clock::SystemClock;
use crate::sys::entropy::seeded;
use crate::sys::metrics::Metrics;

#[tokio::test]
async fn callers_of_a_directory_depend_on_the_groups_and_not_on_other_users() {
    let (fixture, metrics) = (Fixture::new(1, 1), Arc::new(Metrics::new().unwrap()));
    let machine = Machine { clock: Arc::new(SystemClock), entropy: Arc::new(seeded()), metrics };
    let (access_key, secret_key) = ("root".to_owned(), Secret::new("secret".to_owned()));
    let root = RootCredentials { access_key, secret_key, master_key: MasterKey::new([7; 32]) };
    let service = IamService::new(Arc::clone(&fixture.store), &machine, root);
    let tracker = fixture.store.identities().tracker();
    let (_, loaded) = tracker.track(service.mapped_groups()).await;
    let (_, cached) = tracker.track(service.mapped_groups()).await;
    for (row, stays_valid) in [
        (identity_keys::user(AccountId::MAIN, "other"), true),
        (identity_keys::group(AccountId::MAIN, "any"), false),
    ] {
        let mut transaction = Transaction::new();
        transaction.delete(row);
        fixture.store.identities().commit(transaction).await.unwrap();
        assert_eq!([&loaded, &cached].map(|caller| tracker.is_valid(caller)), [stays_valid; 2]);
    }
}
