# How a folder becomes a library and how programs and tests are linked.
#
#   $(call library,FOLDER,SOURCES,FOLDERS IT USES,SYSTEM LIBRARIES)
#   $(call program,NAME,FOLDER,SOURCES WITH main,FOLDERS IT USES)
#   $(call unit_tests,FOLDER,NAMES OF tests/unit/FOLDER/NAME.c,MORE FOLDERS)
#   $(call bench_program,NAME OF tests/bench/NAME.c,FOLDERS,MORE SOURCES)
#   $(call test_program,NAME OF tests/NAME.c,FOLDERS,MORE SOURCES)
#   $(call mortal_worker,NAME OF A PROGRAM,FOLDER WITH ITS main.c)
#   $(call fuzz_target,NAME OF tests/fuzz/fuzz_NAME.c,FOLDERS,MORE SOURCES)
#
# A program is linked with the transitive closure of the folders it uses, in
# layer order, so that nobody lists a library twice. Shared libraries that no
# linked object uses are left out.

PROGRAM_DIRECTORY := $(BUILD)/bin
OBJECTS :=
PROGRAMS :=
UNIT_TESTS :=
BENCH_PROGRAMS :=
TEST_PROGRAMS :=
FUZZ_TARGETS :=

reverse = $(if $(1),$(call reverse,$(wordlist 2,999,$(1))) $(firstword $(1)))
# Breadth first, so that each folder is visited once: $(2) has those visited.
closure = $(if $(strip $(1)),$(call closure,$(filter-out $(1) $(2),\
    $(sort $(foreach f,$(1),$(USES_$(f))))),$(1) $(2)),$(2))
archives = $(patsubst %,$(BUILD)/%.a,$(call reverse,\
    $(filter $(call closure,$(1),),$(MODULES))))
syslibs = $(sort $(foreach f,$(call closure,$(1),),$(SYSLIBS_$(f))))

define library_rule
USES_$(1) := $(3)
SYSLIBS_$(1) := $(4)
OBJECTS += $(addprefix $(BUILD)/$(1)/,$(2:.c=.o))
$(BUILD)/$(1).a: $(addprefix $(BUILD)/$(1)/,$(2:.c=.o))
endef
library = $(eval $(library_rule))

define link_rule
OBJECTS += $(2)
.SECONDEXPANSION:
$(1): $(2) $$$$(call archives,$(3))
	@mkdir -p $$(@D)
	$$(SAY) LINK $$@
	$$(Q)$$(CC) $$(LDFLAGS) $$(LTO_FLAGS) -o $$@ $(2) -Wl,--as-needed \
	    -Wl,--start-group $$(call archives,$(3)) $$(call syslibs,$(3)) \
	    $$(LDLIBS) -Wl,--end-group -lpthread
endef
define program_rule
PROGRAMS += $(PROGRAM_DIRECTORY)/$(1)
$(call link_rule,$(PROGRAM_DIRECTORY)/$(1),$(addprefix $(BUILD)/$(2)/,$(3:.c=.o)),$(4))
endef
program = $(eval $(program_rule))

define unit_test_rule
UNIT_TESTS += $(BUILD)/tests/unit/$(1)/$(2)
$(call link_rule,$(BUILD)/tests/unit/$(1)/$(2),$(BUILD)/tests/unit/$(1)/$(2).o,$(1) $(3) tests/support)
endef
unit_tests = $(foreach t,$(2),$(eval $(call unit_test_rule,$(1),$(t),$(3))))

define bench_program_rule
BENCH_PROGRAMS += $(BUILD)/tests/bench/$(1)
$(call link_rule,$(BUILD)/tests/bench/$(1),$(BUILD)/tests/bench/$(1).o $(addprefix $(BUILD)/,$(3:.c=.o)),$(2))
endef
bench_program = $(eval $(bench_program_rule))
define test_program_rule
TEST_PROGRAMS += $(BUILD)/tests/$(1)
$(call link_rule,$(BUILD)/tests/$(1),$(BUILD)/tests/$(1).o $(addprefix $(BUILD)/,$(3:.c=.o)),$(2) tests/support)
endef
test_program = $(eval $(test_program_rule))

# A worker that dies where a test tells it to: tests/support/disk/last_call.h.
define mortal_worker_rule
TEST_PROGRAMS += $(BUILD)/tests/support/mortal/$(1)
$(BUILD)/tests/support/mortal/$(1): LDFLAGS += -Wl,--wrap=file_system_real
$(call link_rule,$(BUILD)/tests/support/mortal/$(1),$(BUILD)/$(2)/main.o $(addprefix $(BUILD)/tests/support/disk/,last_call.o mortal_file_system.o),$(2))
endef
mortal_worker = $(eval $(mortal_worker_rule))

define fuzz_target_rule
FUZZ_TARGETS += $(BUILD)/tests/fuzz/fuzz_$(1)
$(call link_rule,$(BUILD)/tests/fuzz/fuzz_$(1),$(BUILD)/tests/fuzz/fuzz_$(1).o $(addprefix $(BUILD)/,$(FUZZ_MAIN:.c=.o) $(3:.c=.o)),$(2) tests/fuzz)
$(if $(FUZZ_MAIN),,$(BUILD)/tests/fuzz/fuzz_$(1): LDFLAGS += -fsanitize=fuzzer)
endef
fuzz_target = $(eval $(fuzz_target_rule))

ifeq ($(V),1)
SAY := @:
Q :=
else
SAY := @echo " "
Q := @
endif

# These tests spend their time in the libraries, and compile faster this way.
$(foreach f,unit component fuzz,build/release/tests/$(f)/%.o): CFLAGS += -O1

# Hundreds of test programs are linked, and gold takes a third of the time.
# The product's programs keep the system's default linker.
TEST_LINKER := $(shell $(CC) -fuse-ld=gold -Wl,--version >/dev/null 2>&1 && \
    echo -fuse-ld=gold)
build/release/tests/%: LDFLAGS += $(TEST_LINKER)

# ccache fails without a directory that it can write, as in a package builder
# that has no home. CCACHE= turns it off.
ifeq ($(origin CCACHE),undefined)
export CCACHE := $(shell { folder=$$(ccache --get-config cache_dir) && \
    mkdir -p "$$folder" && test -w "$$folder" && echo ccache; } 2>/dev/null)
endif

$(BUILD)/%.o: %.c
	@mkdir -p $(@D)
	$(SAY) CC $<
	$(Q)$(CCACHE) $(CC) $(CPPFLAGS) $(CFLAGS) -MMD -MP -c -o $@ $<
ifneq ($(WERROR),1)
	@echo 'MAY_HAVE_WARNINGS += $@' >>$(@:.o=.d)
endif

$(BUILD)/%.a:
	@mkdir -p $(@D)
	@rm -f $@
	$(Q)$(AR) rcs $@ $^
