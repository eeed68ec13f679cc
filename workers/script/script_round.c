#include "workers/script/script_round.h"

#include <signal.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/import_failures.h"
#include "common/engine/command/import_keys.h"
#include "common/ipc/message.h"
#include "common/protocols/workers/script_change.h"
#include "common/protocols/workers/script_message.h"
#include "common/engine/quota/usage_page.h"
#include "common/protocols/access/user.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/redis/commands/transactions/document_route.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/resp_staged.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "frontend/redis/commands/scripts/script_text.h"
#include "common/protocols/resp/resp_writer.h"
#include "workers/script/call_stats.h"
#include "workers/script/function_cache.h"
#include "workers/script/interpreter.h"
#include "workers/script/overlay.h"
#include "workers/script/script_cache.h"
#include "workers/script/script_commands.h"
#include "workers/script/script_cursors.h"
#include "workers/script/script_watchdog.h"
#include "workers/script/script_watches.h"

/* After replies of this size, the remaining scripts wait for the next round. */
#define REPLIES_BYTES_MAX (8u << 20)

/*
 * The same for written values, which must fit into a frontend's write queue.
 * Those of the first script do not count, so edits of one large document still
 * share a commit.
 */
#define VALUES_BYTES_MAX (8u << 20)

/*
 * The size of all replies and commits. The rest of a message is for ACL
 * denials, the header of each result, and the count of unlisted calls.
 */
#define ANSWER_BYTES_MAX                                              \
	(IPC_SCRIPT_REPLY_BYTES_MAX - 2 * SCRIPT_REFUSALS_BYTES_MAX - \
	    SCRIPTS_MAX * (20 + SCRIPT_NAME_BYTES))

#define KEEP_BYTES_MAX (1u << 20)

#define EXEC_ABORTED "EXECABORT Transaction discarded because of: "

/* A range of a buffer, by offsets, because the buffer may move. */
struct part {
	size_t begin;
	size_t end;
};

/* The result of one script. */
struct outcome {
	bool is_done; /* otherwise it must run again */
	bool is_exec;
	struct part names; /* of `new_names` */
	struct part reply; /* of `replies` */
	struct part refused; /* of `refusals` */
	struct part published; /* of `published` */
	struct part called; /* of `called` */
	uint32_t called_count;
	uint32_t set;
};

/* The commands of an import's MULTI that have failed so far. */
struct failures {
	uint32_t count;
	char first[IMPORT_COMMAND_NAME_BYTES];
};

struct script_round {
	struct tcp_store store;
	const struct key_reader *reader; /* under `store`; or NULL */
	struct overlay *overlay;
	struct script_commands *commands;
	struct script_cursors *cursors;
	struct interpreter *interpreter;
	struct function_compiler compiler;
	struct user *user; /* the last user with restrictions */
	struct buffer user_bytes; /* its encoding */
	struct script_cache *cache;
	struct buffer new_names; /* of all scripts */
	struct slice *arguments; /* of the current script or command */
	uint32_t argument_capacity;
	struct buffer replies;
	struct buffer refusals; /* of all scripts */
	struct buffer published;
	struct buffer called;
	struct buffer import_mark; /* with the failures of its MULTI */
	struct buffer batches; /* encoded, with their sizes */
	struct batch_builder builder;
	struct outcome *outcomes;
	uint32_t count; /* scripts that have run */
	bool has_discarded; /* the overlay has writes that are not committed */
	bool is_alone; /* no round continues it, and it continues none */
	bool is_continued; /* it sees the writes of the previous round */
	bool is_disk_short;
	bool has_limits;
	volatile sig_atomic_t is_slow;
	volatile sig_atomic_t is_stopped;
};

struct script_round *
script_round_create(const struct tcp_store *store,
    const struct tcp_server *server, struct subscription_reader *subscriptions)
{
	struct script_round *round = mem_new(sizeof(*round));

	round->store = *store;
	round->overlay = overlay_create(store);
	round->commands = script_commands_create(
	    round->overlay, server, store->lookups, subscriptions);
	round->interpreter = interpreter_create(round->commands);
	round->compiler = function_cache_compiler(round->interpreter);
	round->cursors =
	    script_cursors_create(&round->store, &round->published);
	round->cache = script_cache_create(
	    store, round->overlay, round->interpreter, &round->new_names);
	round->outcomes = mem_new_array(SCRIPTS_MAX, sizeof(struct outcome));
	return round;
}

void
script_round_read_budget(struct script_round *round)
{
	interpreter_read_budget(round->interpreter);
	overlay_read_budget(round->overlay);
}

void
script_round_close(struct script_round *round)
{
	if (round == NULL)
		return;
	script_cache_close(round->cache);
	interpreter_close(round->interpreter);
	script_cursors_close(round->cursors);
	script_commands_close(round->commands);
	overlay_close(round->overlay);
	user_close(round->user);
	buffer_deinit(&round->user_bytes);
	mem_free(round->arguments);
	buffer_deinit(&round->new_names);
	buffer_deinit(&round->replies);
	buffer_deinit(&round->refusals);
	buffer_deinit(&round->published);
	buffer_deinit(&round->called);
	buffer_deinit(&round->import_mark);
	buffer_deinit(&round->batches);
	batch_builder_deinit(&round->builder);
	mem_free(round->outcomes);
	mem_free(round);
}

uint32_t
script_round_mark_slow(struct script_round *round)
{
	round->is_slow = 1;
	return round->count;
}

void
script_round_stop(struct script_round *round)
{
	round->is_stopped = 1;
	interpreter_stop(round->interpreter);
}

/* Fills `client` from the request. Returns false if its user is malformed. */
static bool
take_client(struct script_round *round, const struct script_request *request,
    struct script_client *client)
{
	struct error err;

	*client = (struct script_client){.database = request->database,
	    .is_resp3 = request->is_resp3,
	    .is_no_touch = script_request_is_no_touch(request),
	    .slots.table = resp_slots_if_spread(&round->store),
	    .slots.refuses_cross_slot =
		script_request_refuses_cross_slot(request),
	    .cursors = script_cursors_begin(round->cursors),
	    .refusals = &round->refusals,
	    .published = &round->published};
	if (!request->is_limited)
		return true;
	if (round->user == NULL ||
	    !slice_equal(buffer_slice(&round->user_bytes), request->user)) {
		user_close(round->user);
		buffer_clear(&round->user_bytes, KEEP_BYTES_MAX);
		if (user_decode(request->user, &round->user, &err) !=
		    STATUS_OK) {
			round->user = NULL;
			return false;
		}
		buffer_append_slice(&round->user_bytes, request->user);
	}
	client->user = round->user;
	return true;
}

static void
take_arguments(struct script_round *round, struct slice *rest, uint32_t count)
{
	if (count > round->argument_capacity) {
		round->argument_capacity = count;
		round->arguments = mem_resize(
		    round->arguments, count * sizeof(*round->arguments));
	}
	for (uint32_t i = 0; i < count; i++)
		(void)sized_take(rest, &round->arguments[i]);
}

/* Notes how many calls are not listed for MONITOR. */
static void
note_left_out(struct buffer *called, uint32_t count)
{
	const struct script_called rest = {.left_out = count};

	if (count > 0)
		script_called_add(called, &rest, NULL, 0);
}

/* Returns false after writing a redirect, which also discards a MULTI. */
static bool
owns_keys(struct script_round *round, const struct script_client *client,
    const struct slice *keys, uint32_t count)
{
	struct error err;

	if (script_slots_check_keys(&client->slots, client->database, keys,
		count, &err) == STATUS_OK)
		return true;
	script_commands_abort(round->commands, err.text);
	resp_read_fail(&err, &round->replies);
	return false;
}

/* Runs one script and writes its reply. False if it was ended. */
static bool
run_script(struct script_round *round, const struct script_request *request,
    const struct script_client *client, const struct slice *arguments,
    struct cached_script *script)
{
	struct script_client reader = *client;
	struct interpreter_script running = {
	    .is_function = request->is_function,
	    .arguments = arguments,
	    .key_count = request->key_count,
	    .argument_count = request->argument_count,
	    .is_resp3 = request->is_resp3};
	struct cached_function function;
	struct error err;
	unsigned flags;
	bool goes_on;

	if (!owns_keys(round, client, arguments, request->key_count))
		return true;
	if (request->is_function) {
		if (!function_cache_find(round->overlay, round->interpreter,
			request, &function, &round->replies))
			return true;
		running.function = function.function;
		running.name = function.name;
		flags = function.flags;
	} else {
		if (!script_cache_find(
			round->cache, request, script, &round->replies))
			return true;
		running.function = script->function;
		running.name = script->name;
		flags = script->flags;
	}
	if (script_slots_begin(
		&reader.slots, request, flags, arguments, &err) != STATUS_OK) {
		resp_read_fail(&err, &round->replies);
		return true;
	}
	reader.only_reads =
	    request->only_reads || (flags & SCRIPT_FLAG_NO_WRITES) != 0;
	reader.is_multi = reader.is_exec = false;
	reader.is_resp3 = false;
	reader.called = request->reports_calls ? &round->called : NULL;
	script_commands_begin(round->commands, &reader);
	goes_on =
	    interpreter_run(round->interpreter, &running, &round->replies);
	note_left_out(&round->called, reader.left_out);
	round->outcomes[round->count].called_count += reader.called_count;
	return goes_on;
}

/* Runs EVAL, FCALL, their variants, or SCRIPT LOAD. False if it was ended. */
static bool
run_queued_script(struct script_round *round,
    const struct script_request *multi, const struct script_client *client,
    const struct resp_call *call, uint32_t number)
{
	struct script_request request = {
	    .only_loads = true, .text = call->arguments[2]};
	struct cached_script script = {0};
	const char *fault = NULL;
	bool goes_on;

	if ((call->command->flags & CMD_SCRIPT_CACHE) == 0)
		fault = resp_script_parse(
		    call->command, call->arguments, call->count, &request);
	if (fault != NULL) {
		resp_write_error(&round->replies, "%s", fault);
		return true;
	}
	request.database = client->database;
	request.is_resp3 = client->is_resp3;
	request.reports_calls = multi->reports_calls;
	goes_on = run_script(round, &request, client,
	    call->arguments + SCRIPT_ARGUMENTS, &script);
	if (multi->takes_names)
		script_cache_keep(round->cache, &script, true, number);
	return goes_on;
}

/*
 * Returns true for a command that the write route runs without a time limit. It
 * gets none here either, so that a MULTI does not fail because of its route.
 * COPY only queues one write, or a recipe.
 */
static bool
is_untimed(const struct resp_call *call)
{
	const struct resp_command *command = call->command;

	return !document_route_needs_worker(call) &&
	    (command->route == ROUTE_WRITE || command->kind == KIND_COPY ||
		(command->flags & CMD_FAST) != 0);
}

/* Runs one command of a MULTI. False if it was ended. */
static bool
run_queued(struct script_round *round, const struct script_request *multi,
    struct script_client *client, uint32_t number, uint32_t count)
{
	const struct slice *words = round->arguments;
	const struct resp_call call = {.arguments = words,
	    .count = count,
	    .command = resp_command_of(words, count)};
	bool is_valid =
	    call.command != NULL && resp_command_takes(call.command, count);
	uint64_t flags = is_valid ? call.command->flags : 0;
	enum resp_kind kind = is_valid ? call.command->kind : KIND_OTHER;

	script_watchdog_set_exempt(
	    !multi->is_command && is_valid && is_untimed(&call));
	if (multi->is_command && round->is_alone && round->count == 0 &&
	    (flags & (CMD_READONLY | CMD_SCRIPT)) == CMD_READONLY)
		overlay_read_directly(round->overlay);
	if ((flags & CMD_SCRIPT) != 0)
		return run_queued_script(round, multi, client, &call, number);
	if (kind == KIND_SCRIPT_FLUSH) {
		script_cache_flush(round->cache);
		resp_write_simple(&round->replies, "OK");
	} else if ((flags & CMD_LIBRARIES) == CMD_SCRIPT_CACHE) {
		script_cache_write_exists(
		    round->cache, words + 2, count - 2, &round->replies);
	} else if (kind == KIND_HELLO) {
		client->is_resp3 = resp_is_word(words[count - 1], "3");
		resp_write_simple(&round->replies, "OK");
	} else {
		script_commands_begin(round->commands, client);
		script_commands_run(
		    round->commands, words, count, &round->replies);
	}
	return true;
}

/* As run_queued(), but the mark that an import sets gets the failures. */
static bool
run_imported(struct script_round *round, const struct script_request *multi,
    struct script_client *client, uint32_t number, uint32_t count,
    struct failures *failures)
{
	struct slice *words = round->arguments;
	size_t begin = buffer_size(&round->replies);
	bool goes_on;

	if (failures->count > 0 && count == 3 &&
	    slice_is_word(words[0], "SET") &&
	    import_key_is_reserved(words[1]) &&
	    import_value_is_mark(words[2])) {
		buffer_replace(&round->import_mark, words[2]);
		import_failures_write(
		    failures->count, failures->first, &round->import_mark);
		words[2] = buffer_slice(&round->import_mark);
	}
	goes_on = run_queued(round, multi, client, number, count);
	if (slice_starts_with(text_behind(buffer_slice(&round->replies), begin),
		slice_of_string("-")) &&
	    failures->count++ == 0)
		import_failures_name_command(words, count, failures->first);
	return goes_on;
}

static uint32_t
count_commands(struct slice commands)
{
	struct slice word;
	uint32_t total = 0;
	uint32_t count;

	for (; u32_take(&commands, &count); total++)
		while (count-- > 0)
			(void)sized_take(&commands, &word);
	return total;
}

/*
 * Whether a MULTI, whose reply begins at `mark`, has to be discarded. The reply
 * is then replaced by the reason.
 */
static bool
is_discarded(struct script_round *round, const struct script_request *multi,
    size_t mark, bool goes_on)
{
	struct script_commands *commands = round->commands;
	struct buffer *replies = &round->replies;
	const char *refusal;
	struct error err;

	if (buffer_size(replies) - mark > RESP_REPLY_BYTES_MAX)
		script_commands_abort(commands,
		    "the reply would have over 64 MiB; ask for fewer elements");
	if (!goes_on || (round->is_stopped && !multi->is_command))
		script_commands_abort(
		    commands, "it takes too much time or memory");
	refusal = script_commands_refusal(commands);
	if (refusal == NULL)
		return false;
	replies->end = replies->start + mark;
	if (slot_parse_moved(refusal) != SLOT_NONE) {
		(void)slot_set_moved(&err, slot_parse_moved(refusal));
		resp_exec_fail(&err, false, replies);
	} else {
		resp_write_error(replies, "%sERR not applied: %s",
		    multi->is_command ? "" : EXEC_ABORTED, refusal);
	}
	return true;
}

/* Runs a MULTI, unless a watched key has changed. */
static bool
run_multi(struct script_round *round, const struct script_request *multi,
    struct script_client *client)
{
	struct slice commands = multi->text;
	size_t mark = buffer_size(&round->replies);
	bool is_import = script_request_is_import(multi);
	struct failures failures = {0};
	uint32_t number = 0;
	uint32_t count;
	struct error err;

	if (!script_watches_hold(round->overlay, multi->arguments, &err)) {
		if (err.code == STATUS_MOVED)
			resp_exec_fail(&err, false, &round->replies);
		else
			resp_write_null_array(
			    &round->replies, multi->is_resp3 ? 3 : 2);
		return true;
	}
	client->is_multi = true;
	client->is_exec = !multi->is_command;
	if (!multi->is_command) {
		/* Its frontend may run further commands after the commit. */
		script_commands_assume_effects(round->commands);
		overlay_keep_commands(round->overlay);
		resp_write_array(&round->replies, count_commands(commands));
	}
	while (u32_take(&commands, &count)) {
		bool goes_on;

		take_arguments(round, &commands, count);
		goes_on = is_import
		    ? run_imported(
			  round, multi, client, number++, count, &failures)
		    : run_queued(round, multi, client, number++, count);
		if (is_discarded(round, multi, mark, goes_on))
			return false;
	}
	return true;
}

/*
 * Only a request that runs alone is measured. The frontend runs a refused one
 * again in that way.
 */
static void
note_change(struct script_round *round, const struct script_request *request,
    bool is_last)
{
	uint64_t taken_bytes = overlay_taken_bytes(round->overlay);
	struct script_change change;

	if (taken_bytes > 0)
		script_taken_add(&round->refusals, taken_bytes);
	if (!is_last || round->count > 0 || round->is_continued ||
	    !(round->is_disk_short || round->has_limits) ||
	    !overlay_measure(round->overlay, request->is_multi,
		buffer_size(&round->published) > 0, &change))
		return;
	script_change_add(&round->refusals, &change);
}

static uint64_t
count_unreadable(const struct script_round *round)
{
	return round->reader != NULL ? round->reader->unreadable_count : 0;
}

/* Runs the next request. Returns false if it was aborted. */
static bool
run_next(struct script_round *round, const struct script_request *request,
    bool is_last)
{
	struct outcome *outcome = &round->outcomes[round->count];
	struct slice arguments = request->arguments;
	struct script_client client;
	struct cached_script script = {0};
	uint64_t unreadable_count = count_unreadable(round);
	bool goes_on = true;

	outcome->names.begin = buffer_size(&round->new_names);
	outcome->reply.begin = buffer_size(&round->replies);
	outcome->refused.begin = buffer_size(&round->refusals);
	outcome->published.begin = buffer_size(&round->published);
	outcome->called.begin = buffer_size(&round->called);
	outcome->called_count = 0;
	outcome->is_exec = request->is_multi && !request->is_command;
	overlay_begin(round->overlay, request->client);
	script_commands_reset(round->commands,
	    &(struct resp_staging){.client = request->client,
		.compiler = &round->compiler,
		.is_stopped = &round->is_stopped,
		.is_forbidden = !script_request_allows_builds(request),
		.is_disk_short = round->is_disk_short,
		.follows_others = round->count > 0 || round->is_continued});
	if (request->is_command && round->count == 0 && round->is_alone &&
	    !round->is_disk_short && !round->has_limits)
		script_commands_allow_skipping(round->commands);
	script_cache_begin(round->cache, round->count);
	script_watchdog_begin();
	if (!take_client(round, request, &client)) {
		resp_write_error(&round->replies, "ERR who asks is not known");
	} else if (request->is_multi) {
		goes_on = run_multi(round, request, &client);
	} else {
		take_arguments(round, &arguments, request->argument_count);
		goes_on = run_script(
		    round, request, &client, round->arguments, &script);
		script_cache_keep(round->cache, &script, false, 0);
	}
	script_watchdog_end();
	if (count_unreadable(round) != unreadable_count)
		script_unreadable_add(&round->refusals);
	/* The frontend counts a single command by its reply. */
	call_stats_finish(script_commands_stats(round->commands),
	    text_behind(buffer_slice(&round->replies), outcome->reply.begin),
	    request->is_command ? NULL : &round->called);
	script_commands_note_build(round->commands, &round->refusals);
	if (goes_on)
		note_change(round, request, is_last);
	outcome->is_done = true;
	outcome->names.end = buffer_size(&round->new_names);
	outcome->reply.end = buffer_size(&round->replies);
	outcome->refused.end = buffer_size(&round->refusals);
	outcome->published.end = buffer_size(&round->published);
	outcome->called.end = buffer_size(&round->called);
	round->count++;
	return goes_on;
}

/* The reply */

/* Encodes the commit of a set. */
static enum status
add_batch(struct script_round *round, uint32_t set, struct error *err)
{
	static const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct batch_builder *batch = &round->builder;

	batch_builder_reset(batch);
	if (overlay_commit(round->overlay, set, batch, err) != STATUS_OK)
		return err->code;
	sized_append(&round->batches,
	    batch->end.group_count > 0 ? batch_builder_finish(batch, &origin, 0)
				       : SLICE_EMPTY);
	if (batch_builder_commands_bytes(batch) > KEEP_BYTES_MAX)
		batch_builder_deinit(batch);
	if (buffer_size(&round->replies) + buffer_size(&round->batches) +
		buffer_size(&round->published) +
		buffer_size(&round->new_names) >
	    ANSWER_BYTES_MAX)
		return error_set(err, STATUS_INVALID, SCRIPT_ERROR_SIZE);
	return STATUS_OK;
}

/* Numbers the sets of the scripts from `first` on, and encodes the commits. */
static enum status
add_sets(struct script_round *round, uint32_t first, struct error *err)
{
	uint32_t sets = 0;

	for (uint32_t i = first; i < round->count; i++) {
		uint32_t earliest = overlay_set_of(round->overlay, i);

		if (earliest == i && add_batch(round, i, err) != STATUS_OK)
			return err->code;
		round->outcomes[i].set =
		    earliest == i ? sets++ : round->outcomes[earliest].set;
	}
	return STATUS_OK;
}

/* Discards the scripts from `first` on. The last one may keep its reply. */
static void
run_again(struct script_round *round, uint32_t first, bool keeps_last)
{
	struct outcome *last = &round->outcomes[round->count - 1];

	for (uint32_t i = first; i < round->count; i++)
		round->outcomes[i].is_done = false;
	buffer_clear(&round->batches, KEEP_BYTES_MAX);
	round->has_discarded = true;
	if (!keeps_last)
		return;
	/* Its writes, texts and messages are discarded. */
	last->is_done = true;
	last->names.end = last->names.begin;
	last->published.end = last->published.begin;
	last->set = 0;
	sized_append(&round->batches, SLICE_EMPTY);
}

static struct slice
slice_of_part(const struct buffer *all, const struct part *part)
{
	return slice_of(
	    all->data + all->start + part->begin, part->end - part->begin);
}

/*
 * Appends a script's ACL denials, pub/sub messages and calls. Without room for
 * the calls, only their number is appended.
 */
static void
write_notes(const struct script_round *round, const struct outcome *outcome,
    bool has_room, struct buffer *reply)
{
	struct slice called = slice_of_part(&round->called, &outcome->called);
	struct buffer count = {0};
	struct slice refused =
	    slice_of_part(&round->refusals, &outcome->refused);
	struct slice published =
	    slice_of_part(&round->published, &outcome->published);

	if (!has_room) {
		note_left_out(&count, outcome->called_count);
		called = buffer_slice(&count);
	}
	if (!outcome->is_done)
		refused = published = called = SLICE_EMPTY;
	u32_append(
	    reply, (uint32_t)(refused.size + published.size + called.size));
	buffer_append_slice(reply, refused);
	buffer_append_slice(reply, published);
	buffer_append_slice(reply, called);
	buffer_deinit(&count);
}

/* Appends the notes of the scripts from number `first` to before `end`. */
static void
write_all_notes(const struct script_round *round, uint32_t first, uint32_t end,
    struct buffer *reply)
{
	size_t size = buffer_size(&round->refusals) +
	    buffer_size(&round->published) + buffer_size(&round->called);
	bool has_room =
	    buffer_size(reply) + size + (end - first) * sizeof(uint32_t) <=
	    IPC_PAYLOAD_BYTES_MAX;

	for (uint32_t i = first; size > 0 && i < end; i++)
		write_notes(round, &round->outcomes[i], has_room, reply);
}

/* Appends the results of the scripts from number `first` to before `end`. */
static void
write_reply(const struct script_round *round, uint32_t first, uint32_t end,
    struct buffer *reply)
{
	for (uint32_t i = first; i < end; i++) {
		const struct outcome *outcome = &round->outcomes[i];
		struct script_result result = {.outcome = SCRIPT_AGAIN};

		if (outcome->is_done)
			result = (struct script_result){.set = outcome->set,
			    .reply =
				slice_of_part(&round->replies, &outcome->reply),
			    .new_names = slice_of_part(
				&round->new_names, &outcome->names)};
		script_result_add(reply, &result);
	}
	buffer_append_slice(reply, buffer_slice(&round->batches));
	write_all_notes(round, first, end, reply);
}

/* Replaces the last script's reply with the reason why it has no commit. */
static void
refuse_last(struct script_round *round, const struct error *err)
{
	struct outcome *last = &round->outcomes[round->count - 1];

	round->replies.end = round->replies.start + last->reply.begin;
	resp_write_error(&round->replies, "%sERR not applied: %s",
	    last->is_exec ? EXEC_ABORTED : "", err->text);
	last->reply.end = buffer_size(&round->replies);
	if (key_reader_is_unreadable(err->code)) {
		script_unreadable_add(&round->refusals);
		last->refused.end = buffer_size(&round->refusals);
	}
}

/* Encodes the reply of the round. A slow script has a reply of its own. */
static void
conclude(struct script_round *round, uint32_t total, bool has_ended,
    bool keeps_writes, struct buffer *reply)
{
	uint32_t last = round->count - 1;
	bool is_slow = round->is_slow != 0;
	uint32_t first = is_slow ? last : 0;
	struct error err;

	overlay_end(round->overlay);
	if (is_slow &&
	    (overlay_set_of(round->overlay, last) != last ||
		(has_ended && last > 0 && !round->is_stopped))) {
		/* Earlier scripts share its keys, or used up a limit. */
		run_again(round, last, false);
	} else if (has_ended) {
		run_again(round, first, true);
	} else if (add_sets(round, first, &err) != STATUS_OK) {
		/* Each script may fit when it runs alone. */
		if (first == last)
			refuse_last(round, &err);
		run_again(round, first, first == last);
	}
	overlay_trim(
	    round->overlay, keeps_writes && !is_slow && !round->has_discarded);
	script_commands_trim(round->commands);
	write_reply(round, first, is_slow ? round->count : total, reply);
}

void
script_round_set_shortage(struct script_round *round, bool is_disk_short,
    const struct usage_page *usage)
{
	round->is_disk_short = is_disk_short;
	round->has_limits = usage->has_limits;
	/* A size limit admits by the same rules as a short disk. */
	overlay_set_disk_short(
	    round->overlay, is_disk_short || usage->has_closed_quota);
}

void
script_round_set_cursors(struct script_round *round, struct cursor_cache *cache)
{
	script_cursors_set_cache(round->cursors, cache);
}

void
script_round_watch_reads(
    struct script_round *round, const struct key_reader *reader)
{
	round->reader = reader;
}

static void
clear_results(struct script_round *round)
{
	round->count = 0;
	buffer_clear(&round->new_names, KEEP_BYTES_MAX);
	script_cache_reset(round->cache);
	buffer_clear(&round->replies, KEEP_BYTES_MAX);
	buffer_clear(&round->refusals, KEEP_BYTES_MAX);
	buffer_clear(&round->published, KEEP_BYTES_MAX);
	buffer_clear(&round->called, KEEP_BYTES_MAX);
	buffer_clear(&round->batches, KEEP_BYTES_MAX);
	if (round->argument_capacity * sizeof(struct slice) > KEEP_BYTES_MAX) {
		mem_free(round->arguments);
		round->arguments = NULL;
		round->argument_capacity = 0;
	}
}

enum script_round_result
script_round_run(struct script_round *round, struct slice scripts,
    enum script_round_kind kind, uint64_t now_ms, struct buffer *reply)
{
	struct script_request request;
	uint32_t total = 0;
	size_t first_bytes = 0;
	bool has_ended = false;

	round->is_slow = 0;
	round->is_stopped = 0;
	interpreter_clear_stop(round->interpreter);
	round->has_discarded = false;
	round->is_alone = kind == SCRIPT_ROUND_ALONE;
	round->is_continued = kind == SCRIPT_ROUND_NEXT;
	if (!round->is_continued)
		overlay_reset(round->overlay, now_ms);
	else if (!overlay_continue(round->overlay, now_ms))
		return SCRIPT_ROUND_REFUSED;
	for (; script_request_next(&scripts, &request); total++) {
		if (total == 1)
			first_bytes = overlay_commit_bytes(round->overlay);
		if (total == 0 ||
		    (!has_ended && round->is_slow == 0 &&
			!script_commands_has_skipped(round->commands) &&
			buffer_size(&round->replies) < REPLIES_BYTES_MAX &&
			overlay_commit_bytes(round->overlay) <
			    first_bytes + VALUES_BYTES_MAX &&
			!script_watchdog_is_late()))
			has_ended =
			    !run_next(round, &request, scripts.size == 0);
		else
			round->outcomes[total].is_done = false;
	}
	conclude(round, total, has_ended, !round->is_alone, reply);
	clear_results(round);
	if (round->is_slow != 0)
		return SCRIPT_ROUND_SLOW;
	/* The error of an aborted script may be due to the earlier writes. */
	if (round->is_continued && round->has_discarded) {
		buffer_clear(reply, KEEP_BYTES_MAX);
		return SCRIPT_ROUND_REFUSED;
	}
	return SCRIPT_ROUND_DONE;
}
