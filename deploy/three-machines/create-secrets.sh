#!/usr/bin/env bash
# Creates the passwords, keys and certificates of a deployment in the folder `secrets`. Run it once, on one machine.
set -euo pipefail
cd "$(dirname "$0")"
. ./variables.sh
umask 077

[ ! -e secrets ] || { echo "The folder secrets exists. New secrets would not fit a deployment that runs." >&2; exit 1; }
work=$(mktemp -d secrets.XXXXXX)
trap 'rm -rf "$work"' EXIT

cat >"$work/passwords.env" <<END
ROOT_ACCESS_KEY=$(openssl rand -hex 10 | tr a-f A-F)
ROOT_SECRET_KEY=$(openssl rand -hex 20)
MASTER_KEY=$(openssl rand -hex 32)
DATABASE_PASSWORD=$(openssl rand -hex 20)
REPLICATION_PASSWORD=$(openssl rand -hex 20)
REWIND_PASSWORD=$(openssl rand -hex 20)
PATRONI_PASSWORD=$(openssl rand -hex 20)
CEPH_FSID=$(cat /proc/sys/kernel/random/uuid)
END

certificate() { # certificate FILE NAME NAMES: a key and a self-signed certificate for ten years
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/$1.key"
    openssl req -x509 -days 3650 -key "$work/$1.key" -subj "/CN=$2" -addext "subjectAltName=$3" -out "$work/$1.crt"
}
# For etcd, Patroni and PostgreSQL. etcd accepts only clients that have this key.
certificate cluster cluster "IP:$M1,IP:$M2,IP:$M3"
# For the clients, until you replace it.
certificate s3 "$DOMAIN" "DNS:$DOMAIN,DNS:*.$DOMAIN,IP:$SHARED${SITE:+,DNS:$SITE}"

ceph-authtool --create-keyring "$work/ceph.client.admin.keyring" --gen-key --name client.admin \
    --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *' >/dev/null
ceph-authtool --create-keyring "$work/ceph.mon.keyring" --gen-key --name mon. --cap mon 'allow *' >/dev/null
ceph-authtool "$work/ceph.mon.keyring" --import-keyring "$work/ceph.client.admin.keyring" >/dev/null

mv -T "$work" secrets
