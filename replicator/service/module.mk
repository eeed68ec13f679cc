$(call library,replicator/service,\
    link_access.c node_options.c,\
    replicator/reads replicator/pubsub replicator/membership,)
$(call program,replicator,replicator/service,main.c,replicator/service)
