#!/usr/bin/env bash
# Builds the packages around a program of any profile, and checks their files, scripts and systemd unit. Installs nothing.
#
# Usage: check.sh PROGRAM
set -euo pipefail
program=$(realpath "$1")
cd "$(dirname "$0")"
setup=$(realpath ../../setup)

work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; rm -rf "$work"' EXIT

fail() { echo "packages: $*" >&2; exit 1; }

# The exit code is 77 if one of these tools is missing.
for tool in dpkg-deb systemd-analyze; do
    command -v $tool >/dev/null || { echo "packages: needs $tool" >&2; exit 77; }
done
command -v rpm >/dev/null || rpm_environment=$("$setup/programs.sh" rpm)
./build.sh "$program" "$work/packages"
cd "$work/packages"
sha256sum --check --quiet SHA256SUMS
deb=$(echo holdall_*.deb) rpm=$(echo holdall-*.rpm) tarball=$(echo holdall-*.tar.gz)
ls holdall-*-manylinux_*.whl holdall-*.tgz >/dev/null || fail "the wheel or the npm package is missing"
tree=$work/tree
dpkg-deb --extract "$deb" "$tree"
dpkg-deb --control "$deb" "$work/control"

# All three have the same files.
files() { sed -E 's,^\./,,; s,^/,,' | grep -v '/$' | grep . | sort; }
(cd "$tree" && find . ! -type d) | files >"$work/files"
for path in etc/holdall/holdall.toml usr/bin/holdall{,-setup} usr/lib/systemd/system/holdall.service usr/lib/sysusers.d/holdall.conf \
    usr/share/bash-completion/completions/holdall.bash usr/share/fish/vendor_completions.d/holdall.fish \
    usr/share/man/man1/holdall.1.gz usr/share/man/man1/holdall-serve.1.gz usr/share/zsh/vendor-completions/_holdall; do
    grep -qx "$path" "$work/files" || fail "$deb lacks $path"
done
tar --list --file "$tarball" | sed 's,^[^/]*/,,' | files | diff "$work/files" - || fail "$tarball has other files than $deb"
eval "${rpm_environment:-}"
# An rpm that is not installed finds its own configuration here.
configuration=$(dirname "$(dirname "$(command -v rpm)")")/lib/rpm
RPM_CONFIGDIR=$configuration rpm --dbpath "$work/rpm" --query --package --queryformat '[%{FILEMODES:perms} %{FILENAMES}\n]' "$rpm" |
    grep -v '^d' | cut -d' ' -f2 | files | diff "$work/files" - || fail "$rpm has other files than $deb"

# Configuration that the operator changed survives an upgrade.
grep -qx /etc/holdall/holdall.toml "$work/control/conffiles" || fail "holdall.toml is no conffile"
for script in "$work"/control/{postinst,prerm,postrm}; do
    sh -n "$script"
done
bash -n "$tree/usr/share/bash-completion/completions/holdall.bash"
python3 - "$tree/usr/share/doc/holdall" <<'PYTHON'
import glob, json, pathlib, sys, tarfile, zipfile

document = json.load(open(glob.glob("holdall-*.cdx.json")[0]))
names = {component["name"] for component in document["components"]}
assert {"actix-web", "librocksdb-sys", "hdfs-native", "rocksdb", "mimalloc", "preact", "htm", "pdfjs-dist", "core-js"} <= names, names
assert "proptest" not in names, "the bill of materials has a crate that only tests use"

folder = pathlib.Path(sys.argv[1])
assert json.loads((folder / "holdall.cdx.json").read_text()) == document
lines = set((folder / "third-party.txt").read_text().splitlines())
for component in document["components"]:
    if "hashes" in component or component["purl"].startswith("pkg:npm/"):
        assert f"{component['name']} {component['version']}" in lines, f"{component['purl']} has no licence text"
wheel, npm = zipfile.ZipFile(glob.glob("*.whl")[0]), tarfile.open(glob.glob("*.tgz")[0])
for name in ("third-party.txt", "holdall.cdx.json"):
    [member] = [path for path in wheel.namelist() if path.endswith(name)]
    assert wheel.read(member) == npm.extractfile(f"package/{name}").read() == (folder / name).read_bytes(), name
PYTHON

# The unit is valid, and has few rights.
unit=$work/holdall.service
sed "s,^ExecStart=/,ExecStart=$tree/," "$tree/usr/lib/systemd/system/holdall.service" >"$unit"
messages=$(systemd-analyze verify --man=no "$unit" 2>&1) || fail "systemd-analyze verify: $messages"
! grep -F "$unit" <<<"$messages" || fail "the unit has warnings"
systemd-analyze security --offline=true --threshold=20 "$unit" >"$work/security" || { tail -1 "$work/security"; fail "the unit has too many rights"; }

# The configuration starts a server, which tells its service manager and keeps its credentials in a file.
sed "s,/var/lib/holdall,$work,; s/:900[01]\"/:0\"/" "$tree/etc/holdall/holdall.toml" >"$work/holdall.toml"
env -i PATH="$PATH" HOME="$work" "$tree/usr/bin/holdall" serve --config "$work/holdall.toml" >/dev/null 2>"$work/log" &
server=$!
for _ in $(seq 300); do
    ! grep -q " ready " "$work/log" || break
    kill -0 $server 2>/dev/null || break
    sleep 0.1
done
grep -q " ready " "$work/log" || { cat "$work/log"; fail "the server does not start with $tree/etc/holdall/holdall.toml"; }
grep -q '^secret_key = ' "$work/data/credentials.toml" || fail "there are no credentials"
echo "packages: $(wc -l <"$work/files") files in each, exposure of the service $(tail -1 "$work/security" | sed 's/.*: \([0-9.]*\).*/\1/')"
