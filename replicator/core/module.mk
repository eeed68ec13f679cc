# Where the distribution's libraft is too old, deps.sh has unpacked Debian's. The
# variable also reaches the compilers that `make tidy` and `make lint` start.
UNPACKED_RAFT_H := $(wildcard build/libraft/include/raft.h)
ifneq ($(UNPACKED_RAFT_H),)
export C_INCLUDE_PATH := $(CURDIR)/build/libraft/include$(C_INCLUDE_PATH:%=:%)
LIBRAFT ?= build/libraft/lib/libraft.a
endif
# -l:libraft.a for machines that have none.
LIBRAFT ?= -lraft
$(call library,replicator/core,\
    core.c core_lease.c core_receive.c core_send.c core_submit.c frame.c \
    guard.c,\
    replicator/log,\
    $(LIBRAFT))
$(call unit_tests,replicator/core,\
    test_configuration test_consensus test_flow_control test_frame test_guard \
    test_lease)
