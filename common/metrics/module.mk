$(call library,common/metrics,\
    exposition.c families.c metric_info.c metrics.c metrics_rows.c \
    metrics_segment.c metrics_series.c,\
    common/codec common/os,)
$(call unit_tests,common/metrics,\
    test_exposition test_metrics test_metrics_series)
