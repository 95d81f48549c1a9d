#!/bin/bash
# Starts PostgreSQL with the variables of its official image.
set -euo pipefail
export PGDATA=/var/lib/postgresql/data
cd /usr/lib/postgresql/15/bin
if [ ! -d $PGDATA/base ]; then
    ./initdb --no-sync --encoding UTF8 --username "${POSTGRES_USER:?}" --pwfile /dev/stdin <<<"${POSTGRES_PASSWORD:?}"
    ./postgres --single template1 <<<"CREATE DATABASE ${POSTGRES_DB:?}"
    echo "host all all all scram-sha-256" >>$PGDATA/pg_hba.conf
fi
exec ./postgres -c listen_addresses='*'
