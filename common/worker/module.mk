$(call library,common/worker,\
    accepted_files.c control_message.c password_setting.c sandbox.c settings.c \
    worker.c,\
    common/log common/store common/handover common/loop common/metrics \
    common/health,\
    -lseccomp)
$(call unit_tests,common/worker,test_control_message test_settings test_worker)
