# `make run`, `make test` and `make test-all` prepare a Debian 12 with Rust and Python by themselves (setup/). Everything that they build or
# download is outside the checkout, in ~/.cache/holdall or HOLDALL_CACHE.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.PHONY: help run build check docs reference test test-all test-deploy soak select conformance s3-tests model simulate bench profile instructions drill fleet races route-costs image package

# Installs and builds what the machine lacks, and sets the environment of a build in the recipe.
environment := environment=$$(setup/env.sh) && eval "$$environment"
# The server as it is shipped: for everything that measures.
release := $(environment) && cargo build --release --locked --features select,hdfs && export HOLDALL_BIN="$$CARGO_TARGET_DIR/release/holdall"
# The same server without HDFS, compiled in a fraction of the time.
announce := { [ -e "$$CARGO_TARGET_DIR/quick/holdall" ] || echo "holdall: compiling the server and its dependencies (the first time 10 to 20 minutes on two cores)" >&2; }
quick := $(environment) && $(announce) && cargo build --profile quick --locked --features select && export HOLDALL_BIN="$$CARGO_TARGET_DIR/quick/holdall"

help:
	@echo "make run          build the server quickly and start it on ./data (ARGS=\"--address 0.0.0.0:9000 /mnt/disk1\")"
	@echo "make build        build the server as it is shipped, and print its path"
	@echo "make check        formatting, lints, the rules of tests/tidy.rs, the alerts, the Helm chart and the manual"
	@echo "make docs         build the manual as a website with search, and print its folder (ARGS=serve to read it)"
	@echo "make reference    rewrite the pages of docs/reference that are generated from the code"
	@echo "make test         everything that must pass before a change is merged (ARGS=\"cargo boto3\" for some steps, ARGS=--list)"
	@echo "make test-all     the same and the slow suites, before a release (ARGS=extra for the slow ones only)"
	@echo "make test-deploy  run the images, the compose files, the package and the Helm chart, as root (ARGS=deploy-chart)"
	@echo "make soak         the Rust tests ten times with other seeds, beside a busy loop on each processor (HOLDALL_SOAK_RUNS=1)"
	@echo "make select       only the Rust tests of SQL over objects"
	@echo "make conformance  real clients against a server"
	@echo "make s3-tests     the public ceph/s3-tests suite against a server"
	@echo "make model        a million steps on the store and on its model; a power cut or an error at every point"
	@echo "make simulate     random steps on whole servers and on a model of the manual (HOLDALL_SIMULATOR_RUNS=1000)"
	@echo "make drill        break disks in every known way and count what was lost (ARGS=\"--only frozen\")"
	@echo "make fleet        break servers, databases and part stores of a deployment with several servers (DRILL=machines ARGS=--short)"
	@echo "make races        16 writers on three keys, and a search for an order that explains the results (RACES_SECONDS=600)"
	@echo "make route-costs  peak memory and CPU time of every route, under a cap of 512 MiB (ARGS=\"--only zip\")"
	@echo "make bench        rates, latencies, and costs at the disks, also of other servers (ARGS=\"--only disks,age\")"
	@echo "make profile      CPU time of the five main workloads (ARGS=\"--only get:4KiB\")"
	@echo "make instructions instructions of frequent operations, compared with the recorded ones (ARGS=--record)"
	@echo "make image        a container image (VARIANT=full adds the programs for previews, and the library of Ceph)"
	@echo "make package      .deb, .rpm, tarball, wheel and npm package; prints their folder (ARCHITECTURES=\"x86_64 aarch64\")"

run:
	@$(quick) && exec env -u HOLDALL_BIN -u HOLDALL_CACHE "$$HOLDALL_BIN" serve $(ARGS)

build:
	@$(release) && echo "$$HOLDALL_BIN"

check:
	@$(environment) && tests/run.sh check

docs:
	@deploy/manual/build.sh $(ARGS)

reference:
	@$(environment) && HOLDALL_RECORD=1 cargo test --locked --workspace --features failpoints,select,hdfs --lib --test it -- \
	    reference_page_is_current

test:
	@$(environment) && tests/run.sh $(or $(ARGS),test)

test-all:
	@$(environment) && tests/run.sh $(or $(ARGS),test extra)

test-deploy:
	@$(environment) && tests/run.sh $(or $(ARGS),deploy)

soak:
	@$(environment) && tests/run.sh soak

select:
	@$(environment) && cargo test --locked --workspace --features failpoints,select,hdfs --lib --test it -- select $(ARGS)

conformance:
	@$(quick) && conformance/run.sh $(ARGS)

s3-tests:
	@$(quick) && s3-tests/run.sh $(ARGS)

drill:
	@$(release) && conformance/drills/torture.py $(ARGS)

# ARGS are for one program: without DRILL, for drill.py.
DRILL ?= $(if $(ARGS),drill,slips databases recovery drill machines small_machines)
fleet:
	@$(quick) && failed=0 && for drill in $(DRILL); do conformance/fleet/$$drill.py $(ARGS) || failed=1; done && exit $$failed

races:
	@$(quick) && RACES_SECONDS=$${RACES_SECONDS:-600} conformance/run.sh races

route-costs:
	@$(quick) && conformance/costs/route_costs.py $(ARGS)

model:
	@$(environment) && HOLDALL_MODEL_OPERATIONS=$${HOLDALL_MODEL_OPERATIONS:-1000000} HOLDALL_SWEEP=long \
	    cargo test --locked --features failpoints,select,hdfs --test model --test sweep -- --nocapture $(ARGS)

simulate:
	@$(environment) && trap 'setup/postgres.sh stop' EXIT && eval "$$(setup/postgres.sh)" && \
	    HOLDALL_SIMULATOR_RUNS=$${HOLDALL_SIMULATOR_RUNS:-200} \
	    cargo test --locked --workspace --features failpoints,select,hdfs --test simulator -- \
	    --exact the_servers_keep_the_promises_of_the_manual --nocapture

bench:
	@$(release) && benches/run.sh $(ARGS)

# The report assigns inlined functions to their layers.
profile: export CARGO_PROFILE_RELEASE_DEBUG = line-tables-only
profile:
	@$(release) && benches/profile.sh $(ARGS)

instructions:
	@$(environment) && benches/instructions.sh $(ARGS)

VARIANT := slim
suffix := $(filter-out -slim,-$(VARIANT))
image:
	docker build --file docker/Dockerfile --build-arg VARIANT=$(VARIANT) \
	    --tag holdall:$(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml | head -1)$(suffix) --tag holdall:latest$(suffix) .

ARCHITECTURES ?= $(shell uname -m)
packages := $${CARGO_TARGET_DIR:-$${HOLDALL_CACHE:-$$HOME/.cache/holdall}/target}/packages
package:
	@setup/system.sh && programs=() && for name in $(ARCHITECTURES); do programs+=("$$(setup/portable.sh $$name)") || exit; done && \
	    PATH=$$PATH:$$HOME/.cargo/bin deploy/packages/build.sh "$${programs[@]}" "$(packages)" && echo "$(packages)"
