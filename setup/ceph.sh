#!/usr/bin/env bash
# Starts a small Ceph cluster on loopback, runs a command, and deletes the cluster:
#
#   setup/ceph.sh cargo test --test it ceph -- --ignored
#   setup/ceph.sh                   prints the environment and waits for Ctrl-C
#
# The command gets HOLDALL_TEST_RADOS (rados:CONFIGURATION#POOL) and an LD_LIBRARY_PATH with librados. The programs are
# unpacked from Debian's packages into the cache, once. Nothing is installed, and root is not needed.
exec python3 "$(dirname "$0")/../conformance/fleet/store.py" ceph "$@"
