# The benchmarks. `make bench ONLY=NAME` makes the target bench-NAME.

$(call bench_program,bench_client,common/os common/base,$(patsubst \
    %,tests/bench/client/%.c,replies template))
$(call bench_program,bench_command,common/engine/apply common/os)
$(call bench_program,bench_coordination,common/protocols/binary common/os,\
    $(patsubst %,tests/bench/coordination/%.c,etcd grpc kvstore))
$(call bench_program,bench_entry_log,replicator/log)
$(call bench_program,bench_memtable,common/engine/lsm/memtable)
$(call bench_program,bench_messages,common/os common/base)
$(call bench_program,bench_view,common/engine/lsm/view tests/support)
$(call bench_program,bench_table,common/engine/lsm/table)
$(call bench_program,bench_transport,replicator/transport tests/support/ipc)

# The engines that ours is measured beside, as far as they are installed.
PEERS := $(if $(wildcard /usr/include/rocksdb/c.h),rocksdb) \
    $(if $(wildcard /usr/include/leveldb/c.h),leveldb) \
    $(if $(wildcard /usr/include/lmdb.h),lmdb)
SYSLIBS_peers := $(addprefix -l,$(PEERS))
$(call bench_program,bench_engine,storaged peers,$(patsubst \
    %,tests/bench/engine/%.c,folder histogram machine ours row sample scale store trace \
    usage worker $(PEERS)))

bench-programs: $(BENCH_PROGRAMS)

bench: ## run benchmarks (ONLY=servers, peers, survey, fairness, engine, latency, scale, cluster, coordination, puts, shards, move, second-site, sizing, search or webdis)
	@for name in $(or $(ONLY),servers peers); do \
	    $(MAKE) --no-print-directory bench-$$name \
		$(if $(ONLY)$(ROUNDS),,ROUNDS=3) || exit; done

bench-servers: deps-bench
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs bench-programs
	@./tests/bench/bench_servers.py $(BUILD)

PEER_CLIENTS := $(BUILD)/tests/bench/bench_client \
    $(BUILD)/tests/support/disk/slow_sync.so
peer-clients: $(PEER_CLIENTS)

bench-peers: deps-test
	@$(MAKE) --no-print-directory build
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@./tests/bench/bench_peers.py $(BUILD) $(or $(ROUNDS),7) $(BENCH_PEERS)

bench-survey: deps-test deps-servers
	@$(MAKE) --no-print-directory build
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@./tests/bench/bench_survey.py $(BUILD) $(or $(ROUNDS),1) $(BENCH_SURVEY)

bench-fairness: deps-test deps-servers
	@$(MAKE) --no-print-directory build
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@./tests/bench/bench_fairness.py $(BUILD) $(or $(ROUNDS),3) \
	    $(BENCH_FAIRNESS)

bench-peers-deps: deps-bench-bullmq deps-servers

deps-bench-bullmq: deps-bullmq
	$(call npm_install,tests/bench,$(BUILD)/bench)

bench-deps:
	@./tests/support/deps.sh peers

bench-engine: deps-engine
	@$(MAKE) --no-print-directory $(BUILD)/tests/bench/bench_engine
	@./tests/bench/bench_engine.py --build $(BUILD) $(BENCH_ENGINE)

bench-cluster:
	@./tests/support/deps.sh cluster
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@./tests/bench/bench_cluster.py $(BUILD) $(BENCH_CLUSTER)

.PHONY: bench-coordination
bench-coordination:
	@./tests/support/deps.sh cluster
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs \
	    $(BUILD)/tests/bench/bench_coordination
	@./tests/bench/bench_coordination.py $(BUILD) $(BENCH_COORDINATION)

bench-shards: deps-test
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory build
	@./tests/bench/bench_shards.py $(BUILD) $(or $(ROUNDS),5) $(BENCH_SHARDS)

bench-move: deps-test
	@./tests/support/newer_servers.sh $(NEWER_SERVERS)
	@$(MAKE) --no-print-directory build
	@./tests/bench/bench_move.py $(BUILD) $(BENCH_MOVE)

.PHONY: bench-sizing bench-second-site
bench-sizing bench-second-site: deps-test
	@$(MAKE) $(QUIET) node-programs $(PEER_CLIENTS)
	@./tests/bench/$(subst -,_,$@).py $(BUILD) $(BENCH_OPTIONS)

.PHONY: bench-search
bench-search: deps-vectors
	@$(MAKE) --no-print-directory build
	@KVSTORE_BUILD=$(BUILD) ./tests/bench/bench_search.py $(BENCH_SEARCH)

.PHONY: bench-webdis
bench-webdis: deps-bench
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@KVSTORE_BUILD=$(BUILD) ./tests/bench/bench_webdis.py $(BENCH_WEBDIS)

bench-puts: deps-bench
	@$(MAKE) --no-print-directory -j$$(nproc) node-programs
	@./tests/bench/bench_puts.py $(BUILD) $(BENCH_PUTS)

bench-latency bench-scale: deps-engine
	@$(MAKE) --no-print-directory $(BUILD)/tests/bench/bench_engine
	@./tests/bench/bench_engine.py --build $(BUILD) --sections $(@:bench-%=%) \
	    $(BENCH_ENGINE)
