use std::future::pending;
use std::future::ready;

use tokio::task::yield_now;

use super::*;

fn unreadable() -> ReplicaAnswer<u8> {
    ReplicaAnswer::Unreadable(crate::meta::Error::corrupt("a row", "test"))
}

/// Returns the answer after the other future was polled.
async fn later(answer: ReplicaAnswer<u8>) -> ReplicaAnswer<u8> {
    yield_now().await;
    answer
}

#[tokio::test]
async fn a_hedged_read_returns_the_data_of_either_replica() {
    let data = || ReplicaAnswer::Read(7);
    assert!(matches!(hedge(ready(data()), pending()).await, (ReplicaAnswer::Read(7), false)));
    assert!(matches!(hedge(pending(), ready(data())).await, (ReplicaAnswer::Read(7), true)));
    assert!(matches!(
        hedge(ready(unreadable()), Box::pin(later(data()))).await,
        (ReplicaAnswer::Read(7), false)
    ));
    let full = ReplicaAnswer::PoolFailed(Error::Overloaded);
    assert!(matches!(hedge(Box::pin(later(data())), ready(full)).await, (ReplicaAnswer::Read(7), false)));
    let (answer, _) = hedge(ready(unreadable()), ready(unreadable())).await;
    assert!(matches!(answer, ReplicaAnswer::Unreadable(_)));
}

#[tokio::test]
async fn a_read_waits_for_a_file_descriptor_but_not_for_a_failing_disk() {
    const EMFILE: i32 = 24;
    const EIO: i32 = 5;
    for (errno, failures, expected) in
        [(EMFILE, 3, (true, 4)), (EMFILE, u32::MAX, (false, READ_ATTEMPTS)), (EIO, 3, (false, 1))]
    {
        let mut attempts = 0;
        let read = retry_without_descriptors(|| {
            attempts += 1;
            let error =
                crate::meta::Error::io("read", "table".as_ref(), &std::io::Error::from_raw_os_error(errno));
            ready(if attempts > failures { Ok(()) } else { Err(error.into()) })
        });
        assert_eq!((read.await.is_ok(), attempts), expected);
    }
}
