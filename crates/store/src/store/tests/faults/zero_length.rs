use super::*;

#[tokio::test]
async fn another_copy_is_served_for_an_empty_part_file() {
    damaged_copies_are_passed_over(|path| change(path, Vec::clear)).await;
}
