use super::*;
use crate::base::Timestamp;

#[test]
fn every_task_belongs_to_a_level_that_a_pass_reaches() {
    let level = |missing| {
        level_of(&RepairTask { blob: BlobId::from_bytes([1; 16]), missing, at: Timestamp::default() })
    };
    assert_eq!([level(0), level(1), level(3), level(255)], [1, 1, 3, 255]);
}
