use super::*;

#[tokio::test]
async fn another_copy_is_served_for_a_flipped_bit() {
    damaged_copies_are_passed_over(|path| change(path, |bytes| bytes[LARGE / 2] ^= 1)).await;
}

#[tokio::test]
async fn another_copy_is_served_for_a_flipped_bit_in_the_footer() {
    damaged_copies_are_passed_over(|path| {
        change(path, |bytes| {
            let at = bytes.len() - 30;
            bytes[at] ^= 1;
        });
    })
    .await;
}
