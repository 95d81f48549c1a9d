# Holdall with strict durability.

# start_holdall NAME VOLUMES PORT [PARITY]
start_holdall() {
    local name=$1 volumes=$2 port=$3 parity=${4:-0}
    local directory=$data/$name paths redundancy="a copy on each of $volumes volume(s)"
    [ "$parity" = 0 ] || redundancy="$volumes volumes, parity $parity"
    paths=$(seq -s, -f "$directory/%g" "$volumes")
    for path in ${paths//,/ }; do mkdir -p "$path"; done
    start "$name" "$port" env \
        HOLDALL_ADDRESS=127.0.0.1:"$port" HOLDALL_ADMIN_ADDRESS=127.0.0.1:$((port + 1)) \
        HOLDALL_VOLUMES="$paths" HOLDALL_DURABILITY=strict HOLDALL_STATE_DIRECTORY="$data/state" \
        HOLDALL_PARITY="$parity" HOLDALL_CONSOLE_ADDRESS=off \
        HOLDALL_ACCESS_KEY="$access_key" HOLDALL_SECRET_KEY="$secret_key" \
        "$holdall" serve
    add "$name" "$port" "$("$holdall" --version), $redundancy, durability strict: data is \
synced before the reply"
}
