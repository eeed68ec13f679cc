$(call library,common/ipc,\
    adopt_message.c checkpoint_message.c cluster_request.c damage_reporter.c \
    index_status.c ipc_client.c ipc_rights.c ipc_server.c ipc_socket.c \
    lease_page.c message.c password_state.c sp_connection.c start_gate.c \
    supervisor_client.c,\
    common/log common/store common/loop,)
$(call unit_tests,common/ipc,\
    test_adopt_message test_checkpoint_message test_cluster_request test_ipc \
    test_ipc_close test_ipc_rights test_lease_page test_message \
    test_password_state test_sp_connection test_supervisor_client,\
    tests/support/ipc)
