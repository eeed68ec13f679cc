$(call library,common/worker,accepted_files.c control_message.c password_setting.c sandbox.c\
    settings.c worker.c,\
    common/base common/log common/codec common/os common/store common/handover common/health common/loop common/metrics,)
$(call unit_tests,common/worker,test_control_message test_settings test_worker)
