$(call library,storaged/service,\
    checkpoint_request.c linger.c log_feed.c remote_backup.c service.c \
    store_floor.c,\
    common/worker common/sequencer storaged,)
$(call unit_tests,storaged/service,test_linger)
$(call program,storaged,storaged/service,main.c,storaged/service)
