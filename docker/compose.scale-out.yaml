# docker compose -f docker/compose.scale-out.yaml up
#
# Three servers without volumes. They share their metadata in PostgreSQL, and their part files in a fourth Holdall server, which
# stands for any S3 endpoint. docs/guides/scale-out.md has more. Everything runs on one machine, so this is an example to try, and for
# tests: with real data, the database and the part store need machines of their own, and copies.
x-holdall: &holdall
  build:
    context: ..
    dockerfile: docker/Dockerfile
  image: holdall:latest
  # Time for running requests to finish before the server is killed.
  stop_grace_period: 40s
  restart: unless-stopped

x-server: &server
  <<: *holdall
  command: ["serve"]
  # From your shell. All servers need the same values.
  environment:
    HOLDALL_ACCESS_KEY: ${HOLDALL_ACCESS_KEY:?choose an access key for the root user}
    HOLDALL_SECRET_KEY: ${HOLDALL_SECRET_KEY:?choose a secret key for the root user}
    HOLDALL_MASTER_KEY: ${HOLDALL_MASTER_KEY:?create one with openssl rand -hex 32}
    HOLDALL_ENGINES_METADATA: postgresql://holdall:${HOLDALL_DATABASE_PASSWORD:?choose a password for the database}@database/holdall
    HOLDALL_ENGINES_PARTS: s3+http://parts@parts:9000/holdall
    HOLDALL_ENGINES_ACCESS_KEY: ${HOLDALL_ACCESS_KEY}
    HOLDALL_ENGINES_SECRET_KEY: ${HOLDALL_SECRET_KEY}
    # The addresses of the load balancer in the networks of Docker and Podman.
    HOLDALL_TRUSTED_PROXIES: 172.16.0.0/12,192.168.0.0/16,10.89.0.0/16
  depends_on:
    database:
      condition: service_healthy
    parts:
      condition: service_started

services:
  balancer:
    image: docker.io/library/haproxy:3.2
    ports:
      - "127.0.0.1:9000:9000"
      - "127.0.0.1:9001:9001"
    configs:
      - source: haproxy
        target: /usr/local/etc/haproxy/haproxy.cfg
    restart: unless-stopped

  server1: *server
  server2: *server
  server3: *server

  database:
    image: docker.io/library/postgres:17
    environment:
      POSTGRES_USER: holdall
      POSTGRES_DB: holdall
      POSTGRES_PASSWORD: ${HOLDALL_DATABASE_PASSWORD}
    volumes:
      - database:/var/lib/postgresql/data
    healthcheck:
      test: ["CMD", "pg_isready", "--username", "holdall", "--host", "127.0.0.1"]
      interval: 1s
      retries: 60
    restart: unless-stopped

  parts:
    <<: *holdall
    command: ["serve"]
    environment:
      HOLDALL_VOLUMES: /volumes/1
      HOLDALL_ACCESS_KEY: ${HOLDALL_ACCESS_KEY}
      HOLDALL_SECRET_KEY: ${HOLDALL_SECRET_KEY}
      HOLDALL_SETUP_FILE: /etc/holdall-setup.toml
    configs:
      - source: setup
        target: /etc/holdall-setup.toml
    volumes:
      - parts:/volumes/1
      - parts-state:/var/lib/holdall

configs:
  setup:
    content: |
      [[bucket]]
      name = "parts"

  haproxy:
    content: |
      global
          tune.bufsize 65536
      resolvers containers
          parse-resolv-conf
      defaults
          mode http
          timeout connect 2s
          timeout client 60s
          timeout server 300s
          retries 3
          option redispatch 1
          retry-on conn-failure empty-response
          option forwardfor
          option httpchk GET /health/ready
          balance leastconn
          default-server check port 9001 inter 1s fall 2 rise 1 resolvers containers init-addr libc,none
      listen s3
          bind :9000
          http-request disable-l7-retry unless { method GET HEAD }
          http-request set-var(txn.waits) req.hdr(expect)
          http-after-response set-header connection close if { var(txn.waits) -m found } !{ status 200:299 }
          server 1 server1:9000
          server 2 server2:9000
          server 3 server3:9000
      listen admin
          bind :9001
          http-request disable-l7-retry unless { method GET HEAD }
          server 1 server1:9001
          server 2 server2:9001
          server 3 server3:9001

volumes:
  database:
  parts:
  # compose.yaml has the same project name, so the names of their volumes must differ.
  parts-state:
