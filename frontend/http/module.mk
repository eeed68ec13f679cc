$(call library,frontend/http,http_access.c http_assembler.c http_batch.c http_call.c http_call_find.c\
    http_browse.c http_elements.c http_groups.c http_page.c http_search.c http_sizes.c\
    http_chunks.c http_replay.c http_conditions.c http_credentials.c\
    http_consistency.c http_console.c http_date.c http_describe.c http_edit.c http_edit_body.c\
    http_hosts.c http_json.c http_list.c http_pending.c http_problem.c http_protocol.c http_put.c http_reply.c\
    http_request.c http_redirect.c http_route.c http_shards.c http_sweep.c http_target.c http_trace.c http_ttl.c http_value.c http_watch.c openapi.c\
    http_collection.c http_route_table.c http_staged.c http_write_body.c,\
    common/base common/codec common/os common/command common/shard common/lsm/record\
    common/lsm/view common/metrics common/loop common/net frontend/write_client\
    frontend/access frontend/core frontend/protocol,-lhttp_parser -ljansson)
$(call unit_tests,frontend/http,test_http_assembler test_http_batch\
    test_http_chunks test_http_conditions test_http_consistency test_http_hosts\
    test_http_put test_http_reply\
    test_http_target)

# The files of the console are part of it.
$(BUILD)/frontend/http/http_console.o: $(wildcard frontend/http/web/*)

# The document as the elements of a C array.
$(BUILD)/frontend/http/openapi.inc: frontend/http/openapi.json
	@mkdir -p $(@D)
	$(Q)od -An -v -tx1 $< | sed 's/ \(..\)/0x\1,/g' >$@.new
	$(Q)mv $@.new $@
$(BUILD)/frontend/http/openapi.o: $(BUILD)/frontend/http/openapi.inc
$(BUILD)/frontend/http/openapi.o: CPPFLAGS += -I$(BUILD)
