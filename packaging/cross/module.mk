# Builds for the other architecture: arm64 on amd64, and amd64 on arm64.

HOST_ARCHITECTURE := $(shell dpkg --print-architecture 2>/dev/null)
ifeq ($(HOST_ARCHITECTURE),arm64)
CROSS_ARCHITECTURE := amd64
CROSS_TRIPLET := x86_64-linux-gnu
else
CROSS_ARCHITECTURE := arm64
CROSS_TRIPLET := aarch64-linux-gnu
endif

# Of `make image` and `make tarball`. The mirrors of other distributions may
# have only one architecture, and gcc-multilib conflicts with cross compilers.
# An unpacked libraft is for the host's architecture.
CAN_CROSS_BUILD := $(shell [ ! -e /var/lib/dpkg/info/gcc-multilib.list ] && \
    [ ! -d build/libraft ] && \
    grep -sx ID=debian /etc/os-release)
ARCHITECTURES := $(HOST_ARCHITECTURE) \
    $(if $(CAN_CROSS_BUILD),$(CROSS_ARCHITECTURE))
FOR_HOST := $(filter $(HOST_ARCHITECTURE),$(ARCHITECTURES))
FOR_CROSS := $(filter $(CROSS_ARCHITECTURE),$(ARCHITECTURES))

CROSS := build/$(CROSS_ARCHITECTURE)
SYSROOT := $(CROSS)/sysroot
# -B prefers the sysroot's C library to one that came with the compiler.
CROSS_FLAGS := MODE=release BUILD=$(CROSS)/release AR=$(CROSS_TRIPLET)-ar \
    CC='$(CROSS_TRIPLET)-gcc --sysroot=$(SYSROOT) \
    -B$(SYSROOT)/usr/lib/$(CROSS_TRIPLET)'

.PHONY: check-architectures sysroot cross-programs
check-architectures:
	$(if $(filter-out $(FOR_HOST) $(FOR_CROSS),$(or $(ARCHITECTURES),none)),\
	    $(error ARCHITECTURES is "$(ARCHITECTURES)"; use amd64, arm64 or both))

# The sysroot is updated whenever the host's packages have changed, so that both
# architectures get a library's fixes. A new sysroot invalidates the build.
sysroot: deps-cross
	@[ $(CROSS)/checked -nt /var/lib/dpkg/status ] || \
	    packaging/cross/unpack.sh $(CROSS_ARCHITECTURE) $(SYSROOT) \
		$$(./tests/support/deps.sh --list sysroot)
	@[ ! $(SYSROOT)/.packages -nt $(CROSS)/checked ] || \
	    rm -rf $(CROSS)/release $(CROSS)/static
	@touch $(CROSS)/checked

cross-programs: sysroot
	@$(MAKE) $(QUIET) -j$$(nproc) $(CROSS_FLAGS) image-programs

# The comparisons with Redis, the images, and the unit tests of encodings and
# of vector code.
EMULATED_TESTS := tests/matrix/test_matrix tests/component/test_redis_clients \
    $(addprefix tests/system/,redis/test_redis_differential \
    redis/test_consumer_groups redis/test_dump_restore redis/test_empty_key \
    redis/test_framework_commands redis/test_redis_hashes_and_sets \
    redis/test_redis_lists redis/test_redis_sorted_sets \
    redis/test_redis_streams redis/test_transaction_routes \
    pubsub/test_pubsub_differential pubsub/test_keyspace_notifications \
    scripts/test_redis_lua scripts/test_redis_scripts \
    integrations/test_image integrations/test_redis_image) \
    tests/unit/common/codec tests/unit/common/base/test_bitmap \
    tests/unit/common/engine/types/test_hyperloglog tests/unit/workers/indexer/search
QEMU := $(CROSS)/qemu
CROSS_TESTS = $(shell ./tests/run.sh $(CROSS)/release --list \
    $(or $(TESTS),$(EMULATED_TESTS)))

.PHONY: emulated-tests
emulated-tests: deps-emulated cross-programs
	@packaging/cross/unpack.sh $(HOST_ARCHITECTURE) $(QEMU) qemu-user-static
	@$(MAKE) $(QUIET) -j$$(nproc) $(CROSS_FLAGS) \
	    $(TEST_HELPERS:$(BUILD)/%=$(CROSS)/release/%) \
	    $(filter $(CROSS)/%,$(CROSS_TESTS))
	@./tests/packages/emulate.py \
	    $(QEMU)/usr/bin/qemu-$(CROSS_TRIPLET:-linux-gnu=)-static $(SYSROOT) \
	    ./tests/run.sh $(CROSS)/release $(CROSS_TESTS)
