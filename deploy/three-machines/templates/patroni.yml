scope: holdall
name: ${NAME}

# Do not change this to `etcd3` with Patroni 3.0. There, a leader that wakes up from a freeze overwrites the lock of its successor,
# whose commits are then discarded. With version 2 of etcd's API, Patroni compares the lock before it writes.
etcd:
  # Only the etcd of this machine, so that Patroni never waits for a machine that hangs.
  host: ${SELF}:2379
  use_proxies: true
  protocol: https
  cacert: /etc/patroni/cluster.crt
  cert: /etc/patroni/cluster.crt
  key: /etc/patroni/cluster.key

restapi:
  listen: ${SELF}:8008
  connect_address: ${SELF}:8008
  certfile: /etc/patroni/cluster.crt
  keyfile: /etc/patroni/cluster.key
  cafile: /etc/patroni/cluster.crt
  authentication:
    username: patroni
    password: "${PATRONI_PASSWORD}"

ctl:
  cacert: /etc/patroni/cluster.crt

# Only the first start reads this section. Later, `patronictl edit-config` changes the values below `dcs`.
bootstrap:
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums
  dcs:
    # A commit needs a second machine, always.
    synchronous_mode: true
    synchronous_mode_strict: true
    # The seconds until a silent leader is replaced. It must be at least loop_wait + 2 * retry_timeout.
    ttl: ${LEADER_TTL}
    loop_wait: ${LOOP_WAIT}
    retry_timeout: ${RETRY_TIMEOUT}
    postgresql:
      use_pg_rewind: true
      parameters:
        max_connections: 200
        # The sessions of a lost machine end after 25 seconds. By default they occupy their connections for two hours.
        tcp_keepalives_idle: 10
        tcp_keepalives_interval: 5
        tcp_keepalives_count: 3
        max_wal_size: 4GB
        # A machine that was away for less log than this needs no new copy of the database.
        wal_keep_size: 4GB
        # Commits wait this long for a silent standby before the other one takes its place.
        wal_sender_timeout: ${WAL_TIMEOUT}
        wal_receiver_timeout: ${WAL_TIMEOUT}
        # A new leader acknowledges nothing until a standby has connected.
        wal_retrieve_retry_interval: 1s

postgresql:
  listen: ${SELF}:5432
  connect_address: ${SELF}:5432
  data_dir: /var/lib/postgresql/15/holdall
  bin_dir: /usr/lib/postgresql/15/bin
  pgpass: /var/lib/postgresql/patroni.pgpass
  use_unix_socket: true
  # By default, a new standby waits up to some minutes for a checkpoint.
  basebackup:
    checkpoint: fast
  authentication:
    # The superuser has no password, and connects only through the socket of its own machine.
    superuser:
      username: postgres
    replication:
      username: replicator
      password: "${REPLICATION_PASSWORD}"
      sslmode: verify-ca
      sslrootcert: /etc/patroni/cluster.crt
    rewind:
      username: rewinder
      password: "${REWIND_PASSWORD}"
      sslmode: verify-ca
      sslrootcert: /etc/patroni/cluster.crt
  parameters:
    unix_socket_directories: /var/run/postgresql
    password_encryption: scram-sha-256
    shared_buffers: ${SHARED_BUFFERS}
    ssl: "on"
    ssl_cert_file: /etc/patroni/cluster.crt
    ssl_key_file: /etc/patroni/cluster.key
  pg_hba:
    - local all postgres peer
    - local replication postgres peer
    - hostssl holdall holdall ${M1}/32 scram-sha-256
    - hostssl holdall holdall ${M2}/32 scram-sha-256
    - hostssl holdall holdall ${M3}/32 scram-sha-256
    - hostssl replication replicator ${M1}/32 scram-sha-256
    - hostssl replication replicator ${M2}/32 scram-sha-256
    - hostssl replication replicator ${M3}/32 scram-sha-256
    - hostssl postgres replicator,rewinder ${M1}/32 scram-sha-256
    - hostssl postgres replicator,rewinder ${M2}/32 scram-sha-256
    - hostssl postgres replicator,rewinder ${M3}/32 scram-sha-256
