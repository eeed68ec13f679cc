$(call library,frontend/search/transfer,\
    definition_compare.c index_list.c index_script.c redisearch_rdb.c,\
    common/base common/codec frontend/search/schema frontend/redis/protocol,-lm)
