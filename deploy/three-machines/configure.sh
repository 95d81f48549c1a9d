#!/usr/bin/env bash
# Writes the configuration of all services on this machine, from the templates and the secrets. It starts no service.
# Run it again after you change a template or a certificate.
set -euo pipefail
cd "$(dirname "$0")"
. ./variables.sh
set -a
. "./$STORE.env"
. secrets/passwords.env
PUBLIC_URL_SETTING=${SITE:+"public_url = \"https://$SITE\""}
set +a
[ -e "secrets/$CERTIFICATE.key" ] || { echo "secrets/$CERTIFICATE.key is missing; see docs/guides/three-machines.md." >&2; exit 1; }

# Only these names are replaced in the templates.
names=$(printf '${%s} ' NAME SELF PEER1 PEER2 INTERFACE LOOPBACK PUBLIC_URL_SETTING \
    $(grep -ho '^[A-Z0-9_]*' machines.env "$STORE.env" secrets/passwords.env))

put() { # put PATH GROUP MODE: standard input becomes a file that only root can change
    install -D --owner root --group "$2" --mode "$3" /dev/stdin "$1"
}
fill() { # fill TEMPLATE PATH GROUP MODE: the template STORE-TEMPLATE is appended, if it exists
    local templates=("templates/$1")
    [ ! -e "templates/$STORE-$1" ] || templates+=("templates/$STORE-$1")
    cat "${templates[@]}" | envsubst "$names" | put "$2" "$3" "$4"
}

fill nftables.conf  /etc/nftables.conf         root     644
fill etcd.env       /etc/default/etcd          root     644
fill patroni.yml    /etc/patroni/config.yml    postgres 640
fill holdall.toml   /etc/holdall/holdall.toml  root     644
fill holdall.env    /etc/holdall/secrets.env   root     600
put /etc/etcd/cluster.crt root 644 <secrets/cluster.crt
put /etc/etcd/cluster.key etcd 640 <secrets/cluster.key
put /etc/patroni/cluster.crt root 644 <secrets/cluster.crt
put /etc/patroni/cluster.key postgres 640 <secrets/cluster.key
put /etc/holdall/server.crt root 644 <"secrets/$CERTIFICATE.crt"
put /etc/holdall/server.key holdall 640 <"secrets/$CERTIFICATE.key"

if [ "$STORE" = ceph ]; then
    fill ceph.conf        /etc/ceph/ceph.conf                                root 644
    fill ceph-osd.conf    /etc/systemd/system/ceph-osd@.service.d/disk.conf  root 644
    fill ceph-osd.rules   /etc/udev/rules.d/90-ceph-osd.rules                root 644
    fill haproxy.cfg      /etc/haproxy/haproxy.cfg                           root 644
    fill keepalived.conf  /etc/keepalived/keepalived.conf                    root 644
    put /etc/ceph/ceph.client.admin.keyring root 600 <secrets/ceph.client.admin.keyring
    put /etc/haproxy/backend.crt root 644 <secrets/backend.crt
    cat secrets/s3.crt secrets/s3.key | put /etc/haproxy/s3.pem root 600
else
    fill garage.toml          /etc/garage.toml                                   garage 640
    fill garage.service       /etc/systemd/system/garage.service                 root   644
    fill garage-holdall.conf  /etc/systemd/system/holdall.service.d/garage.conf  root   644
fi
systemctl daemon-reload
