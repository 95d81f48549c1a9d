# For nfpm, called by build.sh, which sets the variables.
name: holdall
arch: ${ARCHITECTURE}
version: ${VERSION}
section: net
priority: optional
maintainer: The Holdall authors <holdall@localhost>
description: |
  S3-compatible object storage server
  Stores buckets on the disks of one machine, with up to three copies of each object, or in a shared
  database and part store for several servers. Acknowledged writes survive a crash or a power cut.
license: Apache-2.0
contents:
  - src: ${TREE}/usr
    dst: /usr
    type: tree
    expand: true
  - src: ${TREE}/etc/holdall/holdall.toml
    dst: /etc/holdall/holdall.toml
    type: config|noreplace
    expand: true
scripts:
  postinstall: postinstall.sh
  preremove: preremove.sh
  postremove: postremove.sh
# Debian 11 cannot unpack zstd.
deb:
  compression: gzip
rpm:
  compression: zstd
  buildhost: localhost
overrides:
  deb:
    # For previews of HEIC, AVIF, TIFF, films and documents.
    recommends:
      - ffmpeg
      - fonts-crosextra-carlito
      - fonts-liberation2
      - libreoffice-calc
      - libreoffice-impress
      - libreoffice-math
      - libreoffice-writer
      - libvips-tools
    depends:
      - ca-certificates
      - libc6 (>= ${GLIBC})
      - libgcc-s1 | libgcc1
      - ${CXX_FOR_DEB}
      - systemd | systemd-standalone-sysusers | systemd-sysusers
  rpm:
    recommends:
      - /usr/bin/ffmpeg
      - libreoffice-calc
      - libreoffice-impress
      - libreoffice-math
      - libreoffice-writer
      - vips-heif
      - vips-tools
    depends:
      - ca-certificates
      - libc.so.6(GLIBC_${GLIBC})(64bit)
      - libgcc_s.so.1()(64bit)
      - ${CXX_FOR_RPM}
      - systemd
