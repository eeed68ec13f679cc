$(call library,common/os,\
    archive_state.c bus_guard.c clock.c control_group.c descriptor_passing.c \
    fiber.c file.c file_copy.c file_lock.c file_rewrite.c file_system.c \
    file_tree.c host.c landlock.c memory_file.c owner.c owner_files.c pages.c \
    path.c process_rank.c processors.c progress.c random.c read_right.c \
    shared_file.c small_file.c time_note.c usable_memory.c,\
    common/base,)
$(call unit_tests,common/os,\
    test_archive_state test_bus_guard test_file test_file_tree test_host \
    test_owner_files test_processors test_progress test_usable_memory)
