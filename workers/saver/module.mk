$(call library,workers/saver,\
    dump_file.c save_clients.c store_dump.c,\
    frontend/redis,)
$(call program,saver,workers/saver,main.c,\
    workers/saver common/executor common/log common/worker)
