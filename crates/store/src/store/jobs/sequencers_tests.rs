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

#[test]
fn a_migration_keeps_the_sequencers_of_waiting_events() {
    let moved = Sequencers { base: 5000, earlier: Vec::new() }.moved(10, 900);
    assert_eq!((moved.of(9), moved.of(10), moved.of(901)), (5009, 5010, 5011));
    assert_eq!(Sequencers::default().moved(10, 900), Sequencers::default());
}
