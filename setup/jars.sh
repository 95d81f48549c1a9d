#!/usr/bin/env bash
# Fetches the Java libraries of a pom.xml for the tests, once, and prints the CLASSPATH that has them:
#
#   eval "$(setup/jars.sh conformance/fleet/hdfs/pom.xml)"
set -euo pipefail
cd "$(dirname "$0")/.."

pom=$1
folder=${HOLDALL_CACHE:-$HOME/.cache/holdall}/jars-$(sha256sum "$pom" | cut -c1-12)
if [ ! -d "$folder" ]; then
    setup/install.sh javac:default-jdk-headless mvn:maven
    echo "holdall: fetching the libraries of $pom, once" >&2
    mvn --quiet --batch-mode -f "$pom" dependency:copy-dependencies "-DoutputDirectory=$folder.new" >&2
    mv -T "$folder.new" "$folder"
fi
printf 'export CLASSPATH=%q\n' "$folder/*"
