# The commands of docs/develop/hacking.md. All of them install what they miss (setup.sh) and use every core
# for which the memory holds a compiler (JOBS=n).

# GCC and CMake lie there if setup.sh had to fetch them.
export PATH := $(shell tools/toolchain.sh folder):$(PATH)

JOBS ?= $(shell tools/compilers.sh)
DATA ?= ./kontiki-data
SEED ?= 1
SECONDS ?= 60
MINUTES ?= 10
# The released versions, oldest first. The data of each must open, and the last one must upgrade broker by broker.
RELEASES = b2995b6 1b495fe ca227f1 3ac2c59 4b3ed31 4685492 5b58e93 c83893a ad3dc72 3eab2f77 898ab7b0 44df9351
RELEASE_BEFORE = $(lastword $(RELEASES))
PREFIX ?= /usr/local
DESTDIR ?=
STATES ?= 60000000
FILES ?= $(wildcard src tests bench)
PRESET ?= release
# The broker that is installed, packed and measured: tuned, or release, which is quicker to build.
BUILD =
$(if $(filter-out tuned release,$(BUILD)),$(error BUILD is "$(BUILD)". It must be tuned or release))
INSTALLED = $(or $(BUILD),release)
PACKED = $(or $(BUILD),tuned)
# Scripts mostly wait, so five share a core. A test that computes takes five places (cmake/KontikiTestSets.cmake).
PLACES ?= $$((5 * ($(JOBS) < 4 ? $(JOBS) : 4)))
FURTHER_TESTS = the other unit tests and scripts, apart from those in tests/long.txt
# Of so many pieces of a check, this one runs. tools/release_check.py sets both.
PIECE = 1
PIECES = 1
# The bare systems of tools/in_system.sh.
SYSTEMS ?= build/systems
# ON: a file that you edit is compiled by itself, not in a batch (docs/develop/hacking.md).
EDITED_ALONE ?= ON
# ON: a warning stops the build with any compiler, and not only with the compilers of CI.
WERROR ?= OFF

.DEFAULT_GOAL := help
.PHONY: help run build install package tar test sim sim-soak explore mutants released fuzz chaos clients kafka-support beside-kafka bench demo format format-check check tidy setup-build setup-package setup-test setup-bench setup-clients clean
.PHONY: dist libraries go-module tar-arm64 build-arm64 image deploy-test settings-page test-all librdkafka release tuned test-tuned release-check due costs
.PHONY: setup-first-tests script-programs unit-programs test-scripts test-units tidy-changed ecosystem

# $(call build,<preset>,<targets>): configure and build. The lock keeps two makes out of one build directory.
build = mkdir -p build && flock build/$(1).lock sh -c \
  'tools/before_build.sh build/$(1) "$(JOBS)" \
  && cmake --preset $(1) --log-level=WARNING -DKONTIKI_EDITED_ALONE=$(EDITED_ALONE) -DKONTIKI_WERROR=$(WERROR) $(if $(BATCH),-DKONTIKI_BATCH=$(BATCH),-UKONTIKI_BATCH) >/dev/null \
  && cmake --build --preset $(1) -j $(JOBS) $(if $(2),--target $(2))'

comma = ,
# $(call piece,<words>): those of the words that fall to this piece.
piece = $(shell printf '%s\n' $(1) | sed -n '$(PIECE)~$(PIECES)p')

# $(call ctest,<preset>,<options>). Some scripts have an ONLY of their own.
ctest = env -u ONLY ctest --preset $(1) --no-tests=error -j $(PLACES) $(2)

help:
	@echo 'make run                 build and start a broker on localhost:9092, data in $(DATA) (ARGS=... adds options)'
	@echo 'make test                the unit tests of the core, the simulator, and real processes for each feature (ONLY=broker: one module or script)'
	@echo 'make install PREFIX=dir  build and install it (default /usr/local; BUILD=tuned: the broker of the packages)'
	@echo 'make demo                show what Kontiki does (ARGS=healing: a cluster outlives all its brokers)'
	@echo 'make package             build a Debian package;   make tar: an archive for any Linux; both into build/packages'
	@echo 'make tuned               build the profile-guided broker of package, tar, image and bench (BUILD=release: they do without)'
	@echo 'make tar-arm64           cross-compile that archive for arm64, in a Debian 12 of its own; needs root'
	@echo 'make libraries           build the wheel and the npm archive of clients/ into build/packages'
	@echo 'make image               build a container image into build/packages, without a Docker daemon'
	@echo 'make dist                all files of a release, for both processors, with checksums, into build/dist; needs root'
	@echo 'make deploy-test         test image, chart, bare systems, dashboard, alerts and first steps with the real tools; needs root (ONLY=chart)'
	@echo 'make settings-page       write the tables of docs/reference/settings.md and docs/reference/topic-settings.md from the code'
	@echo 'make test-all            the same, then $(FURTHER_TESTS)'
	@echo 'make release-check       the slow checks, part by part (ONLY=thread: one part);   make due: the parts that a release still needs'
	@echo 'make costs               the dearest tests that have run here, by processor time and by the clock'
	@echo 'make test-tuned          pack the profile-guided broker, and run the scripts of make test against it'
	@echo 'make sim SEED=n          run the simulator with one seed'
	@echo 'make sim-soak MINUTES=m run fresh seeds on all cores for that long'
	@echo 'make explore             explore every state of small raft groups (STATES=n of each, ARGS="--scenario NAME")'
	@echo 'make mutants             break the code on purpose, see that a test notices (ONLY=name; SINCE=commit: those in changed files)'
	@echo 'make released            build the release before this one once, and replace it broker by broker under load'
	@echo 'make fuzz SECONDS=n      run each fuzzer (FUZZ=name: one) for that long'
	@echo 'make chaos SECONDS=n     cut links, break disks and kill brokers of a real cluster, at random for that long'
	@echo 'make clients             real Kafka clients against three brokers: every client, every scenario (ONLY="kafkajs ...")'
	@echo 'make ecosystem           frameworks and tools of other makers, with real brokers (ONLY=spring: one script of tests/ecosystem)'
	@echo 'make beside-kafka        the same requests to Kafka itself and to Kontiki, and mirrors of Kafka 4 and 3.9 (needs Java)'
	@echo 'make kafka-support       write docs/reference/kafka-support.md anew'
	@echo 'make bench               measure Kontiki beside its peers, and write the pages of figures (40 minutes; ARGS=--list, ARGS="--scenario jobs")'
	@echo 'make build PRESET=p TARGETS=...   just build (release, debug, asan, tsan, fuzz)'
	@echo 'make check               formatting, layers, house rules and links;   make tidy: clang-tidy, flake8, mypy'
	@echo 'make format FILES=...    reformat;   make clean: remove build/'

run: setup-build
	@test -x build/release/kontiki || echo 'The first build compiles for some minutes: five to twenty on two cores. Later starts are quick.'
	@$(call build,release,kontiki)
	@exec build/release/kontiki server --data $(DATA) $(ARGS)

build: setup-build
	@$(call build,$(PRESET),$(TARGETS))

release: setup-build
	@$(call build,release,kontiki)

tuned: setup-build setup-package
	@$(call build,release,kontiki kontiki_bench)
	@$(call build,training,kontiki)
	@KONTIKI=build/release/kontiki flock build/tuned.lock python3 -B bench/train.py build/training build/tuned
	@$(call build,tuned,kontiki)

install: setup-package $(INSTALLED)
	@packaging/install.sh build/$(INSTALLED)/kontiki "$(PREFIX)" "$(DESTDIR)"

package: setup-package $(PACKED)
	@packaging/deb.sh build/$(PACKED)/kontiki build/packages

tar: setup-package $(PACKED)
	@packaging/tar.sh build/$(PACKED)/kontiki build/packages

libraries:
	@./setup.sh libraries
	@tools/libraries.sh pack build/packages

go-module:
	@python3 -B tools/go_module.py '$(MODULE)'

tar-arm64:
	@./setup.sh chroot
	@packaging/arm64.sh $(SYSTEMS)/arm64 build/packages $(JOBS)

# packaging/arm64.sh runs this in its own system, since it adds the architecture arm64 to dpkg.
build-arm64:
	@./setup.sh arm64
	@$(call build,arm64,$(or $(TARGETS),kontiki))

image: setup-package $(PACKED)
	@./setup.sh image
	@packaging/image.sh build/$(PACKED)/kontiki build/packages

# The files for arm64 are built from the last commit.
dist:
	@test -z "$$(git status --porcelain)" || { echo 'make dist: this checkout has changes; commit them first' >&2; exit 2; }
	@test "$$(id -u) $$(uname -m)" = '0 x86_64' || { echo 'make dist: run it as root on x86-64' >&2; exit 2; }
	@for set in package image chroot libraries; do ./setup.sh $$set || exit; done
	@$(MAKE) --no-print-directory $(PACKED)
	@packaging/dist.sh build/$(PACKED)/kontiki $(SYSTEMS)/arm64 build/dist $(JOBS)

deploy-test: setup-build setup-test setup-clients
	@./setup.sh deploy
	@$(call build,release,kontiki)
	@for test in $(or $(ONLY),image dockerfile chart chart_upgrades chart_production chart_jobs backups monitoring job_alerts kafka_tools mirror_maker terraform first_steps systems arm64); do \
	  KONTIKI=build/release/kontiki SYSTEMS=$(SYSTEMS) JOBS=$(JOBS) /usr/bin/python3 -B tests/deploy/$$test.py || exit; done

settings-page: setup-build
	@$(call build,release,kontiki)
	@sed -i '/^`make settings-page`/q' docs/reference/settings.md
	@build/release/kontiki server --list-settings >>docs/reference/settings.md
	@sed -i '/^`make settings-page`/q' docs/reference/topic-settings.md
	@build/release/kontiki topic settings --markdown >>docs/reference/topic-settings.md

ifdef ONLY
only_modules = $(notdir $(wildcard $(ONLY:%=tests/unit/%)))
only_scripts = $(basename $(notdir $(wildcard $(ONLY:%=tests/process/[a-z]*/%.py))))
only_unknown = $(filter-out $(only_modules) $(only_scripts),$(ONLY))
test: setup-build $(if $(only_scripts),setup-test,setup-first-tests)
	$(if $(only_unknown),$(error ONLY has "$(only_unknown)". Name a folder of tests/unit, or a script of tests/process without .py))
	@$(call build,release,$(only_modules:%=test_%) $(if $(only_scripts),kontiki_process_programs))
	@$(call ctest,release,-R "^(unit|process)_($$(echo $(ONLY) | tr ' ' '|'))(_[0-9])?$$")
else
test: setup-build setup-first-tests
	@$(call build,release,kontiki_first_programs)
	@$(call ctest,release,-L first)
	@echo '`make test-all` adds $(FURTHER_TESTS).'
	@echo '`make test ONLY=broker` runs one module of tests/unit, or one script of tests/process.'
endif

test-all:
	$(if $(ONLY),$(error make test-all takes no ONLY. Run: make test ONLY=$(ONLY)))
	@for part in test test-units test-scripts; do $(MAKE) --no-print-directory $$part || exit; done

unit-programs: setup-build setup-test
	@$(call build,release,kontiki_unit_programs)

test-units: unit-programs
	@$(call ctest,release,-L 'unit|sim' -LE 'first|long|slow')

script-programs: librdkafka
	@$(call build,release,kontiki_script_programs)

test-scripts: script-programs
	@$(call ctest,release,-LE 'unit|sim|first|long|slow')

costs:
	@python3 -B tools/costs.py show build/$(PRESET)/costs 20

librdkafka: setup-build setup-test
	@python3 -B tests/clients/_librdkafka.py

# docs/develop/testing.md says which change needs which part.
release-check:
	@python3 -B tools/release_check.py run $(ONLY)

due:
	@python3 -B tools/release_check.py due

release-check-seeds: setup-build setup-first-tests
	@$(call build,release,kontiki_sim_main)
	@$(call ctest,release,-L sim)
	@SEEDS=$${SEEDS:-200} tests/sim/fresh_seeds.sh build/release/kontiki_sim

release-check-explore: setup-build setup-first-tests
	@$(call build,release,kontiki_explore)
	@$(call ctest,release,-L explore)

release-check-chaos: librdkafka
	@$(call build,release,kontiki_chaos_programs kontiki_verifier)
	@$(call ctest,release,-L chaos)

release-check-bench: setup-build setup-test
	@$(call build,release,kontiki_programs kontiki_micro)
	@$(call ctest,release,-L bench)

release-check-thread: setup-test release
	@$(call build,tsan,kontiki)
	@$(call ctest,tsan,-L sanitized)

release-check-address-unit: setup-build setup-test
	@$(call build,debug,kontiki_tests)
	@$(call ctest,debug)

release-check-address-broker: setup-build setup-test
	@$(call build,asan,kontiki)
	@$(call ctest,asan)

release-check-long: librdkafka
	@$(call build,release,kontiki_long_programs)
	@$(call ctest,release,-L long -I $(PIECE)$(comma)$(comma)$(PIECES))

release-check-tuned: test-tuned
$(addprefix release-check-,tidy released clients ecosystem mutants): release-check-%: %

test-tuned: setup-test tuned
	@$(call build,release,kontiki_process_programs)
	@KONTIKI=$(CURDIR)/build/tuned/kontiki /usr/bin/python3 -B tests/packaging/installed.py
	@KONTIKI_TEST_BROKER=$(CURDIR)/build/tuned/kontiki $(call ctest,release,-L first -L process)

sim: setup-build setup-test
	@$(call build,release,kontiki_sim_main)
	@build/release/kontiki_sim --seed $(SEED) $(ARGS)

sim-soak: setup-build setup-test
	@$(call build,release,kontiki_sim_main)
	@python3 -B tests/sim/soak.py build/release/kontiki_sim --minutes $(MINUTES) $(ARGS)

explore: setup-build setup-test
	@$(call build,release,kontiki_explore)
	@build/release/kontiki_explore --states $(STATES) $(ARGS)

# run.py builds the programs of the killers.
mutants: setup-build setup-test
	@$(call build,release,kontiki_base)
	@flock build/release.lock python3 -B tests/mutations/run.py --jobs $(JOBS) --piece $(PIECE) $(PIECES) \
	  --report build/mutants$(if $(filter-out 1,$(PIECES)),-$(PIECE)).md $(if $(SINCE),--since $(SINCE)) $(if $(ONLY),--only $(ONLY))

released: setup-build setup-test
	@tests/released/build.sh --quick $(RELEASE_BEFORE)
	@$(call build,release,kontiki kontiki_verifier)
	@for test in upgrade upgrade_queues; do \
	  KONTIKI=$(CURDIR)/build/release/kontiki RELEASED=build/released/$(RELEASE_BEFORE)-quick/kontiki \
	  /usr/bin/python3 -B tests/released/$$test.py || exit; done

fuzz: setup-build setup-test
	@$(call build,fuzz,kontiki_tests)
	@tools/fuzz.sh build/fuzz $(SECONDS) $(FUZZ)

chaos: setup-build setup-test
	@$(call build,release,kontiki kontiki_verifier)
	@for test in links slow_health disks workers mix; do \
	  KONTIKI=build/release/kontiki CHAOS_SECONDS=$(SECONDS) python3 -B tests/chaos/$$test.py || exit; done
	@KONTIKI=build/release/kontiki CHAOS_FIGURES=1 /usr/bin/python3 -B tests/chaos/gaps.py
	@KONTIKI=build/release/kontiki LEDGER_JOBS=100000 PYTHONPATH=tests/process python3 -B tests/process/libraries/library_ledger.py
	@KONTIKI=build/release/kontiki python3 -B tests/chaos/overload.py --seconds $(SECONDS) --beside "$(BESIDE)"

clients: setup-build setup-test setup-clients librdkafka
	@$(call build,release,kontiki kontiki_client_librdkafka kontiki_verifier)
	@KONTIKI=build/release/kontiki python3 -B tests/clients/_main.py --piece $(PIECE) $(PIECES) $(if $(ONLY),--only $(ONLY)) $(ARGS)
	@for test in $(if $(ONLY)$(ARGS),,$(call piece,share_workers recipes _migration _serializers _sqs_clients _single_sign_on)); do \
	  python=python3; [ $$test != _sqs_clients ] || python=/usr/bin/python3; \
	  KONTIKI=build/release/kontiki $$python -B tests/clients/$$test.py || exit; done

ECOSYSTEM = $(filter-out _%,$(sort $(basename $(notdir $(wildcard tests/ecosystem/*.py)))))
# Django's scripts need none of the other makers' clients.
ecosystem: setup-test $(if $(filter-out django_%,$(or $(ONLY),all)),setup-clients) release
	$(if $(filter-out $(ECOSYSTEM),$(ONLY)),$(error ONLY is "$(ONLY)". The tests are: $(ECOSYSTEM)))
	@for test in $(or $(ONLY),$(call piece,$(ECOSYSTEM))); do \
	  echo "=== $$test"; KONTIKI=$(CURDIR)/build/release/kontiki env -u ONLY /usr/bin/python3 -B tests/ecosystem/$$test.py || exit; done

kafka-support: setup-build
	@$(call build,release,kontiki)
	@KONTIKI=build/release/kontiki python3 -B tests/clients/_page.py

beside-kafka: setup-build setup-test setup-clients
	@$(call build,release,kontiki)
	@for test in topics records groups transactions made_anew over_time tiered_source console_mirror; do \
	  KONTIKI=build/release/kontiki /usr/bin/python3 -B tests/kafka/$$test.py || exit; done
	@for version in newest old; do for test in moving mirroring teams; do \
	  KAFKA_VERSION=$$version KONTIKI=build/release/kontiki /usr/bin/python3 -B tests/kafka/$$test.py || exit; done; done

# Debian's own Python, for which python3-matplotlib is.
bench: setup-test setup-bench $(PACKED)
	@$(call build,release,kontiki_bench)
	@KONTIKI=$${KONTIKI:-$(CURDIR)/build/$(PACKED)/kontiki} /usr/bin/python3 -B bench/run.py $(ARGS)

demo: setup-build
	@$(call build,release,kontiki kontiki_demo)
	@build/release/kontiki_demo build/release/kontiki $(ARGS)

format: setup-test
	@tools/format.sh write $(FILES)
	@python3 -B tools/version.py --write

format-check: setup-test
	@tools/format.sh check $(FILES)

check: format-check
	@python3 -B tools/check_layers.py
	@python3 -B tools/tidy.py
	@/usr/bin/python3 -B tools/check_links.py
	@python3 -B tools/version.py
	@python3 -B -m unittest discover -q -s tools -p '*_test.py'

tidy: setup-build setup-test
	@tools/lint.sh
	@tools/run_tidy.sh all

tidy-changed: setup-build setup-test
	@tools/run_tidy.sh changed $$(sed -n 's/^tidy //p' tests/passed.txt)

setup-build:
	@./setup.sh build

setup-package:
	@./setup.sh package

setup-first-tests:
	@./setup.sh first-tests

setup-test:
	@./setup.sh test

setup-bench:
	@./setup.sh bench

setup-clients:
	@./setup.sh clients

clean:
	rm -rf build
