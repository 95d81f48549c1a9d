# Copies the suite and the modules of the page into the folder `name` beside its packages, which are installed outside the checkout.
# Sets `home` and `work`.
home=$(cd "$(dirname "$0")/../.." && pwd)
work=${CONFORMANCE_CLIENTS:?}/console/${name:?}
rm -rf "$work"
mkdir -p "$work"
cp -r "$home"/conformance/console/*.mjs "$home"/conformance/console/*.json "$home/conformance/console/checks" "$work/"
cp -r "$home/crates/front/src/console/page" "$work/page"
