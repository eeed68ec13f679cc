$(call library,frontend/write_client,\
    gather.c write_batch.c write_client.c write_submit.c,\
    common/metrics common/ipc common/engine/shard,)
$(call unit_tests,frontend/write_client,\
    test_batch_numbers test_gather test_write_batch test_write_submit,\
    tests/support/sink)
$(call unit_tests,frontend/write_client,\
    test_sibling test_write_client,\
    tests/support/sink tests/support/loop)
