/*
 * Function libraries send no events, so the export polls the node for them, and
 * loads those that differ into the target. It deletes a library there only if
 * it has seen that library on the node, or with --replace for all databases.
 */
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"

static void
refuse(struct redis_export *export, struct slice name, const struct error *err)
{
	struct buffer what = {0};

	buffer_printf(&what, "function library ");
	buffer_append_slice(&what, name);
	redis_export_refuse(
	    export, 0, buffer_slice(&what), slice_of_string(err->text));
	buffer_deinit(&what);
}

static bool
replaces_all(const struct redis_export *export)
{
	return export->options.start == EXPORT_REPLACES &&
	    export->options.database < 0;
}

static enum status
delete_stale(struct redis_export *export, const struct function_libraries *ours,
    const struct function_libraries *theirs, struct error *err)
{
	struct redis_client *target = export->target.client;
	struct slice rest = buffer_slice(&theirs->bytes);
	struct function_library library;

	while (function_library_next(&rest, &library)) {
		if (function_libraries_code(ours, library.name).size > 0 ||
		    (!replaces_all(export) &&
			function_libraries_code(
			    &export->libraries.sent, library.name)
				.size == 0))
			continue;
		redis_client_send_on(target, library.name, "FUNCTION DELETE @");
		if (redis_server_expect(target, 1, err) == STATUS_OK)
			continue;
		if (err->code != STATUS_INVALID)
			return err->code;
		refuse(export, library.name, err);
	}
	return STATUS_OK;
}

static enum status
load_changed(struct redis_export *export, const struct function_libraries *ours,
    const struct function_libraries *theirs, bool reports, struct error *err)
{
	struct slice rest = buffer_slice(&ours->bytes);
	struct function_library library;

	while (function_library_next(&rest, &library)) {
		if (slice_equal(library.code,
			function_libraries_code(theirs, library.name)) ||
		    function_library_load(
			&(struct library_load){library.code, true},
			export->target.client, err) == STATUS_OK)
			continue;
		if (err->code != STATUS_INVALID)
			return err->code;
		if (reports)
			refuse(export, library.name, err);
	}
	return STATUS_OK;
}

/*
 * A function that has moved to another library conflicts with its old one until
 * that is replaced. So only the second round reports refusals.
 */
static enum status
update_target(struct redis_export *export,
    const struct function_libraries *ours, struct error *err)
{
	struct redis_client *target = export->target.client;
	struct function_libraries theirs = {0};
	enum status status = STATUS_OK;

	if (redis_target_check(&export->target, err) != STATUS_OK ||
	    function_libraries_read(&theirs, target, err) != STATUS_OK ||
	    delete_stale(export, ours, &theirs, err) != STATUS_OK ||
	    load_changed(export, ours, &theirs, false, err) != STATUS_OK ||
	    function_libraries_read(&theirs, target, err) != STATUS_OK ||
	    load_changed(export, ours, &theirs, true, err) != STATUS_OK)
		status = err->code;
	function_libraries_deinit(&theirs);
	return status;
}

enum status
redis_export_libraries(struct redis_export *export, struct error *err)
{
	struct export_libraries *state = &export->libraries;
	struct function_libraries ours = {0};
	bool is_current;

	if (export->options.prefix.size > 0)
		return STATUS_OK;
	if (node_link_run(&export->node, function_libraries_read, &ours, err) !=
	    STATUS_OK)
		return err->code;
	export->figures.lacks_libraries = ours.is_hidden;
	if (ours.is_hidden) {
		state->is_sent = true;
		return STATUS_OK;
	}
	is_current = slice_equal(buffer_slice(&ours.bytes),
			 buffer_slice(&state->sent.bytes)) &&
	    (state->is_sent || (ours.count == 0 && !replaces_all(export)));
	if (!is_current && update_target(export, &ours, err) != STATUS_OK) {
		function_libraries_deinit(&ours);
		return err->code;
	}
	function_libraries_deinit(&state->sent);
	state->sent = ours;
	state->is_sent = true;
	return STATUS_OK;
}
