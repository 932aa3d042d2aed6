# SPDX-License-Identifier: Apache-2.0
# Everything that a person or CI runs, from a fresh Debian 12 or 13 on. `make help` lists the targets.

JOBS ?= $(shell nproc)
FUZZ_SECONDS ?= 60
PREFIX ?= /usr/local
SEEDS ?= usual
MINUTES ?= 20
HISTORIES ?= 2000
# `make test` runs the histories of the seeds 1 to 300.
FIRST_HISTORY ?= 301
ARCHES ?= amd64 arm64
export TESSERA_SEEDS = $(SEEDS)
# .ci/install-programs puts the programs here that PATH lacks in the required release.
export PATH := $(CURDIR)/build/programs/bin:$(PATH)

# The Debian packages that building and testing need. .ci/check-deps compares this list with the CMake files.
PACKAGES := libc6-dev binutils ninja-build ccache pkgconf libtbb-dev libjemalloc-dev nlohmann-json3-dev libyaml-dev libboost-graph-dev \
  robin-map-dev rapidjson-dev libcli11-dev zlib1g-dev libre2-dev libzstd-dev libsqlite3-dev libcaf-dev libssl-dev openssl libspdlog-dev \
  prometheus-cpp-dev libmicrohttpd-dev libgnutls28-dev libcurl4-openssl-dev libsystemd-dev libcsv-dev libjs-chart.js \
  libhwy-dev libgtest-dev libgmock-dev libbenchmark-dev
LIBRARIES := $(filter %-dev libjs-%,$(PACKAGES))
# The packages that `check`, `clients`, `format`, `lint`, `sanitize`, `soak` and `tsan` need besides.
# The sanitizers need the symbolizer of llvm-22 for their reports and suppressions.
DEV_PACKAGES := git clang-22 clang-tidy-22 libclang-rt-22-dev llvm-22 clang-format shellcheck curl

.DEFAULT_GOAL := help
.PHONY: help deps dev-deps program demo install package dist cross-test e2e docs test crash streams histories clients bench bench-serve format check lint sanitize soak tsan clean
.PHONY: cluster-program cluster-demo cluster-test cluster-soak bench-cluster page-program page-test screenshot bench-page

help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "make %-13s %s\n", $$1, $$2}' Makefile
	@echo "Variables: PREFIX=$(PREFIX), JOBS=$(JOBS) (parallel jobs), FUZZ_SECONDS=$(FUZZ_SECONDS) (each fuzz target of sanitize),"
	@echo "  SEEDS=$(SEEDS) (few: the long tests repeat less, and sanitize leaves out the longest)"

deps: ## install the Debian packages that are missing (needs root only then), and GCC and CMake if they are too old
	@.ci/install-packages $(PACKAGES)
	@.ci/install-programs g++ cmake

dev-deps: deps
	@.ci/install-packages $(DEV_PACKAGES)
	@.ci/install-python

program: deps
	cmake --preset release
	cmake --build --preset release --parallel $(JOBS) --target tessera tessera_generated

demo: program ## build the command and schedule the sample cluster of examples/gb200
	@examples/gb200/demo.sh build/release/app/tessera

install: program ## install the program, examples, manual, man page and shell completions below PREFIX
	cmake --install build/release --component program --prefix "$(PREFIX)"

package: program ## build the Debian package build/tessera_VERSION_ARCH.deb
	@.ci/install-packages dpkg-dev file
	cpack --config build/release/CPackConfig.cmake -B build

docs: program ## generate the references of the command line and of the configuration, and the chart's values schema
	env -i build/release/app/tessera help -o markdown >docs/reference/cli.md
	build/release/app/tessera config explain -o markdown >docs/reference/configuration.md
	build/release/app/tessera config schema | python3 deploy/values_schema.py >deploy/chart/values.schema.json

dist: program ## build the archives build/tessera-VERSION-linux-ARCH.tar.gz; ARCHES="amd64" names some
	@.ci/install-packages patchelf
	set -e; for arch in $(ARCHES); do deploy/dist/archive $$arch $(JOBS) $(LIBRARIES); done

cross-test: program ## run the solver's tests and the demo for the other one of amd64 and arm64 in qemu, and compare decisions
	deploy/dist/cross-test $(JOBS) $(LIBRARIES)

e2e: package ## install the image and the chart on real kubelets, lose a node, and upgrade (needs root)
	tests/e2e/run

test: ## build everything and run every test
	@echo "A first run takes 30 to 60 minutes on two cores. Later runs compile only what has changed."
	@$(MAKE) --no-print-directory deps
	cmake --preset release
	cmake --build --preset release --parallel $(JOBS)
	@.ci/ctest --preset release --parallel $(JOBS)

crash: deps ## kill a loaded server 500 times, and cut its power 500 times
	cmake --preset release
	cmake --build --preset release --parallel $(JOBS) --target app_tests
	TESSERA_CRASHES=500 build/release/tests/app_tests --gtest_filter='Crash.*'

streams: deps ## compare 10,000 random streams of changes with a fresh load, in two halves
	cmake --preset release
	cmake --build --preset release --parallel $(JOBS) --target server_tests
	printf '1\n5001\n' | xargs -P $(JOBS) -I @ env TESSERA_FIRST_STREAM=@ TESSERA_STREAMS=5000 \
	  build/release/tests/server_tests --gtest_filter=Streams.EndWhereAFreshLoadStands

histories: deps ## run at least HISTORIES simulated histories of a cluster from the seed FIRST_HISTORY on, in JOBS parts
	cmake --preset release
	cmake --build --preset release --parallel $(JOBS) --target simulation_tests
	each=$$((($(HISTORIES) + $(JOBS) - 1) / $(JOBS))); seq $(FIRST_HISTORY) $$each $$(($(FIRST_HISTORY) + $(HISTORIES) - 1)) | xargs -P $(JOBS) -I @ \
	  env TESSERA_FIRST_HISTORY=@ TESSERA_HISTORIES=$$each build/release/tests/simulation_tests --gtest_filter="Histories.*KeepThe*"

clients: dev-deps program ## drive a server with curl, two versions of kubectl, the Python client and promtool; open a report in Chromium
	.ci/clients build/release/app/tessera build/clients

PAGE_PYTHON := PYTHONPATH=tests/ui build/venv/bin/python3 -B -u

page-program: program
	@.ci/install-packages chromium chromium-driver
	@.ci/install-python

page-test: page-program ## test the server's page in headless Chromium
	$(PAGE_PYTHON) -m unittest discover -v -s tests/ui

screenshot: page-program ## make the README's picture of the page
	$(PAGE_PYTHON) tests/ui/screenshot.py

bench-page: page-program ## measure the page on 100,000 nodes with 40,000 gangs
	$(PAGE_PYTHON) bench/page/page_bench.py

# These targets run a Kubernetes control plane on loopback. Its programs come from KUBE_BIN or PATH, or are installed into
# build/kube. TESSERA_BINARY names a program to use in place of the one that they would build.
CLUSTER_PYTHON := PYTHONPATH=tests/cluster python3 -B -u

cluster-program: $(if $(TESSERA_BINARY),,program)
	@.ci/install-packages openssl
	@.ci/install-programs python3

cluster-demo: cluster-program ## schedule examples/kubernetes on a local control plane; KEEP=1 leaves it running
	@$(CLUSTER_PYTHON) tests/cluster/demo.py $(if $(filter 1,$(KEEP)),--keep)

cluster-test: cluster-program ## test against a local control plane; TESTS="failover budget" names parts of test names
	$(CLUSTER_PYTHON) -m unittest discover -v -s tests/cluster $(addprefix -k ,$(TESTS))

cluster-soak: cluster-program ## run random Jobs for MINUTES while the leader and the API server fail; SEED=7 fixes the choices
	$(CLUSTER_PYTHON) tests/cluster/soak.py --minutes $(MINUTES) $(if $(SEED),--seed $(SEED))

bench-cluster: cluster-program ## measure beside kube-scheduler; ROWS="bind gate latency event size" and NODES="1008 5004" select
	$(CLUSTER_PYTHON) bench/cluster/main.py $(if $(ROWS),--rows $(ROWS)) $(if $(NODES),--nodes $(NODES))

bench-serve: deps ## measure the server on 100,000 nodes; ROWS="latency http" names some rows
	cmake --preset bench
	cmake --build --preset bench --parallel $(JOBS) --target tessera serve_bench
	build/bench/bench/serve_bench build/bench/app/tessera build/bench $(ROWS)

bench: deps ## run the benchmarks; their figures go to build/bench/bench.json too
	cmake --preset bench
	cmake --build --preset bench --parallel $(JOBS) --target tessera_bench
	build/bench/bench/tessera_bench --benchmark_out=build/bench/bench.json --benchmark_out_format=json

format: dev-deps ## lay out the tracked C++ files as .clang-format says, and the Python files with ruff
	git ls-files -z -- '*.h' '*.cpp' | xargs -0 clang-format -i
	.ci/check-python --format

check: dev-deps ## run the fast checks: format, layout, dependencies, scripts, Python and the page's script
	git ls-files -z -- '*.h' '*.cpp' | xargs -0 -P $(JOBS) -n 200 clang-format --dry-run -Werror
	.ci/check-layout
	.ci/check-deps "$(PACKAGES) $(DEV_PACKAGES)"
	.ci/check-scripts
	.ci/check-python
	.ci/check-page

lint: check ## run the fast checks and clang-tidy
	cmake --preset release
	.ci/tidy.py build/release --jobs $(JOBS)

sanitize: dev-deps ## run the tests and the fuzz targets under ASan and UBSan
	cmake --preset asan
	cmake --build --preset asan --parallel $(JOBS)
	.ci/ctest --preset asan --parallel $(JOBS) $(if $(filter few,$(SEEDS)),-E "$$(grep -v '^#' .ci/long-tests | paste -sd '|')")
	.ci/fuzz build/asan $(FUZZ_SECONDS) $(JOBS)

soak: dev-deps ## run what sanitize runs, with every check of UBSan, every seed and ten times the fuzzing (hours)
	cmake --preset soak
	cmake --build --preset soak --parallel $(JOBS)
	TESSERA_SOAK=1 .ci/ctest --preset soak --parallel $(JOBS)
	.ci/fuzz build/soak $$((10 * $(FUZZ_SECONDS))) $(JOBS)

tsan: export TSAN_OPTIONS = halt_on_error=1 suppressions=$(CURDIR)/.ci/tsan-suppressions
tsan: dev-deps ## run the tests of the engine, the server and a failover under ThreadSanitizer; builds a CAF with ThreadSanitizer first
	.ci/tsan-caf build/tsan/caf $(JOBS)
	cmake --preset tsan
	cmake --build --preset tsan --parallel $(JOBS) --target actors_tests runtime_tests app_tests
	build/tsan/tests/actors_tests
	build/tsan/tests/runtime_tests
	build/tsan/tests/app_tests --gtest_filter='Routes.*:Serve.*'
	$(MAKE) cluster-test TESSERA_BINARY=build/tsan/app/tessera TESTS=standby_keeps_the_bookings

clean: ## remove every build folder
	rm -rf build
