$(call library,frontend/redis/search,catalog.c indexer_link.c,\
    frontend/core frontend/search/schema,)
