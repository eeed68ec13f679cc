$(call library,common/protocols/search,\
    arguments.c definition.c definition_compare.c expression.c index_list.c \
    index_script.c json_hits.c json_query.c redisearch_rdb.c search_message.c \
    vector_blob.c,\
    common/protocols/resp common/protocols/rdb,\
    -ljansson -lm)
