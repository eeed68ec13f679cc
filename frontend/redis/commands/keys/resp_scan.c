/*
 * resp_scan - the SCAN command.
 *
 * An iteration owns a range of keys that only shrinks. A call reads a page from
 * the start of that range in key order, stores the rest of the range as a new
 * cursor (scan_cursor.h), and replies when the cursor is saved. The pages are
 * therefore disjoint and cover the range: a key that exists throughout is
 * returned exactly once. A page has at least PAGE_KEYS_MIN keys, whatever COUNT
 * is, so that the cursor's sync costs little for each key.
 *
 * Key order alone could follow appended keys forever. So the range ends after
 * the last key that existed at the first call, and an iteration that has passed
 * twice as many keys as the database had finishes in hash order.
 *
 * Hash order (resp_selection.h) needs no write, but passes over the whole range
 * in each call. It also serves ranges of less than a page, and clusters with a
 * member that does not know stored cursors.
 *
 * An iteration whose cursor is not found restarts from the beginning: in key
 * order the first time, and then in hash order, so that it ends even if each
 * call goes to a node that lacks the cursor.
 *
 * A call is a state machine, since it yields to other clients after each
 * TCP_STEPS_MAX entries:
 *
 *     LOAD_CURSOR --> READ_PAGE --> FIND_END --> SAVE_CURSOR --> reply
 *          |              |                           |
 *          +--------------+---------------------------+--> SELECT --> reply
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/codec/glob.h"
#include "common/os/random.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/keys/scan_cursor.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/call/resp_selection.h"
#include "common/engine/reader/tcp_store.h"

#define COUNT_DEFAULT 10
#define PAGE_KEYS_MIN 2000u

/* A page ends early after this many entries for each key that it may have. */
#define STEPS_PER_KEY 32u

/* Bounds on one read of the store. */
#define READ_KEYS_MIN 256u
#define READ_BYTES_MAX (1u << 20)

/* The search for the last key skips deleted ones in at most this many reads. */
#define END_READS_MAX 32u

/* Added to the keys that an iteration may pass in key order. */
#define SPARE_KEYS 65536u

enum scan_phase {
	LOAD_CURSOR,
	READ_PAGE,
	FINISH_PAGE,
	FIND_END,
	SAVE_CURSOR,
	SELECT,
};

/*
 * One call, in the memory of its task. The task's `resume` is where the next
 * read begins, and its `gathered` has the page.
 */
struct resp_scan {
	enum scan_phase phase;
	struct scan_cursor cursor; /* the client's; id 0 if it is not stored */
	uint64_t position; /* in hash order */
	struct scan_cursor next;
	uint64_t visited; /* live keys */
	uint64_t matched;
	uint64_t steps; /* entries inspected, about */
	unsigned end_reads;
	bool has_caught_up;
	bool is_restarted; /* the iteration, by this call or an earlier one */
};

/* One run of a call. */
struct scan_run {
	struct resp_call *call;
	struct resp_scan *scan;
	struct scan_options options;
	bool matches_all;
};

/* Arguments */

/* Returns true for SCAN, but not for KEYS or the scans of one collection. */
static bool
is_keyspace_scan(const struct resp_command *command)
{
	return (command->flags & CMD_LISTS) != 0 && command->arity < 0;
}

/* Parses a cursor as Redis does: the empty string is 0, too. */
static bool
parse_cursor(struct slice text, uint64_t *cursor)
{
	char digits[24];
	char *end;

	if (text.size >= sizeof(digits) ||
	    (text.size > 0 &&
		(text.data[0] == ' ' ||
		    (text.data[0] >= '\t' && text.data[0] <= '\r'))))
		return false;
	if (text.size > 0)
		memcpy(digits, text.data, text.size);
	digits[text.size] = '\0';
	errno = 0;
	*cursor = strtoull(digits, &end, 10);
	return errno == 0 && *end == '\0';
}

bool
resp_take_cursor(
    struct resp_call *call, uint32_t index, struct scan_options *out)
{
	*out = (struct scan_options){.count = COUNT_DEFAULT,
	    .pattern = slice_of_string("*"),
	    .type = SCAN_ANY_TYPE};
	if (parse_cursor(call->arguments[index], &out->cursor))
		return true;
	return resp_reject(call, "ERR invalid cursor");
}

/* An unknown type is not an error, but matches no key. */
static void
parse_type(struct slice word, struct scan_options *options)
{
	enum value_type type;

	options->is_typed_away = !value_type_find(word, &type);
	if (!options->is_typed_away)
		options->type = (int)type;
}

bool
resp_take_scan_options(
    struct resp_call *call, uint32_t index, struct scan_options *options)
{
	bool has_type = is_keyspace_scan(call->command);

	for (uint32_t i = index; i < call->count; i += 2) {
		struct slice word = call->arguments[i];
		bool has_value = i + 1 < call->count;

		if (has_value && resp_is_word(word, "count")) {
			if (!resp_take_integer(call, i + 1, &options->count))
				return false;
			if (options->count >= 1)
				continue;
		} else if (has_value && resp_is_word(word, "match")) {
			options->pattern = call->arguments[i + 1];
			if (!glob_is_allowed(options->pattern))
				return resp_reject(call, GLOB_ERROR_LIMIT);
			continue;
		} else if (has_value && has_type &&
		    resp_is_word(word, "type")) {
			parse_type(call->arguments[i + 1], options);
			continue;
		} else if (resp_value_type(call->command) == VALUE_HASH &&
		    resp_is_word(word, "novalues")) {
			options->without_values = true;
			i--; /* It has no value. */
			continue;
		}
		return resp_reject(call, RESP_ERROR_SYNTAX);
	}
	return true;
}

/* Reading */

static bool
is_match(const struct scan_run *run, const struct tcp_entry *entry)
{
	const struct scan_options *options = &run->options;

	return (options->type == SCAN_ANY_TYPE ||
		   options->type == (int)value_type_visible(entry->type)) &&
	    (run->matches_all || glob_matches(options->pattern, entry->key));
}

/* Narrows the cursor's range to the keys that have the pattern's prefix. */
static void
apply_prefix(const struct scan_run *run)
{
	struct scan_cursor *cursor = &run->scan->cursor;
	struct arena *memory = &run->call->task->memory;
	struct slice prefix = glob_prefix(run->options.pattern);
	struct buffer end = {0};

	if (slice_compare(prefix, cursor->start) > 0)
		cursor->start = prefix;
	buffer_append_prefix_end(&end, prefix);
	if (buffer_size(&end) > 0 &&
	    (cursor->end.size == 0 ||
		slice_compare(buffer_slice(&end), cursor->end) < 0))
		cursor->end = buffer_slice(&end);
	cursor->start = arena_dup(memory, cursor->start);
	cursor->end = arena_dup(memory, cursor->end);
	buffer_deinit(&end);
}

/*
 * Passes the next keys of the cursor's range to `on_entry`. *has_moved is false
 * if the read stopped at once, for data that is not in memory.
 */
static enum status
read_keys(struct scan_run *run, size_t keys_max,
    void (*on_entry)(void *run, const struct tcp_entry *entry), bool *has_moved,
    bool *is_end, struct error *err)
{
	const struct tcp_store *store = run->call->store;
	struct tcp_task *task = run->call->task;
	struct buffer start = task->resume;
	struct tcp_range range = {.database = run->call->database,
	    .start = buffer_size(&start) > 0 ? buffer_slice(&start)
					     : run->scan->cursor.start,
	    .end = run->scan->cursor.end,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = keys_max,
	    .bytes_max = READ_BYTES_MAX};
	enum status status;

	task->resume = (struct buffer){0};
	status = store->scan(
	    store->context, &range, on_entry, run, &task->resume, is_end, err);
	*has_moved = !slice_equal(range.start, buffer_slice(&task->resume));
	buffer_deinit(&start);
	return status;
}

static void
write_head(struct resp_call *call, uint64_t cursor, uint64_t key_count)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, cursor);
	resp_write_array(call->out, 2);
	resp_write_bulk_string(call->out, text);
	resp_write_array(call->out, key_count);
}

/* Hash order */

static void
offer_key(void *context, const struct tcp_entry *entry)
{
	const struct scan_run *run = context;

	if (is_match(run, entry))
		resp_selection_offer(run->call->task->selection, entry->key);
}

static enum answer
select_keys(struct scan_run *run)
{
	struct resp_call *call = run->call;
	const struct resp_selection *selection = call->task->selection;
	uint64_t id = run->scan->cursor.id;
	uint64_t position;
	struct error err;
	bool has_moved;
	bool is_end;

	if (read_keys(run, SIZE_MAX, offer_key, &has_moved, &is_end, &err) !=
	    STATUS_OK)
		return resp_reply_failure(call, &err);
	if (!is_end)
		return ANSWER_AGAIN;
	position = resp_selection_cursor(selection);
	write_head(call,
	    id == 0 || position == 0 ? position
				     : scan_cursor_number(id, position),
	    resp_selection_count(selection));
	for (size_t i = 0; i < resp_selection_count(selection); i++)
		resp_write_bulk(call->out, resp_selection_key(selection, i));
	return ANSWER_REPLIED;
}

/* Discards the page, and answers the call in hash order. */
static enum answer
begin_selection(struct scan_run *run)
{
	struct tcp_task *task = run->call->task;
	struct resp_scan *scan = run->scan;

	buffer_clear(&task->resume, 0);
	buffer_clear(&task->gathered, 0);
	task->selection = resp_selection_create(scan->position,
	    scan->cursor.id == 0 ? RESP_POSITION_BITS
				 : SCAN_CURSOR_POSITION_BITS,
	    (uint64_t)run->options.count);
	scan->phase = SELECT;
	return select_keys(run);
}

/* Key order */

static enum answer
reply_with_page(const struct scan_run *run, uint64_t cursor)
{
	struct resp_call *call = run->call;

	write_head(call, cursor, run->scan->matched);
	buffer_append_slice(call->out, buffer_slice(&call->task->gathered));
	return ANSWER_REPLIED;
}

static enum answer
save_cursor(struct scan_run *run)
{
	const struct scan_cursor_store *cursors = run->call->cursors;
	const struct scan_cursor *next = &run->scan->next;

	run->scan->phase = SAVE_CURSOR;
	switch (cursors->save(cursors->context, run->call, next)) {
	case SCAN_CURSOR_DONE:
		return reply_with_page(run, scan_cursor_number(next->id, 0));
	case SCAN_CURSOR_PENDING:
		return ANSWER_WAITS;
	case SCAN_CURSOR_FAILED:
		break;
	}
	return begin_selection(run);
}

static void
end_after_key(void *context, const struct tcp_entry *entry)
{
	struct buffer *end = context;

	buffer_append_slice(end, entry->key);
	buffer_append_byte(end, 0);
}

/* Moves the end of the next cursor's range back to the last key in it. */
static enum answer
find_end(struct scan_run *run)
{
	struct resp_call *call = run->call;
	struct resp_scan *scan = run->scan;
	const struct tcp_range range = {.database = call->database,
	    .start = scan->next.start,
	    .end = scan->next.end,
	    .is_reverse = true,
	    .keys_only = true,
	    .steps_max = TCP_STEPS_MAX,
	    .entries_max = 1,
	    .bytes_max = SIZE_MAX};
	struct buffer resume = {0};
	struct buffer end = {0};
	struct error err;
	bool is_end = false;
	enum status status = call->store->scan(call->store->context, &range,
	    end_after_key, &end, &resume, &is_end, &err);
	bool has_key = buffer_size(&end) > 0;

	scan->phase = FIND_END;
	scan->next.end = arena_dup(
	    &call->task->memory, buffer_slice(has_key ? &end : &resume));
	buffer_deinit(&resume);
	buffer_deinit(&end);
	/* The call that needs unreadable keys will report them. */
	if (status != STATUS_OK)
		scan->next.end = range.end;
	else if (!has_key && is_end)
		return reply_with_page(run, 0);
	else if (!has_key && ++scan->end_reads < END_READS_MAX)
		return ANSWER_AGAIN;
	return save_cursor(run);
}

static bool
has_restart_mark(uint64_t id)
{
	return (id & SCAN_CURSOR_RESTARTED) == SCAN_CURSOR_RESTARTED;
}

/* Chooses a random id that no stored cursor has, unless *id is one already. */
static enum status
choose_id(const struct scan_run *run, uint64_t *id, struct error *err)
{
	const struct resp_call *call = run->call;
	bool is_restarted = run->scan->is_restarted;
	const struct scan_cursor_store *cursors = call->cursors;

	for (;;) {
		struct scan_cursor other = {
		    .id = *id, .database = call->database};
		bool found = true;

		if (*id != 0 && has_restart_mark(*id) == is_restarted &&
		    cursors->find(cursors->context, &other, &found, err) !=
			STATUS_OK)
			return err->code;
		if (!found)
			return STATUS_OK;
		random_fill(id, sizeof(*id));
		*id >>= 64 - SCAN_CURSOR_ID_BITS;
		if (is_restarted)
			*id |= SCAN_CURSOR_RESTARTED;
	}
}

/* Returns an upper bound of the keys that the database has. */
static uint64_t
count_entries(const struct resp_call *call)
{
	struct key_estimate estimate = {0};

	call->store->estimate(
	    call->store->context, call->database, 0, &estimate);
	return estimate.entries;
}

/* Makes the cursor of the keys that follow the page. */
static enum answer
finish_page(struct scan_run *run)
{
	struct resp_call *call = run->call;
	struct resp_scan *scan = run->scan;
	const struct scan_cursor *cursor = &scan->cursor;
	uint64_t keys_left = cursor->id != 0
	    ? cursor->keys_left
	    : 2 * count_entries(call) + SPARE_KEYS;
	struct error err;

	/* After a wait for the disk, the same id is looked up again. */
	scan->phase = FINISH_PAGE;
	scan->next = (struct scan_cursor){.id = scan->next.id,
	    .database = call->database,
	    .parent = cursor->id,
	    .obsolete = cursor->parent,
	    .keys_left =
		keys_left > scan->visited ? keys_left - scan->visited : 0,
	    .start = buffer_slice(&call->task->resume),
	    .end = cursor->end};
	if (choose_id(run, &scan->next.id, &err) != STATUS_OK)
		return err.code == STATUS_COLD ? ANSWER_AGAIN
					       : begin_selection(run);
	/* The overlay of a script worker cannot be read backwards. */
	return cursor->id == 0 && !resp_runs_with_scripts(call)
	    ? find_end(run)
	    : save_cursor(run);
}

static void
add_key(void *context, const struct tcp_entry *entry)
{
	const struct scan_run *run = context;

	run->scan->visited++;
	if (!is_match(run, entry))
		return;
	resp_write_bulk(&run->call->task->gathered, entry->key);
	run->scan->matched++;
}

static uint64_t
page_keys(const struct scan_options *options)
{
	uint64_t count = (uint64_t)options->count;

	if (count > RESP_SELECTION_KEYS_MAX)
		return RESP_SELECTION_KEYS_MAX;
	return count < PAGE_KEYS_MIN ? PAGE_KEYS_MIN : count;
}

/* Returns true if the first call has found so few keys that COUNT can apply. */
static bool
is_small_range(const struct scan_run *run)
{
	const struct resp_scan *scan = run->scan;

	return scan->cursor.id == 0 && scan->visited <= PAGE_KEYS_MIN &&
	    scan->matched > (uint64_t)run->options.count;
}

static enum answer
read_page(struct scan_run *run)
{
	struct resp_scan *scan = run->scan;
	uint64_t wanted = page_keys(&run->options);
	uint64_t missing = wanted - scan->matched;
	uint64_t keys_max = missing < READ_KEYS_MIN ? READ_KEYS_MIN : missing;
	uint64_t visited = scan->visited;
	struct error err;
	bool has_moved;
	bool is_end;

	scan->phase = READ_PAGE;
	if (read_keys(run, keys_max, add_key, &has_moved, &is_end, &err) !=
	    STATUS_OK)
		return resp_reply_failure(run->call, &err);
	if (is_end)
		return is_small_range(run) ? begin_selection(run)
					   : reply_with_page(run, 0);
	if (has_moved)
		scan->steps += scan->visited - visited == keys_max
		    ? keys_max
		    : TCP_STEPS_MAX;
	if (scan->matched < wanted && scan->steps < STEPS_PER_KEY * wanted &&
	    buffer_size(&run->call->task->gathered) < RESP_SELECTION_BYTES_MAX)
		return ANSWER_AGAIN;
	return finish_page(run);
}

/* The client's cursor */

static bool
can_save(const struct resp_call *call)
{
	return call->cursors != NULL &&
	    call->cursors->is_writable(call->cursors->context, call);
}

/*
 * Returns true while the call waits for this node to catch up. A local read can
 * arrive before the entry of a cursor that another node has issued.
 */
static bool
awaits_cursor(const struct scan_run *run)
{
	const struct scan_cursor_store *cursors = run->call->cursors;

	if (cursors == NULL || run->scan->has_caught_up)
		return false;
	run->scan->has_caught_up = cursors->save(cursors->context, run->call,
				       NULL) != SCAN_CURSOR_PENDING;
	return !run->scan->has_caught_up;
}

static enum answer
load_cursor(struct scan_run *run)
{
	struct resp_call *call = run->call;
	const struct scan_cursor_store *cursors = call->cursors;
	struct resp_scan *scan = run->scan;
	struct scan_cursor stored = {.database = call->database};
	bool in_key_order = run->options.cursor == 0;
	bool found = false;
	uint64_t position;
	struct error err;

	if (!scan_cursor_split(run->options.cursor, &stored.id, &position)) {
		scan->position = run->options.cursor;
	} else if (cursors != NULL &&
	    cursors->find(cursors->context, &stored, &found, &err) !=
		STATUS_OK) {
		return resp_wait_or_fail(call, &err);
	} else if (found) {
		scan->cursor = stored;
		scan->position = position;
		scan->is_restarted = has_restart_mark(stored.id);
		in_key_order = position == 0 && stored.keys_left > 0;
	} else if (awaits_cursor(run)) {
		return ANSWER_WAITS;
	} else {
		scan->is_restarted = true;
		in_key_order = !has_restart_mark(stored.id);
	}
	apply_prefix(run);
	return in_key_order && can_save(call) ? read_page(run)
					      : begin_selection(run);
}

enum answer
resp_run_scan(struct resp_call *call)
{
	static enum answer (*const phases[])(struct scan_run * run) = {
	    [LOAD_CURSOR] = load_cursor,
	    [READ_PAGE] = read_page,
	    [FINISH_PAGE] = finish_page,
	    [FIND_END] = find_end,
	    [SAVE_CURSOR] = save_cursor,
	    [SELECT] = select_keys,
	};
	struct tcp_task *task = call->task;
	struct scan_run run = {.call = call};

	if (!resp_take_cursor(call, 1, &run.options) ||
	    !resp_take_scan_options(call, 2, &run.options))
		return ANSWER_REPLIED;
	if (run.options.is_typed_away) {
		write_head(call, 0, 0);
		return ANSWER_REPLIED;
	}
	if (task->scan == NULL) {
		task->scan = arena_new(&task->memory, sizeof(*task->scan));
		*task->scan = (struct resp_scan){.phase = LOAD_CURSOR};
	}
	run.scan = task->scan;
	run.matches_all =
	    slice_equal(run.options.pattern, slice_of_string("*"));
	return phases[run.scan->phase](&run);
}

bool
resp_scan_needs_cursor(const struct resp_call *call)
{
	uint64_t cursor;
	uint64_t position;
	uint64_t id;

	if (!is_keyspace_scan(call->command) ||
	    !parse_cursor(call->arguments[1], &cursor))
		return false;
	return cursor == 0
	    ? count_entries(call) > PAGE_KEYS_MIN
	    : scan_cursor_split(cursor, &id, &position) && position == 0;
}
