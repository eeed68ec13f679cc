/* Compares the function libraries of a source and a node. */
#include "kvctl/migrate/live/live_compare_chunks.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

struct lists {
	struct function_libraries source;
	struct function_libraries node;
};

static enum status
read_source(struct comparison *comparison, struct lists *out, struct error *err)
{
	const struct redis_reply *reply;
	struct stream_point point;
	bool is_reached = false;

	/* A refused command would abort the MULTI. */
	if (function_libraries_read(&out->source, comparison->source, err) !=
	    STATUS_OK)
		return err->code;
	while (out->source.is_listed && !is_reached) {
		redis_client_send_line(comparison->source, "MULTI");
		redis_client_send_line(
		    comparison->source, "FUNCTION LIST WITHCODE");
		if (comparison_exec(comparison, 1, &point, &reply, err) !=
		    STATUS_OK)
			return err->code;
		function_libraries_parse(
		    redis_reply_first(reply), &out->source);
		if (comparison_reach(comparison, &point, &is_reached, err) !=
		    STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static void
report(struct comparison *comparison, struct slice name, const char *difference)
{
	comparison->different++;
	import_print("function library %.*s %s", (int)name.size,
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

/* Without the right to list libraries, only a source with none compares. */
static enum status
check_hidden(struct comparison *comparison, struct error *err)
{
	struct slice info;

	if (redis_server_info(comparison->source, "memory", &info, err) !=
	    STATUS_OK)
		return err->code;
	return redis_info_number(info, "number_of_libraries") == 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "function libraries cannot be compared: the user needs the "
		  "right +function|list on the source and on the node");
}

enum status
comparison_libraries(struct comparison *comparison, struct error *err)
{
	struct lists lists = {0};
	enum status status;

	if (!import_takes_libraries(comparison->live->kvctl))
		return STATUS_OK;
	status = read_source(comparison, &lists, err);
	FOR_EACH_TARGET(target, &comparison->live->targets) {
		if (status != STATUS_OK || !target->takes_libraries)
			continue;
		status = node_link_run(&target->writer.link,
		    function_libraries_read, &lists.node, err);
		if (status == STATUS_OK &&
		    (lists.source.is_hidden || lists.node.is_hidden))
			status = check_hidden(comparison, err);
		else if (status == STATUS_OK)
			compare_lists(comparison, &lists);
	}
	function_libraries_deinit(&lists.source);
	function_libraries_deinit(&lists.node);
	return status;
}
