$(call library,replicator/snapshots,\
    adopted_file.c fetcher.c fetcher_files.c inventory.c listing.c sender.c \
    snapshots.c source.c,\
    replicator/apply,)
$(call unit_tests,replicator/snapshots,\
    test_adopted_file test_fetcher_files test_inventory test_listing \
    test_source)
