use std::cell::RefCell;
use std::rc::Rc;

use tokio::task::LocalSet;

use super::*;

#[tokio::test]
async fn ready_tasks_go_through_each_stage_together() {
    let (worker, order) = (LocalSet::new(), Rc::new(RefCell::new(Vec::new())));
    for _ in 0..2 {
        let order = Rc::clone(&order);
        worker.spawn_local(async move {
            for stage in ["read", "handle", "write"] {
                order.borrow_mut().push(stage);
                YieldPoint::default().pass().await;
            }
        });
    }
    worker.await;
    assert_eq!(*order.borrow(), ["read", "read", "handle", "handle", "write", "write"]);
}
