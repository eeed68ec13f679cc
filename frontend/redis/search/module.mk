$(call library,frontend/redis/search,search_catalog.c indexer_link.c,\
    frontend/core frontend/search/schema,)
