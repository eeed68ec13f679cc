# kvstore: `make help` lists the targets.

MODE ?= release
BUILD := build/$(MODE)
CC ?= cc
# Searching them takes about half of the time of a build with nothing to do.
MAKEFLAGS += --no-builtin-rules

WARNINGS := -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes \
    -Wmissing-prototypes -Wvla -Wno-unused-parameter
# For the gate: a compiler that users have may warn of more than ours.
ifeq ($(WERROR),1)
WARNINGS += -Werror
endif
# On x86 gcc clears structures by `rep stos`, which takes longer to start than
# memset() takes in all: 3 % of a pipelined request.
BY_LIBC := -mstringop-strategy=libcall
FLAGS_release := -O3 -g $(shell $(CC) $(BY_LIBC) -E - </dev/null \
    >/dev/null 2>&1 && echo $(BY_LIBC))
# The build of the packages, and the one that makes its profile. They get further
# flags in packaging/profile/module.mk.
FLAGS_optimized := $(FLAGS_release)
FLAGS_training := $(filter-out -g,$(FLAGS_release))
FLAGS_debug := -O0 -g3 -DKVSTORE_CHECK_SLOW
FLAGS_asan := -O1 -g -DKVSTORE_CHECK_SLOW -fno-omit-frame-pointer \
    -fsanitize=address,undefined -fno-sanitize-recover=all
FLAGS_tsan := -O1 -g -DKVSTORE_CHECK_SLOW -fsanitize=thread
# Fuzz targets alone, and by clang: make fuzz. Its pointer-overflow objects to
# NULL + 0, which empty slices come to, and which C2y allows.
FLAGS_fuzz := -O1 -g -DKVSTORE_CHECK_SLOW -fno-omit-frame-pointer \
    -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all \
    -fno-sanitize=pointer-overflow
ifeq ($(FLAGS_$(MODE)),)
$(error MODE is $(MODE); it must be release, optimized, training, debug, asan, tsan or fuzz)
endif
CPPFLAGS += -I. -D_GNU_SOURCE
CFLAGS += -std=c11 $(FLAGS_$(MODE)) $(WARNINGS) -fstack-protector-strong
LDFLAGS += -Wl,--as-needed $(filter -fsanitize=%,$(FLAGS_$(MODE)))

.DEFAULT_GOAL := help
include common/build.mk

# Folders in layer order, lowest first: each may use those before it.
MODULES := common/base common/revision common/executor common/log \
    common/codec common/os common/store common/handover common/loop common/net \
    common/metrics common/ipc common/pubsub common/health common/worker \
    common/tls common/engine/document common/engine/types \
    common/engine/command common/engine/shard common/engine/lsm/record \
    common/engine/apply common/engine/lsm/memtable common/engine/lsm/table \
    common/engine/lsm/view common/engine/move common/engine/journal \
    common/engine/feed common/engine/quota common/engine/reader \
    common/protocols/workers common/protocols/binary common/protocols/commands \
    common/protocols/access common/protocols/status common/protocols/resp \
    common/protocols/rdb common/protocols/search common/sequencer \
    common/client common/client/redis common/client/library config \
    frontend/write_client frontend/core frontend/http frontend/binary \
    frontend/redis frontend/http/bridge frontend storaged storaged/inspect \
    storaged/backup storaged/archive storaged/service replicator/protocol \
    replicator/addresses replicator/keys replicator/log replicator/bootstrap \
    replicator/transport \
    replicator/core replicator/node replicator/audit replicator/writes \
    replicator/apply replicator/reads replicator/pubsub replicator/snapshots \
    replicator/repair replicator/membership replicator/upgrade \
    replicator/service supervisor workers/exporter workers/script/lua \
    workers/script workers/saver workers/sharder workers/indexer/search \
    workers/indexer workers/launcher kvctl/backup/s3 kvctl tests/support \
    tests/support/apply tests/support/lua tests/support/memory \
    tests/support/search tests/support/sink tests/support/ipc \
    tests/support/loop tests/support/transport tests/linear tests/fuzz
include $(addsuffix /module.mk,$(MODULES))
include systemd/module.mk
include packaging/module.mk
include tests/module.mk
include packaging/profile/module.mk

.PHONY: help help-all build run run-cluster run-shards test test-all unit bench \
    tidy lint fmt docs deps install clean
run: deps-run build #! build, and start a node on ./data (ARGS="-http-addr :8081")
	@exec ./bin/server -data-dir ./data $(ARGS)

run-cluster: deps-run build #! run three nodes on this host, and demonstrate a failover
	@exec ./tests/support/cluster/run_cluster.sh

run-shards: deps-run build #! run three shards on this host
	@exec ./tests/support/cluster/run_shards.sh

build: deps-build #! build bin/server, bin/kvctl and the workers
	@$(MAKE) --no-print-directory -j$$(nproc) programs

programs: $(PROGRAMS)
	@ln -sfn $(BUILD)/bin bin

# The everyday targets are marked by #!, and the others by ##. A target's name
# selects its heading.
help: MARK = !
help-all: MARK = [\#!]
help: #! list the everyday targets (make help-all lists all of them)
help help-all:
	@awk -F ':[^#]*#[#!] ' '/^[a-z0-9-]+:[^#]*#$(MARK) / { \
	    group = /^(run|build|install|image|deb|tarball)/ ? 1 : \
		/^(test|gate|test-all|test-release):/ ? 2 : \
		/^(unit|torture|fuzz|bench)/ ? 4 : 3; \
	    rows[group] = rows[group] sprintf("  %-19s %s\n", $$1, $$2) } \
	    END { count = split("Getting started,The four levels of tests," \
		"Development,Other tests and benchmarks", \
		headings, ","); \
	    for (i = 1; i <= count; i++) \
		if (rows[i] != "") \
			printf "%s%s:\n%s", (i > 1 ? "\n" : ""), headings[i], \
			    rows[i] }' $(filter Makefile %.mk,$(MAKEFILE_LIST))

deps: ## install what test-all, tidy and lint need (with apt)
	@./tests/support/deps.sh all tidy lint

deps-%:
	@./tests/support/deps.sh $*

fmt: deps-fmt #! format every source file
	@clang-format -i $$(git ls-files --cached --others \
	    --exclude-standard '*.c' '*.h')

docs: deps-node build ## regenerate the manual's references and config/kvstore.yaml
	@$(MAKE) $(QUIET) $(BUILD)/tests/support/docs/print_tables
	@KVSTORE_BUILD=$(BUILD) ./tests/support/docs/references.py
	@./tests/support/docs/command_list.py

tidy: deps-tidy #! check layering, size limits, headers and formatting
	@./tests/tidy/tidy.sh

lint: deps-lint #! run static analysis on new and changed code
	@./tests/tidy/lint.sh

clean: #! remove the build output; ./data and build/libraft are kept
	rm -rf bin
	find tests -name __pycache__ -prune -exec rm -rf {} +
	[ ! -d build ] || find build/ -mindepth 1 -maxdepth 1 ! -name libraft \
	    -exec rm -rf {} +

# An earlier attempt may have compiled some with the system's older raft.h.
$(OBJECTS): $(UNPACKED_RAFT_H)

-include $(OBJECTS:.o=.d)

# The gate must also see the warnings of files that were compiled before it.
ifeq ($(WERROR),1)
.PHONY: check-warnings
$(MAY_HAVE_WARNINGS): check-warnings
endif
