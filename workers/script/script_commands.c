#include "workers/script/script_commands.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/command/batch.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/message_size.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/resp_staged.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/script/call_stats.h"
#include "workers/script/command_events.h"
#include "workers/script/overlay.h"
#include "workers/script/script_pubsub.h"
#include "frontend/redis/commands/streams/delivery_budget.h"

#define KEEP_BYTES_MAX (1u << 20)

struct script_commands {
	struct overlay *overlay;
	const struct tcp_server *server;
	struct tcp_store store;
	struct batch_builder batch;
	struct resp_session session;
	struct script_client *client;
	struct call_stats *stats;
	struct subscription_reader *subscriptions;
	/* Of the request: */
	bool has_effects; /* it wrote or published, or is aborted */
	bool may_skip_evaluation;
	bool has_skipped_evaluation;
	bool has_hit_limit;
	struct error limit; /* the first */
	struct resp_staging staging;
	struct delivery_budget deliveries;
};

struct script_commands *
script_commands_create(struct overlay *overlay, const struct tcp_server *server,
    struct lookups *lookups, struct subscription_reader *subscriptions)
{
	struct script_commands *commands = mem_new(sizeof(*commands));

	commands->overlay = overlay;
	commands->server = server;
	commands->subscriptions = subscriptions;
	commands->stats = call_stats_create(lookups);
	commands->store = overlay_reads(overlay);
	commands->store.lookups = lookups;
	return commands;
}

void
script_commands_close(struct script_commands *commands)
{
	if (commands == NULL)
		return;
	call_stats_close(commands->stats);
	batch_builder_deinit(&commands->batch);
	buffer_deinit(&commands->staging.request);
	resp_session_deinit(&commands->session);
	mem_free(commands);
}

void
script_commands_begin(
    struct script_commands *commands, struct script_client *client)
{
	commands->client = client;
	commands->session.database = client->database;
	commands->session.is_no_touch = client->is_no_touch;
}

void
script_commands_reset(
    struct script_commands *commands, const struct resp_staging *staging)
{
	buffer_deinit(&commands->staging.request);
	commands->staging = *staging;
	commands->deliveries = (struct delivery_budget){0};
	commands->has_effects = false;
	commands->may_skip_evaluation = false;
	commands->has_skipped_evaluation = false;
	commands->has_hit_limit = false;
}

void
script_commands_allow_skipping(struct script_commands *commands)
{
	commands->may_skip_evaluation = true;
}

bool
script_commands_has_skipped(const struct script_commands *commands)
{
	return commands->has_skipped_evaluation;
}

void
script_commands_trim(struct script_commands *commands)
{
	if (batch_builder_commands_bytes(&commands->batch) > KEEP_BYTES_MAX)
		batch_builder_deinit(&commands->batch);
}

void
script_commands_hit_limit(struct script_commands *commands, const char *why)
{
	if (!commands->has_hit_limit)
		(void)error_set(&commands->limit, STATUS_INVALID, "%s", why);
	commands->has_hit_limit = true;
}

void
script_commands_assume_effects(struct script_commands *commands)
{
	commands->has_effects = true;
}

void
script_commands_abort(struct script_commands *commands, const char *why)
{
	script_commands_hit_limit(commands, why);
	commands->has_effects = true;
}

const char *
script_commands_refusal(const struct script_commands *commands)
{
	return commands->has_hit_limit && commands->has_effects
	    ? commands->limit.text
	    : NULL;
}

void
script_commands_note_build(
    struct script_commands *commands, struct buffer *notes)
{
	struct buffer *request = &commands->staging.request;

	if (buffer_size(request) > 0)
		script_refusal_add(notes,
		    &(struct script_refusal){
			SCRIPT_BUILD, buffer_slice(request)});
	buffer_deinit(request);
}

struct script_client *
script_commands_client(struct script_commands *commands)
{
	return commands->client;
}

struct call_stats *
script_commands_stats(struct script_commands *commands)
{
	return commands->stats;
}

static enum access
judge(const struct script_commands *commands, const struct resp_call *call,
    struct slice *object)
{
	return commands->client->user == NULL
	    ? ACCESS_GRANTED
	    : resp_access_check(call, commands->client->user, object);
}

/* Returns the error for an ACL denial, which is also noted, or NULL. */
static const char *
denial(const struct script_commands *commands, const struct resp_call *call)
{
	struct buffer *refusals = commands->client->refusals;
	struct slice object;
	enum access access = judge(commands, call, &object);
	struct script_refusal refusal = {.access = (uint8_t)access};

	if (access == ACCESS_GRANTED)
		return NULL;
	refusal.object = slice_of(object.data,
	    object.size < REFUSAL_OBJECT_BYTES_MAX ? object.size
						   : REFUSAL_OBJECT_BYTES_MAX);
	if (buffer_size(refusals) < SCRIPT_REFUSALS_BYTES_MAX)
		script_refusal_add(refusals, &refusal);
	if (access == ACCESS_NO_CHANNEL)
		return "ERR The user executing the script can't publish to the "
		       "channel mentioned in the command";
	return access == ACCESS_NO_COMMAND
	    ? "ERR The user executing the script can't run this command or "
	      "subcommand"
	    : "ERR The user executing the script can't access at least one of "
	      "the keys mentioned in the command arguments";
}

/* Finds the command. Returns the error if it cannot run, or NULL. */
static const char *
find(const struct script_commands *commands, struct resp_call *call)
{
	const struct resp_command *row =
	    resp_command_of(call->arguments, call->count);

	call->command = row;
	if (row == NULL)
		return "ERR Unknown Redis command called from script";
	if (!resp_command_takes(row, call->count))
		return "ERR Wrong number of args calling Redis command from "
		       "script";
	if (resp_is_unnamed(row, call->count))
		return "ERR Unknown Redis command called from script";
	if (!resp_is_for_scripts(row) && !script_pubsub_is_query(row) &&
	    !(commands->client->is_multi &&
		(row->flags & (CMD_SCANS_SLOT | CMD_SCRIPT_CACHE)) != 0))
		return "ERR This Redis command is not allowed from script";
	if (commands->client->only_reads &&
	    (row->class == REQUEST_WRITE || row->kind == KIND_PUBLISH))
		return "ERR Write commands are not allowed from read-only "
		       "scripts.";
	return denial(commands, call);
}

/* Returns false after writing the error. A foreign key aborts the request. */
static bool
check_slots(struct script_commands *commands, const struct resp_call *call)
{
	struct error err;
	enum status status = script_slots_check_call(
	    &commands->client->slots, call, commands->stats, &err);

	if (status == STATUS_MOVED)
		script_commands_abort(commands, err.text);
	if (status != STATUS_OK)
		resp_write_error(call->out, "%s%s",
		    status == STATUS_MOVED ? "ERR " : "", err.text);
	return status == STATUS_OK;
}

/* Returns true if the command will run again, and then stage its value. */
static bool
request_fallback(struct resp_staging *staging)
{
	if (!staging->has_fallback || staging->needs_fallback)
		return false;
	staging->needs_fallback = true;
	return true;
}

/* Unless the group applies, it discards the reply that begins at `mark`. */
static void
write_group(
    struct script_commands *commands, struct resp_call *call, size_t mark)
{
	struct resp_staging *staging = &commands->staging;
	struct reply reply;
	struct reply_group group;
	struct reply_cursor cursor;
	enum event_label label = overlay_has_events(commands->overlay)
	    ? command_events_label(call->command->name, &commands->batch)
	    : EVENT_LABEL_NONE;
	struct error err;

	if (commands->may_skip_evaluation && staging->stored_count > 0 &&
	    overlay_write_unevaluated(
		commands->overlay, &commands->batch, label)) {
		commands->has_effects = commands->has_skipped_evaluation = true;
		resp_write_integer(call->out, (int64_t)staging->stored_count);
		return;
	}
	if (delivery_budget_is_needed(&commands->batch))
		delivery_budget_apply_blocking(&commands->deliveries,
		    &commands->store, &commands->batch,
		    &(struct batch_mark){0});
	if (overlay_write(commands->overlay, &commands->batch, label,
		staging->has_fallback && !staging->needs_fallback, &reply,
		&err) != STATUS_OK) {
		call->out->end = call->out->start + mark;
		/* A rebuild needs no room in the overlay. */
		if (err.code == STATUS_INVALID && request_fallback(staging))
			return;
		script_commands_abort(commands, err.text);
		resp_pending_fail(&err, false, call->out);
		return;
	}
	cursor = reply_cursor_at_start(&reply);
	CHECK(reply_cursor_next_group(&cursor, &group));
	if (group.result != GROUP_APPLIED)
		call->out->end = call->out->start + mark;
	if (group.result == GROUP_TOO_LARGE && request_fallback(staging))
		return;
	commands->has_effects |= group.result == GROUP_APPLIED;
	call->hit_limit = resp_pending_hit_limit(call->pending, &group);
	resp_pending_reply(call->pending, &group, &cursor, call->out);
}

/* Keeps a message until the script has committed. */
static void
publish(struct script_commands *commands, struct resp_call *call)
{
	struct script_client *client = commands->client;
	const struct script_publication publication = {
	    .is_sharded = resp_names_keys(call->command),
	    .channel = call->arguments[1],
	    .text = call->arguments[2]};
	/* The size of a MULTI already bounds the total of its messages. */
	size_t before = client->is_multi ? 0 : buffer_size(client->published);

	commands->has_effects = true;
	if (!message_size_is_allowed(publication.channel, publication.text)) {
		(void)resp_refuse_limit(call, MESSAGE_SIZE_ERROR);
		return;
	}
	if (before + publication.channel.size + publication.text.size >
	    SCRIPT_PUBLISHED_BYTES_MAX) {
		(void)resp_refuse_limit(call,
		    "ERR scripts may publish at most %u bytes",
		    SCRIPT_PUBLISHED_BYTES_MAX);
		return;
	}
	script_publication_add(client->published, &publication);
	/* In a MULTI, the frontend replaces the reply after the commit. */
	if (client->is_exec)
		resp_write_integer(call->out, 0);
	else
		script_pubsub_reply(commands->subscriptions, call);
}

/* Notes a command that has run, for MONITOR. */
static void
note_call(struct script_commands *commands, const struct resp_call *call)
{
	struct script_client *client = commands->client;
	const struct script_called called = {
	    .database = commands->session.database};
	size_t size = buffer_size(client->called);

	if ((call->command->flags & CMD_ADMIN) != 0)
		return;
	client->called_count++;
	for (uint32_t i = 0; i < call->count; i++)
		size += sizeof(uint32_t) + call->arguments[i].size;
	if (client->left_out > 0 || size > SCRIPT_CALLED_BYTES_MAX)
		client->left_out++;
	else
		script_called_add(
		    client->called, &called, call->arguments, call->count);
}

/* Runs a call that was found and may run. */
static void
run_found(struct script_commands *commands, struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	enum answer answer;

	if (call->command->kind == KIND_PUBLISH) {
		publish(commands, call);
		return;
	}
	if (script_pubsub_is_query(call->command)) {
		script_pubsub_reply(commands->subscriptions, call);
		return;
	}
	if (call->command->class == REQUEST_WRITE) {
		batch_builder_reset(&commands->batch);
		call->batch = &commands->batch;
	}
	do {
		answer = resp_call_run(call);
		if (answer == ANSWER_READS)
			call->batch = NULL;
	} while (answer == ANSWER_AGAIN || answer == ANSWER_READS);
	if (answer == ANSWER_QUEUED)
		write_group(commands, call, mark);
	else if (answer > ANSWER_QUEUED)
		(void)resp_refuse_limit(call,
		    "ERR not applied: the command exceeds the batch size "
		    "limit of 64 MiB");
	if (tcp_task_has_begun(call->task))
		tcp_task_deinit(call->task);
}

static void
count_call(struct script_commands *commands, const struct resp_call *call,
    bool is_rejected, size_t mark)
{
	call_stats_add(commands->stats, call, is_rejected,
	    text_behind(buffer_slice(call->out), mark));
}

/* Runs a call, and again if it is too large and can be staged instead. */
static void
run_or_stage(struct script_commands *commands, struct resp_call *call)
{
	struct resp_staging *staging = &commands->staging;

	staging->has_fallback = false;
	staging->needs_fallback = false;
	run_found(commands, call);
	if (staging->needs_fallback)
		run_found(commands, call);
	if (buffer_size(&staging->request) > 0)
		script_commands_abort(commands, "it waits for a large value");
	/* If the write is another transaction's, this one runs again alone. */
	if (staging->needs_sequence)
		script_commands_abort(commands, RESP_UNCOMMITTED_SEQUENCE);
}

void
script_commands_run(struct script_commands *commands,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	struct tcp_task task = {0};
	struct resp_pending pending = {0};
	struct resp_call call = {
	    .arguments = arguments,
	    .count = count,
	    .database = commands->session.database,
	    .session = &commands->session,
	    .server = commands->server,
	    .store = &commands->store,
	    .cursors = commands->client->cursors,
	    .task = &task,
	    .is_script = !commands->client->is_multi,
	    .pending = &pending,
	    .out = out,
	    .staging = &commands->staging,
	};
	const char *refusal = find(commands, &call);
	size_t mark = buffer_size(out);
	struct error err;

	commands->session.is_resp3 = commands->client->is_resp3;
	if (refusal != NULL)
		resp_write_error(out, "%s", refusal);
	if (refusal != NULL || !check_slots(commands, &call)) {
		count_call(commands, &call, true, mark);
		return;
	}
	run_or_stage(commands, &call);
	count_call(commands, &call, false, mark);
	if (call.hit_limit) {
		(void)resp_limit_error(
		    &call, text_behind(buffer_slice(out), mark), &err);
		script_commands_hit_limit(commands, err.text);
	}
	/* A SELECT ends with its script, but not with its MULTI. */
	if (commands->client->is_multi)
		commands->client->database = commands->session.database;
	if (commands->client->called != NULL)
		note_call(commands, &call);
}

bool
script_commands_check(struct script_commands *commands,
    const struct slice *arguments, uint32_t count, bool *may)
{
	struct resp_call call = {.arguments = arguments,
	    .count = count,
	    .database = commands->session.database,
	    .server = commands->server,
	    .command = resp_command_of(arguments, count)};
	struct slice object;

	if (call.command == NULL || !resp_command_takes(call.command, count) ||
	    resp_is_unnamed(call.command, count))
		return false;
	*may = judge(commands, &call, &object) == ACCESS_GRANTED;
	return true;
}
