#!/bin/sh
# The command `holdall-health` of the image: succeeds if the server of this container can serve reads. It needs no credentials.
#
# Usage: holdall-health [PATH [URL]]
#   PATH  another health check below /minio/health/, such as ready or cluster
#   URL   the S3 listener of another server
set -eu

url=${2:-}
if [ -z "$url" ]; then
    url=$(sed -n 's/^s3 //p' "${HOLDALL_ADDRESS_FILE:-}" 2>/dev/null || true)
fi
# The certificate has no name for 127.0.0.1, and the request has no secret.
exec curl --fail --silent --show-error --globoff --insecure --noproxy '*' --max-time 5 --output /dev/null \
    "${url:-http://127.0.0.1:9000}/minio/health/${1:-cluster/read}"
