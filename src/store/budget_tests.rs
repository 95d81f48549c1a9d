use super::*;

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
