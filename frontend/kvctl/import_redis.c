/* kvctl import redis://...: what it is told, and what it looks at before. */
#include "frontend/kvctl/import_redis.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/codec/checksum.h"
#include "common/codec/decimal.h"
#include "common/os/file_system.h"
#include "config/value.h"
#include "frontend/kvctl/arguments.h"
#include "frontend/kvctl/live_compare.h"
#include "frontend/kvctl/live_import.h"
#include "frontend/kvctl/node_client.h"
#include "frontend/kvctl/redis_check.h"
#include "frontend/kvctl/redis_login.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/replica_link.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"

#define TURN_MS 200
/* What the source keeps for a link that was lost, where it may. */
#define BACKLOG_BYTES (UINT64_C(128) << 20)

static bool
on_wait(void *context, const struct error *err)
{
	struct live_import *live = context;

	if (!live->is_waiting)
		live_import_say(
		    "waiting for the node, to go on: %s", err->text);
	live->is_waiting = true;
	live_import_show(live);
	return live_import_may_wait(live);
}

/* -- The node -- */

/* The databases of the node that have such keys, as "0, 3"; or "". */
static enum status
find_keys(struct live_import *live, char *out, size_t size, struct error *err)
{
	size_t used = 0;

	out[0] = '\0';
	for (unsigned i = live->first_database; i <= live->last_database; i++) {
		const struct frame_request request = {
		    .opcode = FRAME_OPCODE_SCAN,
		    .flags = FRAME_KEYS_ONLY,
		    .database = (uint8_t)i,
		    .start = live->scope.keys.start,
		    .end = live->scope.keys.end,
		    .count_max = 1,
		};
		struct frame_reply reply;

		if (failover_call(&live->nodes, &request, &reply, err) !=
		    STATUS_OK)
			return err->code;
		if (reply.count > 0 && used < size)
			used += (size_t)snprintf(out + used, size - used,
			    "%s%u", used > 0 ? ", " : "", i);
	}
	return STATUS_OK;
}

static enum status
count_databases(struct live_import *live, struct error *err)
{
	const struct redis_reply *reply;
	struct redis_client *client;
	int64_t count = 0;

	live->first_database = (uint8_t)live->scope.target;
	live->last_database = (uint8_t)live->scope.target;
	if (live->scope.database >= 0)
		return STATUS_OK;
	if (batch_writer_connection(live->writer, &client, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(client, "CONFIG GET databases");
	if (redis_client_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type != REDIS_REPLY_ARRAY || reply->count != 2 ||
	    !decimal_parse(
		redis_reply_next(redis_reply_first(reply))->text, &count) ||
	    count < 1 || count > 256)
		return error_set(err, STATUS_VERSION,
		    "the node does not tell how many databases it has");
	live->last_database = (uint8_t)(count - 1);
	return STATUS_OK;
}

/*
 * What is imported belongs to the import until the switch: a copy that has to
 * be taken anew replaces it. So there may be nothing else where it comes.
 */
static enum status
claim(struct live_import *live, struct error *err)
{
	const struct import_mark mark = {.phase = IMPORT_COPYING};
	bool is_replaced =
	    arguments_has(live->kvctl->arguments, OPTION_REPLACE);
	char used[200];

	if (find_keys(live, used, sizeof(used), err) != STATUS_OK)
		return err->code;
	if (used[0] != '\0' && !is_replaced)
		return error_set(err, STATUS_INVALID,
		    "the node has keys in database %s, where those of the "
		    "source would come; --replace deletes them%s",
		    used,
		    live->scope.database < 0
			? "; redis://HOST/0 takes database 0 alone"
			: "");
	return used[0] != '\0'
	    ? live_import_restart(live, &mark, err)
	    : batch_writer_mark(live->writer, &mark, NULL, err);
}

/* -- The source -- */

/* Has the source keep more for a link that breaks, and says how much it is. */
static void
say_backlog(struct live_import *live)
{
	uint64_t bytes = live->facts.backlog_bytes;
	uint64_t per_s = live->facts.bytes_per_s;
	char seconds[60] = "";
	struct error err;

	if (bytes < BACKLOG_BYTES &&
	    redis_source_set_backlog(&live->source, BACKLOG_BYTES, &err) ==
		STATUS_OK) {
		live_import_say(
		    "its repl-backlog-size is %.0f MB from now on, and was "
		    "%.1f",
		    (double)BACKLOG_BYTES / 1e6, (double)bytes / 1e6);
		bytes = BACKLOG_BYTES;
	}
	if (per_s > 0)
		snprintf(seconds, sizeof(seconds),
		    ", some %" PRIu64 " s of what its clients send now",
		    bytes / per_s);
	live_import_say(
	    "a break of the link may last for %.1f MB of changes%s; else all "
	    "is copied anew",
	    (double)bytes / 1e6, seconds);
}

/* Says what the source has, and what it takes to copy it. */
static enum status
survey(struct live_import *live, struct error *err)
{
	struct source_facts *facts = &live->facts;
	struct directory_space space;

	if (redis_source_survey(&live->source, facts, err) != STATUS_OK ||
	    directory_space(file_system_real(), live->folder, &space, err) !=
		STATUS_OK)
		return err->code;
	live_import_say(
	    "%s is a Redis %s with %" PRIu64
	    " keys in %.1f MB of memory. What comes from it waits in %s, which "
	    "takes about as much (%.1f MB are free)",
	    live->address.endpoint, facts->version, facts->keys,
	    (double)facts->used_bytes / 1e6, live->folder,
	    (double)space.free_bytes / 1e6);
	if (facts->refuses_writes)
		live_import_say(
		    "it refuses writes since a switch was begun; --switch ends "
		    "that, or CONFIG SET min-replicas-to-write 0 there takes "
		    "it "
		    "back");
	say_backlog(live);
	return STATUS_OK;
}

/* -- Options -- */

/* What is imported, where it goes, and the key that has how far that is. */
static enum exit_code
take_scope(struct live_import *live)
{
	const struct kvctl *kvctl = live->kvctl;
	struct import_scope *scope = &live->scope;
	bool has_target = arguments_has(kvctl->arguments, OPTION_DB);
	int size;

	scope->database = live->address.database;
	if (has_target && scope->database < 0)
		return kvctl_say(EXIT_MISUSED,
		    "--db says where one database goes: name it, as in "
		    "redis://HOST/0");
	scope->target = has_target ? kvctl->database
	    : scope->database < 0  ? 0
				   : scope->database;
	scope->keys.start = buffer_slice(&kvctl->keys.start);
	scope->keys.end = buffer_slice(&kvctl->keys.end);
	size = snprintf(live->mark_key, sizeof(live->mark_key),
	    scope->database < 0 ? IMPORT_MARK_PREFIX "%s"
				: IMPORT_MARK_PREFIX "%s/%d",
	    live->address.endpoint, scope->database);
	if (!key_range_is_all(&scope->keys))
		snprintf(live->mark_key + size,
		    sizeof(live->mark_key) - (size_t)size, "#%016" PRIx64,
		    checksum64(scope->keys.start, hash64(scope->keys.end)));
	return EXIT_DONE;
}

static enum status
take_numbers(struct live_import *live, struct error *err)
{
	const struct arguments *arguments = live->kvctl->arguments;
	const char *share = arguments->options[OPTION_COMPARE];

	if (arguments_number(arguments, OPTION_MAX_ERRORS, &live->errors_max,
		err) != STATUS_OK ||
	    arguments_number(arguments, OPTION_RATE, &live->pace.bytes_per_s,
		err) != STATUS_OK)
		return err->code;
	return share != NULL ? live_compare_parse(share, &live->compared, err)
			     : STATUS_OK;
}

static enum exit_code
take_options(struct live_import *live, const char *url)
{
	const struct arguments *arguments = live->kvctl->arguments;
	const char *folder = arguments->options[OPTION_SPOOL];
	struct error err;

	if (redis_login_take(arguments, url, &live->address, &err) !=
		STATUS_OK ||
	    take_numbers(live, &err) != STATUS_OK)
		return kvctl_say(EXIT_MISUSED, "%s", err.text);
	live->source.address = &live->address;
	live->gate.source = &live->source;
	snprintf(live->folder, sizeof(live->folder), "%s%s",
	    folder != NULL ? folder : "import-",
	    folder != NULL ? "" : live->address.endpoint);
	return take_scope(live);
}

/* -- Running -- */

static void
deinit(struct live_import *live)
{
	progress_clear();
	replica_link_stop(live->link);
	live_import_leave_stream(live);
	spool_close(live->spool);
	batch_writer_close(live->writer);
	failover_deinit(&live->nodes);
	redis_source_deinit(&live->source);
	redis_address_deinit(&live->address);
}

static enum status
prepare(struct live_import *live, struct error *err)
{
	const struct batch_writer_options options = {
	    .nodes = &live->nodes,
	    .mark_key = live->mark_key,
	    .mark_database = live->scope.target,
	    .on_wait = on_wait,
	    .context = live,
	};

	failover_init_like(&live->nodes, node_client_nodes(live->kvctl));
	live->writer = batch_writer_create(&options);
	live->mark = batch_writer_last(live->writer);
	if (spool_open(file_system_real(), live->folder, &live->spool, err) !=
		STATUS_OK ||
	    batch_writer_take_mark(live->writer, err) != STATUS_OK)
		return err->code;
	if (live->mark->phase == IMPORT_FOREIGN)
		return error_set(err, STATUS_VERSION,
		    "key %s of the node is not of this release's imports",
		    live->mark_key);
	if (count_databases(live, err) != STATUS_OK)
		return err->code;
	if (live->mark->phase == IMPORT_SWITCHED)
		return STATUS_OK;
	if (survey(live, err) != STATUS_OK)
		return err->code;
	return live->mark->phase != IMPORT_NONE ? STATUS_OK : claim(live, err);
}

static enum exit_code
run(struct live_import *live)
{
	const struct arguments *arguments = live->kvctl->arguments;
	enum status status;
	enum exit_code code;
	struct error err;

	if (arguments_has(arguments, OPTION_CHECK) ||
	    arguments_has(arguments, OPTION_DRY_RUN))
		return redis_check(live->kvctl, &live->address, live->folder);
	code = node_client_open(live->kvctl);
	if (code != EXIT_DONE)
		return code;
	if (prepare(live, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (live->mark->phase == IMPORT_SWITCHED)
		return live_import_finish(live);
	status = live_import_begin(live, &err);
	if (status == STATUS_OK) {
		live_import_say("following %s", live->address.endpoint);
		if (live->compared > 0)
			code = live_compare(live);
		if (live->compared > 0 &&
		    (code != EXIT_DONE ||
			!arguments_has(arguments, OPTION_SWITCH)))
			return code;
		if (arguments_has(arguments, OPTION_SWITCH))
			return live_import_switch(live);
	}
	while (status == STATUS_OK) {
		status = live_import_step(live, TURN_MS, &err);
		live->is_waiting = false;
	}
	return kvctl_fail(&err);
}

enum exit_code
kvctl_import_redis(const struct kvctl *kvctl, const char *url)
{
	struct live_import live = {.kvctl = kvctl};
	/* What says which entries are written does not hold for a stream. */
	static const enum option others[] = {OPTION_CONTINUE, OPTION_IF_ABSENT,
	    OPTION_FORMAT, OPTION_PARTIAL, OPTION_COUNT};
	enum exit_code code = kvctl_exclude(
	    kvctl, others, "is for files, and not for a running Redis");

	if (code == EXIT_DONE)
		code = take_options(&live, url);
	if (code == EXIT_DONE)
		code = run(&live);
	deinit(&live);
	return code;
}
