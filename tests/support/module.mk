$(call library,tests/support,suite.c scratch.c golden.c \
    disk/fault_file_system.c disk/fault_disk.c formats/old_table.c formats/table_sample.c \
    values/plain_ordered.c values/random_command.c values/random_elements.c,\
    common/engine/types common/engine/command common/engine/lsm/table common/os,-lcunit)
$(call unit_tests,tests/support,disk/test_fault_file_system)
