$(call library,workers/indexer,\
    backlogs.c build_report.c dissolve_policy.c follower.c ft_info.c index.c \
    index_catalog.c index_query.c index_report.c index_stale.c index_work.c \
    list_documents.c query_queue.c query_start.c routes.c segment_writer.c \
    store_source.c,\
    frontend/core workers/indexer/search,)
$(call unit_tests,workers/indexer,test_index_report)
$(call program,indexer,workers/indexer,main.c,\
    workers/indexer common/worker)
