#include "frontend/kvctl/node/index_verbs.h"

#include "common/ipc/index_status.h"
#include "frontend/kvctl/cli/field.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/cli/output.h"
#include "frontend/kvctl/connect/control.h"

static bool
read_report(const json_t *status, const char *name, struct buffer *out)
{
	const json_t *worker;
	size_t i;

	json_array_foreach(json_object_get(status, "workers"), i, worker)
	{
		if (field_is(worker, "role", "indexer") &&
		    field_is(worker, "state", "ready"))
			return index_status_read(
			    field_text(status, "runtime_dir"), name, out);
	}
	return false;
}

void
index_add_warning(const json_t *status, json_t *warnings)
{
	struct buffer text = {0};

	if (!read_report(status, INDEX_STATUS_PROBLEM, &text))
		buffer_printf(&text, INDEX_STATUS_UNKNOWN);
	if (text.end > 0)
		json_array_append_new(
		    warnings, json_stringn((char *)text.data, text.end));
	buffer_deinit(&text);
}

static void
print_indexes(const json_t *list)
{
	const json_t *row;
	size_t i;

	printf("%-24s %3s %10s %8s %12s %12s %8s  %s\n", "INDEX", "DB",
	    "DOCUMENTS", "FAILURES", "DISK", "MEMORY", "LAG", "STATE");
	json_array_foreach(list, i, row)
	{
		const char *note = field_text(row, "note");

		printf(
		    "%-24s %3lld %10lld %8lld %12lld %12lld %7.1fs  %s%s%s\n",
		    field_text(row, "name"), field_number(row, "db"),
		    field_number(row, "documents"),
		    field_number(row, "failures"),
		    field_number(row, "disk_bytes"),
		    field_number(row, "memory_bytes"),
		    (double)field_number(row, "lag_ms") / 1000,
		    field_text(row, "state"), *note != '\0' ? ": " : "", note);
	}
}

enum exit_code
kvctl_index_list(const struct kvctl *kvctl)
{
	struct buffer text = {0};
	struct error err;
	json_t *list = NULL;
	json_t *status;
	bool is_ready;

	if (control_ask(kvctl, "status", &status, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (read_report(status, INDEX_STATUS_LIST, &text))
		list = json_loadb((char *)text.data, text.end, 0, NULL);
	buffer_deinit(&text);
	json_decref(status);
	if (list == NULL)
		return kvctl_say(
		    EXIT_REFUSED, INDEX_STATUS_UNKNOWN "; see kvctl status");
	is_ready = json_array_size(list) == 0 ||
	    field_is(json_array_get(list, 0), "state", "ready");
	if (kvctl->is_json)
		output_json(json_pack("{s:O}", "indexes", list));
	else
		print_indexes(list);
	json_decref(list);
	return is_ready ? EXIT_DONE : EXIT_REFUSED;
}
