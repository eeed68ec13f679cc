$(call library,tests/support/transport,certificates.c lossy_transport.c node.c raw_peer.c,\
    common/base common/loop replicator/transport tests/support,)
