$(call library,supervisor,\
    banner.c runtime_watch.c startup.c status_file.c supervisor.c timers.c \
    control/control_socket.c control/requests.c \
    node/answer.c node/attempt.c node/changes.c node/exec_handover.c \
    node/file_reports.c node/node.c node/reexec.c node/release_change.c \
    node/reload.c node/reload_outcome.c \
    output/log_relay.c output/notify.c \
    plan/configuration.c plan/file_copies.c plan/named_files.c plan/plan.c \
    plan/roles.c \
    resources/data_directory.c resources/data_files.c resources/listen.c \
    resources/runtime_directory.c resources/settings_record.c \
    resources/socket_file.c \
    workers/child.c workers/count_request.c workers/handover.c \
    workers/live_settings.c workers/programs.c workers/restart_policy.c \
    workers/spawn.c workers/stop_notice.c,\
    common/ipc common/tls common/engine/feed config,)
$(call unit_tests,supervisor,\
    plan/test_plan \
    resources/test_directories resources/test_listen \
    resources/test_socket_file \
    workers/test_restart_policy)
$(call program,server,supervisor,main.c,supervisor common/revision\
    replicator/upgrade)
