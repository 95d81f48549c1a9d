//! A relay in front of a test database, which counts the statements on the wire.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering;

use tokio::io::AsyncReadExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;
use tokio::net::TcpStream;
use tokio_postgres::config::Host;

use super::TestDatabase;

impl TestDatabase {
    /// Leads all later connections through a relay. Returns the number of statements that have passed it, `BEGIN` and
    /// `COMMIT` included. Preparing a statement does not count.
    pub(crate) fn count_statements(&mut self) -> Arc<AtomicUsize> {
        let config: tokio_postgres::Config = self.url.parse().unwrap();
        let Host::Tcp(host) = &config.get_hosts()[0] else {
            panic!("this test needs a database with a TCP address")
        };
        let target = format!("{host}:{}", config.get_ports()[0]);
        let listener = self.run(TcpListener::bind("127.0.0.1:0")).unwrap();
        let separator = if self.url.contains('?') { '&' } else { '?' };
        let url = self.url.replace(&target, &listener.local_addr().unwrap().to_string());
        self.url = format!("{url}{separator}sslmode=disable");
        let count = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&count);
        self.spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                tokio::spawn(relay(near, target.clone(), Arc::clone(&counted)));
            }
        });
        count
    }
}

async fn relay(near: TcpStream, target: String, count: Arc<AtomicUsize>) -> io::Result<()> {
    let far = TcpStream::connect(target).await?;
    near.set_nodelay(true).and(far.set_nodelay(true))?;
    let ((mut requests, mut to_client), (mut answers, mut to_database)) =
        (near.into_split(), far.into_split());
    tokio::spawn(async move { tokio::io::copy(&mut answers, &mut to_client).await });
    // Each message but the first begins with its type.
    let mut message = Vec::new();
    loop {
        let (start, length) = (message.len(), requests.read_u32().await?);
        message.extend(length.to_be_bytes());
        message.resize(start + length as usize, 0);
        requests.read_exact(&mut message[start + 4..]).await?;
        to_database.write_all(&message).await?;
        message = vec![requests.read_u8().await?];
        // These are the types Query and Execute.
        count.fetch_add(usize::from(matches!(message[0], b'Q' | b'E')), Ordering::AcqRel);
    }
}
