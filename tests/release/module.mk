# The release run, and the targets that its rows need.

CHECKS := ./tests/release/main.py
CHECK_MINUTES = $(if $(MINUTES),--minutes $(MINUTES))
# These are not taken from the environment.
ONLY :=
COMMIT :=

.PHONY: test-release torture release-times
test-release: #! run or resume the release checks (hours; needs root; ONLY=, MINUTES=)
	@exec $(CHECKS) release $(ONLY) --commit '$(COMMIT)' $(CHECK_MINUTES)

torture: ## run those checks on the working tree, larger and with new seeds (ONLY=)
	@exec $(CHECKS) torture $(ONLY) --mode $(MODE) $(CHECK_MINUTES)

test-release torture: deps-runner

release-times: ## write the durations of passed checks into tests/release/checks
	@$(CHECKS) times

.PHONY: check-programs compare-programs
check-programs: node-programs $(TEST_HELPERS)
compare-programs: $(addprefix $(BUILD)/tests/compare/,random_log replay_log)

# $(call npm_install,DIRECTORY WITH package.json,DESTINATION)
define npm_install
	@mkdir -p $(2)
	@cp $(1)/package.json $(2)
	@npm install --prefix $(2) --no-audit --no-fund --silent
endef
# $(call conda_install,PYTHON PACKAGE,DESTINATION)
conda_install = test -x $(2)/bin/python || micromamba create --quiet --yes \
    --prefix $(abspath $(2)) --override-channels --channel conda-forge '$(1)'

# With these, no test of the suite lacks a program.
deps-everything: deps-servers deps-s3-servers
	@./tests/support/deps.sh all page search torn manual

deps-servers:
	@./tests/support/newer_servers.sh $(NEWER_SERVERS) kvrocks

deps-s3-servers: deps-s3
	@./tests/support/s3_servers.sh $(S3_SERVERS)

deps-releases: deps-upgrade
	@for release in 0.1.0 0.2.0 0.3.0 0.4.0 0.5.0 0.6.0 0.7.0; do \
	    ./tests/support/nodes/released.sh $$release || exit; done

# The packages replace an installation of this release from the source.
deps-replaced-release: deps-upgrade
	@./tests/support/nodes/released.sh 0.7.0

# Debian has the source of Go's packages, which are built without modules.
CLIENTS := $(BUILD)/clients
deps-libraries: deps-clients
	$(call npm_install,tests/clients,$(CLIENTS))
	@for name in login redigo; do \
	    GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS= go build \
		-o $(CLIENTS)/$$name tests/clients/$$name.go || exit; done
	@$(CC) -Wall -Wextra -o $(CLIENTS)/hiredis tests/clients/hiredis.c -lhiredis

# Debian has no redis-py with sharded pub/sub, and its go-redis 5 has no streams.
deps-shard-clients: deps-libraries deps-servers
	@$(call conda_install,redis-py>=7,$(CLIENTS)/redis-py)

# RedisVL needs an older redis-py than the newest, so each has its own Python.
deps-search-clients: deps-search
	$(call npm_install,tests/clients/search,$(CLIENTS)/search)
	@$(call conda_install,redis-py=7.4.0,$(CLIENTS)/search/redis-py)
	@$(call conda_install,redisvl=0.16.0,$(CLIENTS)/search/redisvl)

deps-queue-libraries: deps-queues
	$(call npm_install,tests/queues,$(BUILD)/queues)

# The schemas of the files for Compose and Kubernetes.
deps-schemas: deps-chart
	$(call npm_install,tests/packages,build/packaging)

deps-kubernetes: deps-schemas
	@./tests/support/kubernetes_tools.sh $(CURDIR)/build/kubernetes
