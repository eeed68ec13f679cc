# Profile-guided optimization. README.md explains the modes and the files.

# A profile fits one target and one version of gcc.
COMPILER = $(shell $(CC) -dumpmachine)-gcc-$(shell \
    $(CC) -dumpfullversion 2>/dev/null)
TRAINED := storaged frontend script indexer
TRAINED_PROGRAMS := $(addprefix build/training/bin/,$(TRAINED))

ifneq ($(filter training optimized,$(MODE)),)
COMPILER := $(COMPILER)
PROFILE := $(wildcard packaging/profile/$(COMPILER).tar.gz)
COUNTS := build/profile/$(COMPILER)
# gcc identifies a static function by a hash that includes this directory. So it
# is relative, and the same in both modes.
IN_COUNTS = -dumpdir $(COUNTS)/$(<D)/
endif

ifeq ($(MODE),training)
$(BUILD)/%.o: CFLAGS += -fprofile-generate -fprofile-update=atomic $(IN_COUNTS)
$(BUILD)/%.o: CCACHE :=
NO_SANDBOX := $(BUILD)/packaging/profile/no_sandbox.o
OBJECTS += $(NO_SANDBOX)
$(TRAINED_PROGRAMS): $(NO_SANDBOX)
$(TRAINED_PROGRAMS): LDFLAGS += -fprofile-generate -Wl,--wrap=sandbox_enter \
    $(NO_SANDBOX)
endif

ifeq ($(MODE),optimized)
PROFILED := $(patsubst %.gcda,$(BUILD)/%.o,\
    $(if $(PROFILE),$(shell tar -tzf $(PROFILE))))
# A function that has changed since the training, or that did not run in it, is
# compiled as in a release build. Jumps out of Lua and out of bus_guard leave
# counts that need correction. -ftest-coverage adds no code; it writes the notes
# that coverage.sh reads.
$(PROFILED): CFLAGS += -fprofile-use -fprofile-partial-training \
    -fprofile-correction -Wno-coverage-mismatch -ftest-coverage $(IN_COUNTS)
# Each profile inlines differently, which causes new false warnings. They must
# not fail a package, and the release build checks the same code.
$(PROFILED): CFLAGS += -w
$(PROFILED): CCACHE :=

# The trained programs are also optimized at link time. The objects keep their
# machine code, so that the other programs link quickly. Without a seed, gcc
# gives sections random names.
$(PROFILED): CFLAGS += -flto -ffat-lto-objects -frandom-seed=$<
LTO_FLAGS := -fno-lto
ifneq ($(PROFILE),)
$(addprefix $(PROGRAM_DIRECTORY)/,$(TRAINED)): LTO_FLAGS = $(CFLAGS) -w -flto=auto
endif

# The stamp is named by the contents, so that any other profile, also an older
# one or none, recompiles everything.
COUNTS_STAMP := $(COUNTS)/unpacked-$(firstword \
    $(shell cksum $(PROFILE) </dev/null))
$(COUNTS_STAMP):
	@rm -rf $(@D)
	@mkdir -p $(@D)
	@$(if $(PROFILE),tar -xzf $(PROFILE) -C $(@D),\
	    echo "  There is no profile for $(COMPILER); building without one.")
	@touch $@
$(OBJECTS): $(COUNTS_STAMP)
endif

.PHONY: optimized profile-coverage profile
optimized: deps-build ## build the programs of the packages, in build/optimized/bin
	@$(MAKE) $(QUIET) -j$$(nproc) MODE=optimized image-programs profile-coverage

profile-coverage: $(PROGRAMS)
	@$(if $(PROFILE),packaging/profile/coverage.sh $(COUNTS))

profile: deps-bench-bullmq build ## train this compiler's profile for the packages
	@$(MAKE) $(QUIET) $(PEER_CLIENTS)
	@$(MAKE) $(QUIET) -j$$(nproc) MODE=training $(TRAINED_PROGRAMS)
	@./tests/bench/train_profile.py $(BUILD) $(COMPILER) $(TRAINED_PROGRAMS)
