$(call library,frontend/search/schema,\
    arguments.c definition.c search_message.c,\
    common/base common/codec common/document,)
