$(call library,config,\
    announce.c arguments.c cluster.c config.c drop_ins.c environment.c \
    loader.c memory_plan.c peers.c place.c quorum_refusal.c schema.c \
    size_limits.c source.c spelling.c validation.c value.c,\
    common/engine/quota,\
    -lyaml)
$(call unit_tests,config,\
    test_announce test_arguments test_cluster test_config test_drop_ins \
    test_environment test_loader test_memory_plan test_peers test_size_limits \
    test_value)
