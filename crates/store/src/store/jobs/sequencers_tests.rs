use super::*;

#[test]
fn events_that_wait_keep_their_sequencers_when_the_base_rises() {
    let mut sequencers = Sequencers::decode(&Cursor { position: 100_u64.to_be_bytes().to_vec() });
    sequencers.raise(10, 1000);
    sequencers.raise(20, 500);
    sequencers.raise(30, 5000);
    let sequencers = Sequencers::decode(&sequencers.encode());
    assert_eq!([10, 11, 21, 30, 31].map(|commit| sequencers.of(commit)), [110, 1001, 1011, 1020, 5001]);
}
