#!/bin/sh
# dpkg calls this with `configure`, rpm with the number of installed versions.
set -e

case "$1" in
    configure | 1 | 2) ;;
    *) exit 0 ;;
esac
systemd-sysusers /usr/lib/sysusers.d/holdall.conf
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    # Does nothing if the server does not run. A server that cannot start, or not soon, does not make the installation fail.
    timeout 120 systemctl try-restart holdall.service || true
fi
if ! systemctl is-enabled --quiet holdall.service 2>/dev/null; then
    cat <<'END'
Holdall is installed. Start it now and at every boot, as a public site with a certificate from Let's Encrypt:

    holdall-setup https://files.example.com

or only for this machine:

    systemctl enable --now holdall

It stores its data in /var/lib/holdall/data, unless you first change /etc/holdall/holdall.toml. The first start writes
the access key and the secret key of the root user into credentials.toml in that directory.
END
fi
