$(call library,frontend/search/schema,\
    arguments.c definition.c expression.c search_message.c,\
    common/base common/codec common/document,)
