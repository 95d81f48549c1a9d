# Builds, tests, signs and publishes a release from its tag (docs/internals/releases.md).
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  build:
    strategy:
      matrix:
        include:
          - {machine: x86_64, runner: ubuntu-24.04}
          - {machine: aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - name: Compare the tag with the version
        run: grep -x "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: cargo install --locked cargo-deny@0.19.0
      - run: make test
      - name: Build the program, and run the clients against it
        run: |
          HOLDALL_BIN=$(setup/portable.sh ${{ matrix.machine }})
          export HOLDALL_BIN
          conformance/run.sh --quick temporary
          install -D "$HOLDALL_BIN" programs/${{ matrix.machine }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: program-${{ matrix.machine }}
          path: programs/

  package:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: program-*
          merge-multiple: true
          path: programs
      - run: chmod +x programs/* && deploy/packages/build.sh programs/* packages
      - run: HOLDALL_BIN=$PWD/programs/x86_64 HOLDALL_PACKAGES=$PWD/packages conformance/run.sh temporary/packages
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: packages
          path: packages/

  publish:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      # The signatures name this workflow, so there is no key to keep.
      id-token: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: packages
          path: packages
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - uses: docker/setup-qemu-action@96fe6ef7f33517b61c61be40b68a1882f3264fb8 # v4.2.0
      - uses: docker/setup-buildx-action@37fe631027851001ddb9b187196cc803df7f5f0e # v4.3.0
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Build the image from the same programs, and sign it
        run: |
          for architecture in amd64 arm64; do
            mkdir -p "built/programs/$architecture"
            tar -xf packages/*-"$architecture".tar.gz -C "built/programs/$architecture" --strip-components 3 --wildcards '*/usr/bin/holdall'
          done
          mkdir built/doc
          tar -xf packages/*-amd64.tar.gz -C built/doc --strip-components 5 --wildcards '*/usr/share/doc/holdall/*'
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          for variant in slim full; do
            tag=${GITHUB_REF_NAME#v}-$variant
            docker buildx build --file docker/Dockerfile --build-context build=built --platform linux/amd64,linux/arm64 \
              --build-arg VARIANT=$variant --tag "$image:${tag%-slim}" --metadata-file image.json --push .
            cosign sign --yes "$image@$(jq -r '."containerimage.digest"' image.json)"
          done
      - name: Sign the checksums, and attach all files to a draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          cosign sign-blob --yes --bundle packages/SHA256SUMS.sigstore.json packages/SHA256SUMS
          awk -v version="${GITHUB_REF_NAME#v}" '/^## /{ inside = ($2 == version); next } inside' CHANGELOG.md >notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md packages/*

  # macOS is for development only, so no file of the release depends on this job.
  macos:
    runs-on: macos-15
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo build --profile quick --locked --features select
      - name: Run the suite of boto3 against a temporary server
        run: |
          python3 -m venv venv && venv/bin/pip install --no-deps -r conformance/clients.txt
          read -r server < <(target/quick/holdall serve --temporary --end-with-parent=$$)
          eval "$(jq -r '@sh "export HOLDALL_ENDPOINT=\(.endpoint) AWS_ACCESS_KEY_ID=\(.access_key) AWS_SECRET_ACCESS_KEY=\(.secret_key)"' <<<"$server")"
          PATH=$PWD/venv/bin:$PATH CONFORMANCE_QUICK=1 conformance/boto3/run
