#![allow(clippy::unwrap_used, reason = "tests")]

use tokio::sync::Semaphore;

use super::*;
use crate::brokers::tests::messages;

/// A broker that writes down what it gets. The host `down` takes no connections, and those of `flaky` break.
struct ScriptedBroker {
    log: Mutex<Vec<String>>,
    /// Each call takes a permit before it confirms.
    permits: Semaphore,
}

impl Broker for ScriptedBroker {
    type Connection = String;

    const PUBLISH_MAX: Duration = Duration::MAX;

    async fn connect(&self, address: &str) -> Result<String, String> {
        self.log.lock().push(format!("connect {address}"));
        if address == "down" { Err("refused".to_owned()) } else { Ok(address.to_owned()) }
    }

    async fn publish(
        &self,
        host: &mut String,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        receipts.explain("blocked");
        for message in messages {
            self.log.lock().push(message.id.clone());
            match message.id.as_str() {
                "large" => return Err(BrokerError::Refused("too large".to_owned())),
                "second" if host == "flaky" => return Err(BrokerError::Broken("reset".to_owned())),
                "slow" => self.permits.acquire().await.unwrap().forget(),
                _ => receipts.confirm(message),
            }
        }
        Ok(())
    }
}

fn client(hosts: &[&str]) -> Connected<ScriptedBroker> {
    let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
    Connected::new(ScriptedBroker { log: Mutex::default(), permits: Semaphore::new(0) }, &hosts)
}

fn log(client: &Connected<ScriptedBroker>) -> String {
    client.publisher.broker.log.lock().join(", ")
}

#[tokio::test(start_paused = true)]
async fn a_slow_broker_gets_one_connection_and_each_message_once() {
    let client = client(&["up"]);
    for _ in 0..3 {
        assert_eq!(
            client.send(&messages(&["slow"])).await,
            Err(SendError::Unavailable("blocked".to_owned()))
        );
    }
    client.publisher.broker.permits.add_permits(1);
    assert_eq!(client.send(&messages(&["slow", "new"])).await, Ok(()));
    assert_eq!(log(&client), "connect up, slow, new");
    assert!(client.publisher.receipts.confirmed.lock().is_empty());
}

#[tokio::test]
async fn a_refusal_keeps_the_connection_and_the_confirmations() {
    let client = client(&["up"]);
    let refused = Err(SendError::Refused("too large".to_owned()));
    assert_eq!(client.send(&messages(&["first", "large", "last"])).await, refused);
    for (name, outcome) in [("first", Ok(())), ("large", refused), ("last", Ok(()))] {
        assert_eq!(client.send(&messages(&[name])).await, outcome);
    }
    assert_eq!(log(&client), "connect up, first, large, large, last");
}

#[tokio::test]
async fn the_next_host_gets_what_is_not_confirmed() {
    let (client, both) = (client(&["down", "flaky", "up"]), messages(&["first", "second"]));
    assert_eq!(client.send(&both).await, Err(SendError::Unavailable("reset".to_owned())));
    assert_eq!(client.send(&both).await, Ok(()));
    assert_eq!(log(&client), "connect down, connect flaky, first, second, connect up, second");
}
