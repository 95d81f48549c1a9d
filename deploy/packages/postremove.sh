#!/bin/sh
# dpkg calls this with `remove`, `purge` or `upgrade`, rpm with the number of versions that remain.
set -e

case "$1" in
    remove | purge | 0) [ ! -d /run/systemd/system ] || systemctl daemon-reload ;;
esac
case "$1" in
    purge | 0)
        rm -f /run/holdall.out
        cat <<'END'
Holdall's data is still there: /var/lib/holdall, the volumes on other disks, /etc/holdall/secrets.env if you wrote it, and
the user holdall, who owns the data. Delete them yourself when you no longer need the data.
END
        ;;
esac
