$(call library,frontend/workers/exporter,advice.c backup_metrics.c cluster_view.c \
    database_metrics.c \
    group_monitor.c group_stats.c stream_search.c \
    health.c history.c import_report.c key_report.c metrics_page.c node_probe.c outage.c page.c page_protocol.c process_usage.c \
    scrape_token.c shard_report.c shard_source.c shard_view.c slot_monitor.c \
    status_page.c status_report.c worker_metrics.c,\
    common/base common/loop common/lsm/view common/metrics common/net \
    common/executor common/health common/ipc common/shard common/move common/types frontend/core storaged/apply \
    common/os common/store common/revision common/tls frontend/access frontend/http,-ljansson -lm)
$(call program,exporter,frontend/workers/exporter,main.c,\
    frontend/workers/exporter common/worker)
$(call unit_tests,frontend/workers/exporter,test_cluster_view \
    test_health test_history \
    test_metrics_page test_node_probe test_outage test_process_usage \
    test_scrape_token test_shard_report test_status_page test_status_report)

# The files of the status page are part of it.
$(BUILD)/frontend/workers/exporter/status_page.o: frontend/workers/exporter/web/index.html
$(BUILD)/frontend/workers/exporter/page.o: \
    $(wildcard frontend/workers/exporter/web/* frontend/http/web/common.*)
