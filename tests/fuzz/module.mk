# Fuzz targets: each links with what it decodes, and with libFuzzer under
# MODE=fuzz, else with replay.c.
FUZZ_MAIN := $(if $(filter fuzz,$(MODE)),,tests/fuzz/replay.c)

$(call library,tests/fuzz,batch_repair.c fuzz.c entry_program.c import_pieces.c table_repair.c,\
    common/base common/codec common/os common/command common/lsm/record \
    common/lsm/table frontend/protocol tests/support)

$(call fuzz_target,adopt_message,common/ipc)
$(call fuzz_target,age_file,frontend/kvctl/s3)
$(call fuzz_target,age_keys,frontend/kvctl/s3)
$(call fuzz_target,apply,storaged/apply tests/support/apply)
$(call fuzz_target,apply_message,common/ipc)
$(call fuzz_target,apply_state,storaged/apply)
$(call fuzz_target,audit_entry,replicator/audit)
$(call fuzz_target,backup_request,common/ipc)
$(call fuzz_target,backup_target,common/store)
$(call fuzz_target,batch,common/command)
$(call fuzz_target,block,common/lsm/table)
$(call fuzz_target,bucket_index,frontend/kvctl)
$(call fuzz_target,bundle,common/command)
$(call fuzz_target,cluster_layout,frontend/kvctl/migration)
$(call fuzz_target,cluster_request,common/ipc)
$(call fuzz_target,control,common/lsm/view)
$(call fuzz_target,control_message,common/worker)
$(call fuzz_target,current,storaged)
$(call fuzz_target,document,common/types)
$(call fuzz_target,document_path,common/document)
$(call fuzz_target,edit,storaged)
$(call fuzz_target,elements,common/types)
$(call fuzz_target,envelope,replicator/protocol)
$(call fuzz_target,eviction,frontend/core)
$(call fuzz_target,frame_redirect,frontend/protocol)
$(call fuzz_target,frame_reply,frontend/protocol)
$(call fuzz_target,frame_request,frontend/protocol)
$(call fuzz_target,handover,replicator/pubsub)
$(call fuzz_target,http_assembler,frontend/http)
$(call fuzz_target,http_body,frontend/http)
$(call fuzz_target,http_chunks,frontend/http)
$(call fuzz_target,http_page,frontend/http)
$(call fuzz_target,http_target,frontend/http)
$(call fuzz_target,import_commands,frontend/kvctl)
$(call fuzz_target,import_csv,frontend/kvctl)
$(call fuzz_target,import_json,frontend/kvctl)
$(call fuzz_target,timeline_state,frontend/kvctl)
$(call fuzz_target,archive_piece,frontend/kvctl)
$(call fuzz_target,ipc_message,common/ipc)
$(call fuzz_target,journal,common/journal)
$(call fuzz_target,log_files,replicator/log)
$(call fuzz_target,redis_options,packaging/redis)
$(call fuzz_target,save_state,common/ipc)
$(call fuzz_target,script_message,common/ipc frontend/redis)
$(call fuzz_target,lua,frontend/workers/script/lua)
$(call fuzz_target,manifest,storaged)
$(call fuzz_target,memtable,common/lsm/memtable)
$(call fuzz_target,metrics_file,common/metrics)
$(call fuzz_target,node_bodies,replicator/protocol)
$(call fuzz_target,pubsub_event,common/pubsub)
$(call fuzz_target,functions,frontend/redis)
# Without a module, the decoder of modules' values would refuse every input.
$(call fuzz_target,rdb,frontend/kvctl,tests/support/sample_module/sample_module.c)
$(call fuzz_target,recipe,frontend/redis tests/support/memory)
$(call fuzz_target,replica,replicator/bootstrap)
$(call fuzz_target,reply,common/command)
$(call fuzz_target,ordered,storaged/apply tests/support/apply)
$(call fuzz_target,resp,frontend/redis)
$(call fuzz_target,shipping,replicator/snapshots)
$(call fuzz_target,sp_connection,common/ipc)
$(call fuzz_target,store,supervisor)
$(call fuzz_target,move,common/move storaged/apply tests/support/apply)
$(call fuzz_target,shard_info,common/shard)
$(call fuzz_target,table,common/lsm/table)
$(call fuzz_target,s3_response,frontend/kvctl/s3)
$(call fuzz_target,s3_settings,frontend/kvctl/s3)
$(call fuzz_target,s3_xml,frontend/kvctl/s3)
$(call fuzz_target,table_build,common/lsm/table)
$(call fuzz_target,table_footer,common/lsm/table)
$(call fuzz_target,tar,storaged/backup)
$(call fuzz_target,text,config frontend/http frontend/redis)
$(call fuzz_target,user,frontend/access)
$(call fuzz_target,view,common/lsm/view)
$(call fuzz_target,yaml,config)

fuzz-targets: $(FUZZ_TARGETS)

$(call test_program,fuzz/seeds,storaged common/types common/ipc common/pubsub common/worker supervisor \
    frontend/access frontend/protocol replicator/log replicator/bootstrap replicator/snapshots \
    replicator/audit \
    tests/support/apply \
    tests/fuzz,\
    tests/fuzz/seeds_clients.c tests/fuzz/seeds_commands.c \
    tests/fuzz/seeds_journal.c tests/fuzz/seeds_log.c \
    tests/fuzz/seeds_manifest.c \
    tests/fuzz/seeds_nodes.c \
    tests/fuzz/seeds_processes.c tests/fuzz/seeds_tables.c \
    tests/fuzz/seeds_texts.c)
