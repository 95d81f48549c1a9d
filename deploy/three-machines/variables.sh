# Source this file in bash. It exports the values of machines.env, and those that differ between the machines:
# NAME (m1, m2 or m3), SELF (its address), INTERFACE (the one with this address), and PEER1 and PEER2 (the other addresses).
# /etc/three-machines.env can set three more for one machine: ONLY_ADDRESS if it has several of the addresses, LISTEN (the address
# for clients, with Garage), and LOOPBACK (the address of the listeners without TLS).
set -a
STORE=ceph ONLY_ADDRESS='' LISTEN='' LOOPBACK=127.0.0.1
. "$(dirname "${BASH_SOURCE[0]}")/machines.env"
[ ! -e /etc/three-machines.env ] || . /etc/three-machines.env
interface_of() { [ "${ONLY_ADDRESS:-$1}" != "$1" ] || ip -oneline -4 address show to "$1/32" | cut -d' ' -f2; }
if [ -n "$(interface_of "$M1")" ]; then
    NAME=m1 SELF=$M1 PEER1=$M2 PEER2=$M3
elif [ -n "$(interface_of "$M2")" ]; then
    NAME=m2 SELF=$M2 PEER1=$M1 PEER2=$M3
elif [ -n "$(interface_of "$M3")" ]; then
    NAME=m3 SELF=$M3 PEER1=$M1 PEER2=$M2
else
    set +a
    echo "This machine has none of the addresses in machines.env." >&2
    return 1
fi
INTERFACE=$(interface_of "$SELF")
set +a
