$(call library,workers/exporter,\
    advice.c backup_metrics.c cluster_view.c database_metrics.c \
    group_monitor.c group_stats.c health.c history.c import_report.c \
    key_report.c metrics_page.c node_probe.c outage.c page.c page_protocol.c \
    process_usage.c scrape_token.c shard_report.c shard_source.c shard_view.c \
    slot_monitor.c status_page.c status_report.c stream_search.c \
    worker_metrics.c,\
    common/revision common/engine/move common/engine/apply frontend/http,\
    -ljansson -lm)
$(call unit_tests,workers/exporter,\
    test_cluster_view test_health test_history test_metrics_page \
    test_node_probe test_outage test_process_usage test_scrape_token \
    test_shard_report test_status_page test_status_report)
$(call program,exporter,workers/exporter,main.c,\
    workers/exporter common/worker)

# The files of the status page are part of it.
$(BUILD)/workers/exporter/status_page.o: workers/exporter/web/index.html
$(BUILD)/workers/exporter/page.o: \
    $(wildcard workers/exporter/web/* frontend/http/web/common.*)
