use super::*;
use crate::sys::timer;

fn budget() -> Budget {
    Budget::new(BudgetLimits {
        total: 3,
        share: 2,
        requests: 8,
        wait: Duration::from_millis(20),
        refusal: "the limit",
    })
}

#[tokio::test]
async fn a_holder_gets_its_share_and_leaves_the_rest_to_others() {
    let budget = budget();
    let first = budget.reserve("ann", 2).await;
    let refused = budget.reserve("ann", 1).await.err().map(|error| (error.code, error.message.into_owned()));
    assert_eq!(refused, Some((ErrorCode::SlowDown, "the limit".to_owned())));
    let second = budget.reserve("bob", 1).await;
    assert!(first.is_ok() && second.is_ok());
    assert!(budget.reserve("eve", 1).await.is_err(), "the total is used up");
    drop((first, second));
    assert!(budget.reserve("eve", 2).await.is_ok());
    assert!(budget.shares.lock().is_empty(), "holders without requests take no memory");
}

#[tokio::test(start_paused = true)]
async fn a_queue_refuses_on_arrival_and_serves_all_that_it_has_accepted() {
    let budget = budget();
    let running = [budget.enqueue("ann").await, budget.enqueue("ann").await];
    let mut accepted = Box::pin(budget.enqueue("ann"));
    assert!(timer::timeout(Duration::from_secs(600), &mut accepted).await.is_err());
    assert_eq!(budget.enqueue("ann").await.err().map(|error| error.code), Some(ErrorCode::SlowDown));
    assert!(budget.enqueue("bob").await.is_ok(), "the queue of one holder does not refuse another");
    drop(running);
    assert!(accepted.await.is_ok());
    assert!(budget.enqueue("ann").await.is_ok());
}

#[tokio::test]
async fn a_holder_with_one_request_passes_a_holder_with_many() {
    let budget = Budget::new(BudgetLimits { total: 1, share: 1, wait: Duration::MAX, ..budget().limits });
    let order = Mutex::new(Vec::new());
    let request = async |holder| {
        let _units = budget.enqueue(holder).await;
        order.lock().push(holder);
        tokio::task::yield_now().await;
    };
    futures_util::future::join_all(["ann", "ann", "ann", "ann", "bob"].map(request)).await;
    assert_eq!(*order.lock(), ["ann", "bob", "ann", "ann", "ann"]);
}
