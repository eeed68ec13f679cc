#include "kvctl/db/unfinished_import.h"

#include "common/base/failure_timeout.h"
#include "common/engine/command/fence.h"
#include "common/os/clock.h"
#include "common/client/failover.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/status/node_facts.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "kvctl/migrate/target/import_mark.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_dump.h"

#define TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 5000)

#define CONSEQUENCE "the imported keys may be incomplete, and are read-only"
#define REPAIR "kvctl import --finish"

static bool
stop_at_mark(void *context, const struct db_dump_entry *entry)
{
	bool *is_found = context;
	struct import_mark mark;

	*is_found = import_mark_read(entry->value, &mark);
	return !*is_found;
}

static bool
has_mark(const char *directory)
{
	bool is_found = false;
	const struct db_dump_options options = {.database = DB_DUMP_ALL,
	    .prefix = slice_of_string(IMPORT_MARK_PREFIX),
	    .shows_imports = true,
	    .now_ms = clock_wall_ms(&clock_system),
	    .on_entry = stop_at_mark,
	    .context = &is_found};
	struct data_folder *folder;
	struct error err;

	if (data_folder_open(directory, &folder, &err) != STATUS_OK)
		return false;
	/* The journal of a restore with --until may be too long to replay. */
	if (db_dump_may_have_prefix(folder, options.prefix) &&
	    db_dump_run(folder, &options, &err) == STATUS_NO_SPACE)
		is_found = true;
	data_folder_close(folder);
	return is_found;
}

void
unfinished_import_warn_of_checkpoint(const char *directory)
{
	if (has_mark(directory))
		kvctl_warn("this backup is made during a kvctl import; after "
			   "a restore, " CONSEQUENCE " until you run " REPAIR
			   ". Make another backup when the import has ended");
}

void
unfinished_import_warn_of_restored(const char *directory)
{
	if (has_mark(directory))
		kvctl_warn("%s was backed up during a kvctl "
			   "import; " CONSEQUENCE
			   " until you start the server and run " REPAIR,
		    directory);
}

void
unfinished_import_warn_of_shard(struct failover *nodes, unsigned shard)
{
	if (import_mark_exists(nodes, shard == 1))
		kvctl_warn("shard %u was backed up during a kvctl import; "
			   "in the restored shards, " CONSEQUENCE
			   " until you run " REPAIR " there",
		    shard);
}

json_t *
unfinished_import_find_refusal(const struct kvctl *kvctl)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_FENCES, .flags = FRAME_CONSISTENCY_LOCAL};
	char path[PATH_BYTES_MAX];
	const char *refusal = NULL;
	struct frame_reply reply;
	struct failover nodes;
	struct error ignored;
	struct fence fence;

	if (!control_find_operator_socket(kvctl, path))
		return NULL;
	failover_init_one(&nodes, path);
	nodes.options.timeout_ms = NODE_FACTS_TIMEOUT_MS;
	if (failover_call(&nodes, &request, &reply, &ignored) == STATUS_OK)
		while (fence_decode(&reply.bytes, &fence))
			if (!fence_is_open(
				&fence, clock_wall_ms(&clock_system)))
				refusal = fence_refusal(&fence);
	failover_deinit(&nodes);
	return refusal != NULL ? json_string(refusal) : NULL;
}

void
unfinished_import_examine(const struct kvctl *kvctl, json_t *notes)
{
	char path[PATH_BYTES_MAX];
	json_t *refusal = unfinished_import_find_refusal(kvctl);
	struct failover nodes;

	if (refusal != NULL)
		json_array_append_new(notes, refusal);
	if (!control_find_operator_socket(kvctl, path))
		return;
	failover_init_one(&nodes, path);
	nodes.options.timeout_ms = TIMEOUT_MS;
	if (import_mark_exists(&nodes, true))
		json_array_append_new(notes,
		    json_sprintf("a kvctl import has not ended: the imported "
				 "keys may be incomplete"
				 ". If the store was restored from a backup, "
				 "run %s",
			ADVICE("import --finish")));
	failover_deinit(&nodes);
}
