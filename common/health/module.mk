$(call library,common/health,\
    health_page.c health_survey.c health_window.c,\
    common/os,)
$(call unit_tests,common/health,\
    test_health_page test_health_survey test_health_window)
