/*
 * SORT and SORT_RO.
 *
 * These commands may look up keys that no argument names, one for each element,
 * and SORT may store its result. A STORE or a long sort runs in a script
 * worker.
 */
#include <errno.h>
#include <stdlib.h>

#include "common/base/arena.h"
#include "common/base/arithmetic.h"
#include "common/engine/shard/slot.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_ordered.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* A frontend sorts this many elements in about a millisecond. */
#define LOCAL_COST_MAX 4096U

/* A lookup costs as much as this many elements, and so do its bytes. */
#define LOOKUP_COST 2U
#define BYTES_PER_COST 512U

/* An item is small, because there is one for each element. */
struct item {
	uint32_t offset; /* of the element, in sorting.elements */
	uint32_t size;
	union {
		double number; /* its weight without ALPHA */
		const struct slice
		    *weight; /* with ALPHA and BY; NULL if missing */
	};
};

struct sorting {
	struct arena memory;
	struct buffer key; /* of the last lookup */
	uint64_t cost; /* so far, as in LOCAL_COST_MAX */
	size_t kept_bytes; /* of the elements, items and weights */
	enum value_type type;
	const uint8_t *elements;
	struct item *items;
	uint32_t count;
	struct slice by; /* size 0: the elements themselves */
	struct slice *gets; /* patterns */
	uint32_t get_count;
	int64_t offset;
	int64_t limit; /* negative: all */
	uint32_t first; /* those that are shown */
	uint32_t end;
	bool is_constant; /* BY says nothing of the element: they stay */
	bool is_alpha;
	bool is_descending;
	bool stores;
};

/* Options */

/* Returns the '*' that an element replaces in a pattern, or NULL. */
static const uint8_t *
find_star(struct slice pattern)
{
	return pattern.size > 0 ? memchr(pattern.data, '*', pattern.size)
				: NULL;
}

static bool
take_option(struct resp_call *call, uint32_t *index, struct sorting *out)
{
	struct slice word = call->arguments[*index];
	uint32_t left = call->count - *index - 1;

	if (resp_is_word(word, "asc") || resp_is_word(word, "desc")) {
		out->is_descending = resp_is_word(word, "desc");
	} else if (resp_is_word(word, "alpha")) {
		out->is_alpha = true;
	} else if (resp_is_word(word, "limit") && left >= 2) {
		*index += 2;
		return resp_take_integer(call, *index - 1, &out->offset) &&
		    resp_take_integer(call, *index, &out->limit);
	} else if (resp_is_word(word, "store") && left >= 1 &&
	    call->command->class == REQUEST_WRITE) {
		++*index;
		out->stores = true;
	} else if (resp_is_word(word, "by") && left >= 1) {
		out->by = call->arguments[++*index];
		out->is_constant = find_star(out->by) == NULL;
	} else if (resp_is_word(word, "get") && left >= 1) {
		out->gets[out->get_count++] = call->arguments[++*index];
	} else {
		return resp_reject(call, RESP_ERROR_SYNTAX);
	}
	return true;
}

static bool
parse_options(struct resp_call *call, struct sorting *out)
{
	out->limit = -1;
	out->gets = arena_new(&out->memory, call->count * sizeof(*out->gets));
	for (uint32_t i = 2; i < call->count; i++)
		if (!take_option(call, &i, out))
			return false;
	return true;
}

bool
resp_sort_has_patterns(struct resp_call *call)
{
	struct sorting sorting = {0};
	bool is_valid = parse_options(call, &sorting);
	bool has_patterns = find_star(sorting.by) != NULL;

	for (uint32_t i = 0; i < sorting.get_count; i++)
		has_patterns |= find_star(sorting.gets[i]) != NULL;
	arena_deinit(&sorting.memory);
	return is_valid && has_patterns;
}

static bool
stays_in_slot(struct slice pattern, int slot)
{
	const uint8_t *star = find_star(pattern);

	return star == NULL ||
	    slot_of_prefix(0,
		slice_of(pattern.data, (size_t)(star - pattern.data))) == slot;
}

bool
resp_sort_stays_in_slot(const struct resp_call *call)
{
	int slot = key_slot(call->arguments[1]);
	struct resp_call parsed = *call;
	struct sorting sorting = {0};
	struct buffer ignored = {0};
	bool is_valid;
	bool stays;

	parsed.out = &ignored;
	is_valid = parse_options(&parsed, &sorting);
	stays = stays_in_slot(sorting.by, slot);
	for (uint32_t i = 0; i < sorting.get_count; i++)
		stays = stays && stays_in_slot(sorting.gets[i], slot);
	arena_deinit(&sorting.memory);
	buffer_deinit(&ignored);
	return stays || !is_valid;
}

/* Returns false if the command has to move to a script worker. */
static bool
add_cost(struct resp_call *call, struct sorting *sorting, uint64_t cost)
{
	sorting->cost += cost;
	if (sorting->cost <= LOCAL_COST_MAX || !call->may_move)
		return true;
	call->moves = true;
	return false;
}

/* Elements */

static struct slice
element_of(const struct sorting *sorting, const struct item *item)
{
	return slice_of(sorting->elements + item->offset, item->size);
}

/* Returns the positions that LIMIT selects among `count` elements. */
static struct tree_range
limit_range(const struct sorting *sorting, uint64_t count)
{
	uint64_t first =
	    sorting->offset < 0 ? 0 : u64_min((uint64_t)sorting->offset, count);

	return (struct tree_range){.from = first,
	    .end = sorting->limit < 0
		? count
		: u64_min(first + (uint64_t)sorting->limit, count)};
}

static bool
add_member(void *context, uint64_t rank, const struct element *element)
{
	ordered_add(context, VALUE_LIST, element->member, SLICE_EMPTY);
	return true;
}

/* Reads only the elements that LIMIT selects, for an order that is kept. */
static bool
open_page(struct resp_call *call, struct sorting *sorting, enum value_type type,
    struct packed *out)
{
	struct buffer row = {0};
	const struct resp_collection collection = {add_member, &row, &row, 0};
	struct tree_range range;
	struct value_tree value;
	enum status status;
	struct error err;

	if (!resp_open_ordered(call, 1, type, &value))
		return false;
	range = limit_range(sorting, value.tree.count);
	if (sorting->is_descending)
		range =
		    (struct tree_range){.from = value.tree.count - range.end,
			.end = value.tree.count - range.from};
	if (!resp_may_read(call, &value, range.end - range.from))
		return false;
	status = resp_collect(&value.tree, &range, &collection, &err);
	*out = (struct packed){VALUE_LIST, (uint32_t)(range.end - range.from),
	    arena_dup(&sorting->memory, buffer_slice(&row))};
	buffer_deinit(&row);
	sorting->offset = 0;
	return status == STATUS_OK || resp_ordered_fail(call, 1, &err);
}

static bool
open_elements(
    struct resp_call *call, struct sorting *sorting, struct packed *out)
{
	struct tcp_entry entry;
	bool found = false;

	if (sorting->is_constant && sorting->limit >= 0 &&
	    !resp_look_up(call, 1, &entry, &found))
		return false;
	if (found &&
	    (entry.type == VALUE_LIST || entry.type == VALUE_SORTED_SET))
		return open_page(call, sorting, entry.type, out);
	return resp_open_any(call, 1,
	    1u << VALUE_LIST | 1u << VALUE_SET | 1u << VALUE_SORTED_SET,
	    &sorting->memory, out);
}

static bool
take_elements(struct resp_call *call, struct sorting *out)
{
	struct packed packed = {0};
	struct element element;
	size_t item_bytes;

	if (!open_elements(call, out, &packed) ||
	    !add_cost(call, out, packed.count))
		return false;
	/* The elements have been copied from there. */
	buffer_deinit(&call->task->whole);
	item_bytes = (packed.count + (size_t)1) * sizeof(*out->items);
	out->kept_bytes = packed.elements.size + item_bytes;
	if (out->kept_bytes > RESP_COLLECTED_BYTES_MAX)
		return resp_reject_limit(call,
		    "ERR %u elements are too many to sort in %u bytes; use a "
		    "sorted set",
		    packed.count, RESP_COLLECTED_BYTES_MAX);
	out->type = packed.type;
	out->elements = packed.elements.data;
	out->items = arena_new(&out->memory, item_bytes);
	for (; packed_next(&packed, &element); out->count++)
		out->items[out->count] = (struct item){
		    .offset = (uint32_t)(element.member.data - out->elements),
		    .size = (uint32_t)element.member.size};
	return true;
}

/* Applies LIMIT to the items. */
static void
cut_items(struct sorting *sorting)
{
	struct tree_range range = limit_range(sorting, sorting->count);

	sorting->first = (uint32_t)range.from;
	sorting->end = (uint32_t)range.end;
}

/* Patterns */

/* Splits off the hash field after "->". Returns an empty slice if none. */
static struct slice
split_field(struct slice *pattern, size_t star)
{
	for (size_t i = star + 1; i + 2 < pattern->size; i++)
		if (pattern->data[i] == '-' && pattern->data[i + 1] == '>') {
			struct slice field = slice_of(
			    pattern->data + i + 2, pattern->size - i - 2);

			pattern->size = i;
			return field;
		}
	return SLICE_EMPTY;
}

static struct slice
fill_in(
    struct buffer *key, struct slice pattern, size_t star, struct slice word)
{
	buffer_replace(key, slice_of(pattern.data, star));
	buffer_append_slice(key, word);
	buffer_append_slice(
	    key, slice_of(pattern.data + star + 1, pattern.size - star - 1));
	return buffer_slice(key);
}

static enum status
find_field(const struct resp_call *call, const struct tcp_entry *entry,
    struct slice field, struct slice *out, bool *found, struct error *err)
{
	struct element element = {0};
	struct value_view hash;

	(void)value_view_open(call->store, entry, &hash);
	if (value_view_find(&hash, field, &element, found, err) != STATUS_OK)
		return err->code;
	*out = element.value;
	return STATUS_OK;
}

/*
 * Resolves a BY or GET pattern: "#" is the element itself. Any other pattern
 * names a string or a hash field, with the element in place of '*'. *out has no
 * data if that does not exist, and is borrowed until the next lookup.
 */
static enum status
look_up(struct resp_call *call, struct sorting *sorting, struct slice pattern,
    struct slice word, struct slice *out, struct error *err)
{
	const uint8_t *at = find_star(pattern);
	struct tcp_entry entry;
	struct slice field;
	struct slice key;
	bool found;

	*out = SLICE_EMPTY;
	if (pattern.size == 1 && pattern.data[0] == '#')
		*out = word;
	if (at == NULL)
		return STATUS_OK;
	field = split_field(&pattern, (size_t)(at - pattern.data));
	key =
	    fill_in(&sorting->key, pattern, (size_t)(at - pattern.data), word);
	if (key.size == 0 || key.size > call->server->key_bytes_max)
		return STATUS_OK;
	if (call->store->ask(call->store->context, call->database, key, &entry,
		&found, err) != STATUS_OK)
		return err->code;
	resp_count_lookup(call, key, found);
	sorting->cost += LOOKUP_COST;
	if (found && field.size == 0 &&
	    value_complete_string(
		call->store, &entry, &call->task->whole, err) != STATUS_OK)
		return err->code;
	if (!found ||
	    (field.size > 0 ? entry.type != VALUE_HASH
			    : !value_type_is_string(entry.type)))
		return STATUS_OK;
	*out = entry.value;
	if (field.size > 0 &&
	    find_field(call, &entry, field, out, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		*out = SLICE_EMPTY;
	else if (out->size == 0)
		*out =
		    slice_of_string(""); /* it has data, unlike a missing one */
	return STATUS_OK;
}

/* Sorting */

/* Copies a borrowed weight, for ALPHA. */
static enum status
keep_weight(struct sorting *sorting, struct item *item, struct slice weight,
    struct error *err)
{
	struct slice *kept;

	item->weight = NULL;
	if (weight.data == NULL)
		return STATUS_OK;
	sorting->kept_bytes += sizeof(*kept) + weight.size;
	if (resp_check_collected(sorting->kept_bytes, err) != STATUS_OK)
		return err->code;
	kept = arena_new(&sorting->memory, sizeof(*kept));
	*kept = arena_dup(&sorting->memory, weight);
	item->weight = kept;
	return STATUS_OK;
}

/* Finds the weight of each item. Returns false after writing the error. */
static bool
weigh(struct resp_call *call, struct sorting *sorting)
{
	bool has_pattern = sorting->by.size > 0;
	bool is_valid = true;
	struct error err;

	for (uint32_t i = 0; i < sorting->count; i++) {
		struct item *item = &sorting->items[i];
		struct slice weight = element_of(sorting, item);

		if (has_pattern &&
		    (look_up(call, sorting, sorting->by, weight, &weight,
			 &err) != STATUS_OK ||
			(sorting->is_alpha &&
			    keep_weight(sorting, item, weight, &err) !=
				STATUS_OK)))
			return resp_ordered_fail(call, 1, &err);
		if (!add_cost(call, sorting, weight.size / BYTES_PER_COST))
			return false;
		if (sorting->is_alpha || weight.data == NULL)
			continue;
		is_valid &=
		    resp_parse_number(weight, &item->number) && errno != ERANGE;
	}
	if (!is_valid)
		resp_write_error(call->out,
		    "ERR One or more scores can't be converted into double");
	return is_valid;
}

static int
compare_items(const void *a, const void *b, void *context)
{
	const struct sorting *sorting = context;
	const struct item *x = a;
	const struct item *y = b;
	int order;

	if (!sorting->is_alpha && x->number != y->number)
		order = x->number < y->number ? -1 : 1;
	else if (!sorting->is_alpha || sorting->by.size == 0)
		order = slice_compare(
		    element_of(sorting, x), element_of(sorting, y));
	else if (x->weight == NULL || y->weight == NULL)
		order = (x->weight != NULL) - (y->weight != NULL);
	else
		order = slice_compare(*x->weight, *y->weight);
	if (order != 0)
		return sorting->is_descending ? -order : order;
	/* Equal items keep their order. */
	return x->offset < y->offset ? -1 : x->offset > y->offset;
}

static void
reverse(struct sorting *sorting)
{
	for (uint32_t i = 0; i < sorting->count / 2; i++) {
		struct item *x = &sorting->items[i];
		struct item *y = &sorting->items[sorting->count - 1 - i];
		struct item item = *x;

		*x = *y;
		*y = item;
	}
}

/* Reads and sorts; false as resp_look_up_whole(). */
static bool
sort(struct resp_call *call, struct sorting *out)
{
	if (!parse_options(call, out) || !take_elements(call, out))
		return false;
	/* A set has no order that would be the same everywhere. */
	if (out->is_constant && out->type == VALUE_SET) {
		out->is_constant = false;
		out->is_alpha = true;
		out->by = SLICE_EMPTY;
	}
	if (out->is_constant && out->is_descending)
		reverse(out);
	cut_items(out);
	if (out->is_constant || out->count == 0)
		return true;
	if (!weigh(call, out))
		return false;
	qsort_r(
	    out->items, out->count, sizeof(*out->items), compare_items, out);
	return true;
}

/* Replying */

/*
 * Passes each result to `show`, without data if it is missing. A failure
 * removes all that follows `mark` from `out`.
 */
static bool
go_over(struct resp_call *call, struct sorting *sorting,
    void (*show)(
	struct resp_call *call, struct buffer *out, const struct slice *value),
    struct buffer *out, size_t mark)
{
	struct error err;

	for (uint32_t i = sorting->first; i < sorting->end; i++) {
		struct slice word = element_of(sorting, &sorting->items[i]);
		struct slice value;

		if (sorting->get_count == 0)
			show(call, out, &word);
		for (uint32_t j = 0; j < sorting->get_count; j++) {
			if (look_up(call, sorting, sorting->gets[j], word,
				&value, &err) != STATUS_OK ||
			    resp_check_collected(sorting->kept_bytes +
				    buffer_size(out) - mark + value.size,
				&err) != STATUS_OK) {
				out->end = out->start + mark;
				return resp_ordered_fail(call, 1, &err);
			}
			if (!add_cost(
				call, sorting, value.size / BYTES_PER_COST)) {
				out->end = out->start + mark;
				return false;
			}
			show(call, out, &value);
		}
	}
	return true;
}

static void
write_value(
    struct resp_call *call, struct buffer *out, const struct slice *value)
{
	if (value->data != NULL)
		resp_write_bulk(out, *value);
	else
		resp_write_null(out, resp_protocol(call));
}

static void
add_value(struct resp_call *call, struct buffer *out, const struct slice *value)
{
	ordered_add(out, VALUE_LIST, *value, SLICE_EMPTY);
}

static enum answer
store(struct resp_call *call, struct slice row, uint32_t count)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	const struct command target = {
	    .database = call->database, .key = call->arguments[keys.other]};

	return resp_check_key(call, keys.other)
	    ? resp_queue_whole(
		  call, target, (struct packed){VALUE_LIST, count, row})
	    : ANSWER_REPLIED;
}

enum answer
resp_run_sort(struct resp_call *call)
{
	struct batch_builder *batch = call->batch;
	size_t mark = buffer_size(call->out);
	struct sorting sorting = {0};
	struct buffer row = {0};
	enum answer answer = ANSWER_REPLIED;
	bool is_read;
	uint32_t count;

	/* Read from the store, which includes the script's earlier writes. */
	if (resp_runs_with_scripts(call))
		call->batch = NULL;
	is_read = sort(call, &sorting);
	count = (sorting.end - sorting.first) *
	    (sorting.get_count > 0 ? sorting.get_count : 1);
	if (is_read && sorting.stores) {
		is_read = go_over(call, &sorting, add_value, &row, 0);
	} else if (is_read) {
		resp_write_array(call->out, count);
		is_read = go_over(call, &sorting, write_value, call->out, mark);
	}
	buffer_deinit(&sorting.key);
	arena_deinit(&sorting.memory);
	if (!is_read)
		answer = resp_unread(call);
	call->batch = batch;
	if (is_read && sorting.stores)
		answer = store(call, buffer_slice(&row), count);
	buffer_deinit(&row);
	return answer;
}
