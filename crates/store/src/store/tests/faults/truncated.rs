use super::*;

#[tokio::test]
async fn another_copy_is_served_for_a_truncated_part_file() {
    damaged_copies_are_passed_over(|path| change(path, |bytes| bytes.truncate(1000))).await;
}
