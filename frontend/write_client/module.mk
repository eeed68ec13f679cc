$(call library,frontend/write_client,write_client.c write_admission.c write_share.c write_submit.c write_batch.c batch_numbers.c gather.c,common/base common/log\
    common/os common/types common/command common/shard common/metrics common/loop common/ipc,)
$(call unit_tests,frontend/write_client,test_write_batch test_batch_numbers test_gather\
    test_write_submit,tests/support/sink)
$(call unit_tests,frontend/write_client,test_write_client test_sibling,\
    tests/support/sink tests/support/loop)
