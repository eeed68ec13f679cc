$(call library,replicator/transport,\
    channel.c connection.c dialer.c endpoint.c inbound.c link_policy.c \
    lookup.c outbound.c recognition.c tcp_transport.c,\
    common/tls replicator/protocol,)
$(call unit_tests,replicator/transport,\
    test_certificate_renewal test_cluster test_connection_choice \
    test_link_kinds test_lookup test_recognition test_tcp_transport test_tls,\
    replicator/bootstrap tests/support/transport)
