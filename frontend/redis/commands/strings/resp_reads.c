/* The commands of the Redis protocol that read the store. */
#include "common/codec/glob.h"
#include "common/engine/lsm/view/view_scan.h"
#include "frontend/core/session/logged_query.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_query.h"
#include "frontend/redis/commands/resp_staged.h"
#include "frontend/redis/commands/replies/resp_long_read.h"
#include "frontend/redis/commands/replies/resp_multi_get.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* For resp_have_keys(): its limit in one turn, and what does not count. */
#define PROBED_BYTES_MAX (32u << 20)
#define CHEAP_PROBE_BYTES 4096u

/* From this size on, a copy takes longer than a lookup. */
#define LONG_VALUE_BYTES (16u << 10)

enum answer
resp_unread(struct resp_call *call)
{
	if (UNLIKELY(call->moves))
		return ANSWER_WRITES;
	return call->cold == 0 ? ANSWER_REPLIED : ANSWER_WAITS;
}

/* Returns the key if the call counts as a use of it, or else nothing. */
static inline struct slice
key_if_used(const struct resp_call *call, struct slice key)
{
	uint64_t flags = call->command->flags;
	bool is_use = UNLIKELY(call->session->is_no_touch)
	    ? (flags & CMD_TOUCHES) != 0
	    : (flags & CMD_INSPECTS) == 0;

	return LIKELY(is_use) ? key : SLICE_EMPTY;
}

void
resp_count_lookup(const struct resp_call *call, struct slice key, bool found)
{
	LOOKUPS_ADD(call->store->lookups, call->database,
	    key_if_used(call, key), found);
}

/* The empty key is absent. A key that is too long is refused. */
static bool
look_up_invalid(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found)
{
	*out = (struct tcp_entry){0};
	*found = false;
	return call->arguments[index].size == 0 || resp_check_key(call, index);
}

bool
resp_look_up(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found)
{
	size_t size = call->arguments[index].size;
	const struct tcp_store *store = call->store;
	struct error err;

	if (UNLIKELY(size == 0 || size > call->server->key_bytes_max))
		return look_up_invalid(call, index, out, found);
	if (LIKELY(
		store->ask(store->context, call->database,
		    call->arguments[index], out, found, &err) == STATUS_OK)) {
		LOOKUPS_ADD(store->lookups, call->database,
		    key_if_used(call, call->arguments[index]), *found);
		return true;
	}
	if (err.code == STATUS_COLD)
		call->cold = index;
	else
		(void)resp_reply_failure(call, &err);
	return false;
}

/* Like resp_look_up(), for a command that needs no byte of a string. */
static bool
look_up_header(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found)
{
	bool is_read;

	tcp_store_skip_strings(call->store, true);
	is_read = resp_look_up(call, index, out, found);
	tcp_store_skip_strings(call->store, false);
	return is_read;
}

/*
 * A probe verifies the whole value. So a thousand edits of one large document
 * would read gigabytes here, and the later keys are assumed to be in memory.
 */
static bool
probe_key(const struct resp_call *call, struct slice key)
{
	const struct tcp_store *store = call->store;
	struct turn_work *work = &call->session->work;
	struct tcp_entry entry;
	struct error err;
	bool found;

	if (work->probed_bytes > PROBED_BYTES_MAX &&
	    turn_work_update(work)->probed_bytes > 0)
		return true;
	if (store->ask(store->context, call->database, key, &entry, &found,
		&err) != STATUS_OK)
		return err.code != STATUS_COLD;
	if (found && entry.value.size > CHEAP_PROBE_BYTES)
		turn_work_update(work)->probed_bytes +=
		    (uint32_t)entry.value.size;
	return true;
}

bool
resp_have_keys(const struct resp_call *call)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	bool has_all = true;

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		has_all &= probe_key(call, call->arguments[i]);
	return has_all;
}

bool
resp_look_up_string(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found)
{
	if (!resp_look_up(call, index, out, found))
		return false;
	if (LIKELY(!*found || out->type == VALUE_STRING))
		return true;
	return value_type_is_string(out->type)
	    ? resp_string_complete(call, index, out)
	    : resp_reject(call, RESP_ERROR_TYPE);
}

/* Saves a copy of the value, at the cost of a second lookup. */
static __attribute__((noinline)) enum answer
get_long_value(struct resp_call *call)
{
	struct resp_string string;

	if (!resp_string_open(call, 1, &string))
		return resp_unread(call);
	if (!string.is_found)
		resp_write_null(call->out, resp_protocol(call));
	else if (!resp_string_reply(call, &string))
		return resp_unread(call);
	call->session->expects_long_value = string.size >= LONG_VALUE_BYTES;
	return ANSWER_REPLIED;
}

enum answer
resp_run_get(struct resp_call *call)
{
	struct tcp_entry entry;
	bool found;

	if (UNLIKELY(call->session->expects_long_value))
		return get_long_value(call);
	if (!resp_look_up_string(call, 1, &entry, &found))
		return resp_unread(call);
	if (!found) {
		resp_write_null(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	resp_write_bulk(call->out, entry.value);
	if (UNLIKELY(entry.value.size >= LONG_VALUE_BYTES))
		call->session->expects_long_value = true;
	return ANSWER_REPLIED;
}

enum answer
resp_run_strlen(struct resp_call *call)
{
	struct resp_string string;
	bool is_read;

	tcp_store_skip_strings(call->store, true);
	is_read = resp_string_open(call, 1, &string);
	tcp_store_skip_strings(call->store, false);
	if (!is_read)
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)string.size);
	return ANSWER_REPLIED;
}

enum answer
resp_run_type(struct resp_call *call)
{
	struct tcp_entry entry;
	bool found;

	if (!look_up_header(call, 1, &entry, &found))
		return resp_unread(call);
	resp_write_simple(
	    call->out, found ? value_type_name(entry.type) : "none");
	return ANSWER_REPLIED;
}

/*
 * Only a MULTI logs this query. Elsewhere the frontend is cheaper, because it
 * need not read a long string to find its deadline.
 */
static bool
find_deadline(struct resp_call *call, struct key_answer *out)
{
	static const struct key_query query = {.kind = KEY_QUERY_DEADLINE};
	struct tcp_entry entry = {0};

	if (call->query != NULL && call->query->is_required &&
	    resp_query_log(call, &query))
		return false;
	if (call->answer.size > 0)
		return resp_query_take_answer(call, out);
	if (!look_up_header(call, 1, &entry, &out->has_key))
		return false;
	out->number = entry.deadline_ms;
	out->ttl_ms = entry.ttl_ms;
	return true;
}

/*
 * TTL, PTTL, EXPIRETIME, PEXPIRETIME: -2 for an absent key, -1 for one that
 * never expires.
 */
enum answer
resp_run_ttl(struct resp_call *call)
{
	const char *name = call->command->name;
	struct key_answer answer;
	uint64_t ms;

	if (!find_deadline(call, &answer))
		return resp_unread(call);
	ms = strstr(name, "ttl") != NULL ? answer.ttl_ms : answer.number;
	if (!answer.has_key || ms == 0)
		resp_write_integer(call->out, answer.has_key ? -1 : -2);
	else
		resp_write_integer(call->out,
		    (int64_t)(name[0] == 'p' ? ms : (ms + 500) / 1000));
	return ANSWER_REPLIED;
}

/*
 * KV.SEQUENCE key [IFEQ value]. With IFEQ, a client whose lock has expired
 * cannot take the next holder's sequence for its own fencing token.
 */
enum answer
resp_run_kv_sequence(struct resp_call *call)
{
	bool compares = call->count > 2;
	struct tcp_entry entry;
	bool found;

	if (compares &&
	    (call->count != 4 || !resp_is_word(call->arguments[2], "ifeq")))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (!(compares ? resp_look_up_string : look_up_header)(
		call, 1, &entry, &found))
		return resp_unread(call);
	if (!found ||
	    (compares && !slice_equal(entry.value, call->arguments[3]))) {
		resp_write_null(call->out, resp_protocol(call));
	} else if (entry.sequence == 0 && call->staging != NULL) {
		call->staging->needs_sequence = true;
		return resp_refuse(call, "ERR " RESP_UNCOMMITTED_SEQUENCE);
	} else {
		resp_write_integer(call->out, (int64_t)entry.sequence);
	}
	return ANSWER_REPLIED;
}

/* Drops what the task gathered and refuses the call. */
static enum answer
refuse_large(struct resp_call *call)
{
	return resp_refuse_limit(call,
	    "ERR the reply would have over %u bytes; ask for fewer keys",
	    RESP_REPLY_BYTES_MAX);
}

/* Tells the store of the keys from `index` on, every so many of them. */
static void
prepare(struct resp_call *call, uint32_t index, uint32_t end)
{
	if ((index - 1) % TCP_PREFETCH_MAX == 0 && end - index > 1)
		tcp_store_prefetch(call->store, call->database,
		    &call->arguments[index], end - index);
}

/*
 * Begins a run over the keys from task->next on; returns where it ends. One
 * that has to wait leaves the task as it was, and runs again.
 */
static uint32_t
run_begin(struct resp_call *call)
{
	struct tcp_task *task = call->task;

	if (!task->is_started)
		task->next = 1;
	task->is_started = true;
	return call->count - task->next > TCP_STEPS_MAX
	    ? task->next + TCP_STEPS_MAX
	    : call->count;
}

/*
 * MGET and EXISTS go over their keys in runs of TCP_STEPS_MAX. The reply is
 * gathered aside, since it may still turn into an error.
 */
static enum answer
step_mget(struct resp_call *call)
{
	struct tcp_task *task = call->task;
	struct buffer *gathered = &task->gathered;
	uint32_t end;
	size_t mark;

	if (!task->is_started)
		resp_write_array(gathered, call->count - 1);
	end = run_begin(call);
	mark = buffer_size(gathered);
	for (uint32_t i = task->next; i < end; i++) {
		struct tcp_entry entry;
		bool found;

		prepare(call, i, end);
		if (!resp_look_up(call, i, &entry, &found) ||
		    (found &&
			UNLIKELY(!value_type_is_inline_string(entry.type)) &&
			!resp_string_complete(call, i, &entry))) {
			gathered->end = gathered->start + mark;
			return resp_unread(call);
		}
		if (found && value_type_is_inline_string(entry.type))
			resp_write_bulk(gathered, entry.value);
		else
			resp_write_null(gathered, resp_protocol(call));
		if (resp_multi_get_defers(call, i + 1, buffer_size(gathered)))
			return resp_defer_strings(call, i + 1);
		if (buffer_size(gathered) > RESP_REPLY_BYTES_MAX &&
		    !call->is_committed)
			return refuse_large(call);
	}
	task->next = end;
	if (end < call->count)
		return ANSWER_AGAIN;
	buffer_append_slice(call->out, buffer_slice(gathered));
	return ANSWER_REPLIED;
}

enum answer
resp_run_mget(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_READ, step_mget);
}

static enum answer
step_exists(struct resp_call *call)
{
	struct tcp_task *task = call->task;
	uint32_t end = run_begin(call);
	uint64_t count = 0;

	for (uint32_t i = task->next; i < end; i++) {
		struct tcp_entry entry;
		bool found;

		prepare(call, i, end);
		if (!look_up_header(call, i, &entry, &found))
			return resp_unread(call);
		count += found;
	}
	task->count += count;
	task->next = end;
	if (end < call->count)
		return ANSWER_AGAIN;
	resp_write_integer(call->out, (int64_t)task->count);
	return ANSWER_REPLIED;
}

enum answer
resp_run_exists(struct resp_call *call)
{
	return resp_long_read_run(call, SNAPSHOT_READ, step_exists);
}

enum status
resp_scan_prefix(struct resp_call *call, struct slice prefix,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, bool *is_end, struct error *err)
{
	const struct tcp_store *store = call->store;
	struct buffer start = call->task->resume;
	struct buffer end = {0};
	struct tcp_range range = {.database = call->database,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = SIZE_MAX,
	    .bytes_max = SIZE_MAX};
	enum status status;

	buffer_append_prefix_end(&end, prefix);
	range.start = buffer_size(&start) > 0 ? buffer_slice(&start) : prefix;
	range.end = buffer_slice(&end);
	call->task->resume = (struct buffer){0};
	status = store->scan(store->context, &range, on_entry, visitor,
	    &call->task->resume, is_end, err);
	buffer_deinit(&start);
	buffer_deinit(&end);
	return status;
}

/* If samples find no key, RANDOMKEY chooses among this many first keys. */
#define PASSED_KEYS_MAX (1u << 17)

/* In a script, a scan may return more keys than were asked for. */
static void
pass_key(void *visitor, const struct tcp_entry *entry)
{
	struct tcp_task *task = visitor;

	if (task->next++ == task->count)
		buffer_replace(&task->gathered, entry->key);
}

/*
 * A scan confirms the sampled key, because a script may have deleted it.
 * Returns false if the sample is on the disk.
 */
static bool
begin_random(struct resp_call *call)
{
	const struct tcp_store *store = call->store;
	struct tcp_task *task = call->task;
	struct rng rng = resp_draws_take(&call->session->draws);

	if (!store->random_key(
		store->context, call->database, rng_next(&rng), &task->resume))
		return false;
	task->is_started = true;
	task->is_from_first = buffer_size(&task->resume) == 0;
	task->count =
	    task->is_from_first ? rng_below(&rng, PASSED_KEYS_MAX) : 0;
	return true;
}

/* task->count keys are passed over, of which task->next have been. */
enum answer
resp_run_randomkey(struct resp_call *call)
{
	const struct tcp_store *store = call->store;
	struct tcp_task *task = call->task;
	struct tcp_range range = {.database = call->database,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .bytes_max = SIZE_MAX};
	struct buffer start;
	struct error err;
	bool is_end;
	enum status status;

	if (!task->is_started && !begin_random(call))
		return ANSWER_WAITS;
	start = task->resume;
	task->resume = (struct buffer){0};
	range.start = buffer_slice(&start);
	range.entries_max = task->count - task->next + 1;
	is_end = false;
	status = store->scan(store->context, &range, pass_key, task,
	    &task->resume, &is_end, &err);
	buffer_deinit(&start);
	if (status != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (task->next > task->count) {
		resp_write_bulk(call->out, buffer_slice(&task->gathered));
		return ANSWER_REPLIED;
	}
	if (!is_end)
		return ANSWER_AGAIN;
	if (task->next == 0 && task->is_from_first) {
		resp_write_null(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	/* It goes on with the first key, and not round after round. */
	if (task->next > 0)
		task->count %= task->next;
	task->next = 0;
	task->is_from_first = true;
	return ANSWER_AGAIN;
}
