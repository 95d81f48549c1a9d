//! The oldest versions, which thinning keeps, use the room of the other budgets of the trash.

use super::Server;

#[actix_rt::test]
async fn the_oldest_versions_of_deleted_files_stop_no_save_while_the_bin_has_room() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    for name in ["first", "second", "third"] {
        for size in [450, 451, 452] {
            assert_eq!(ada.save(name, size).await, 200, "{name}");
            assert_eq!(ada.save("notes", size).await, 200, "{name}");
        }
        ada.remove(name).await;
    }
    assert_eq!((ada.save("notes", 1).await, ada.earlier("notes").await[0]), (403, 450));
}

#[actix_rt::test]
async fn versions_that_cannot_be_thinned_out_take_no_more_than_all_budgets() {
    let server = Server::new();
    let ada = server.registered("ada", 1000).await;
    let mut statuses = Vec::new();
    for name in (0..10).map(|number| number.to_string()) {
        statuses.extend([ada.save(&name, 500).await, ada.save(&name, 1).await]);
    }
    assert!(statuses.contains(&403) && ada.trash_bytes().await <= 3500, "{statuses:?}");
}
