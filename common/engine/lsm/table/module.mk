$(call library,common/engine/lsm/table,\
    block_cache.c block_codec.c block_cursor.c block_pack.c compression.c \
    deadline_steps.c point_index.c seek_index.c table_block.c table_builder.c \
    table_cold.c table_footer.c table_iterator.c table_lookup.c table_misses.c \
    table_reader.c table_renumber.c table_salvage.c table_sample.c \
    table_scrub.c table_section.c table_stream.c table_summary.c \
    table_verify.c,\
    common/os common/engine/lsm/record,\
    -llz4 -lzstd)
$(call unit_tests,common/engine/lsm/table,\
    test_block_cache test_block_pack test_deadline_steps test_seek_index \
    test_table_builder test_table_cold test_table_damage test_table_forged \
    test_table_model test_table_renumber test_table_salvage test_table_scrub \
    test_table_stream)
