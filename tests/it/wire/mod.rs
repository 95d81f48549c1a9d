//! HTTP connections: `http::server` with a small test application, and the complete server in `product`.

mod body;
mod echo_server;
mod expect;
mod heads;
mod late;
mod leaderless;
mod many;
mod pieces;
mod product;
mod replies;
mod slow;
mod smuggling;
mod stop;
#[cfg(feature = "failpoints")]
mod undecided;
mod veeam;
