$(call library,common/tls,\
    credentials.c tls.c tls_port.c tls_psk.c tls_wire.c tls_worker.c trust.c,\
    common/net common/worker,\
    -lssl -lcrypto)
