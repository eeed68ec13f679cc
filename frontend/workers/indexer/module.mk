$(call library,frontend/workers/indexer,index_report.c,\
    common/base common/log common/codec common/os frontend/workers/exporter,)
$(call program,indexer,frontend/workers/indexer,main.c,\
    frontend/workers/indexer common/worker)
