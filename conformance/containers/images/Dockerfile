# Images from Debian's packages: substitutes for the official ones in compose.scale-out.yaml, and the system of a Kubernetes node.
FROM docker.io/library/debian:bookworm-slim AS pause
STOPSIGNAL SIGKILL
CMD ["sleep", "infinity"]

FROM docker.io/library/debian:bookworm-slim AS servers
RUN apt-get update && apt-get install -y --no-install-recommends haproxy postgresql-15 && install -d -o postgres /var/lib/postgresql/data

FROM servers AS haproxy
USER haproxy
CMD ["haproxy", "-db", "-f", "/usr/local/etc/haproxy/haproxy.cfg"]

FROM servers AS postgres
COPY postgres.sh /
USER postgres
STOPSIGNAL SIGINT
CMD ["/postgres.sh"]

FROM docker.io/library/debian:bookworm-slim AS node
# tiny-initramfs boots much faster under emulation than the usual one.
RUN apt-get update && apt-get install -y --no-install-recommends tiny-initramfs-core kmod containerd crun containernetworking-plugins \
        iptables iproute2 socat \
    && apt-get download "$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')" \
    && dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x --keep-directory-symlink && rm linux-image-*.deb
RUN version=$(ls /lib/modules) && depmod "$version" && mv /boot/vmlinuz-* /boot/kernel \
    && mktirfs -o /boot/initrd -m no -M no --include-modules=virtio_pci,virtio_blk "$version"
