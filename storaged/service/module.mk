$(call library,storaged/service,checkpoint_request.c linger.c log_feed.c remote_backup.c service.c store_floor.c,storaged common/ipc common/worker,)
$(call program,storaged,storaged/service,main.c,storaged/service)
$(call unit_tests,storaged/service,test_linger)
