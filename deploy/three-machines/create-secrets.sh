#!/usr/bin/env bash
# Creates the passwords, keys and certificates of a deployment in the folder `secrets`. Run it once, on one machine.
set -euo pipefail
cd "$(dirname "$0")"
./check-machines.sh
. ./machines.env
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
END

certificate() { # certificate FILE NAME NAMES: a key and a self-signed certificate for ten years
    openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$work/$1.key"
    openssl req -x509 -days 3650 -key "$work/$1.key" -subj "/CN=$2" -addext "subjectAltName=$3" -out "$work/$1.crt"
}
# For etcd, Patroni and PostgreSQL. etcd accepts only clients that have this key.
certificate cluster cluster "IP:$M1,IP:$M2,IP:$M3"

for_ceph() {
    # For the connections from HAProxy to Holdall.
    certificate backend backend "IP:$M1,IP:$M2,IP:$M3"
    echo "CEPH_FSID=$(cat /proc/sys/kernel/random/uuid)" >>"$work/passwords.env"
    ceph-authtool --create-keyring "$work/ceph.client.admin.keyring" --gen-key --name client.admin \
        --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *' >/dev/null
    ceph-authtool --create-keyring "$work/ceph.mon.keyring" --gen-key --name mon. --cap mon 'allow *' >/dev/null
    ceph-authtool "$work/ceph.mon.keyring" --import-keyring "$work/ceph.client.admin.keyring" >/dev/null
}

for_garage() {
    cat >>"$work/passwords.env" <<END
GARAGE_ADDRESSES=$M1,$M2,$M3
GARAGE_CLUSTER_SECRET=$(openssl rand -hex 32)
GARAGE_ACCESS_KEY=GK$(openssl rand -hex 12)
GARAGE_SECRET_KEY=$(openssl rand -hex 32)
END
    # The id of a node is its public key. With keys from here, the nodes know each other before their first start.
    local number key file
    for number in 1 2 3; do
        key=$(openssl genpkey -algorithm ED25519) file=$work/garage-m$number
        openssl pkey -pubout -outform DER <<<"$key" | tail -c 32 >"$file.pub"
        openssl pkey -outform DER <<<"$key" | tail -c 32 | cat - "$file.pub" >"$file.key"
        echo "GARAGE_NODE$number=$(od -An -v -tx1 "$file.pub" | tr -d ' \n')" >>"$work/passwords.env"
    done
}

case ${STORE:-ceph} in
    ceph) for_ceph; addresses=IP:$SHARED ;;
    garage) for_garage; addresses=IP:$M1,IP:$M2,IP:$M3 ;;
    *) echo "STORE in machines.env must be ceph or garage." >&2; exit 1 ;;
esac
# For the clients, until you replace it.
certificate s3 "$DOMAIN" "DNS:$DOMAIN,DNS:*.$DOMAIN,$addresses${SITE:+,DNS:$SITE}"

mv -T "$work" secrets
