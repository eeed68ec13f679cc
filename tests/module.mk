# The test suite: its programs, and the targets that run it.

ENGINE_SUPPORT := tests/support/engine/engine_driver.c tests/support/engine/kv_model.c \
    tests/support/engine/manual_clock.c tests/support/engine/store_folders.c
$(call test_program,model/test_engine_model,storaged,$(ENGINE_SUPPORT))
MOVE_SUPPORT := tests/support/move/move_world.c tests/support/move/move_contents.c \
    tests/support/move/move_snapshots.c tests/support/move/move_writes.c \
    tests/support/engine/manual_clock.c \
    tests/support/engine/store_folders.c
$(call test_program,model/test_move_model,storaged common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_rules,storaged common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_driver,storaged/inspect common/engine/feed common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_collector,storaged frontend/core common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_types,storaged common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_pieces,storaged common/engine/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_large_values,common/engine/apply tests/support/apply,)
$(call test_program,model/test_large_ordered,common/engine/apply tests/support/apply,)
$(call test_program,model/test_feed_copy,storaged common/engine/feed,$(ENGINE_SUPPORT))
$(call test_program,model/test_flush_on_full_disk,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_table_damage,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_repair,storaged/inspect,$(ENGINE_SUPPORT))
$(call test_program,model/test_inspect,storaged/inspect,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_shard,storaged/inspect kvctl,$(ENGINE_SUPPORT))
$(call test_program,model/test_restore_plan,kvctl,\
    tests/support/restore/past.c tests/support/restore/past_survey.c)
$(call test_program,model/test_engine_opaque,storaged/inspect common/engine/feed,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_checkpoint,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_rewound,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_reclaim,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_clock,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_early_writeback,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_no_op_writes,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_delayed_flush,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_memtable_growth,storaged,$(ENGINE_SUPPORT) \
    tests/support/disk/small_disk.c)
$(call test_program,model/test_memtable_recycling,storaged,$(ENGINE_SUPPORT) \
    tests/support/disk/small_disk.c)
$(call test_program,model/test_engine_disk,storaged,$(ENGINE_SUPPORT) \
    tests/support/disk/small_disk.c)
$(call test_program,model/test_engine_runtime,storaged,$(ENGINE_SUPPORT) \
    tests/support/disk/small_disk.c)
$(call test_program,model/test_cache_disk,storaged frontend/core,\
    tests/support/disk/cache_world.c tests/support/disk/small_disk.c \
    tests/support/engine/manual_clock.c tests/support/engine/store_folders.c)
$(BUILD)/tests/model/test_cache_disk: LDFLAGS += -Wl,--wrap=executor_submit
$(call test_program,model/test_engine_aging,storaged frontend/core,\
    $(patsubst %,tests/simulation/aging_%.c,bounds workloads world) \
    tests/support/disk/small_disk.c tests/support/engine/manual_clock.c \
    tests/support/engine/store_folders.c)
$(BUILD)/tests/model/test_engine_aging: LDFLAGS += -Wl,--wrap=executor_submit
$(call test_program,model/test_engine_threads,storaged)
REPLICA_SUPPORT := tests/support/engine/manual_clock.c tests/support/engine/replica_driver.c \
    tests/support/engine/store_folders.c
$(call test_program,model/test_engine_log,storaged tests/support/apply,\
    $(REPLICA_SUPPORT))
$(call test_program,model/test_snapshot_install,storaged tests/support/apply,\
    $(REPLICA_SUPPORT))
$(call test_program,model/test_engine_log_cut,storaged tests/support/apply,\
    $(REPLICA_SUPPORT) tests/support/disk/small_disk.c)
CRASH_SUPPORT := tests/support/engine/crash_command.c tests/support/engine/crash_workload.c \
    $(ENGINE_SUPPORT)
$(call test_program,model/test_power_cut,storaged,$(CRASH_SUPPORT))
$(call test_program,model/test_failing_calls,storaged,$(CRASH_SUPPORT))
$(call test_program,model/test_bit_flips,storaged,$(CRASH_SUPPORT) \
    tests/support/engine/damage.c)
REPLICA_PROCESSES := tests/support/cluster/replica_processes.c \
    tests/support/engine/store_folders.c tests/support/nodes/worker_process.c
$(call test_program,model/test_raft_simulation,replicator/node,\
    $(patsubst %,tests/simulation/sim_%.c,check faults hello server world))
$(call test_program,model/test_replicated_log,replicator/core)
$(call test_program,model/test_full_log,replicator/log,\
    tests/support/disk/small_disk.c)
$(call test_program,component/test_replicator,replicator/node \
    tests/support/transport,tests/support/cluster/cluster.c)
$(call test_program,component/test_replicator_disks,replicator/node \
    tests/support/transport,tests/support/cluster/cluster.c)
$(call test_program,component/test_hung_nodes,replicator/node \
    tests/support/transport,tests/support/cluster/cluster.c \
    tests/support/disk/hanging_disk.c tests/support/cluster/slow_link.c)
WRITING_CLUSTER := $(REPLICA_PROCESSES) tests/support/cluster/writing_client.c \
    tests/support/cluster/writing_cluster.c
$(call test_program,component/test_cluster_writes,common/ipc common/worker \
    common/engine/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER))
$(call test_program,component/test_catch_up,common/ipc common/worker \
    common/engine/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER) tests/support/cluster/slow_link.c)
$(call mortal_worker,storaged,storaged/service)
$(call mortal_worker,replicator,replicator/service)

# Programs that die at certain keys: tests/support/nodes/fatal_keys.c.
FATAL := $(BUILD)/tests/support/fatal
FATAL_KEYS := $(BUILD)/tests/support/nodes/fatal_keys.o
TEST_PROGRAMS += $(FATAL)/storaged $(FATAL)/kvctl
$(FATAL)/storaged $(FATAL)/kvctl: LDFLAGS += -Wl,--wrap=apply_batch
$(eval $(call link_rule,$(FATAL)/storaged,$(BUILD)/storaged/service/main.o\
    $(FATAL_KEYS),storaged/service))
$(eval $(call link_rule,$(FATAL)/kvctl,$(BUILD)/kvctl/main.o\
    $(FATAL_KEYS),kvctl))

# A frontend that routes nothing: tests/support/nodes/unrouted.py.
UNROUTED := $(BUILD)/tests/support/unrouted/frontend
TEST_PROGRAMS += $(UNROUTED)
$(UNROUTED): LDFLAGS += -Wl,--wrap=routing_check
$(eval $(call link_rule,$(UNROUTED),$(addprefix $(BUILD)/,frontend/main.o\
    frontend/tcp_role.o tests/support/nodes/unrouted.o),\
    frontend/binary frontend/http/bridge))
$(call test_program,component/test_crash_in_file_calls,common/ipc common/worker \
    common/engine/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER) tests/support/disk/last_call.c)
$(call test_program,component/test_cluster_reads,common/worker common/ipc \
    common/client tests/support,$(REPLICA_PROCESSES))

$(call test_program,torture/ext4_cuts,storaged)

# The programs of tests/compare/test_same_entries.
$(call test_program,compare/random_log,tests/support/apply,\
    tests/compare/random_mutation.c)
$(call test_program,compare/replay_log,tests/support/apply,)
$(BUILD)/tests/compare/replay_log: LDFLAGS += -Wl,--wrap=step_evaluate

# Not a test itself: the judge of what clients saw of a cluster.
$(call test_program,linear/check_history,tests/linear common/os)

$(call test_program,component/test_privileges,common/worker common/os \
    tests/support,)

# Starts a worker, so it stands among what is tested with processes.
$(call test_program,component/test_replica_store,common/worker \
    common/engine/lsm/view tests/support/apply tests/support/ipc \
    common/protocols/workers,\
    tests/support/engine/store_folders.c tests/support/nodes/worker_process.c)

$(call test_program,component/test_plain_nng,common/worker tests/support/ipc,\
    tests/support/engine/store_folders.c tests/support/nodes/worker_process.c)

# Not a test itself: the programs that tests/component/test_supervisor starts.
$(call test_program,support/nodes/fake_worker,common/worker common/os,)

# Nor this: the libraries of scripts, for tests/system/scripts/test_redis_lua.
$(call test_program,support/lua/lua_chunks,workers/script/lua,)

# Nor this: it gives a stopped node compressed tables, or old ones.
$(call test_program,support/formats/rewrite_tables,storaged,)

# Nor this: it gives a stopped node very many tables.
$(call test_program,support/formats/add_tiny_tables,storaged,)

# Nor this: it writes an opaque value to a running node.
$(call test_program,support/formats/put_opaque,common/engine/command tests/support/ipc,)

# Nor this: it prints the settings and metrics for `make docs`.
$(call test_program,support/docs/print_tables,config common/metrics,)

# Loaded into programs to move their clocks, stall or hold them, slow their
# disk, speed up their password hashes, or measure their heaps.
PRELOADED := $(BUILD)/tests/support/nodes/jumping_clock.so \
    $(BUILD)/tests/support/nodes/cheap_scrypt.so \
    $(BUILD)/tests/support/nodes/heap_gauge.so \
    $(BUILD)/tests/support/nodes/stalls.so \
    $(BUILD)/tests/support/nodes/sync_points.so \
    $(BUILD)/tests/support/disk/cold_disk.so \
    $(BUILD)/tests/support/disk/slow_sync.so
REDIS_MODULES := $(BUILD)/tests/support/redis/json_stand_in.so \
    $(BUILD)/tests/support/redis/search_stand_in.so
TEST_PROGRAMS += $(PRELOADED) $(REDIS_MODULES)
$(PRELOADED) $(REDIS_MODULES): $(BUILD)/%.so: %.c
	@mkdir -p $(@D)
	$(SAY) LINK $@
	$(Q)$(CC) $(CPPFLAGS) $(filter-out -fsanitize=%,$(CFLAGS)) -fPIC -shared \
	    -o $@ $<

# What a test needs to start nodes.
.PHONY: node-programs
node-programs: programs $(PRELOADED)

# Paths of tests, or of directories with tests. Only these are built and run,
# with the helper programs that scripts start. The value is not taken from the
# environment.
TESTS :=
# test_small_disks starts test_engine_disk and ext4_cuts.
TEST_HELPERS := $(filter $(BUILD)/tests/support/% $(BUILD)/tests/linear/% \
    $(REDIS_LAUNCHER) %/test_engine_disk %/ext4_cuts,$(TEST_PROGRAMS))
# Without --silent, make prints a line for each test that is up to date.
QUIET := --no-print-directory $(if $(Q),--silent)
list_tests = $(shell ./tests/run.sh $(BUILD) --list $(1))
SELECTED = $(call list_tests,$(or $(TESTS),quick))
SELECTED_SLOW = $(filter-out $(call list_tests,quick),$(SELECTED))
test: #! run the quick tests (MODE=asan or tsan; TESTS=paths)
	@./tests/support/deps.sh $(if $(SELECTED_SLOW),all,test)
	@$(MAKE) $(QUIET) -j$$(nproc) node-programs $(TEST_HELPERS) \
	    $(filter $(BUILD)/%,$(SELECTED)) \
	    $(if $(filter %/test_corpus,$(SELECTED)),fuzz-targets)
	@./tests/run.sh $(BUILD) $(or $(TESTS),quick)

.PHONY: gate suite-times suite-programs test-programs
gate: #! run what every change must pass: most tests, tidy and lint
	@./.ci/run

suite-times: ## write the times of the last run into tests/suite.txt
	@./tests/suite.py record $(BUILD)

# Without these servers, test-all reports the comparison as not run.
export NEWER_SERVERS ?= $(CURDIR)/build/servers
export S3_SERVERS ?= $(NEWER_SERVERS)/s3

unit-tests: $(UNIT_TESTS)
test-programs: $(TEST_PROGRAMS)

# Tests that call `make install` run in parallel, so they must find everything
# built, including the programs that write the manual pages.
suite-programs: node-programs unit-tests test-programs fuzz-targets \
    $(MANUAL_PROGRAMS)

test-all: deps-all #! run the full suite, which a finished feature must pass
	@$(MAKE) $(QUIET) -j$$(nproc) suite-programs
	@./tests/support/newer_servers.sh $(NEWER_SERVERS) || true
	@for release in 0.1.0 0.5.0 0.6.0 0.7.0; do \
	    ./tests/support/nodes/released.sh $$release >/dev/null || true; done
	@./tests/run.sh $(BUILD) $(TESTS)

unit: ## run only the unit tests, without installing anything
	@$(MAKE) --no-print-directory -j$$(nproc) unit-tests
	@./tests/run.sh $(BUILD) unit

.PHONY: fuzzers
fuzzers: deps-fuzz
	@$(MAKE) --no-print-directory -j$$(nproc) MODE=fuzz CC=clang \
	    fuzz-targets

FUZZ_SECONDS ?= 60
fuzz: fuzzers ## fuzz each decoder (FUZZ=names selects targets)
	@./tests/fuzz/run.sh build/fuzz $(FUZZ_SECONDS) $(FUZZ)

fuzz-minimize: fuzzers ## add what `make fuzz` found to the corpus, and minimize it
	@./tests/fuzz/minimize.sh build/fuzz $(FUZZ)

fuzz-seeds: deps-unit ## regenerate the seeds in tests/fuzz/corpus
	@$(MAKE) --no-print-directory -j$$(nproc) \
	    $(BUILD)/tests/fuzz/seeds
	@rm -rf $(BUILD)/fuzz-seeds
	@./tests/fuzz/corpus.py unpack $(BUILD)/fuzz-seeds
	@rm -f $(BUILD)/fuzz-seeds/*/seed-*
	@$(BUILD)/tests/fuzz/seeds $(BUILD)/fuzz-seeds
	@./tests/fuzz/corpus.py pack $(BUILD)/fuzz-seeds

include tests/bench/module.mk
include tests/release/module.mk
