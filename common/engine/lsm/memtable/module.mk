$(call library,common/engine/lsm/memtable,\
    memtable_changes.c memtable_deadlines.c memtable_iterator.c \
    memtable_part.c memtable_pin.c memtable_reader.c memtable_recycler.c \
    memtable_shortcuts.c memtable_tiers.c memtable_writer.c,\
    common/os common/engine/lsm/record,)
$(call unit_tests,common/engine/lsm/memtable,\
    test_memtable test_memtable_damage test_memtable_format \
    test_memtable_model test_memtable_readers test_memtable_reuse \
    test_memtable_tiers)
