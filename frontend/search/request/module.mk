$(call library,frontend/search/request,json_hits.c json_query.c vector_blob.c,\
    common/document frontend/search/schema frontend/redis/protocol,-ljansson -lm)
