name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

# Every job calls a make target, so that what CI runs can be run at home.
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cache/holdall
            ~/.cargo/registry
          key: holdall-${{ runner.os }}-${{ hashFiles('Cargo.lock', 'setup/**', 's3-tests/run.sh') }}
          restore-keys: holdall-${{ runner.os }}-
      # On these machines a step whose tool is missing fails.
      - run: |
          cargo install --locked --root ~/.cache/holdall/cargo-deny cargo-deny@0.19.0
          echo ~/.cache/holdall/cargo-deny/bin >>"$GITHUB_PATH"
      - run: make test
      - run: make test-all ARGS=extra

  conformance:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cache/holdall
            ~/.cargo/registry
          key: holdall-release-${{ runner.os }}-${{ hashFiles('Cargo.lock', 'setup/*', 'conformance/**') }}
          restore-keys: holdall-release-${{ runner.os }}-
      - run: make conformance
      - run: make drill

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: make image
