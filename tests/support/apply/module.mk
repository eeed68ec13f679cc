$(call library,tests/support/apply,apply_fixture.c digest_store.c log_sample.c \
    map_store.c,\
    common/base common/codec common/engine/command common/engine/lsm/record \
    common/engine/apply,)
