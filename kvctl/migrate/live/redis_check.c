#include <stdio.h>

#include "common/base/text.h"
#include "common/os/file_system.h"
#include "common/protocols/access/command_set.h"
#include "kvctl/migrate/formats/import_commands.h"
#include "kvctl/migrate/formats/import_contents.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/cli/output.h"
#include "common/client/redis/redis_reply.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/source/replica_link.h"
#include "kvctl/migrate/spool/spool.h"

#define TURN_MS 200

/* Replicated with several keys, and cannot be applied key by key. */
#define INDIVISIBLE_WRITES                                                \
	"bitop blmove brpoplpush copy geosearchstore lmove move pfmerge " \
	"rename renamenx rpoplpush sdiffstore sinterstore smove sort "    \
	"sunionstore zdiffstore zinterstore zrangestore zunionstore"

static bool
is_unsupported(struct slice name)
{
	return (unsigned)import_command_find(name) >= command_set_served() &&
	    !command_names_have("psync", name);
}

static bool
is_indivisible(struct slice name)
{
	return command_names_have(INDIVISIBLE_WRITES, name);
}

static void
report_commands(
    struct slice stats, bool (*matches)(struct slice), const char *heading)
{
	struct buffer names = {0};
	struct slice line;
	struct slice name;

	while (text_cut_line(&stats, &line))
		if (text_take(&line, "cmdstat_") &&
		    text_cut(&line, ':', &name) && matches(name))
			buffer_printf(&names, "%s%.*s",
			    buffer_size(&names) > 0 ? ", " : "", (int)name.size,
			    (const char *)name.data);
	if (buffer_size(&names) > 0)
		kvctl_say_bytes(heading, buffer_slice(&names));
	buffer_deinit(&names);
}

static enum status
check_commands(struct live_import *live, struct error *err)
{
	struct redis_source *source = &live->source;

	if (redis_source_call(source, err, "INFO commandstats") != STATUS_OK)
		return err->code;
	report_commands(source->reply->text, is_unsupported,
	    "the source's clients have used commands that the node does not "
	    "support: ");
	/* A Redis Cluster already keeps each command within one slot. */
	if (live->targets.is_sharded && live->scope.keys.slots == NULL)
		report_commands(source->reply->text, is_indivisible,
		    "the source's clients have used commands that stop an "
		    "import into shards, unless their keys have one {tag} and "
		    "one database: ");
	return STATUS_OK;
}

/* Waits for the copy; only the beginning of the stream comes with it. */
static enum status
take_copy(
    const struct redis_address *address, struct spool *spool, struct error *err)
{
	struct replica_link *link = replica_link_start(address, spool);
	struct replica_state state;
	struct spool_extent extent;

	do {
		extent = spool_look(spool);
		replica_link_look(link, &state);
		if (!extent.has_copy)
			spool_await(spool, &extent.copy, extent.end, TURN_MS);
	} while (!extent.has_copy && state.phase != REPLICA_FAILED &&
	    state.failure.code == STATUS_OK);
	replica_link_stop(link);
	return extent.has_copy ? STATUS_OK : error_copy(err, &state.failure);
}

/* Reads all of it, and says what is wrong with single keys. */
static enum exit_code
read_copy(const struct live_import *live, const char *path)
{
	const struct kvctl *kvctl = live->kvctl;
	struct import_contents contents = {0};
	const struct import_options options = {
	    .kvctl = kvctl,
	    .path = path,
	    .is_dry_run = true,
	    .errors_max = UINT64_MAX,
	    .holds_deadlines = true,
	    .scope = &live->scope,
	    .contents = &contents,
	};
	struct import_counts counts;
	enum exit_code code = import_run(&options, &counts);

	if (!counts.is_read)
		return code;
	if (kvctl->is_json)
		output_json(json_pack("{s:I, s:I, s:o}", "would_write",
		    (json_int_t)counts.written, "wrong",
		    (json_int_t)counts.wrong, "copy",
		    import_contents_json(&contents)));
	else
		import_contents_print(&contents);
	code = import_report_losses(kvctl, &contents);
	return counts.wrong > 0 ? EXIT_REFUSED : code;
}

enum exit_code
redis_check(struct live_import *live)
{
	enum exit_code code = EXIT_REFUSED;
	char path[PATH_BYTES_MAX];
	struct spool_extent extent;
	struct spool *spool;
	struct error err;

	/* Not where an import may have begun. */
	snprintf(path, sizeof(path), "%.1000s.check", live->group->folder);
	if (spool_open(file_system_real(), path, &spool, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (spool_clear(spool, &err) == STATUS_OK &&
	    check_commands(live, &err) == STATUS_OK &&
	    take_copy(&live->address, spool, &err) == STATUS_OK) {
		extent = spool_look(spool);
		spool_copy_path(spool, &extent.copy, path);
		code = read_copy(live, path);
	} else {
		code = kvctl_fail(&err);
	}
	if (spool_remove(spool, &err) != STATUS_OK)
		return kvctl_fail(&err);
	return code;
}
