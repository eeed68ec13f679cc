$(call library,tests/support/search,small_index.c,workers/indexer/search,)
