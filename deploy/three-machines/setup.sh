#!/usr/bin/env bash
# Sets this machine up as one of three with Garage (docs/guides/three-small-machines.md). The first run waits for the two others.
#
#   setup.sh              installs, configures and starts what is missing, and restarts the services whose files have changed
#   setup.sh --replace    does the same on an empty machine that takes the place of a lost one
#
# It deletes no data. After an error, run the same command again.
# shellcheck source=/dev/null
set -euo pipefail
cd "$(dirname "$0")"

fail() { echo "$*" >&2; exit 1; }

wait_for() { # wait_for WHAT COMMAND…: repeats a command until it succeeds, and prints its last output every minute
    local output next=$((SECONDS + 60))
    echo "Waiting for $1."
    until output=$("${@:2}" 2>&1); do
        if [ "$SECONDS" -ge "$next" ]; then
            echo "Still waiting for $1. $output"
            next=$((SECONDS + 60))
        fi
        sleep 1
    done
}

if_changed() { # if_changed NAME FILE… -- COMMAND…: runs a command, unless it has succeeded with the same files
    local record=/var/lib/three-machines/$1 sums=''
    shift
    while [ "$1" != -- ]; do sums+=$(cksum <"$1"); shift; done
    [ "$sums" != "$(cat "$record" 2>/dev/null)" ] || return 0
    "${@:2}"
    install -D --mode 600 /dev/stdin "$record" <<<"$sums"
}

start() { # start SERVICE FILE…: starts a service, or restarts it if one of the files has changed
    systemctl enable --quiet "$1"
    if_changed "$@" -- systemctl stop "$1"
    systemctl start --no-block "$1"
}

etcd_at() { # etcd_at ENDPOINTS ARGUMENT…
    etcdctl --cacert secrets/cluster.crt --cert secrets/cluster.crt --key secrets/cluster.key --endpoints "$@"
}
etcd_of_peers() { etcd_at "https://$PEER1:2379,https://$PEER2:2379" "$@"; }
# Prints a column of this machine in the list of members: 1 is its id, and 5 is empty until its first start.
own_member() { etcd_of_peers member list | awk -F', ' -v url="https://$SELF:2380" -v column="$1" '$4 == url { print $column }'; }
has_etcd_data() { [ -d /var/lib/etcd/holdall/member/wal ]; }

# A member that has lost its log must not vote under its former id.
renew_member() {
    local id
    id=$(own_member 1) || return
    [ -z "$id" ] || etcd_of_peers member remove "$id" || return
    etcd_of_peers member add "$NAME" --peer-urls "https://$SELF:2380"
}

check_certificate() {
    local host file=secrets/$CERTIFICATE
    [ "$(openssl x509 -in "$file.crt" -noout -pubkey)" = "$(openssl pkey -in "$file.key" -pubout)" ] ||
        fail "$file.key is not the key of the first certificate in $file.crt."
    for host in "$DOMAIN" ${SITE:+"$SITE"}; do
        [[ $(openssl x509 -in "$file.crt" -noout -checkhost "$host") = *"does match"* ]] ||
            fail "$file.crt lacks the name $host. Replace the certificate, or correct machines.env."
    done
}

install_programs() {
    if_changed package "${packages[0]}" -- dpkg --force-confold --install "${packages[0]}"
    cmp --silent garage /usr/local/bin/garage || install garage /usr/local/bin/garage
    systemd-sysusers --inline 'u garage - "Garage" /var/lib/garage'
    install --directory --owner garage --group garage --mode 700 /var/lib/garage{,/meta,/data}
    chattr "$METADATA_ATTRIBUTE" /var/lib/garage/meta ||
        fail "/var/lib/garage/meta needs a file system with synchronous updates, such as ext4 or XFS."
    install --compare --owner garage --group garage --mode 600 "secrets/garage-$NAME.key" /var/lib/garage/meta/node_key
    install --compare --owner garage --group garage --mode 600 "secrets/garage-$NAME.pub" /var/lib/garage/meta/node_key.pub
}

start_etcd() {
    if $replaces && ! has_etcd_data; then
        wait_for "the two other members of etcd" renew_member
        printf '[Service]\nEnvironment=ETCD_INITIAL_CLUSTER_STATE=existing\n' |
            install -D --mode 644 /dev/stdin /etc/systemd/system/etcd.service.d/replacement.conf
        systemctl daemon-reload
    fi
    start etcd /etc/default/etcd /etc/etcd/cluster.crt
    wait_for "etcd on a second machine" etcd_at "https://$SELF:2379" endpoint health
}

# The leader creates Holdall's user and database. The function succeeds when this machine has them.
create_database() {
    env --chdir / runuser -u postgres -- psql --no-psqlrc --quiet -v ON_ERROR_STOP=1 <<END
SET log_min_error_statement = panic;
SELECT 'CREATE ROLE holdall LOGIN PASSWORD ''$DATABASE_PASSWORD'''
    WHERE NOT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'holdall') \gexec
SELECT 'CREATE DATABASE holdall OWNER holdall'
    WHERE NOT pg_is_in_recovery() AND NOT EXISTS (SELECT FROM pg_database WHERE datname = 'holdall') \gexec
\connect holdall
END
}

garage() { RUST_LOG=error /usr/local/bin/garage "$@"; }
garage_has() { garage json-api "${@:2}" | jq --exit-status "$1" >/dev/null; } # garage_has CONDITION CALL [INPUT]
has_layout() { garage_has '.version > 0' GetClusterLayout; }
has_bucket() { garage_has 'any(.keys[]; .permissions.write)' GetBucketInfo '{"globalAlias": "holdall"}'; }

# Garage itself tries only once a minute.
connect_garage() {
    garage json-api ConnectClusterNodes "[\"$GARAGE_NODE1@$M1:3901\", \"$GARAGE_NODE2@$M2:3901\", \"$GARAGE_NODE3@$M3:3901\"]" &&
        garage_has '.connectedNodes == 3' GetClusterHealth
}

create_bucket() {
    if ! has_layout; then
        # Each node stores everything, so the capacity is only a weight.
        garage layout assign --zone holdall --capacity 1T "$GARAGE_NODE1" "$GARAGE_NODE2" "$GARAGE_NODE3" || return
        garage layout apply --version 1 || return
    fi
    # Each of the two fails if an earlier attempt has succeeded. The secret stays out of the list of processes.
    garage json-api ImportKey - >/dev/null \
        <<<"{\"name\": \"holdall\", \"accessKeyId\": \"$GARAGE_ACCESS_KEY\", \"secretAccessKey\": \"$GARAGE_SECRET_KEY\"}" || true
    garage bucket create holdall || true
    garage bucket allow --read --write holdall --key "$GARAGE_ACCESS_KEY"
}

# A worker of Garage is still shown as idle during its first step.
twice() { "$@" && sleep 5 && "$@"; }

has_synced_tables() {
    garage_has '(.error | length) == 0 and all(.success[][] | select(.name | endswith(" sync")); .queueLength == 0 and .state == "idle")' \
        ListWorkers '{"node": "*", "body": {}}'
}

# The repair queues all blocks. A worker of that queue is idle when none is due.
has_synced_blocks() {
    garage_has '[.success[][]] | (map(select(.name == "Block repair worker").state) | unique == ["done"])
        and any((.name | startswith("Block resync")) and .state == "idle")' \
        ListWorkers '{"node": "self", "body": {}}' && lacks_only_absent_blocks
}

failed_blocks() { garage json-api ListBlockErrors '{"node": "self", "body": null}' | jq --exit-status '.success[] | map(.blockHash)'; }

# An upload that the lost machine did not finish can refer to a block that no machine has. That block fails on all three.
lacks_only_absent_blocks() {
    { failed_blocks && garage json-api ListBlockErrors '{"node": "*", "body": null}'; } | jq --exit-status --slurp \
        '. as [$own, $all] | ($all.success | length) == 3 and all($all.success[]; $own - map(.blockHash) == [])' >/dev/null
}

join_garage() {
    wait_for "Garage on all three machines" connect_garage
    # With the default of one worker that pauses, a machine that was unreachable may never catch up with new writes.
    garage worker set resync-worker-count 4 >/dev/null
    garage worker set resync-tranquility 0 >/dev/null
    if $replaces; then
        wait_for "the layout of Garage" has_layout
        garage repair --all-nodes --yes tables
        wait_for "a copy of Garage's tables" twice has_synced_tables
        garage repair --yes blocks
        wait_for "a copy of all parts (see garage stats)" twice has_synced_blocks
        [ "$(failed_blocks)" = '[]' ] || echo "No machine has the blocks in garage block list-errors. An interrupted upload leaves" \
            "such blocks; holdall check --deep tells whether an object needs them." >&2
    elif [ "$NAME" = m1 ]; then
        wait_for "the creation of the bucket" create_bucket
    fi
    wait_for "the bucket" has_bucket
}

case $* in
    '') replaces=false ;;
    --replace) replaces=true ;;
    *) fail "Usage: setup.sh [--replace]" ;;
esac
./check-machines.sh
. ./variables.sh
[ "$STORE" = garage ] || fail "setup.sh needs STORE=garage in machines.env."
grep -qs ^GARAGE_ secrets/passwords.env || fail "The secrets for Garage are missing. Run create-secrets.sh on one machine, and copy its folder."
. secrets/passwords.env
# The members of etcd, the keys of Garage and the certificate of the cluster belong to these addresses, in this order.
[ "$GARAGE_ADDRESSES" = "$M1,$M2,$M3" ] ||
    fail "The secrets are for the addresses $GARAGE_ADDRESSES. Write these into machines.env; a deployment cannot change them."
. ./garage.env
packages=(./holdall_*.deb)
[[ ${#packages[@]} = 1 && -f ${packages[0]} && -f garage ]] || fail "$PWD must contain one package holdall_*.deb, and the program garage."
[ ! -e /var/lib/holdall/data ] || fail "This machine has a deployment in /var/lib/holdall/data, whose settings would be replaced."
if grep -s '^ *volumes *=' /etc/holdall/holdall.toml | grep -qvF '["/var/lib/holdall/data"]'; then
    fail "/etc/holdall/holdall.toml names the volumes of another deployment, whose settings would be replaced."
fi
if [ -e /etc/holdall/secrets.env ] && ! grep -qxFf - /etc/holdall/secrets.env <<<"HOLDALL_MASTER_KEY=$MASTER_KEY"; then
    fail "/etc/holdall/secrets.env has another master key than $PWD/secrets. Use the folder with which this machine was set up."
fi

./install-packages.sh
check_certificate
if ! $replaces && ! has_etcd_data && [ -n "$(own_member 5 2>/dev/null)" ]; then
    fail "The other machines know $NAME, but it has no data. Mount its disks, or run setup.sh --replace if they are lost."
fi
install_programs
# Debian's own etcd must not restart with the new settings before start_etcd.
has_etcd_data || systemctl disable --quiet --now etcd
./configure.sh
(set -a; . /etc/holdall/secrets.env; holdall config check /etc/holdall/holdall.toml) ||
    fail "Holdall would not start with these settings. Correct them in $PWD, and run setup.sh again before its next restart."
systemctl enable --quiet nftables
systemctl reload-or-restart nftables
sync --file-system /etc /usr /var/lib

start_etcd
start patroni /etc/patroni/config.yml /etc/patroni/cluster.crt
start garage /etc/garage.toml /etc/systemd/system/garage.service /usr/local/bin/garage
wait_for "the database" create_database
if $replaces; then rm -f /var/lib/three-machines/joined; fi
if_changed joined /var/lib/garage/meta/node_key.pub -- join_garage
start holdall /etc/holdall/holdall.toml /etc/holdall/secrets.env
wait_for "Holdall (see journalctl -u holdall)" curl --silent --show-error --fail-with-body --max-time 10 \
    "http://$LOOPBACK:9001/health/ready/write"
sync --file-system /etc /var/lib
echo "$NAME is ready."
