/* kvctl index list. */
#include "common/ipc/index_status.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/remote_facts.h"
#include "kvctl/node/facts_source.h"
#include "common/protocols/status/node_facts.h"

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
	json_t *facts;
	enum exit_code code = facts_source_ask_server(kvctl, &facts);
	bool is_ready;
	json_t *list;

	if (code != EXIT_DONE)
		return code;
	if (!remote_facts_are_wanted())
		node_facts_add_indexes(facts);
	list = json_incref(json_object_get(facts, "indexes"));
	json_decref(facts);
	if (list == NULL)
		return kvctl_say(EXIT_REFUSED, INDEX_STATUS_UNKNOWN "; see %s",
		    ADVICE("status"));
	is_ready = json_array_size(list) == 0 ||
	    field_is(json_array_get(list, 0), "state", "ready");
	if (kvctl->is_json)
		output_json(json_pack("{s:O}", "indexes", list));
	else
		print_indexes(list);
	json_decref(list);
	return is_ready ? EXIT_DONE : EXIT_REFUSED;
}
