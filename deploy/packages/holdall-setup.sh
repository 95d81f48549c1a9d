#!/bin/sh
# Gives the packaged service a public URL, starts it, and shows what the server has printed.
set -eu

configuration=/etc/holdall/holdall.toml
output=/run/holdall.out

fail() { echo "holdall-setup: $*" >&2; exit 1; }

usage() {
    cat <<END
Usage: holdall-setup https://NAME[:PORT]

Writes the URL into $configuration, and starts the service now and at every boot. The first start prints the root
credentials and a link that creates the first administrator.

NAME must lead to this machine. Unless the configuration has a certificate, a proxy or another authority, the server
gets its certificate from Let's Encrypt, and you accept the terms of that authority.
END
}

case $#:${1:-} in
    1:-h | 1:--help) usage; exit ;;
    1:https://*[!A-Za-z0-9.:/-]*) usage >&2; exit 2 ;;
    1:https://?*) ;;
    *) usage >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || fail "run this as root"
grep -qx '\[listen\]' $configuration || fail "$configuration has no line [listen]; add it"
if grep -qs '^ *HOLDALL_PUBLIC_URL=' /etc/holdall/secrets.env; then
    fail "HOLDALL_PUBLIC_URL in /etc/holdall/secrets.env would override the URL; remove it"
fi

new=$(mktemp $configuration.XXXXXX)
trap 'rm -f "$new"' EXIT
cp -p $configuration "$new"
# Without the packaged address, a server that obtains its certificate listens on the port of the URL.
sed -i -e '/^ *public_url *=/d' -e 's/^address = "127\.0\.0\.1:9000"$/# &/' -e "/^\[listen\]\$/a public_url = \"$1\"" "$new"
problems=$(holdall config check "$new") || fail "nothing was changed: $problems"
sync "$new"
mv "$new" $configuration
if address=$(sed -n '/^\[listen\]$/,/^\[/p' $configuration | grep '^ *address *='); then
    echo "holdall-setup: $configuration keeps your $address, so $1 must lead there" >&2
fi

printed=$(stat --format %s $output 2>/dev/null || echo 0)
systemctl enable --quiet holdall.service
systemctl restart holdall.service ||
    fail "the server has not started; see journalctl --unit holdall. When it does, its output is in $output"
tail --bytes "+$((printed + 1))" $output
echo "Until the next boot, $output has the output of each start."
echo "Without a link for the first administrator, sign in at $1 with the root credentials."
