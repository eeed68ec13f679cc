$(call library,frontend/workers/saver,dump_file.c previous_dump.c save_clients.c\
    store_dump.c,\
    common/base common/log common/os common/store common/loop common/ipc common/quota\
    common/lsm/view frontend/core frontend/redis frontend/search/transfer,)
$(call program,saver,frontend/workers/saver,main.c,\
    frontend/workers/saver common/executor common/log common/worker)
