#include "frontend/redis/commands/collections/resp_elements.h"

#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/base/rng.h"
#include "common/codec/decimal.h"
#include "common/codec/glob.h"
#include "common/engine/types/members.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "frontend/redis/commands/collections/resp_ordered.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* The least that an element takes in a reply. */
#define SHORTEST_BULK 6

/* Larger values are not read whole on a frontend's event loop. */
#define HERE_BYTES_MAX (256u << 10)

/* Reading */

bool
resp_open_value(struct resp_call *call, uint32_t index, enum value_type type,
    struct value_view *out)
{
	struct tcp_entry entry;
	struct error err;
	bool found;

	if (!resp_look_up(call, index, &entry, &found))
		return false;
	if (!found) {
		*out = value_view_empty(type);
		return true;
	}
	if (entry.type != type)
		return resp_reject(call, RESP_ERROR_TYPE);
	if (!value_view_open(call->store, &entry, out))
		return resp_reject_limit(call, RESP_ERROR_DAMAGED);
	value_view_keep_cuts(out, &call->task->memory);
	return LIKELY(!out->has_deadlines) ||
	    value_view_count(out, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}

/* Replaces a large value's head by the whole value. False on error or wait. */
static bool
complete(struct resp_call *call, uint32_t index, struct tcp_entry *entry)
{
	struct value_view view;
	struct error err;
	uint64_t bytes;

	(void)value_view_open(call->store, entry, &view);
	bytes = view.is_large ? view.bytes : 0;
	if (bytes > HERE_BYTES_MAX && call->may_move) {
		call->moves = true;
		return false;
	}
	if (bytes > RESP_REPLY_BYTES_MAX)
		return resp_reject_limit(call,
		    "ERR the collection has %" PRIu64 " bytes, but '%s' reads "
		    "at most %u; read it with a range or a scan command",
		    bytes, call->command->name, RESP_REPLY_BYTES_MAX);
	return value_complete(call->store, entry, RESP_REPLY_BYTES_MAX, true,
		   &call->task->whole, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}

bool
resp_look_up_whole(
    struct resp_call *call, uint32_t index, struct tcp_entry *out, bool *found)
{
	return resp_look_up(call, index, out, found) &&
	    (!*found || complete(call, index, out));
}

bool
resp_open_any(struct resp_call *call, uint32_t index, unsigned types,
    struct arena *memory, struct packed *out)
{
	struct value_view view;
	struct tcp_entry entry;
	bool found;

	if (!resp_look_up_whole(call, index, &entry, &found))
		return false;
	if (!found)
		return true;
	if ((types >> entry.type & 1) == 0)
		return resp_reject(call, RESP_ERROR_TYPE);
	entry.value = arena_dup(memory, entry.value);
	if (!value_view_open(call->store, &entry, &view))
		return resp_reject_limit(call, RESP_ERROR_DAMAGED);
	*out = view.packed;
	return true;
}

bool
resp_find(struct resp_call *call, uint32_t index,
    const struct value_view *value, struct slice member, struct element *out,
    bool *found)
{
	struct error err;

	return value_view_find(value, member, out, found, &err) == STATUS_OK ||
	    resp_ordered_fail(call, index, &err);
}

static void
write_element(
    struct resp_call *call, const struct element *element, unsigned parts)
{
	if ((parts & PART_MEMBER) != 0)
		resp_write_bulk(call->out, element->member);
	if ((parts & PART_VALUE) != 0)
		resp_write_bulk(call->out, element->value);
	if ((parts & (PART_SCORE | PART_SCORE_TEXT)) != 0)
		resp_write_double(call->out,
		    (parts & PART_SCORE) != 0 ? resp_protocol(call) : 2,
		    score_load(element->value));
}

void
resp_write_elements(
    struct resp_call *call, struct packed packed, unsigned parts)
{
	struct element element;

	while (packed_next(&packed, &element))
		write_element(call, &element, parts);
}

enum answer
resp_reply_all(struct resp_call *call, const struct value_view *value,
    size_t mark, resp_element_writer *write)
{
	const struct resp_listing listing = {1, mark, write};

	return resp_write_sample(call, &listing, value, value->count)
	    ? ANSWER_REPLIED
	    : resp_unread(call);
}

/* Each is in a bucket of its own; the disk is asked for all at once. */
static enum answer
run_each_apart(struct resp_call *call, const struct value_view *value,
    resp_field_writer *write)
{
	struct buffer replies = {0};
	bool is_read = true;
	struct error err;
	uint32_t next = 2;

	for (; next < call->count &&
	     !resp_multi_get_defers_fields(call, next, buffer_size(&replies));
	     next++) {
		struct element element;
		bool found;

		if (!resp_find(call, 1, value, call->arguments[next], &element,
			&found)) {
			is_read = false;
			if (call->cold == 0)
				break;
			continue;
		}
		write(&replies, resp_protocol(call),
		    found ? &element.value : NULL);
		if (resp_check_collected(buffer_size(&replies), &err) !=
		    STATUS_OK) {
			is_read = resp_ordered_fail(call, 1, &err);
			break;
		}
	}
	if (is_read) {
		resp_write_array(call->out, call->count - 2);
		buffer_append_slice(call->out, buffer_slice(&replies));
		if (next < call->count)
			resp_defer_fields(call, next, write);
	}
	buffer_deinit(&replies);
	return is_read ? ANSWER_REPLIED : resp_unread(call);
}

/* Goes over the elements once, however many are asked for. */
static void
run_each_packed(
    struct resp_call *call, struct value_page page, resp_field_writer *write)
{
	uint32_t count = call->count - 2;
	size_t mark = buffer_size(call->out);
	struct arena memory = {0};
	struct error err;
	struct members named;
	struct slice *values;
	struct element element;
	bool is_new;

	members_init(&named, &memory, count);
	values = arena_new(&memory, count * sizeof(*values));
	memset(values, 0, count * sizeof(*values));
	for (uint32_t i = 2; i < call->count; i++)
		(void)members_add(&named, call->arguments[i], &is_new);
	while (value_page_next(&page, &element)) {
		uint32_t number = members_find(&named, element.member);

		if (number != MEMBER_NONE)
			values[number] = element.value;
	}
	resp_write_array(call->out, count);
	for (uint32_t i = 2; i < call->count; i++) {
		const struct slice *value =
		    &values[members_find(&named, call->arguments[i])];

		write(call->out, resp_protocol(call),
		    value->data != NULL ? value : NULL);
		if (resp_check_collected(buffer_size(call->out) - mark, &err) !=
		    STATUS_OK) {
			call->out->end = call->out->start + mark;
			(void)resp_reply_failure(call, &err);
			break;
		}
	}
	arena_deinit(&memory);
}

enum answer
resp_run_each(
    struct resp_call *call, enum value_type type, resp_field_writer *write)
{
	struct value_view value;

	if (!resp_open_value(call, 1, type, &value))
		return resp_unread(call);
	if (value.is_large)
		return run_each_apart(call, &value, write);
	run_each_packed(call, value_view_only_page(&value), write);
	return ANSWER_REPLIED;
}

/* Scanning */

/* One page of HSCAN, SSCAN or ZSCAN. */
struct scan_page {
	struct resp_call *call;
	struct scan_options options;
	unsigned parts;
	struct buffer shown; /* elements, as the reply has them */
	struct buffer stored; /* the memory of struct page_request */
	size_t count;
};

static void
scan_element(struct scan_page *page, const struct element *element)
{
	struct buffer *out = page->call->out;

	if (!glob_matches(page->options.pattern, element->member))
		return;
	page->count++;
	page->call->out = &page->shown;
	write_element(page->call, element, page->parts);
	page->call->out = out;
}

/*
 * Scans the pages from the cursor on, until COUNT elements were examined.
 * Part of the first bucket may have been returned before it was merged with
 * another.
 */
static bool
scan_pages(
    struct scan_page *page, const struct value_view *value, uint64_t *cursor)
{
	uint64_t wanted = (uint64_t)page->options.count;
	uint64_t seen = 0;
	struct error err;

	for (unsigned lookups = 0; lookups < TCP_STEPS_MAX &&
	     *cursor <= UINT32_MAX && seen < wanted;) {
		const struct page_request request = {
		    .cursor = (uint32_t)*cursor,
		    .count_max =
			(uint32_t)u64_min(wanted - seen, PAGE_FIELDS_MAX),
		    .bytes_max = PAGE_FIELD_BYTES_MAX,
		    .memory = &page->stored};
		struct value_page stored;
		struct element element;

		if (value_view_page(value, &request, &stored, &err) !=
		    STATUS_OK) {
			if (err.code == STATUS_COLD && seen > 0)
				value_view_prefetch(value, request.cursor);
			return resp_ordered_fail(page->call, 1, &err);
		}
		stored.from = (uint32_t)*cursor;
		seen += stored.rest.count;
		lookups += stored.lookups;
		while (value_page_next(&stored, &element))
			scan_element(page, &element);
		*cursor = stored.next;
		if (buffer_size(&page->shown) > RESP_REPLY_BYTES_MAX / 2)
			break;
	}
	return true;
}

static void
write_page(const struct scan_page *page, uint32_t cursor)
{
	struct buffer *out = page->call->out;
	char text[DECIMAL_BYTES_MAX];

	resp_write_array(out, 2);
	resp_write_bulk(out, slice_of(text, decimal_format(cursor, text)));
	resp_write_array(
	    out, page->parts == PART_MEMBER ? page->count : 2 * page->count);
	buffer_append_slice(out, buffer_slice(&page->shown));
}

enum answer
resp_scan_elements(struct resp_call *call, enum value_type type, unsigned parts)
{
	struct scan_page page = {.call = call, .parts = parts};
	struct value_view value;
	uint64_t cursor;
	bool is_read;

	if (!resp_take_cursor(call, 2, &page.options) ||
	    !resp_open_value(call, 1, type, &value))
		return resp_unread(call);
	/* Invalid options are an error only if the key exists. */
	if (value.count > 0 && !resp_take_scan_options(call, 3, &page.options))
		return ANSWER_REPLIED;
	if (page.options.without_values)
		page.parts = PART_MEMBER;
	cursor = value.is_large ? page.options.cursor : 0;
	is_read = scan_pages(&page, &value, &cursor);
	if (is_read)
		write_page(&page, cursor > UINT32_MAX ? 0 : (uint32_t)cursor);
	buffer_deinit(&page.shown);
	buffer_deinit(&page.stored);
	return is_read ? ANSWER_REPLIED : resp_unread(call);
}

/* At random */

#define ERROR_TOO_MANY \
	"ERR the reply would have over %u bytes; ask for fewer elements"

/* As value_view_pick(); false as resp_open_value(). */
static bool
pick(struct resp_call *call, const struct value_view *value, struct rng *rng,
    struct element *out, bool *found)
{
	struct value_pick picked;
	struct error err;

	if (value_view_pick(value, rng, &picked, &err) != STATUS_OK)
		return resp_ordered_fail(call, 1, &err);
	*out = picked.element;
	*found = picked.is_found;
	return true;
}

enum answer
resp_run_random(struct resp_call *call, enum value_type type)
{
	struct rng rng = resp_draws_take(&call->session->draws);
	struct value_view value;
	struct element element;
	bool found;

	if (!resp_open_value(call, 1, type, &value))
		return resp_unread(call);
	if (!pick(call, &value, &rng, &element, &found))
		return resp_unread(call);
	if (found)
		resp_write_bulk(call->out, element.member);
	else
		resp_write_null(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

static resp_element_writer *
random_writer(unsigned parts)
{
	if (parts == PART_MEMBER)
		return resp_write_member;
	return (parts & PART_SCORE) != 0 ? resp_write_score_pair
					 : resp_write_field_pair;
}

static void
write_random(const struct resp_call *call, struct buffer *out,
    const struct element *element, unsigned parts)
{
	random_writer(parts)(out, resp_protocol(call), element);
}

static void
write_randoms_header(struct resp_call *call, uint64_t count, unsigned parts)
{
	resp_write_array(call->out,
	    parts != PART_MEMBER && !call->session->is_resp3 ? 2 * count
							     : count);
}

/* Replies with `count` random elements, which may repeat. */
static enum answer
write_any(struct resp_call *call, struct value_page page, uint64_t count,
    unsigned parts)
{
	struct rng rng = resp_draws_take(&call->session->draws);
	struct arena memory = {0};
	struct element *elements;
	size_t mark = buffer_size(call->out);
	uint32_t known = 0;

	elements = arena_new(&memory, page.rest.count * sizeof(*elements));
	while (value_page_next(&page, &elements[known]))
		known++;
	write_randoms_header(call, count, parts);
	for (; count > 0 && known > 0 &&
	     count <= RESP_REPLY_BYTES_MAX / SHORTEST_BULK &&
	     buffer_size(call->out) - mark <= RESP_REPLY_BYTES_MAX;
	     count--)
		write_random(
		    call, call->out, &elements[rng_below(&rng, known)], parts);
	arena_deinit(&memory);
	if (count == 0)
		return ANSWER_REPLIED;
	call->out->end = call->out->start + mark;
	return resp_refuse_limit(call, ERROR_TOO_MANY, RESP_REPLY_BYTES_MAX);
}

/* More slow picks than this would delay other clients. */
#define SLOW_PICKS_MAX 256u

/* The elements that follow a picked one, in the order of their hashes. */
struct picked_run {
	struct value_page page;
	struct buffer memory;
};

/* As pick(), but each pick also yields the rest of its run. */
static bool
pick_in_runs(struct resp_call *call, struct picked_run *run, struct rng *rng,
    struct element *out, bool *found)
{
	const struct value_view *value = run->page.view;
	struct page_request request = {.count_max = SLOW_PICK_LOOKUPS,
	    .bytes_max = PAGE_FIELD_BYTES_MAX,
	    .memory = &run->memory};
	struct error err;

	while (!value_page_next(&run->page, out)) {
		if (!pick(call, value, rng, out, found))
			return false;
		if (!*found)
			break;
		request.cursor = value_view_cursor(value, out->member);
		if (value_view_page(value, &request, &run->page, &err) !=
		    STATUS_OK)
			return resp_ordered_fail(call, 1, &err);
	}
	return true;
}

/* Picks `count` distinct elements of a large value, which has many more. */
static enum answer
write_picked(struct resp_call *call, const struct value_view *value,
    uint64_t count, unsigned parts)
{
	struct rng rng = resp_draws_take(&call->session->draws);
	struct buffer *out = call->out;
	size_t mark = buffer_size(out);
	bool takes_runs =
	    count > SLOW_PICKS_MAX && value_view_picks_slowly(value);
	struct picked_run run = {.page.view = value};
	struct buffer picked = {0};
	struct arena memory = {0};
	struct members members;
	bool is_read = true;
	bool found = true;
	uint64_t written = 0;
	uint64_t missed = 0;

	members_init(&members, &memory, (uint32_t)count);
	while (written + missed < count && found &&
	    buffer_size(&picked) <= RESP_REPLY_BYTES_MAX) {
		struct rng own = rng_split(&rng);
		struct element element;
		bool is_new;

		if (!(takes_runs
			    ? pick_in_runs(call, &run, &own, &element, &found)
			    : pick(call, value, &own, &element, &found))) {
			is_read = false;
			/* The other picks add their pages to the same wait. */
			if (call->cold == 0 || takes_runs ||
			    buffer_size(out) > mark)
				break;
			missed++;
			continue;
		}
		if (!found)
			break;
		if (members_find(&members, element.member) != MEMBER_NONE)
			continue;
		(void)members_add(
		    &members, arena_dup(&memory, element.member), &is_new);
		write_random(call, &picked, &element, parts);
		written++;
	}
	if (is_read && buffer_size(&picked) > RESP_REPLY_BYTES_MAX) {
		(void)resp_refuse_limit(
		    call, ERROR_TOO_MANY, RESP_REPLY_BYTES_MAX);
	} else if (is_read) {
		write_randoms_header(call, written, parts);
		buffer_append_slice(out, buffer_slice(&picked));
	}
	buffer_deinit(&run.memory);
	buffer_deinit(&picked);
	arena_deinit(&memory);
	return is_read ? ANSWER_REPLIED : resp_unread(call);
}

/* Distinct elements are picked in one step, so only up to these limits. */
#define PICKED_SHARE 4
#define PICKED_COUNT_MAX 32768u
#define PICKED_BYTES_MAX (8u << 20)

static bool
is_few(const struct value_view *value, uint64_t count)
{
	return count < value->count / PICKED_SHARE &&
	    count <= PICKED_COUNT_MAX &&
	    value->bytes / value->count * count <= PICKED_BYTES_MAX;
}

/* A negative count allows repetitions. */
static enum answer
write_randoms(struct resp_call *call, const struct value_view *value,
    int64_t count, unsigned parts)
{
	const struct resp_listing listing = {
	    1, buffer_size(call->out), random_writer(parts)};
	uint64_t wanted = (uint64_t)(count < 0 ? -count : count);
	bool repeats = count < 0 && value->count > 0;

	if (repeats && !value->is_large)
		return write_any(
		    call, value_view_only_page(value), wanted, parts);
	if (!repeats && value->is_large && is_few(value, wanted))
		return write_picked(call, value, wanted, parts);
	if (!repeats && wanted > value->count)
		wanted = value->count;
	write_randoms_header(call, wanted, parts);
	return (repeats ? resp_write_picks : resp_write_sample)(
		   call, &listing, value, wanted)
	    ? ANSWER_REPLIED
	    : resp_unread(call);
}

enum answer
resp_run_randoms(struct resp_call *call, enum value_type type, unsigned parts)
{
	struct value_view value;
	int64_t count;

	if (!resp_take_integer(call, 2, &count))
		return ANSWER_REPLIED;
	if (count == INT64_MIN)
		return resp_refuse(call,
		    "ERR value is out of range, value must between %" PRId64
		    " and %" PRId64,
		    -INT64_MAX, INT64_MAX);
	if (call->count > 4 ||
	    (call->count == 4 &&
		!resp_is_word(call->arguments[3],
		    type == VALUE_SORTED_SET ? "withscores" : "withvalues")))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 4) {
		parts |= type == VALUE_SORTED_SET ? PART_SCORE : PART_VALUE;
		if (count < -INT64_MAX / 2 || count > INT64_MAX / 2)
			return resp_refuse(call, "ERR value is out of range");
	}
	if (!resp_open_value(call, 1, type, &value))
		return resp_unread(call);
	return write_randoms(call, &value, count, parts);
}

void
resp_elements_read(const struct resp_call *call, struct buffer *list)
{
	uint64_t flags = call->command->flags;
	enum value_type type = resp_value_type(call->command);

	if (value_type_is_ordered(type)) {
		ordered_begin(list,
		    &(struct ordered_change){.type = type, .op = ORDERED_READ});
		return;
	}
	elements_begin(list, ELEMENTS_READ, type);
	for (uint32_t i = 2; (flags & CMD_MEMBERS) != 0 && i < call->count; i++)
		elements_add(list, call->arguments[i], SLICE_EMPTY);
	/* All of it, then. */
	if (!elements_fit(buffer_slice(list)))
		list->end = list->start + 1;
}
