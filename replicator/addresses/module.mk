$(call library,replicator/addresses,address_file.c,config replicator/protocol,)
