$(call library,replicator/addresses,address_file.c,common/base common/codec\
    common/os config replicator/protocol,)
