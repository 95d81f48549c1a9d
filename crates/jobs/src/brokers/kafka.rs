//! Kafka: all events of an object are in the same partition, so consumers get them in order.
//!
//! This producer uses only the requests and the login of rskafka. The producer of that crate repeats messages that a broker has stored
//! under a quota, and opens a connection for each partition (docs/internals/decisions/event-brokers.md).

use std::collections::BTreeMap;
use std::time::Duration;
use std::time::Instant;

use futures_util::future::join_all;
use rskafka::client::Credentials;
use rskafka::client::SaslConfig;
use rskafka::messenger::Messenger;
use rskafka::protocol::error::Error as KafkaError;
use rskafka::protocol::messages as wire;
use rskafka::protocol::primitives::Boolean;
use rskafka::protocol::primitives::Int16;
use rskafka::protocol::primitives::Int32;
use rskafka::protocol::primitives::NullableString;
use rskafka::protocol::primitives::Records;
use rskafka::protocol::primitives::String_;
use rskafka::protocol::record;
use tokio::io::BufStream;

use super::Tls;
use super::connection::Broker;
use super::connection::BrokerError;
use super::connection::CONFIRM_MAX;
use super::connection::CONNECT_MAX;
use super::connection::LATE;
use super::connection::Receipts;
use crate::config::EventTarget;
use crate::jobs::Message;
use crate::sys::backoff::Backoff;
use crate::sys::timer;
use crate::sys::timer::timeout;
use crate::tls::Socket;
use crate::tls::with_advice;

/// Port of brokers without one in the URL.
const PORT: u16 = 9092;

/// Number of times that an attempt looks for the leaders. With [`ROUND_BACKOFF`], that is enough for a planned change of a leader.
const ROUNDS: usize = 5;

/// Delays between these rounds.
const ROUND_BACKOFF: Backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(1));

/// Time for which a leader waits for its replicas. It is below [`CONFIRM_MAX`], so that its error arrives.
const REPLICAS_MILLISECONDS: i32 = 15_000;

/// Age at which the partitions are read again, as in Kafka's Java client.
const LEADERS_AGE_MAX: Duration = Duration::from_secs(300);

/// Longest pause that a broker can ask for. Quotas that let events through cause much shorter ones.
const PAUSE_MAX: Duration = Duration::from_secs(3600);

/// Maximum length of a response: enough for a topic with 100,000 partitions.
const RESPONSE_BYTES_MAX: usize = 16 << 20;

/// Host and port of a broker.
type BrokerAddress = (String, u16);

/// Messages by the number of their partition.
type Batches = BTreeMap<usize, Vec<Message>>;

/// Client of a Kafka cluster.
pub(super) struct Kafka {
    target: EventTarget,
    tls: Option<Tls>,
    /// Hash of a key, which chooses the partition.
    hash: fn(&[u8]) -> u32,
}

/// Connections to a cluster, at most one to each broker.
#[derive(Default)]
pub(super) struct KafkaCluster {
    links: BTreeMap<BrokerAddress, BrokerLink>,
    brokers: Vec<BrokerAddress>,
    /// Leader of each partition; `None` during an election.
    leaders: Vec<Option<BrokerAddress>>,
    /// Time at which the leaders were read; `None` if they may have changed.
    read_at: Option<Instant>,
    /// Counts these reads. Each goes to another broker, because one that is cut off from the cluster knows only old leaders.
    turn: usize,
}

/// Connection to one broker.
struct BrokerLink {
    messenger: Messenger<BufStream<Socket>>,
    /// End of the pause that the broker has asked for. Until then it reads no request.
    ready_at: Instant,
}

impl BrokerLink {
    /// Records a pause. The request that exceeded the quota has succeeded nevertheless (KIP-219).
    fn throttle(&mut self, milliseconds: Option<Int32>) {
        let milliseconds = milliseconds.and_then(|time| u64::try_from(time.0).ok()).unwrap_or_default();
        self.ready_at = timer::now() + Duration::from_millis(milliseconds).min(PAUSE_MAX);
    }

    async fn until_ready(&self, receipts: &Receipts) {
        if self.ready_at > timer::now() {
            receipts.explain("the broker delays the events because of a quota; raise it if they pile up");
            timer::sleep_until(self.ready_at).await;
        }
    }
}

impl Kafka {
    pub(super) fn new(target: EventTarget, tls: Tls) -> Self {
        let is_java = target.choice("partitioner").as_deref() == Some("java");
        let hash: fn(&[u8]) -> u32 = if is_java { java_hash } else { crc32fast::hash };
        Self { tls: target.uses_tls.then_some(tls), target, hash }
    }

    fn sasl(&self) -> Option<SaslConfig> {
        let (user, password) = (self.target.user.clone(), self.target.password.to_string());
        let credentials = Credentials::new(user, password);
        match self.target.choice("sasl").as_deref() {
            _ if self.target.user.is_empty() => None,
            Some("scram-sha-256") => Some(SaslConfig::ScramSha256(credentials)),
            Some("scram-sha-512") => Some(SaslConfig::ScramSha512(credentials)),
            _ => Some(SaslConfig::Plain(credentials)),
        }
    }

    async fn open(&self, (host, port): &BrokerAddress) -> Result<BrokerLink, String> {
        let socket = super::dial(host, *port, self.tls.as_ref()).await?;
        let client_id = self.target.parameter("client_id").unwrap_or_else(|| "holdall".to_owned());
        let mut messenger = Messenger::new(BufStream::new(socket), RESPONSE_BYTES_MAX, client_id.into());
        messenger.sync_versions().await.map_err(|error| error.to_string())?;
        if let Some(sasl) = self.sasl() {
            let signed_in = messenger.do_sasl(sasl).await;
            signed_in
                .map_err(|error| format!("the login failed; check user, password and sasl ({error})"))?;
        }
        Ok(BrokerLink { messenger, ready_at: timer::now() })
    }

    /// Returns a connection that the broker reads now: the open one, or a new one.
    async fn ready(
        &self,
        address: &BrokerAddress,
        link: Option<BrokerLink>,
        receipts: &Receipts,
    ) -> Result<BrokerLink, String> {
        let link = match link {
            Some(link) => link,
            None => timeout(CONNECT_MAX, self.open(address)).await.map_err(|_| "no connection in time")??,
        };
        link.until_ready(receipts).await;
        Ok(link)
    }

    /// Asks one broker for the partitions of the topic.
    async fn metadata(
        &self,
        address: &BrokerAddress,
        cluster: &mut KafkaCluster,
        receipts: &Receipts,
    ) -> Result<wire::MetadataResponse, String> {
        let mut link = self.ready(address, cluster.links.remove(address), receipts).await?;
        let request = wire::MetadataRequest {
            topics: Some(vec![wire::MetadataRequestTopic { name: String_(self.target.path.clone()) }]),
            allow_auto_topic_creation: Some(Boolean(false)),
        };
        let response = timeout(CONNECT_MAX, link.messenger.request(request)).await;
        let response = response.map_err(|_| "no answer in time")?.map_err(|error| error.to_string())?;
        link.throttle(response.throttle_time_ms);
        cluster.links.insert(address.clone(), link);
        Ok(response)
    }

    /// Reads the leaders from the first broker that answers. Open connections come first.
    async fn find_leaders(&self, cluster: &mut KafkaCluster, receipts: &Receipts) -> Result<(), BrokerError> {
        let mut addresses: Vec<BrokerAddress> = cluster.links.keys().cloned().collect();
        cluster.turn += 1;
        let first = cluster.turn % addresses.len().max(1);
        addresses.rotate_left(first);
        addresses.extend(cluster.brokers.iter().filter(|other| !cluster.links.contains_key(*other)).cloned());
        let mut reason = "no broker is known".to_owned();
        for address in addresses {
            match self.metadata(&address, cluster, receipts).await {
                Ok(response) => return self.learn(cluster, &response).map_err(BrokerError::Unavailable),
                Err(error) => reason = at_broker(&address, &error),
            }
        }
        Err(BrokerError::Broken(reason))
    }

    fn learn(&self, cluster: &mut KafkaCluster, response: &wire::MetadataResponse) -> Result<(), String> {
        let name = &self.target.path;
        let topic = response.topics.first().ok_or_else(|| format!("there is no topic {name}"))?;
        if let Some(error) = topic.error {
            return Err(self.explain(error));
        }
        let address = |broker: &wire::MetadataResponseBroker| {
            Some((broker.node_id.0, (broker.host.0.clone(), u16::try_from(broker.port.0).ok()?)))
        };
        let brokers: BTreeMap<i32, BrokerAddress> = response.brokers.iter().filter_map(address).collect();
        let mut partitions: Vec<_> = topic.partitions.iter().collect();
        partitions.sort_by_key(|partition| partition.partition_index.0);
        if partitions.is_empty() {
            return Err(format!("the topic {name} has no partitions"));
        }
        cluster.leaders =
            partitions.iter().map(|partition| brokers.get(&partition.leader_id.0).cloned()).collect();
        cluster.brokers = brokers.into_values().collect();
        cluster.read_at = Some(timer::now());
        Ok(())
    }

    fn explain(&self, error: KafkaError) -> String {
        let name = &self.target.path;
        match error {
            KafkaError::UnknownTopicOrPartition => format!("there is no topic {name}"),
            KafkaError::TopicAuthorizationFailed => {
                format!("the user is not authorized to write to the topic {name} ({error:?})")
            }
            _ => format!("the broker returned {error:?} for the topic {name}"),
        }
    }

    /// Sends one request to a leader. Returns the connection, and the errors of partitions.
    async fn produce(
        &self,
        address: &BrokerAddress,
        link: Option<BrokerLink>,
        batches: Batches,
        receipts: &Receipts,
    ) -> Result<(BrokerLink, Vec<KafkaError>), String> {
        let mut link = self.ready(address, link, receipts).await?;
        let request = produce_request(&self.target.path, &batches);
        let response = timeout(CONFIRM_MAX, link.messenger.request(request)).await;
        let response = response.map_err(|_| LATE)?.map_err(|error| error.to_string())?;
        link.throttle(response.throttle_time_ms);
        let mut errors = Vec::new();
        for (partition, messages) in batches {
            let mut answers = response.responses.iter().flat_map(|topic| &topic.partition_responses);
            let answer = answers.find(|answer| usize::try_from(answer.index.0) == Ok(partition));
            match answer.ok_or("the response lacks a partition")?.error {
                Some(error) => errors.push(error),
                None => messages.iter().for_each(|message| receipts.confirm(message)),
            }
        }
        Ok((link, errors))
    }

    /// Sends each message to the leader of its partition. `Broken` means here that a leader may have changed.
    async fn round(
        &self,
        cluster: &mut KafkaCluster,
        messages: Vec<Message>,
        receipts: &Receipts,
    ) -> Vec<BrokerError> {
        let (mut by_leader, mut errors) = (BTreeMap::<BrokerAddress, Batches>::new(), Vec::new());
        for message in messages {
            let partition = (self.hash)(message.key.as_bytes()) as usize % cluster.leaders.len();
            match cluster.leaders[partition].clone() {
                Some(leader) => {
                    by_leader.entry(leader).or_default().entry(partition).or_default().push(message)
                }
                None => errors.push(BrokerError::Broken(format!("the partition {partition} has no leader"))),
            }
        }
        let mut requests = Vec::new();
        for (address, batches) in by_leader {
            let link = cluster.links.remove(&address);
            requests.push(async move { (self.produce(&address, link, batches, receipts).await, address) });
        }
        for (outcome, address) in join_all(requests).await {
            match outcome {
                Ok((link, of_partitions)) => {
                    cluster.links.insert(address, link);
                    errors.extend(of_partitions.into_iter().map(|error| self.classify(error)));
                }
                Err(reason) => errors.push(BrokerError::Broken(at_broker(&address, &reason))),
            }
        }
        errors
    }

    fn classify(&self, error: KafkaError) -> BrokerError {
        use KafkaError as E;
        let reason = self.explain(error);
        match error {
            E::NotLeaderOrFollower | E::LeaderNotAvailable | E::UnknownTopicOrPartition => {
                BrokerError::Broken(reason)
            }
            E::MessageTooLarge | E::RecordListTooLarge | E::InvalidRecord | E::InvalidTimestamp => {
                BrokerError::Refused(reason)
            }
            _ => BrokerError::Unavailable(reason),
        }
    }
}

impl Broker for Kafka {
    type Connection = KafkaCluster;

    /// Each request has a time limit, and the pauses of a quota must not count.
    const PUBLISH_MAX: Duration = Duration::MAX;

    async fn connect(&self, address: &str) -> Result<KafkaCluster, String> {
        let address = super::host_and_port(address, PORT)?;
        let link = self.open(&address).await?;
        Ok(KafkaCluster { links: BTreeMap::from([(address, link)]), ..KafkaCluster::default() })
    }

    async fn publish(
        &self,
        cluster: &mut KafkaCluster,
        messages: &[Message],
        receipts: &Receipts,
    ) -> Result<(), BrokerError> {
        let (mut backoff, mut rounds) = (ROUND_BACKOFF, 0);
        loop {
            if cluster.read_at.is_none_or(|at| timer::since(at) > LEADERS_AGE_MAX) {
                self.find_leaders(cluster, receipts).await?;
            }
            let errors = self.round(cluster, receipts.unconfirmed(messages), receipts).await;
            let urgency = |error: &BrokerError| match error {
                BrokerError::Unavailable(_) => 0,
                BrokerError::Broken(_) => 1,
                BrokerError::Refused(_) => 2,
            };
            let Some(error) = errors.into_iter().min_by_key(urgency) else { return Ok(()) };
            if !matches!(error, BrokerError::Refused(_)) {
                cluster.read_at = None;
            }
            let BrokerError::Broken(reason) = error else { return Err(error) };
            rounds += 1;
            if rounds == ROUNDS {
                // The connections to the other brokers stay open.
                return Err(BrokerError::Unavailable(reason));
            }
            receipts.explain(&reason);
            timer::sleep(backoff.next_delay()).await;
        }
    }
}

fn at_broker((host, port): &BrokerAddress, reason: &str) -> String {
    format!("the broker {host}:{port}: {}", with_advice(reason))
}

/// Returns a request that all synchronous replicas must confirm.
fn produce_request(topic: &str, batches: &Batches) -> wire::ProduceRequest {
    let partition_data = batches.iter().map(|(partition, messages)| wire::ProduceRequestPartitionData {
        index: Int32(*partition as i32),
        records: Records(vec![record_batch(messages)]),
    });
    let topic = wire::ProduceRequestTopicData {
        name: String_(topic.to_owned()),
        partition_data: partition_data.collect(),
    };
    wire::ProduceRequest {
        transactional_id: NullableString(None),
        acks: Int16(-1),
        timeout_ms: Int32(REPLICAS_MILLISECONDS),
        topic_data: vec![topic],
    }
}

fn record_batch(messages: &[Message]) -> record::RecordBatch {
    let time = |message: &Message| message.at.as_millis() as i64;
    let first_timestamp = messages.first().map(time).unwrap_or_default();
    let records = messages.iter().zip(0..).map(|(message, offset_delta)| record::Record {
        timestamp_delta: time(message) - first_timestamp,
        offset_delta,
        key: Some(message.key.clone().into_bytes()),
        value: Some(message.body.clone().into_bytes()),
        headers: vec![record::RecordHeader { key: "id".to_owned(), value: message.id.clone().into_bytes() }],
    });
    record::RecordBatch {
        base_offset: 0,
        partition_leader_epoch: -1,
        last_offset_delta: messages.len() as i32 - 1,
        first_timestamp,
        max_timestamp: messages.iter().map(time).max().unwrap_or_default(),
        producer_id: -1,
        producer_epoch: -1,
        base_sequence: -1,
        records: record::ControlBatchOrRecords::Records(records.collect()),
        compression: record::RecordBatchCompression::NoCompression,
        is_transactional: false,
        timestamp_type: record::RecordBatchTimestampType::CreateTime,
    }
}

/// Returns the hash of Kafka's Java client: `MurmurHash2` with its seed, without the sign bit.
fn java_hash(key: &[u8]) -> u32 {
    const FACTOR: u32 = 0x5bd1_e995;
    let (words, rest) = key.as_chunks::<4>();
    let mut hash = 0x9747_b28c ^ key.len() as u32;
    for word in words {
        let word = u32::from_le_bytes(*word).wrapping_mul(FACTOR);
        hash = hash.wrapping_mul(FACTOR) ^ (word ^ (word >> 24)).wrapping_mul(FACTOR);
    }
    if !rest.is_empty() {
        let word = rest.iter().rev().fold(0, |word, byte| (word << 8) | u32::from(*byte));
        hash = (hash ^ word).wrapping_mul(FACTOR);
    }
    hash = (hash ^ (hash >> 13)).wrapping_mul(FACTOR);
    (hash ^ (hash >> 15)) & 0x7fff_ffff
}

#[cfg(test)]
#[path = "kafka_tests.rs"]
mod tests;
