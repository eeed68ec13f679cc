$(call library,frontend/http,\
    http_access.c http_browse.c http_call.c http_call_find.c http_console.c \
    http_describe.c http_protocol.c http_route.c http_trace.c openapi.c \
    message/http_assembler.c message/http_chunks.c message/http_conditions.c \
    message/http_consistency.c message/http_credentials.c message/http_date.c \
    message/http_hosts.c message/http_page.c message/http_problem.c \
    message/http_redirect.c message/http_reply.c message/http_request.c \
    message/http_path.c \
    message/http_route_table.c message/http_target.c message/http_ttl.c \
    reads/http_elements.c reads/http_groups.c reads/http_list.c \
    reads/http_search.c reads/http_shards.c reads/http_sizes.c \
    reads/http_watch.c \
    writes/http_batch.c writes/http_collection.c writes/http_edit.c \
    writes/http_edit_body.c writes/http_json.c writes/http_pending.c \
    writes/http_put.c writes/http_staged.c writes/http_sweep.c \
    writes/http_value.c writes/http_write_body.c,\
    frontend/core,\
    -lhttp_parser -ljansson)
$(call unit_tests,frontend/http,\
    message/test_http_assembler message/test_http_chunks \
    message/test_http_conditions message/test_http_consistency \
    message/test_http_hosts message/test_http_reply message/test_http_target \
    writes/test_http_batch writes/test_http_put)

# The files of the console are part of it.
$(BUILD)/frontend/http/http_console.o: $(wildcard frontend/http/web/*)

# The document as the elements of a C array.
$(BUILD)/frontend/http/openapi.inc: frontend/http/openapi.json
	@mkdir -p $(@D)
	$(Q)od -An -v -tx1 $< | sed 's/ \(..\)/0x\1,/g' >$@.new
	$(Q)mv $@.new $@
$(BUILD)/frontend/http/openapi.o: $(BUILD)/frontend/http/openapi.inc
$(BUILD)/frontend/http/openapi.o: CPPFLAGS += -I$(BUILD)
