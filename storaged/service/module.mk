$(call library,storaged/service,checkpoint_request.c log_feed.c new_store.c service.c,storaged common/ipc common/worker,)
$(call program,storaged,storaged/service,main.c,storaged/service)
