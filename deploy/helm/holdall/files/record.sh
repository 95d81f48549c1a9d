#!/bin/sh
# Keeps the id of the release's deployment in a ConfigMap, because the server takes empty volumes for a new deployment.
#
# Usage: record.sh check    before the server starts: fails unless the volumes have the recorded deployment
#        record.sh write    beside the server: records the deployment of the volumes, and then sleeps
#
# NAME is the StatefulSet, POD and NAMESPACE are this pod, and RECORDED is the id from the ConfigMap, if that exists.
set -eu
record=${NAME:?}-deployment

fail() {
    echo "holdall: $*" >&2
    exit 1
}

field() { # field NAME: the first string of this name in the JSON on standard input
    grep -o "\"$1\": *\"[^\"]*" | sed -n '1s/.*"//p' | grep .
}

deployments() {
    for file in /volumes/*/holdall-volume.json; do
        [ ! -e "$file" ] || field deployment_id <"$file" || true
    done | sort -u
}

check() {
    [ "${POD:?}" = "$NAME-0" ] ||
        fail "a second pod would be another deployment. Scale the StatefulSet $NAME back to 1; several servers need the value scaleOut"
    [ -z "${RECORDED:-}" ] || deployments | grep -qxF "$RECORDED" ||
        fail "no volume has the deployment $RECORDED of this release. Nothing was written." \
            "Scale the StatefulSet $NAME to 0, wait for the end of this pod, mount the disks, and scale it to 1." \
            "If the old data is gone for good, or was restored from a backup, also delete the ConfigMap $record before the last step"
}

api() { # api PATH [OPTION...]
    host=${KUBERNETES_SERVICE_HOST:?} path=$1
    shift
    case $host in *:*) host=[$host] ;; esac
    # Other processes of the node can read arguments.
    echo "Authorization: Bearer $(cat /account/token)" |
        curl --silent --show-error --fail --globoff --noproxy '*' --max-time 30 --cacert /account/ca.crt --header @- "$@" \
            "https://$host:${KUBERNETES_SERVICE_PORT:?}/$path"
}

# Helm does not own the ConfigMap, so no rollback resets it. Kubernetes deletes it when both the release and its first claim are gone.
apply() { # apply ID
    role=$(api "apis/rbac.authorization.k8s.io/v1/namespaces/${NAMESPACE:?}/roles/$record" | field uid) || return
    claim=$(api "api/v1/namespaces/$NAMESPACE/persistentvolumeclaims/volume-1-$POD" | field uid) || return
    api "api/v1/namespaces/$NAMESPACE/configmaps/$record?fieldManager=holdall" --request PATCH --output /dev/null \
        --header 'Content-Type: application/apply-patch+yaml' --data-binary "
apiVersion: v1
kind: ConfigMap
metadata:
  name: $record
  ownerReferences:
    - {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, name: $record, uid: $role}
    - {apiVersion: v1, kind: PersistentVolumeClaim, name: volume-1-$POD, uid: $claim}
immutable: true
data:
  deployment-id: '$1'"
}

pause() { # A signal interrupts `wait`, but no other command.
    sleep "$1" &
    wait $!
}

write() {
    trap 'exit 0' TERM
    # The server refuses volumes of several deployments.
    until id=$(deployments) && [ ${#id} = 32 ]; do pause 1; done
    # A restart of the container shows a lasting failure. After more than ten minutes it has no back-off, so the pod stays usable.
    for _ in $(seq 90); do
        if apply "$id"; then
            echo "holdall: the ConfigMap $record has the deployment $id"
            pause infinity
        fi
        echo "holdall: cannot write the ConfigMap $record, without which empty volumes become a new deployment" >&2
        pause 10
    done
    fail "let this pod reach the API server of Kubernetes, or set the value record.enabled to false"
}

case $1 in
check) check ;;
write) write ;;
*) fail "unknown command $1" ;;
esac
