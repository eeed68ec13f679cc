/* The valid mutations and values of streams, and their order. */
#include <string.h>

#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/group_table.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/type_encoding.h"

/* Returns true if `element` is a valid record that may follow `before`. */
static bool
is_next_record(const struct element *before, const struct element *element)
{
	struct group_record ignored;

	return group_record_open(element, &ignored) &&
	    (!tree_is_record(before) ||
		tree_record_compare(before, element) < 0);
}

static bool
are_records(struct slice row)
{
	struct element before = {0};
	struct element element;

	for (; element_take(&row, VALUE_STREAM, &element); before = element)
		if (!is_next_record(&before, &element))
			return false;
	return true;
}

bool
stream_is_valid(struct slice row)
{
	struct element before = {0};
	struct stream_id last = {0};
	struct stream_state state;
	struct element element;

	for (; element_take(&row, VALUE_STREAM, &element); before = element) {
		struct stream_id id = stream_id_load(element.member.data);

		if (row.size == 0)
			return stream_state_take(&element, &state) &&
			    stream_id_compare(state.last, last) >= 0;
		if (is_next_record(&before, &element))
			continue;
		if (tree_is_record(&before) ||
		    stream_id_compare(id, last) <= 0 ||
		    stream_field_count(element.value) == 0)
			return false;
		last = id;
	}
	return false;
}

/* The table of operations */

/*
 * A new entry must have fields, and an id that is only an argument must not.
 * STREAM_BY_ID requires such an id. FORMAT.md defines the arguments of XSETID.
 */
static bool
is_valid_mutation(const struct ordered_change *change, uint64_t count)
{
	uint64_t ids = (change->flags & STREAM_BY_ID) != 0;
	struct slice rest = change->elements;
	struct group_change group;
	struct element element;

	if (group_change_is_op(change->op))
		return group_change_open(change, &group);
	if (change->op == ORDERED_LOAD)
		return are_records(rest);
	if (change->op == ORDERED_REPLACE)
		return rest.size == 0 || stream_is_valid(rest);
	if ((change->op == ORDERED_CUT && count != ids) ||
	    (change->op == ORDERED_PUT && count <= ids))
		return false;
	while (element_take(&rest, VALUE_STREAM, &element)) {
		bool is_entry =
		    change->op == ORDERED_PUT && (rest.size > 0 || ids == 0);

		if (change->op == ORDERED_SET
			? element.value.size != 0 &&
			    element.value.size != STREAM_ID_BYTES
			: is_entry != (stream_field_count(element.value) > 0))
			return false;
	}
	return true;
}

static bool
fix_time(
    const struct ordered_change *change, uint64_t now_ms, struct buffer *out)
{
	struct slice rest = change->elements;
	struct stream_id id;
	struct slice fields;

	if (group_change_is_op(change->op) && change->second == 0) {
		struct ordered_change timed = *change;

		timed.second = (int64_t)now_ms;
		ordered_begin(out, &timed);
		buffer_append_slice(out, rest);
		return true;
	}
	if (change->op != ORDERED_PUT || (change->flags & STREAM_ANY_ID) == 0)
		return false;
	ordered_begin(out, change);
	while (stream_entry_take(&rest, &id, &fields)) {
		if (fields.size > 0 && id.ms == 0)
			id.ms = now_ms;
		stream_entry_append(out, id, fields);
	}
	return true;
}

static bool
is_trailer(const struct element *element)
{
	struct stream_state ignored;

	return stream_state_take(element, &ignored);
}

static int
compare_elements(const struct element *a, const struct element *b)
{
	if (tree_is_record(a) && tree_is_record(b))
		return tree_record_compare(a, b);
	if (tree_is_record(a))
		return is_trailer(b) ? -1 : 1;
	if (tree_is_record(b))
		return is_trailer(a) ? 1 : -1;
	return slice_compare(a->member, b->member);
}

/* Returns the shortest key after the record `a`, up to that of `b`. */
static struct element
record_separator(
    const struct element *a, const struct element *b, struct arena *memory)
{
	struct slice payload;
	struct slice key = tree_record_key(a, &payload);
	struct slice next;
	uint8_t *bytes;
	size_t same = 0;

	if (!tree_is_record(b)) {
		bytes = arena_new(memory, key.size + 1);
		if (key.size > 0)
			memcpy(bytes, key.data, key.size);
		bytes[key.size] = 0;
		return tree_record_bound(slice_of(bytes, key.size + 1), memory);
	}
	next = tree_record_key(b, &payload);
	while (same < key.size && same < next.size &&
	    key.data[same] == next.data[same])
		same++;
	return tree_record_bound(
	    slice_of(next.data, same + (same < next.size)), memory);
}

/*
 * Uses the id after `a`, not the id of `b`: if `b` is the trailer, the next
 * entry must be inserted into its leaf.
 */
static struct element
separator(
    const struct element *a, const struct element *b, struct arena *memory)
{
	uint8_t *bytes = arena_new(memory, STREAM_ID_BYTES);
	struct stream_id id = stream_id_load(a->member.data);

	if (tree_is_record(a))
		return record_separator(a, b, memory);
	(void)stream_id_next(&id);
	stream_id_store(bytes, id);
	return (struct element){.member = slice_of(bytes, STREAM_ID_BYTES)};
}

static struct element
first_key(const struct element *first)
{
	return (struct element){.member = first->member};
}

static void
derive_trailer(const struct element *last, uint64_t count, struct buffer *out)
{
	struct stream_state state = {.added = count};

	if (last != NULL)
		state.last = stream_id_load(last->member.data);
	stream_state_append(out, &state);
}

static void
restore_trailer(const struct element *trailer, struct buffer *mutation)
{
	struct stream_state state;

	CHECK(stream_state_take(trailer, &state));
	stream_state_restore(&state, mutation);
}

static void
repair_records(struct slice elements, struct buffer *out)
{
	struct group_table table = {0};

	group_table_load(&table, elements);
	group_table_encode(&table, out);
	group_table_deinit(&table);
}

#define GROUP_OP                                           \
	.features = ELEMENTS_GROUPS, .edits_middle = true, \
	.elements_max = UINT64_MAX

/* clang-format off */
const struct type_encoding stream_encoding = {
	.ops[ORDERED_PUT] = {
	    .growth = mutation_growth_elements,
	    .command = {"xadd", MUTATION_WRITE, "xadd"},
	    .elements_min = 1, .elements_max = UINT64_MAX,
	    .extra_bytes_max = 1 + STREAM_ID_BYTES},
	.ops[ORDERED_REMOVE] = {
	    .growth = mutation_growth_none,
	    .command = {"xdel", MUTATION_WRITE, "xdel"},
	    .is_splittable = true, .drains = true, .elements_min = 1,
	    .elements_max = UINT64_MAX, .edits_middle = true},
	.ops[ORDERED_CUT] = {
	    .growth = mutation_growth_none,
	    .command = {"xtrim", MUTATION_WRITE, "xtrim"},
	    .elements_max = 1},
	.ops[ORDERED_SET] = {
	    .growth = mutation_growth_elements,
	    .command = {"xsetid", MUTATION_WRITE, "xsetid"},
	    .elements_min = 1, .elements_max = 1, .edits_middle = true},
	.ops[ORDERED_READ] = {
	    .growth = mutation_growth_none,
	    .command = {"xrange", MUTATION_READ, MUTATION_NO_EVENT}},
	.ops[ORDERED_REPLACE] = {
	    .growth = mutation_growth_elements,
	    .command = {"xadd", MUTATION_OVERWRITE, "xadd"},
	    .elements_max = UINT64_MAX},
	.ops[ORDERED_GROUP] = {
	    .growth = mutation_growth_group,
	    .command = {"xgroup|create", MUTATION_WRITE, "xgroup-create"},
	    .variants[0] = {GROUP_SET_ID,
		{"xgroup|setid", MUTATION_WRITE, "xgroup-setid"}},
	    .variants[1] = {GROUP_DESTROY,
		{"xgroup|destroy", MUTATION_WRITE, "xgroup-destroy"}},
	    GROUP_OP},
	.ops[ORDERED_CONSUMER] = {
	    .growth = mutation_growth_group,
	    .command = {"xgroup|createconsumer", MUTATION_WRITE,
		"xgroup-createconsumer"},
	    .variants[0] = {CONSUMER_DELETE,
		{"xgroup|delconsumer", MUTATION_WRITE, "xgroup-delconsumer"}},
	    GROUP_OP},
	/*
	 * A delivery adds pending entries. It follows the creation of its
	 * consumer, so the two are a removal with its bookkeeping.
	 */
	.ops[ORDERED_DELIVER] = {
	    .growth = mutation_growth_delivery,
	    .command = {"xreadgroup", MUTATION_READ_WRITE, MUTATION_NO_EVENT},
	    .variants[0] = {DELIVER_CLAIM,
		{"xclaim", MUTATION_READ_WRITE, MUTATION_NO_EVENT}},
	    .variants[1] = {DELIVER_AUTOCLAIM,
		{"xautoclaim", MUTATION_READ_WRITE, MUTATION_NO_EVENT}},
	    .is_splittable = true, .has_argument_element = true,
	    .drains = true, GROUP_OP},
	.ops[ORDERED_ACK] = {
	    .growth = mutation_growth_none,
	    .command = {"xack", MUTATION_WRITE, MUTATION_NO_EVENT},
	    .variants[0] = {ACK_AND_DELETE,
		{"xackdel", MUTATION_WRITE, MUTATION_NO_EVENT}},
	    .variants[1] = {ACK_DELETE_ONLY,
		{"xdelex", MUTATION_WRITE, MUTATION_NO_EVENT}},
	    .is_splittable = true, .has_argument_element = true,
	    .drains = true, GROUP_OP},
	.ops[ORDERED_DELETE_ACKED] = {
	    .growth = mutation_growth_none,
	    .command = {"xdel", MUTATION_WRITE, "xdel"},
	    GROUP_OP},
	.ops[ORDERED_LOAD] = {
	    .growth = mutation_growth_elements,
	    .command = {"xadd", MUTATION_OVERWRITE, MUTATION_NO_EVENT},
	    GROUP_OP},
	.event_class = 't',
	.is_valid = is_valid_mutation,
	.fix_time = fix_time,
	.compare = compare_elements,
	.separator = separator,
	.first_key = first_key,
	.is_trailer = is_trailer,
	.derive_trailer = derive_trailer,
	.restore_trailer = restore_trailer,
	.repair_records = repair_records,
};
/* clang-format on */
