/*
 * KV.LIST and KV.DELPREFIX, which use the order of the keys. They correspond to
 * GET and DELETE /-/keys of HTTP.
 *
 * KV.LIST keeps no state between pages: its cursor is the last key of a page.
 * Each run scans a bounded number of entries, sorts the keys, because a
 * transaction's own writes arrive out of order, and looks each one up. A value
 * is written by the read command that its type names (type_resp.h).
 */
#include <stdlib.h>

#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/base/mem.h"
#include "common/engine/types/value_module.h"
#include "common/engine/reader/key_level.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

/* The limits of a page are those of HTTP. A page has at least one key. */
#define LIMIT_DEFAULT 100
#define LIMIT_MAX 10000
#define PAGE_BYTES_MAX (1u << 20)

/* A larger collection is listed with a null value. */
#define COLLECTION_BYTES_MAX (16u << 20)

struct list_options {
	struct slice from; /* the least key; empty: no bound */
	struct slice to; /* the least key that is too great; likewise */
	struct slice after; /* the cursor; empty: the first page */
	struct key_level level;
	int64_t limit;
	bool is_reverse;
	bool has_values;
};

/* The keys of one scan step. */
struct key_list {
	struct buffer encoded;
	struct slice *keys; /* into `encoded`, once sorted */
	size_t count;
};

/* The outcome of adding a key to the page. */
enum list_step {
	LIST_CONTINUES,
	LIST_PAGE_FULL, /* the key belongs to the next page */
	LIST_COLD, /* the disk is reading its value */
	LIST_FAILED, /* the error is written */
};

/* Arguments */

static bool
parse_bound(struct resp_call *call, uint32_t index, struct slice *out)
{
	*out = call->arguments[index];
	return out->size == 0 || resp_check_key(call, index);
}

static bool
parse_limit(struct resp_call *call, uint32_t index, int64_t *out)
{
	if (!resp_take_integer(call, index, out))
		return false;
	return (*out >= 1 && *out <= LIMIT_MAX) ||
	    resp_reject(call, "ERR LIMIT must be 1 to %d", LIMIT_MAX);
}

static bool
has_operand(struct slice option)
{
	return resp_is_word(option, "from") || resp_is_word(option, "to") ||
	    resp_is_word(option, "after") || resp_is_word(option, "limit") ||
	    resp_is_word(option, "delimiter");
}

static bool
has_option(const struct resp_call *call, const char *option)
{
	for (uint32_t i = 2; i < call->count; i++) {
		if (resp_is_word(call->arguments[i], option))
			return true;
		i += has_operand(call->arguments[i]);
	}
	return false;
}

bool
resp_prefix_is_dry_run(const struct resp_call *call)
{
	return has_option(call, "dryrun");
}

bool
resp_prefix_is_key(const struct resp_call *call)
{
	return call->command->kind == KIND_KV_WATCH && has_option(call, "key");
}

bool
resp_prefix_is_local(const struct resp_call *call)
{
	return has_option(call, "local");
}

/* Returns false after writing the error. */
static bool
parse_list_options(struct resp_call *call, struct list_options *out)
{
	struct slice prefix;
	bool is_valid = parse_bound(call, 1, &prefix);

	*out = (struct list_options){
	    .level.prefix_size = prefix.size, .limit = LIMIT_DEFAULT};
	for (uint32_t i = 2; is_valid && i < call->count; i++) {
		struct slice word = call->arguments[i];
		bool has_value = i + 1 < call->count;

		if (resp_is_word(word, "rev"))
			out->is_reverse = true;
		else if (resp_is_word(word, "withvalues"))
			out->has_values = true;
		else if (has_value && resp_is_word(word, "from"))
			is_valid = parse_bound(call, ++i, &out->from);
		else if (has_value && resp_is_word(word, "to"))
			is_valid = parse_bound(call, ++i, &out->to);
		else if (has_value && resp_is_word(word, "after"))
			is_valid = parse_bound(call, ++i, &out->after);
		else if (has_value && resp_is_word(word, "delimiter"))
			is_valid =
			    parse_bound(call, ++i, &out->level.delimiter);
		else if (has_value && resp_is_word(word, "limit"))
			is_valid = parse_limit(call, ++i, &out->limit);
		else if (!resp_is_word(word, "local"))
			is_valid = resp_reject(call, RESP_ERROR_SYNTAX);
	}
	return is_valid;
}

/* KV.LIST */

/* Sets the task's position so that the next run begins at, or after, `key`. */
static void
resume_at(struct tcp_task *task, const struct list_options *options,
    struct slice key, bool includes_key)
{
	key_level_resume(&options->level, key, options->is_reverse,
	    includes_key, &task->resume);
}

static void
narrow_range(struct tcp_range *range, struct slice start, struct slice end)
{
	if (slice_compare(start, range->start) > 0)
		range->start = start;
	if (end.size > 0 && key_is_before_end(end, range->end))
		range->end = end;
}

static void
collect_key(void *context, const struct tcp_entry *entry)
{
	struct key_list *list = context;

	sized_append(&list->encoded, entry->key);
	list->count++;
}

static int
compare_keys(const void *a, const void *b)
{
	return slice_compare(
	    *(const struct slice *)a, *(const struct slice *)b);
}

static void
sort_keys(struct key_list *list)
{
	struct slice rest = buffer_slice(&list->encoded);

	list->keys = mem_new_array(list->count + 1, sizeof(*list->keys));
	for (size_t i = 0; sized_take(&rest, &list->keys[i]); i++)
		continue;
	qsort(list->keys, list->count, sizeof(*list->keys), compare_keys);
}

/* Collects the next keys in ascending order, and advances the position. */
static enum status
scan_keys(struct resp_call *call, const struct list_options *options,
    struct key_list *list, bool *is_end, struct error *err)
{
	struct tcp_task *task = call->task;
	struct buffer position = task->resume;
	struct buffer prefix_end = {0};
	/* One more key than fits shows whether there is a next page. */
	struct tcp_range range = {.database = call->database,
	    .start = call->arguments[1],
	    .is_reverse = options->is_reverse,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = (size_t)options->limit - task->count + 1,
	    .bytes_max = PAGE_BYTES_MAX};
	enum status status = STATUS_OK;

	task->resume = (struct buffer){0};
	buffer_append_prefix_end(&prefix_end, range.start);
	range.end = buffer_slice(&prefix_end);
	narrow_range(&range, options->from, options->to);
	if (options->is_reverse)
		narrow_range(&range, SLICE_EMPTY, buffer_slice(&position));
	else
		narrow_range(&range, buffer_slice(&position), SLICE_EMPTY);
	*is_end =
	    range.end.size > 0 && slice_compare(range.start, range.end) >= 0;
	if (!*is_end)
		status = key_level_scan(&options->level, call->store, &range,
		    &(struct key_level_visitor){
			collect_key, list, &task->resume, is_end},
		    err);
	sort_keys(list);
	buffer_deinit(&position);
	buffer_deinit(&prefix_end);
	return status;
}

/* Appends the reply of the command that reads the whole value. */
static enum list_step
append_reply(struct resp_call *call, struct slice key, enum value_type type)
{
	const struct value_module *module = value_module(type);
	const char *const *words = type_resp(type)->read_all;
	struct slice arguments[TYPE_READ_WORDS_MAX + 1] = {
	    slice_of_string(module != NULL ? module->read_command : words[0]),
	    key};
	struct tcp_task task = {0};
	struct resp_call read = *call;
	enum answer answer;

	for (read.count = 2;
	     read.count <= TYPE_READ_WORDS_MAX && words[read.count - 1] != NULL;
	     read.count++)
		arguments[read.count] = slice_of_string(words[read.count - 1]);
	read.arguments = arguments;
	read.command = resp_command_of(arguments, read.count);
	read.out = &call->task->gathered;
	read.task = &task;
	read.batch = NULL;
	read.deferred = NULL;
	read.may_move = false;
	answer = resp_call_run(&read);
	tcp_task_deinit(&task);
	call->hit_limit |= read.hit_limit;
	return answer == ANSWER_REPLIED ? LIST_CONTINUES : LIST_COLD;
}

static enum list_step
append_string(struct resp_call *call, struct tcp_entry entry)
{
	struct buffer whole = {0};
	struct error err;
	enum status status =
	    value_complete_string(call->store, &entry, &whole, &err);

	if (status == STATUS_OK)
		resp_write_bulk(&call->task->gathered, entry.value);
	buffer_deinit(&whole);
	if (status == STATUS_OK || status == STATUS_COLD)
		return status == STATUS_OK ? LIST_CONTINUES : LIST_COLD;
	(void)resp_reply_failure(call, &err);
	return LIST_FAILED;
}

/*
 * Appends [key, type, time to live] and, if wanted, the value. A common prefix
 * has no entry.
 */
static enum list_step
append_entry(struct resp_call *call, const struct list_options *options,
    struct slice key, const struct tcp_entry *entry)
{
	struct tcp_task *task = call->task;
	struct buffer *out = &task->gathered;
	size_t value_bytes = options->has_values && entry != NULL
	    ? value_size(call->store, entry)
	    : 0;
	bool is_omitted = entry == NULL ||
	    (!value_type_is_string(entry->type) &&
		(value_bytes > COLLECTION_BYTES_MAX ||
		    !value_type_is_visible(entry->type)));

	if (task->count == (uint64_t)options->limit ||
	    (task->count > 0 &&
		buffer_size(out) + key.size + (is_omitted ? 0 : value_bytes) >
		    PAGE_BYTES_MAX))
		return LIST_PAGE_FULL;
	resp_write_array(out, options->has_values ? 4 : 3);
	resp_write_bulk(out, key);
	resp_write_bulk_string(
	    out, entry != NULL ? value_type_name(entry->type) : "prefix");
	resp_write_integer(out,
	    entry != NULL && entry->ttl_ms > 0 ? (int64_t)entry->ttl_ms : -1);
	if (!options->has_values)
		return LIST_CONTINUES;
	if (is_omitted)
		resp_write_null(out, resp_protocol(call));
	else if (!value_type_is_string(entry->type))
		return append_reply(call, key, entry->type);
	else
		return append_string(call, *entry);
	return LIST_CONTINUES;
}

static enum list_step
add_key(struct resp_call *call, const struct list_options *options,
    struct slice key)
{
	struct tcp_task *task = call->task;
	size_t mark = buffer_size(&task->gathered);
	struct tcp_entry entry;
	enum list_step step = LIST_COLD;
	struct error err;
	bool is_prefix = key_level_common_prefix(&options->level, key).size > 0;
	bool found = is_prefix;
	enum status status = is_prefix
	    ? STATUS_OK
	    : call->store->ask(call->store->context, call->database, key,
		  &entry, &found, &err);

	if (status != STATUS_OK && status != STATUS_COLD) {
		(void)resp_reply_failure(call, &err);
		return LIST_FAILED;
	}
	if (status == STATUS_OK && !found)
		return LIST_CONTINUES;
	if (status == STATUS_OK)
		step =
		    append_entry(call, options, key, is_prefix ? NULL : &entry);
	if (step == LIST_COLD) {
		task->gathered.end = task->gathered.start + mark;
		resume_at(task, options, key, true);
	} else if (step == LIST_CONTINUES) {
		task->count++;
		buffer_replace(&task->whole, key);
	}
	return step;
}

/* The task has the entries in `gathered`, and the last key in `whole`. */
static enum answer
reply_page(struct resp_call *call, bool has_more)
{
	struct tcp_task *task = call->task;

	resp_write_array(call->out, 2);
	if (has_more)
		resp_write_bulk(call->out, buffer_slice(&task->whole));
	else
		resp_write_null(call->out, resp_protocol(call));
	return resp_reply_items(call, task->count, &task->gathered);
}

enum answer
resp_run_kv_list(struct resp_call *call)
{
	enum list_step step = LIST_CONTINUES;
	struct list_options options;
	struct key_list list = {0};
	struct error err;
	bool is_end;

	if (!parse_list_options(call, &options))
		return ANSWER_REPLIED;
	if (!call->task->is_started && options.after.size > 0)
		resume_at(call->task, &options, options.after, false);
	call->task->is_started = true;
	if (scan_keys(call, &options, &list, &is_end, &err) != STATUS_OK) {
		(void)resp_reply_failure(call, &err);
		step = LIST_FAILED;
	}
	for (size_t i = 0; i < list.count; i++) {
		struct slice key =
		    list.keys[options.is_reverse ? list.count - 1 - i : i];

		/* After a miss, the other keys join the same wait. */
		if (step == LIST_CONTINUES)
			step = add_key(call, &options, key);
		else if (step == LIST_COLD)
			(void)tcp_store_has(call->store, call->database, key);
	}
	mem_free(list.keys);
	buffer_deinit(&list.encoded);
	if (step == LIST_FAILED)
		return ANSWER_REPLIED;
	if (step == LIST_COLD || (step == LIST_CONTINUES && !is_end))
		return ANSWER_AGAIN;
	return reply_page(call, step == LIST_PAGE_FULL);
}

/* KV.DELPREFIX */

/* The group of deletions; a dry run has no batch. */
struct deletions {
	struct batch_builder *batch;
	struct command command;
	int64_t count;
	bool has_room;
};

static void
add_deletion(void *context, const struct tcp_entry *entry)
{
	struct deletions *deletions = context;

	deletions->count++;
	deletions->command.key = entry->key;
	if (deletions->batch != NULL && deletions->has_room)
		deletions->has_room =
		    batch_builder_add(deletions->batch, &deletions->command);
}

bool
resp_prefix_check_deletion(struct resp_call *call)
{
	if (call->count !=
	    2U + resp_prefix_is_dry_run(call) + resp_prefix_is_local(call))
		return resp_reject(call, RESP_ERROR_SYNTAX);
	if (call->arguments[1].size == 0)
		return resp_reject(call,
		    "ERR the prefix is empty, which would delete all keys; to "
		    "do that, use FLUSHDB");
	return resp_check_key(call, 1);
}

/*
 * Runs in a script worker, where the deletion is part of a transaction. Alone,
 * the command deletes in steps: frontend/redis/resp_prefix_delete.h.
 */
enum answer
resp_run_kv_delprefix(struct resp_call *call)
{
	struct deletions deletions = {
	    .batch = resp_prefix_is_dry_run(call) ? NULL : call->batch,
	    .command = {.op = COMMAND_DELETE, .database = call->database},
	    .has_room = true};
	enum status status = STATUS_OK;
	bool is_end = false;
	struct error err;

	if (!resp_prefix_check_deletion(call))
		return ANSWER_REPLIED;
	while (status == STATUS_OK && !is_end && deletions.has_room)
		status = resp_scan_prefix(call, call->arguments[1],
		    add_deletion, &deletions, &is_end, &err);
	if (status != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (deletions.batch != NULL && deletions.count > 0)
		return resp_queued(call, deletions.has_room);
	resp_write_integer(call->out, deletions.count);
	return ANSWER_REPLIED;
}
