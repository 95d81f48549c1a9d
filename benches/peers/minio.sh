# MinIO from conda-forge: one server with one drive, or with several and parity.

install_minio() { minio=$(find_program minio minio-server); }

start_minio() {
    start minio 18600 env MINIO_ROOT_USER="$access_key" MINIO_ROOT_PASSWORD="$secret_key" \
        "$minio" server --quiet --address 127.0.0.1:18600 --console-address 127.0.0.1:18601 "$data/minio"
    # The server listens before it accepts requests.
    sleep 2
    add minio 18600 "$("$minio" --version | sed -n '1s/ (.*//p'), one drive, default settings"
}

# start_minio_with_parity DRIVES PARITY. Without MINIO_CI_CD, it refuses drives on the file system of the operating system.
start_minio_with_parity() {
    start minio-parity 18600 env MINIO_ROOT_USER="$access_key" MINIO_ROOT_PASSWORD="$secret_key" MINIO_UPDATE=off \
        MINIO_CI_CD=on MINIO_STORAGE_CLASS_STANDARD="EC:$2" \
        "$minio" server --quiet --address 127.0.0.1:18600 --console-address 127.0.0.1:18601 "$data/minio/{1...$1}"
    sleep 3
    add minio-parity 18600 "$("$minio" --version | sed -n '1s/ (.*//p'), $1 drives, EC:$2, otherwise default settings"
}
