# The test suite: what runs, in which order, and the longer proofs.

ENGINE_SUPPORT := tests/support/engine/engine_driver.c tests/support/engine/kv_model.c \
    tests/support/engine/manual_clock.c tests/support/engine/store_folders.c
$(call test_program,model/test_engine_model,storaged,$(ENGINE_SUPPORT))
MOVE_SUPPORT := tests/support/move/move_world.c tests/support/move/move_contents.c \
    tests/support/move/move_snapshots.c tests/support/move/move_writes.c \
    tests/support/engine/manual_clock.c \
    tests/support/engine/store_folders.c
$(call test_program,model/test_move_model,storaged common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_rules,storaged common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_driver,storaged/inspect common/feed common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_collector,storaged frontend/core common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_types,storaged common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_move_pieces,storaged common/move tests/support/apply,$(MOVE_SUPPORT))
$(call test_program,model/test_large_values,storaged/apply tests/support/apply,)
$(call test_program,model/test_large_ordered,storaged/apply tests/support/apply,)
$(call test_program,model/test_feed_copy,storaged common/feed,$(ENGINE_SUPPORT))
$(call test_program,model/test_flush_on_full_disk,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_table_damage,storaged,$(ENGINE_SUPPORT))
$(call test_program,model/test_repair,storaged/inspect,$(ENGINE_SUPPORT))
$(call test_program,model/test_inspect,storaged/inspect,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_shard,storaged/inspect,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_opaque,storaged/inspect common/feed,$(ENGINE_SUPPORT))
$(call test_program,model/test_engine_checkpoint,storaged,$(ENGINE_SUPPORT))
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
    common/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER))
$(call test_program,component/test_catch_up,common/ipc common/worker \
    common/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER) tests/support/cluster/slow_link.c)
$(call mortal_worker,storaged,storaged/service)
$(call mortal_worker,replicator,replicator/service)

# A frontend that routes nothing: tests/support/nodes/unrouted.py.
UNROUTED := $(BUILD)/tests/support/unrouted/frontend
TEST_PROGRAMS += $(UNROUTED)
$(UNROUTED): LDFLAGS += -Wl,--wrap=routing_check
$(eval $(call link_rule,$(UNROUTED),$(addprefix $(BUILD)/,frontend/main.o\
    frontend/tcp_role.o tests/support/nodes/unrouted.o),frontend/core\
    frontend/http frontend/binary frontend/redis frontend/redis/search/http))
$(call test_program,component/test_crash_in_file_calls,common/ipc common/worker \
    common/lsm/view tests/support/ipc tests/support/transport,\
    $(WRITING_CLUSTER) tests/support/disk/last_call.c)
$(call test_program,component/test_cluster_reads,common/worker common/ipc \
    frontend/client tests/support,$(REPLICA_PROCESSES))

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
$(call test_program,component/test_replica_store,common/ipc common/worker \
    common/lsm/view tests/support/apply tests/support/ipc,\
    tests/support/engine/store_folders.c tests/support/nodes/worker_process.c)

$(call test_program,component/test_plain_nng,common/worker tests/support/ipc,\
    tests/support/engine/store_folders.c tests/support/nodes/worker_process.c)

# Not a test itself: the programs that tests/component/test_supervisor starts.
$(call test_program,support/nodes/fake_worker,common/worker common/os,)

# Nor this: the libraries of scripts, for tests/system/scripts/test_redis_lua.
$(call test_program,support/lua/lua_chunks,frontend/workers/script/lua,)

# Nor this: it gives a stopped node compressed tables, or old ones.
$(call test_program,support/formats/rewrite_tables,storaged,)

# Nor this: it writes an opaque value to a running node.
$(call test_program,support/formats/put_opaque,common/command tests/support/ipc,)

# Loaded into programs to move their clocks, stall or hold them, slow their
# disk, or speed up their password hashes.
PRELOADED := $(BUILD)/tests/support/nodes/jumping_clock.so \
    $(BUILD)/tests/support/nodes/cheap_scrypt.so \
    $(BUILD)/tests/support/nodes/stalls.so \
    $(BUILD)/tests/support/nodes/sync_points.so \
    $(BUILD)/tests/support/disk/cold_disk.so \
    $(BUILD)/tests/support/disk/slow_sync.so
REDIS_MODULE := $(BUILD)/tests/support/redis/json_stand_in.so
TEST_PROGRAMS += $(PRELOADED) $(REDIS_MODULE)
$(PRELOADED) $(REDIS_MODULE): $(BUILD)/%.so: %.c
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
	    $(filter $(BUILD)/%,$(SELECTED))
	@./tests/run.sh $(BUILD) $(or $(TESTS),quick)

.PHONY: gate test-release suite-times
gate: #! run what every change must pass: most tests, tidy and lint
	@./.ci/run

test-release: #! run all that a release needs beyond the gate (hours; needs root)
	@./tests/release.sh

suite-times: ## write the times of the last run into tests/suite.txt
	@./tests/suite.py record $(BUILD)

# Without these servers, test-all reports the comparison as not run.
export NEWER_SERVERS ?= $(CURDIR)/build/servers
test-newer: deps-test ## compare newer commands with Redis 8.8 and Valkey 9.1 (installs them)
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) COMMANDS=$${COMMANDS:-200000} \
	    ./tests/system/redis/test_newer_commands -v
	@KVSTORE_BUILD=$(BUILD) ./tests/system/migration/test_import_sources -v
	@KVSTORE_BUILD=$(BUILD) ./tests/system/migration/test_export_rdb -v

export S3_SERVERS ?= $(NEWER_SERVERS)/s3
.PHONY: test-s3
test-s3: deps-s3 ## test backups in MinIO, SeaweedFS and rclone (installs them)
	@./tests/support/s3_servers.sh $(S3_SERVERS)
	@$(MAKE) $(QUIET) -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) S3_STORE_MB=$${S3_STORE_MB:-300} \
	    ./tests/system/backup/test_bucket_servers -v

.PHONY: test-bucket-archive
test-bucket-archive: deps-s3 ## test kvctl backup follow under kills, outages and lost disks
	@./tests/support/s3_servers.sh $(S3_SERVERS)
	@$(MAKE) $(QUIET) -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/torture/test_bucket_archive -v
	@KVSTORE_BUILD=$(BUILD) DRILL_SECONDS=$${DRILL_SECONDS:-130} \
	    ./tests/system/backup/test_bucket_drill -v

# Tests that call `make install` run in parallel, so they must find everything
# built, including the programs that write the manual pages.
test-all: deps-all #! run the full suite, which a finished feature must pass
	@$(MAKE) $(QUIET) -j$$(nproc) node-programs unit-tests test-programs \
	    fuzz-targets $(MANUAL_PROGRAMS)
	@./tests/support/newer_servers.sh $(NEWER_SERVERS) || true
	@for release in 0.5.0 0.6.0; do \
	    ./tests/support/nodes/released.sh $$release >/dev/null || true; done
	@./tests/run.sh $(BUILD) $(TESTS)

unit: ## run only the unit tests, without installing anything
	@$(MAKE) --no-print-directory -j$$(nproc) unit-tests
	@./tests/run.sh $(BUILD) unit

# Ports have as many by themselves on machines with 4 and with 16 processors.
test-workers: deps-all ## test processes and nodes with 2 and 8 workers per port
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs test-programs \
	    $(MANUAL_PROGRAMS)
	@for count in 2 8; do KVSTORE_HTTP_WORKERS=$$count \
	    KVSTORE_TCP_WORKERS=$$count ./tests/run.sh $(BUILD) component system \
	    || exit; done

torture: deps-torture ## run the long stress tests under sanitizers (PROOFS=names)
	@$(MAKE) --no-print-directory -j$$(nproc) MODE=asan node-programs \
	    test-programs
	@./tests/torture.sh build/asan $(PROOFS)

torture-ext4: deps-ext4 ## simulate 100 power failures on ext4 (needs root)
	@$(MAKE) --no-print-directory -j$$(nproc) test-programs
	@KVSTORE_BUILD=$(BUILD) $(BUILD)/tests/torture/ext4_cuts 100

torture-kill: deps-node ## kill each worker 50 times under load
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) KILLS=50 ./tests/system/processes/test_kill_workers

torture-renew: deps-node ## upgrade the programs 20 times under 200 clients
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs \
	    $(BUILD)/tests/support/nodes/fake_worker
	@KVSTORE_BUILD=$(BUILD) RENEWALS=20 CLIENTS=200 KILLS=100 LONGEST_S=1 \
	    ./tests/system/processes/test_binary_reload

torture-raft: deps-unit ## simulate 100,000 clusters (RAFT_SEEDS=, RAFT_SEED=)
	@$(MAKE) --no-print-directory -j$$(nproc) \
	    $(BUILD)/tests/model/test_raft_simulation \
	    $(BUILD)/tests/model/test_replicated_log
	@RAFT_SEEDS=$${RAFT_SEEDS:-100000} \
	    $(BUILD)/tests/model/test_raft_simulation
	@REPLICATED_LOG_SEEDS=100 $(BUILD)/tests/model/test_replicated_log

torture-move: deps-unit ## simulate moves of slots (MOVE_SEEDS=, MOVE_FIRST_SEED=)
	@$(MAKE) --no-print-directory -j$$(nproc) $(BUILD)/tests/model/test_move_model $(BUILD)/tests/model/test_move_pieces
	@MOVE_SEEDS=$${MOVE_SEEDS:-2000} $(BUILD)/tests/model/test_move_model
	@MOVE_DAMAGES=5000 $(BUILD)/tests/model/test_move_pieces

torture-cluster: deps-torn ## inject faults into clusters (RUNS=, SECONDS=, SEED=, JOBS=)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs \
	    $(BUILD)/tests/linear/check_history
	@KVSTORE_BUILD=$(BUILD) ./tests/nemesis/torture_cluster.py

.PHONY: torture-torn-moves test-move-load
torture-torn-moves: deps-torn ## move slots between two clusters with faults (MOVES=, SEED=)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs \
	    $(BUILD)/tests/linear/check_history
	@KVSTORE_BUILD=$(BUILD) ./tests/nemesis/torn_moves.py

test-move-load: deps-all ## move slots under load and through failovers, at full size
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=50000 ./tests/system/shards/test_move
	@KVSTORE_BUILD=$(BUILD) ALL_STEPS=1 ./tests/system/shards/test_move_failover
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=300000 MEGABYTES=50 \
	    ./tests/system/shards/test_move_spans
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=1000000 RATE=5000 MOVES=5 HOLD_MS_MAX=300 \
	    MEGABYTES=60 ./tests/system/shards/test_move_limits

torture-leaders: deps-torn ## kill leaders while a follower is lagging (DEATHS=)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/nemesis/lost_leaders.py

# The tarball is built first, because it downloads packages for arm64.
test-manual: deps-manual ## run the docs' examples that are slow or need root and systemd
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@$(MAKE) $(QUIET) tarball
	@./tests/run.sh $(BUILD) manual

test-mixed: deps-upgrade ## test clusters that mix the previous release with this one
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_mixed_cluster
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_queue_credit
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_shards
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_old_members
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_raised_limits

test-floor: deps-upgrade ## raise the stores and clusters of every release to the floor
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs test-programs
	@KVSTORE_BUILD=$(BUILD) RELEASES="0.1.0 0.2.0 0.3.0 0.4.0 0.5.0 0.6.0" \
	    ./tests/system/storage/test_floor

test-shards: deps-test ## run the tests of shards at their full size
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) MEGABYTES=400 ./tests/system/shards/test_capacity
	@KVSTORE_BUILD=$(BUILD) SHARDS=10 \
	    ./tests/system/shards/test_features_messages
	@KVSTORE_BUILD=$(BUILD) SHARDS=10 \
	    ./tests/system/shards/test_features_settings
	@KVSTORE_BUILD=$(BUILD) WRITES=200 \
	    ./tests/system/shards/test_failover_tools
	@KVSTORE_BUILD=$(BUILD) ./tests/system/shards/test_rejoin
	@$(MAKE) --no-print-directory $(UNROUTED)
	@KVSTORE_BUILD=$(BUILD) ./tests/system/shards/test_redis_routing
	@./tests/bench/bench_idle_shards.py $(BUILD)

test-page: ## test the console and other pages in Chromium (installs it)
	@./tests/support/deps.sh page
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/system/console/test_console_modules
	@KVSTORE_BUILD=$(BUILD) ./tests/system/console/test_console_page
	@KVSTORE_BUILD=$(BUILD) ./tests/system/console/test_console_busy
	@KVSTORE_BUILD=$(BUILD) ./tests/system/shards/test_features_console
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=1000000 \
	    ./tests/system/console/test_console_queues
	@KVSTORE_BUILD=$(BUILD) ./tests/system/monitoring/test_status_page
	@KVSTORE_BUILD=$(BUILD) ./tests/system/watch/test_watch_page

# Debian has the source of Go's packages, which are built without modules.
CLIENTS := $(BUILD)/clients
test-clients: deps-clients ## test Redis clients and frameworks (installs them)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@mkdir -p $(CLIENTS)
	@cp tests/clients/package.json $(CLIENTS)
	@npm install --prefix $(CLIENTS) --no-audit --no-fund --silent
	@for name in login redigo; do \
	    GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS= go build \
		-o $(CLIENTS)/$$name tests/clients/$$name.go || exit; done
	@$(CC) -Wall -Wextra -o $(CLIENTS)/hiredis tests/clients/hiredis.c -lhiredis
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_logins
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_clients
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_cluster_clients
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_sentinel_clients
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_handover_clients

# Debian has no redis-py with sharded pub/sub, and its go-redis 5 has no streams.
.PHONY: deps-shard-clients
deps-shard-clients: deps-clients
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@mkdir -p $(CLIENTS)
	@cp tests/clients/package.json $(CLIENTS)
	@npm install --prefix $(CLIENTS) --no-audit --no-fund --silent
	@test -d $(CLIENTS)/redis-py || micromamba create --quiet --yes \
	    --prefix $(abspath $(CLIENTS))/redis-py --override-channels \
	    --channel conda-forge 'redis-py>=7'

.PHONY: test-json
test-json: deps-shard-clients ## test JSON with its clients, a model and Kvrocks (installs them)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_json_clients
	@KVSTORE_BUILD=$(BUILD) COMMANDS=100000 ./tests/system/json/test_json_model
	@KVSTORE_BUILD=$(BUILD) COMMANDS=100000 ./tests/system/json/test_json_kvrocks
	@KVSTORE_BUILD=$(BUILD) KILLS=20 ./tests/system/json/test_json_failover
	@KVSTORE_BUILD=$(BUILD) ALL_SIZES=1 ./tests/matrix/test_json_types

# RedisVL needs an older redis-py than the newest, so each has its own Python.
SEARCH_CLIENTS := $(abspath $(CLIENTS))/search
.PHONY: test-search
test-search: deps-search ## test search with its clients, a model and RediSearch (installs them)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@mkdir -p $(SEARCH_CLIENTS)
	@cp tests/clients/search/package.json $(SEARCH_CLIENTS)
	@npm install --prefix $(SEARCH_CLIENTS) --no-audit --no-fund --silent
	@for package in redis-py=7.4.0 redisvl=0.16.0; do \
	    prefix=$(SEARCH_CLIENTS)/$${package%=*}; \
	    test -x $$prefix/bin/python || micromamba create --quiet --yes \
		--prefix $$prefix --override-channels --channel conda-forge \
		$$package || exit; done
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_search_clients
	@KVSTORE_BUILD=$(BUILD) QUERIES=20000 ./tests/system/search/test_search_model
	@KVSTORE_BUILD=$(BUILD) QUERIES=20000 \
	    ./tests/system/search/test_search_redisearch
	@KVSTORE_BUILD=$(BUILD) VECTORS=500000 INDEXES=5000 \
	    ./tests/system/search/test_search_limits
	@KVSTORE_BUILD=$(BUILD) ./tests/system/search/test_search_failures

.PHONY: test-shard-clients
test-shard-clients: deps-shard-clients ## test cluster clients on shards (installs them)
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/clients/test_shard_clients

.PHONY: test-moving-shards
test-moving-shards: bench-peers-deps ## move a Valkey cluster of a million keys live into shards
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) KEYS=1000000 BULLMQ=$(abspath $(BUILD))/bench/node_modules \
	    REDIS_SERVER=$(NEWER_SERVERS)/valkey-server \
	    ./tests/system/migration/test_import_cluster_to_shards

.PHONY: test-resharding
test-resharding: deps-shard-clients deps-upgrade ## grow and shrink a deployment under clients and job queues
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) KEYS=200000 \
	    LIBRARIES="redis-py ioredis node-redis" \
	    ./tests/system/shards/test_grow_and_shrink
	@KVSTORE_BUILD=$(BUILD) JOBS=1000 ./tests/clients/test_split_queues
	@KVSTORE_BUILD=$(BUILD) ./tests/system/shards/test_restore_moves

.PHONY: queue-libraries test-full-queues
queue-libraries: deps-queues
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@mkdir -p $(BUILD)/queues
	@cp tests/queues/package.json $(BUILD)/queues
	@npm install --prefix $(BUILD)/queues --no-audit --no-fund --silent

test-queues: queue-libraries ## test job queues while nodes are killed (installs them)
	@KVSTORE_BUILD=$(BUILD) ./tests/queues/test_queues

test-full-queues: queue-libraries ## drain job queues at a quota and on a short disk
	@KVSTORE_BUILD=$(BUILD) ./tests/queues/test_full_queues

test-moving: deps-moving ## export and import a million keys while processes are killed
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) KEYS=1000000 ./tests/system/migration/test_export_import
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=200000 KILLS=20 COMMANDS=100000 ./tests/system/migration/test_rdb_import
	@KVSTORE_BUILD=$(BUILD) SECONDS=180 ./tests/system/migration/test_redis_export
	@KVSTORE_BUILD=$(BUILD) SECONDS=600 WRITES=20000 \
	    ./tests/system/migration/test_live_import
	@KVSTORE_BUILD=$(BUILD) SECONDS=60 WRITES=5000 NODES=3 \
	    ./tests/system/migration/test_live_import -k killed

# Not part of torture: sanitizers cannot run under a memory limit, and they
# distort CPU time.
test-large: deps-test ## run the tests of memory and cost at their full size
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ELEMENTS=300000 ./tests/system/limits/test_large_collections
	@KVSTORE_BUILD=$(BUILD) KEYS=1000000 \
	    ./tests/system/eviction/test_expired_data -k Deadlines -k Restarts
	@KVSTORE_BUILD=$(BUILD) PENDING=1000000 \
	    ./tests/system/redis/test_consumer_groups -k cost_does
	@KVSTORE_BUILD=$(BUILD) ALL_TYPES=1 ./tests/system/redis/test_command_sweep
	@KVSTORE_BUILD=$(BUILD) PENDING=300000 \
	    ./tests/system/limits/test_pending_memory
	@KVSTORE_BUILD=$(BUILD) SAVE_ELEMENTS=100000 \
	    ./tests/system/integrations/test_redis_saves Saver
	@KVSTORE_BUILD=$(BUILD) COLLECTION_MB=300 ELEMENT_BYTES=600 \
	    PENDING_COUNT=2000000 \
	    ./tests/system/migration/test_export_large
	@KVSTORE_BUILD=$(BUILD) STORE_MB=200 ARCHIVE_MB=2000 SHM_MB=64 HEAP_MB=256 \
	    ./tests/system/backup/test_restore_limits LongArchive
	@KVSTORE_BUILD=$(BUILD) ALL_SIZES=1 ./tests/matrix/test_matrix
	@KVSTORE_BUILD=$(BUILD) ALL_SIZES=1 ./tests/matrix/test_matrix_extended
	@KVSTORE_BUILD=$(BUILD) ALL_SIZES=1 ./tests/matrix/test_repetition
	@KVSTORE_BUILD=$(BUILD) ALL_SIZES=1 ./tests/matrix/test_opaque
	@KVSTORE_BUILD=$(BUILD) DOCUMENT_BYTES=8388608 \
	    ./tests/system/data/test_documents_in_tools
	@KVSTORE_BUILD=$(BUILD) ALL_VARIANTS=1 SCALE=4 \
	    ./tests/system/limits/test_memory_limit
	@KVSTORE_BUILD=$(BUILD) ALL_VARIANTS=1 \
	    ./tests/system/eviction/test_queue_credit
	@KVSTORE_BUILD=$(BUILD) CLUSTER_WRITES=200000 \
	    ./tests/system/scripts/test_large_transactions ThreeNodes
	@KVSTORE_BUILD=$(BUILD) ALL_PACKAGES=1 \
	    ./tests/system/data/test_package_database
	@KVSTORE_BUILD=$(BUILD) BUSY_PROCESS=1 REAL_TIME=1 \
	    ./tests/system/eviction/test_small_disk -k busy_process

test-caches: deps-test ## compare the hit ratios of full-size caches with Redis's
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) CACHE_KEYS=20000 ALL_VARIANTS=1 CACHE_MIB=2560 \
	    ./tests/system/eviction/test_hit_ratio

COMPARE_PROGRAMS := $(addprefix $(BUILD)/tests/compare/,random_log replay_log)
test-compare: deps-upgrade ## compare stored bytes with BASELINE, a release or git revision
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs $(COMPARE_PROGRAMS)
	@KVSTORE_BUILD=$(BUILD) COMMANDS=$${COMMANDS:-500000} \
	    ./tests/compare/test_same_entries
	@KVSTORE_BUILD=$(BUILD) COMMANDS=$${COMMANDS:-500000} \
	    ./tests/compare/test_same_replies

test-upgrade: deps-upgrade ## upgrade from each release, and roll back to the previous one
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs $(COMPARE_PROGRAMS) \
	    $(BUILD)/tests/support/nodes/fake_worker
	@KVSTORE_BUILD=$(BUILD) BASELINE=0.4.0 ./tests/compare/test_same_entries
	@KVSTORE_BUILD=$(BUILD) BASELINE=0.5.0 ./tests/compare/test_same_entries
	@KVSTORE_BUILD=$(BUILD) BASELINE=0.6.0 ./tests/compare/test_same_entries
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_upgrade
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_old_data
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_failed_reload
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_released_kvctl
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_released_clients_on_shards
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_large_removals
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_leaked_space
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_passwords
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_size_limits
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_bucket_layouts
	@KVSTORE_BUILD=$(BUILD) ./tests/upgrade/test_full_disk

test-year: deps-upgrade ## simulate a year of operation, starting from release 0.1.0
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@first=$$(./tests/support/nodes/released.sh) && KVSTORE_BUILD=$(BUILD) \
	    FIRST_PROGRAMS=$$first WRITES=10000 BACKUP_S=60 \
	    ./tests/system/processes/test_node_lifecycle

FUZZ_SECONDS ?= 60
fuzz: deps-fuzz ## fuzz each decoder (FUZZ=names selects targets)
	@$(MAKE) --no-print-directory -j$$(nproc) MODE=fuzz CC=clang \
	    fuzz-targets
	@./tests/fuzz/run.sh build/fuzz $(FUZZ_SECONDS) $(FUZZ)

fuzz-minimize: deps-fuzz ## add what `make fuzz` found to the corpus, and minimize it
	@$(MAKE) --no-print-directory -j$$(nproc) MODE=fuzz CC=clang \
	    fuzz-targets
	@./tests/fuzz/minimize.sh build/fuzz $(FUZZ)

fuzz-seeds: deps-unit ## regenerate the seeds in tests/fuzz/corpus
	@$(MAKE) --no-print-directory -j$$(nproc) \
	    $(BUILD)/tests/fuzz/seeds
	@rm -rf $(BUILD)/fuzz-seeds
	@./tests/fuzz/corpus.py unpack $(BUILD)/fuzz-seeds
	@rm -f $(BUILD)/fuzz-seeds/*/seed-*
	@$(BUILD)/tests/fuzz/seeds $(BUILD)/fuzz-seeds
	@./tests/fuzz/corpus.py pack $(BUILD)/fuzz-seeds

unit-tests: $(UNIT_TESTS)

$(call bench_program,bench_command,storaged/apply common/os)
$(call bench_program,bench_entry_log,replicator/log)
$(call bench_program,bench_memtable,common/lsm/memtable)
$(call bench_program,bench_messages,common/os common/base)
$(call bench_program,bench_view,common/lsm/view tests/support)
$(call bench_program,bench_pipelines,common/os common/base)
$(call bench_program,bench_table,common/lsm/table)
$(call bench_program,bench_transport,replicator/transport tests/support/ipc)

test-programs: $(TEST_PROGRAMS)

# The engines that ours is measured beside, as far as they are installed.
PEERS := $(if $(wildcard /usr/include/rocksdb/c.h),rocksdb) \
    $(if $(wildcard /usr/include/leveldb/c.h),leveldb) \
    $(if $(wildcard /usr/include/lmdb.h),lmdb)
SYSLIBS_peers := $(addprefix -l,$(PEERS))
$(call bench_program,bench_engine,storaged peers,$(patsubst \
    %,tests/bench/engine/%.c,folder histogram machine ours row sample scale store trace \
    usage worker $(PEERS)))

bench-programs: $(BENCH_PROGRAMS)

bench: deps-bench ## compare a node with Redis and nginx, then run bench-peers
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs bench-programs
	@./tests/bench/bench_servers.py $(BUILD)
	@$(MAKE) --no-print-directory bench-peers ROUNDS=$(or $(ROUNDS),3)

PEER_CLIENTS := $(BUILD)/tests/bench/bench_pipelines \
    $(BUILD)/tests/support/disk/slow_sync.so
bench-peers: deps-test ## compare with Redis 8.8, Valkey 9.1 and Kvrocks, if installed
	@$(MAKE) --no-print-directory build
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@./tests/bench/bench_peers.py $(BUILD) $(or $(ROUNDS),7) $(BENCH_PEERS)

.PHONY: test-bench-peers
test-bench-peers: bench-peers-deps build ## test that bench-peers refuses invalid runs
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@KVSTORE_BUILD=$(BUILD) ./tests/bench/test_peers

bench-peers-deps: bench-bullmq-deps ## install those three servers, and BullMQ
	@./tests/support/newer_servers.sh $(NEWER_SERVERS) kvrocks

bench-bullmq-deps: deps-bullmq
	@mkdir -p $(BUILD)/bench
	@cp tests/bench/package.json $(BUILD)/bench
	@npm install --prefix $(BUILD)/bench --no-audit --no-fund --silent

bench-deps: ## install the storage engines that bench-engine compares
	@./tests/support/deps.sh peers

bench-engine: deps-engine ## compare the storage engine with others: ratios and goals
	@$(MAKE) --no-print-directory $(BUILD)/tests/bench/bench_engine
	@./tests/bench/bench_engine.py --build $(BUILD) $(BENCH_ENGINE)

bench-cluster: ## compare three nodes with etcd and one node: ratios and goals
	@./tests/support/deps.sh cluster
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@./tests/bench/bench_cluster.py $(BUILD) $(BENCH_CLUSTER)

bench-shards: deps-test ## compare the CPU time of a SET on 1, 2 and 4 shards, and on Valkey
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory build
	@./tests/bench/bench_shards.py $(BUILD) $(or $(ROUNDS),5) $(BENCH_SHARDS)

bench-move: deps-test ## move half of 2 M keys under load, beside Valkey's atomic migration
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory build
	@./tests/bench/bench_move.py $(BUILD) $(BENCH_MOVE)

.PHONY: bench-search bench-vectors
bench-search: deps-vectors ## measure indexing, queries and recall, beside their targets
	@$(MAKE) --no-print-directory build
	@KVSTORE_BUILD=$(BUILD) ./tests/bench/bench_search.py $(BENCH_SEARCH)

bench-vectors: deps-vectors ## compare vector search with hnswlib and Redis 8.8
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory build
	@KVSTORE_BUILD=$(BUILD) ./tests/bench/bench_vectors.py $(BENCH_VECTORS)

bench-puts: deps-bench ## break down the time of a cluster's puts by process
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@./tests/bench/bench_puts.py $(BUILD) $(BENCH_PUTS)

bench-latency: ## measure put latency second by second, with charts
bench-scale: ## measure the time to open a store, by store and log size
bench-latency bench-scale: deps-engine
	@$(MAKE) --no-print-directory $(BUILD)/tests/bench/bench_engine
	@./tests/bench/bench_engine.py --build $(BUILD) --sections $(@:bench-%=%) \
	    $(BENCH_ENGINE)
