#![allow(clippy::unwrap_used, reason = "tests")]

use std::net::TcpListener;

use super::*;

#[test]
#[cfg(target_endian = "little")]
fn only_listening_sockets_are_returned() {
    let table = "  sl  local_address rem_address   st tx_queue rx_queue\n   \
                 0: 0100007F:2328 00000000:0000 0A 00000000:00000000\n   \
                 1: 0100007F:2329 0100007F:C350 01 00000000:00000000\n   \
                 2: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 0\n";
    let expected: Vec<SocketAddr> = ["127.0.0.1:9000", "[::1]:80"].map(|text| text.parse().unwrap()).into();
    assert_eq!(listening_in(table), expected);
    assert!(listening_in("header\nnonsense\n 1: 01:xx 0 0A\n").is_empty());
}

#[test]
fn a_listener_of_this_process_is_found() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    assert!(listening().contains(&address));
    drop(listener);
    assert!(!listening().contains(&address));
}
