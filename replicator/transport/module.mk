$(call library,replicator/transport,channel.c connection.c dialer.c\
    endpoint.c inbound.c link_policy.c lookup.c outbound.c recognition.c tcp_transport.c,common/base common/log\
    common/codec common/os common/loop common/tls replicator/protocol,)
$(call unit_tests,replicator/transport,test_cluster test_link_kinds test_lookup test_recognition\
    test_certificate_renewal test_tcp_transport test_tls test_connection_choice,tests/support/transport replicator/bootstrap)
