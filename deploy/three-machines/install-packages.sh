#!/usr/bin/env bash
# Installs those of Debian's packages for setup.sh that are missing. It upgrades none, because that would restart services.
set -euo pipefail

missing=()
for package in etcd-server etcd-client postgresql-15 patroni python3-etcd nftables chrony curl openssl gettext-base jq; do
    [ "$(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
done
[ "${#missing[@]}" -gt 0 ] || exit 0
# Patroni creates the database cluster.
mkdir -p /etc/postgresql-common/createcluster.d
echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/holdall.conf
apt-get update
apt-get install -y --no-install-recommends "${missing[@]}"
