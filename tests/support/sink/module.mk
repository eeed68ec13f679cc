$(call library,tests/support/sink,scripted_sink.c,\
    common/base common/engine/command common/ipc tests/support,)
