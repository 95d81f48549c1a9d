use super::*;
use crate::sys::timer;

#[tokio::test(start_paused = true)]
async fn the_limit_holds_and_can_be_changed() {
    let bandwidth = Bandwidth::default();
    bandwidth.limit(1 << 20);
    let begun = timer::now();
    for _ in 0..5 {
        bandwidth.take(100 << 10).await;
    }
    assert!(timer::since(begun) > Duration::from_millis(300), "{:?}", timer::since(begun));
    let slow = bandwidth.take(100 << 20);
    let change = async {
        timer::sleep(Duration::from_millis(10)).await;
        bandwidth.limit(0);
    };
    let begun = timer::now();
    tokio::join!(slow, change);
    assert!(timer::since(begun) < Duration::from_secs(5));
}
