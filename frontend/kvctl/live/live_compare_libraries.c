#include "frontend/kvctl/live/live_compare_libraries.h"

#include "frontend/kvctl/live/live_compare_chunks.h"
#include "frontend/kvctl/live/live_import.h"
#include "frontend/kvctl/loader/import_run.h"
#include "frontend/migration/node_libraries.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_server.h"

#define TRIES_MAX 10
#define TURN_MS 200

struct lists {
	struct function_libraries source;
	struct function_libraries node;
	struct function_libraries source_after;
};

/* Applies the replication stream up to the source's present state. */
static enum status
catch_up(struct comparison *comparison, struct error *err)
{
	struct live_import *live = comparison->live;
	const struct redis_reply *reply;
	struct stream_point point = {0};

	do {
		if (comparison_has_lost(comparison, &point)) {
			redis_client_send_line(comparison->source, "MULTI");
			if (comparison_exec(comparison, 0, &point, &reply,
				err) != STATUS_OK)
				return err->code;
		}
		if (live_import_step(live, TURN_MS, err) != STATUS_OK)
			return err->code;
	} while (comparison_has_lost(comparison, &point) ||
	    stream_applier_count(live->applier).position < point.offset);
	return STATUS_OK;
}

static enum status
read_lists(struct comparison *comparison, struct lists *out, struct error *err)
{
	struct node_libraries node = {.nodes = &comparison->live->nodes,
	    .consistency = CONSISTENCY_QUORUM};
	enum status status = STATUS_OK;

	if (function_libraries_read(comparison->source, &out->source, err) !=
		STATUS_OK ||
	    catch_up(comparison, err) != STATUS_OK ||
	    node_libraries_read(&node, &out->node, err) != STATUS_OK ||
	    function_libraries_read(
		comparison->source, &out->source_after, err) != STATUS_OK)
		status = err->code;
	node_libraries_deinit(&node);
	return status;
}

static void
report(struct comparison *comparison, struct slice name, const char *difference)
{
	comparison->different++;
	live_import_say("function library %.*s %s", (int)name.size,
	    (const char *)name.data, difference);
}

static void
compare_lists(struct comparison *comparison, const struct lists *lists)
{
	struct slice rest = buffer_slice(&lists->source.bytes);
	struct function_library library;

	while (function_library_next(&rest, &library)) {
		struct slice code =
		    function_libraries_code(&lists->node, library.name);

		if (!slice_equal(code, library.code))
			report(comparison, library.name,
			    code.size == 0 ? "is missing on the node"
					   : "has different code");
	}
	if (!live_import_owns_libraries(comparison->live))
		return;
	rest = buffer_slice(&lists->node.bytes);
	while (function_library_next(&rest, &library))
		if (function_libraries_code(&lists->source, library.name)
			.size == 0)
			report(comparison, library.name, "is only on the node");
}

/* A user who may not list the libraries can compare a source that has none. */
static enum status
check_hidden(struct comparison *comparison, struct error *err)
{
	char count[REDIS_SERVER_TEXT_BYTES] = "0";

	if (redis_server_tell(comparison->source, "memory",
		"number_of_libraries", count, err) != STATUS_OK &&
	    err->code != STATUS_INVALID)
		return err->code;
	return count[0] == '0' || count[0] == '\0'
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "function libraries cannot be compared: the user needs the "
		  "right +function|list on the source and on the node");
}

enum status
libraries_compare(struct comparison *comparison, struct error *err)
{
	struct lists lists = {0};
	enum status status = STATUS_OK;
	bool is_stable = false;

	if (!import_takes_libraries(comparison->live->kvctl))
		return STATUS_OK;
	for (int i = 0; i < TRIES_MAX && !is_stable && status == STATUS_OK;
	     i++) {
		status = read_lists(comparison, &lists, err);
		is_stable = slice_equal(buffer_slice(&lists.source.bytes),
		    buffer_slice(&lists.source_after.bytes));
	}
	if (status == STATUS_OK &&
	    (lists.source.is_hidden || lists.node.is_hidden))
		status = check_hidden(comparison, err);
	else if (status == STATUS_OK && !is_stable)
		status = error_set(err, STATUS_INVALID,
		    "function libraries cannot be compared: they keep changing "
		    "on the source");
	else if (status == STATUS_OK)
		compare_lists(comparison, &lists);
	function_libraries_deinit(&lists.source);
	function_libraries_deinit(&lists.node);
	function_libraries_deinit(&lists.source_after);
	return status;
}
