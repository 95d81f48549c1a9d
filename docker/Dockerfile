# The image of the server. Build from the root of the repository: `make image`.
# With `--build-context build=FOLDER`, it takes the finished FOLDER/programs/amd64/holdall or FOLDER/programs/arm64/holdall,
# and the licences in FOLDER/doc.
ARG RUST_VERSION=1.100
# slim has only the server. full adds the programs for previews, and the client library of Ceph.
ARG VARIANT=slim
FROM docker.io/library/rust:${RUST_VERSION}-bookworm AS manifests
# The internal crates without their code, which cargo needs to find the sources of RocksDB.
COPY crates /source/crates
RUN for crate in /source/crates/*; do rm -r "$crate/src" && mkdir "$crate/src" && touch "$crate/src/lib.rs"; done

FROM docker.io/library/rust:${RUST_VERSION}-bookworm AS build

WORKDIR /source
RUN apt-get update \
    && apt-get install -y --no-install-recommends libclang1-14 libclang-common-14-dev python3 \
    && rm -rf /var/lib/apt/lists/*
# RocksDB first: its layer changes only with its version.
COPY Cargo.toml Cargo.lock ./
COPY setup ./setup
COPY --from=manifests /source/crates ./crates
# The manifest names a test by its path.
RUN mkdir -p src tests/crash && touch src/lib.rs && echo 'fn main() {}' | tee src/main.rs > tests/crash/main.rs \
    && HOLDALL_CACHE=/cache setup/rocksdb.sh > /rocksdb.env
COPY src ./src
COPY crates ./crates
COPY docs/openapi.json ./docs/
ARG TARGETARCH
RUN . /rocksdb.env && cargo build --release --locked --features select,hdfs \
    && mkdir -p /programs/$TARGETARCH && strip --strip-debug -o /programs/$TARGETARCH/holdall target/release/holdall
COPY LICENSE ./
COPY deploy/packages ./deploy/packages
RUN deploy/packages/notices.py select,hdfs /doc

FROM docker.io/library/debian:bookworm-slim AS slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends libstdc++6 ca-certificates curl \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 10001 --home-dir /data holdall \
    && install -d -o holdall -g holdall /data /volumes/1 /volumes/2 /volumes/3 /volumes/4 /var/lib/holdall
# Paths that compose files of MinIO use. They mount certificates below /root, which stays unreadable itself.
RUN install -d -o holdall -g holdall /export /bitnami/minio/data \
    && chmod 711 /root \
    && ln -s /usr/local/bin/entrypoint.sh /usr/bin/minio \
    && ln -s /usr/local/bin/entrypoint.sh /usr/bin/docker-entrypoint.sh

FROM slim AS full
# With the packages -nogui of LibreOffice, spreadsheets do not load.
RUN apt-get update \
    && apt-get install -y --no-install-recommends libvips-tools libheif1 ffmpeg librados2 \
        libreoffice-writer libreoffice-calc libreoffice-impress libreoffice-math \
        fonts-liberation2 fonts-crosextra-carlito fonts-wqy-microhei \
    && rm -rf /var/lib/apt/lists/*

FROM ${VARIANT}
ARG TARGETARCH
# A pattern, because a folder with finished programs may lack it.
COPY --from=build /doc* /usr/share/doc/holdall/
COPY --from=build /programs/$TARGETARCH/holdall /usr/local/bin/holdall
COPY docker/entrypoint.sh /usr/local/bin/entrypoint.sh
COPY docker/health.sh /usr/local/bin/holdall-health
COPY docker/mc.sh /usr/bin/mc

# Health checks and `docker exec` do not pass the entry point, and find the server with this file. Every user can write in this
# directory, also in a read-only container.
ENV HOLDALL_ADDRESS_FILE=/dev/shm/holdall-addresses
USER holdall
VOLUME /data
# S3, the admin listener (health, metrics, the admin API), and the console. Publish the second only where you trust the network.
EXPOSE 9000 9001 9002
# The first start after an upgrade or a crash can take minutes.
HEALTHCHECK --interval=10s --timeout=6s --start-period=10m --retries=6 CMD ["holdall-health"]
# Without a command, the entry point starts the server.
ENTRYPOINT ["entrypoint.sh"]
CMD []
