#!/bin/sh
# Gives the packaged service a public URL, starts it, shows what the server has printed, and waits for its certificate.
set -eu

configuration=/etc/holdall/holdall.toml
output=/run/holdall.out
# Longer than the server waits for one order.
order_seconds=130

fail() { echo "holdall-setup: $*" >&2; exit 1; }

usage() {
    cat <<END
Usage: holdall-setup https://NAME[:PORT]

Writes the URL into $configuration, and starts the service now and at every boot. The first start prints the root
credentials and a link that creates the first administrator.

NAME must lead to this machine. Unless the configuration has a certificate, a proxy or another authority, the server
gets its certificate from Let's Encrypt, and you accept the terms of that authority.

Exit codes: 0 done, 1 the server has not started or has no certificate, 2 wrong usage.
END
}

logged() { # logged PATTERN: prints the last such line that the present start of the service has logged, or fails
    journalctl --quiet --output cat "_SYSTEMD_INVOCATION_ID=$invocation" | grep -iE "$1" | tail -n 1 | grep .
}

wait_for_certificate() { # wait_for_certificate NAME
    logged " $1 has no certificate yet" >/dev/null || return 0
    echo "Waiting for the certificate of $1."
    for _ in $(seq $order_seconds); do
        if logged "obtained a certificate.*\"$1\"" >/dev/null; then return; fi
        if reason=$(logged "(no new certificate|the order) for $1 "); then
            fail "${reason#*ACME: }
The server runs, but clients cannot connect yet. The authority must reach this machine at port 443 of $1.
If the name is wrong, run holdall-setup with the right one."
        fi
        sleep 1
    done
    fail "the log shows no certificate for $1 yet; see holdall status"
}

case $#:${1:-} in
    1:-h | 1:--help) usage; exit ;;
    1:https://*[!A-Za-z0-9.:/-]*) usage >&2; exit 2 ;;
    1:https://?*) ;;
    *) usage >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || fail "run this as root"
grep -qx '\[listen\]' $configuration || fail "$configuration has no line [listen]; add it"
if grep -qsE '^ *HOLDALL_(LISTEN_)?PUBLIC_URL=' /etc/holdall/secrets.env; then
    fail "HOLDALL_PUBLIC_URL in /etc/holdall/secrets.env would override the URL; remove it"
fi

new=$(mktemp $configuration.XXXXXX)
old=$new.old
trap 'rm -f "$new" "$old"' EXIT
trap 'exit 1' HUP INT TERM
cp -p $configuration "$old"
cp -p $configuration "$new"
# Without the packaged address, a server that obtains its certificate listens on the port of the URL.
sed -i -e '/^ *public_url *=/d' -e 's/^address = "127\.0\.0\.1:9000"$/# &/' -e "/^\[listen\]\$/a public_url = \"$1\"" "$new"
problems=$(holdall config check "$new") || fail "nothing was changed: $(printf '%s\n' "$problems" | sed "s|$new|$configuration|")"
sync "$new" "$old"
mv "$new" $configuration
if address=$(sed -n '/^\[listen\]$/,/^\[/p' $configuration | grep '^ *address *='); then
    echo "holdall-setup: $configuration keeps your $address, so $1 must lead there" >&2
fi

printed=$(stat --format %s $output 2>/dev/null || echo 0)
systemctl enable --quiet holdall.service
before=$(systemctl is-active holdall.service || true)
has_started=true
systemctl restart --quiet holdall.service || has_started=false
invocation=$(systemctl show --value --property InvocationID holdall.service)
journalctl --sync
if ! $has_started; then
    logged '^holdall: ' >&2 || true
    if [ "$before" = active ] && ! cmp -s "$old" $configuration; then
        mv "$old" $configuration
        ! systemctl restart --quiet holdall.service || fail "the server does not start with this URL, and runs with its former settings again"
        fail "the server starts neither with this URL nor with its former settings, which are back; see journalctl --unit holdall"
    fi
    fail "the server has not started; see journalctl --unit holdall. When it does, its output is in $output"
fi
tail --bytes "+$((printed + 1))" $output
echo "Until the next boot, $output has the output of each start."
echo "Without a link for the first administrator, sign in at $1 with the root credentials."
name=${1#https://}
wait_for_certificate "${name%%[:/]*}"
