$(call library,frontend/workers/indexer,\
    backlogs.c dissolve_policy.c follower.c ft_info.c index.c index_catalog.c \
    index_report.c index_stale.c index_work.c list_documents.c query_queue.c \
    build_report.c index_query.c query_start.c \
    routes.c segment_writer.c store_source.c,\
    common/executor common/feed common/ipc common/lsm/view common/metrics \
    common/quota frontend/core frontend/search,)
$(call program,indexer,frontend/workers/indexer,main.c,\
    frontend/workers/indexer common/worker)
$(call unit_tests,frontend/workers/indexer,test_index_report)
