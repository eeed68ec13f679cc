#include "common/engine/types/elements.h"

#include <string.h>

#include "common/base/attributes.h"
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "common/codec/integer.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/members.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/type_encoding.h"

/*
 * The first byte of a mutation: the operation, and the type in the high bits.
 */
#define HEAD_OP 0x0fu
#define HEAD_TYPE_SHIFT 4

/* An encoded sum, with its size. */
#define NUMBER_BYTES_MAX (EXTENDED_BYTES_MAX + 2)

/* A decoded mutation of a hash or a set. */
struct order {
	enum elements_op op;
	enum value_type type;
	enum value_type form; /* of its elements; SET if without values */
	struct slice elements;
};

/* The input and the output of applying one mutation. */
struct work {
	struct slice mutation;
	struct order order;
	struct packed old;
	struct arena *memory; /* for the result */
	struct arena scratch;
	struct elements_edit *out;
};

/* Mutations */

/* Returns true if the operation's elements have values in a hash. */
static bool
has_values(enum elements_op op)
{
	const unsigned without = 1u << ELEMENTS_REMOVE | 1u << ELEMENTS_TAKE |
	    1u << ELEMENTS_READ | 1u << ELEMENTS_EXPIRE_FIELDS |
	    1u << ELEMENTS_GET_FIELDS | 1u << ELEMENTS_REQUIRE_FIELDS;

	return (without >> op & 1) == 0;
}

static inline bool
order_take(struct slice mutation, struct order *out)
{
	uint8_t head;

	if (!u8_take(&mutation, &head))
		return false;
	out->op = (enum elements_op)(head & HEAD_OP);
	out->type = (enum value_type)(head >> HEAD_TYPE_SHIFT);
	out->form = has_values(out->op) ? out->type : VALUE_SET;
	out->elements = mutation;
	return LIKELY(out->op < ELEMENTS_SET_FIELDS) ||
	    value_type_is_ordered(out->type) ||
	    bytes_take(&out->elements, FIELD_HEADER_BYTES, &mutation);
}

void
elements_begin(
    struct buffer *mutation, enum elements_op op, enum value_type type)
{
	buffer_append_byte(
	    mutation, (uint8_t)(op | (unsigned)type << HEAD_TYPE_SHIFT));
}

void
elements_add(struct buffer *mutation, struct slice member, struct slice value)
{
	struct element element = {member, value};
	struct order order;

	CHECK(order_take(buffer_slice(mutation), &order));
	element_append(mutation, order.form, &element);
}

void
elements_pop(struct buffer *mutation, enum value_type type, uint32_t count,
    uint64_t random)
{
	elements_begin(mutation, ELEMENTS_POP, type);
	u32_append(mutation, count);
	u64_append(mutation, random);
}

uint32_t
elements_popped(struct slice mutation, uint64_t *random)
{
	struct order order;
	uint32_t count;

	CHECK(order_take(mutation, &order) &&
	    u32_take(&order.elements, &count) &&
	    u64_take(&order.elements, random));
	return count;
}

/* Returns the header of a mutation that appends to an ordered value. */
static struct ordered_change
next_part(enum value_type type)
{
	return (struct ordered_change){.type = type,
	    .op = ORDERED_PUT,
	    .flags = type_encoding(type)->append_flags};
}

void
elements_begin_value(
    struct buffer *mutation, enum value_type type, bool goes_on)
{
	const struct ordered_change first = {
	    .type = type, .op = ORDERED_REPLACE};
	const struct ordered_change next = next_part(type);

	if (value_type_is_ordered(type))
		ordered_begin(mutation, goes_on ? &next : &first);
	else
		elements_begin(
		    mutation, goes_on ? ELEMENTS_PUT : ELEMENTS_REPLACE, type);
}

void
elements_begin_records(struct buffer *mutation, enum value_type type)
{
	ordered_begin(mutation,
	    &(struct ordered_change){.type = type, .op = ORDERED_LOAD});
}

bool
elements_continue(struct slice mutation)
{
	enum value_type type = elements_list_type(mutation);
	struct ordered_change next = next_part(type);
	struct ordered_change change;

	/* The last parts restore the records and the trailer. */
	if (type_layout(type)->has_trailer &&
	    (elements_mutation_op(mutation) == (enum elements_op)ORDERED_SET ||
		elements_mutation_op(mutation) ==
		    (enum elements_op)ORDERED_LOAD))
		return true;
	return value_type_is_ordered(type)
	    ? ordered_open(mutation, &change) && change.op == next.op &&
		change.flags == next.flags && change.first == next.first &&
		change.second == next.second
	    : elements_mutation_op(mutation) == ELEMENTS_PUT;
}

bool
elements_replace(struct buffer *mutation, struct slice value)
{
	struct packed packed;

	if (!packed_open(value, &packed))
		return false;
	elements_begin_value(mutation, packed.type, false);
	buffer_append_slice(mutation, packed.elements);
	return true;
}

const struct mutation_op *
mutation_op_of(struct slice mutation)
{
	return &type_encoding(elements_list_type(mutation))
		    ->ops[elements_mutation_op(mutation)];
}

bool
elements_cut(struct slice mutation, struct elements_cut *out)
{
	struct element arguments;

	out->rest = elements_named(mutation);
	if (mutation_op_of(mutation)->has_argument_element &&
	    !packed_next(&out->rest, &arguments))
		return false;
	out->head =
	    slice_of(mutation.data, mutation.size - out->rest.elements.size);
	/* elements_named() gives a malformed mutation the count 0. */
	return mutation_op_of(mutation)->is_splittable &&
	    (!value_type_is_ordered(elements_list_type(mutation)) ||
		out->rest.count > 0);
}

bool
elements_cut_next(
    struct elements_cut *cut, size_t bytes_max, struct buffer *mutation)
{
	struct packed rest = cut->rest;
	struct slice taken = slice_of(rest.elements.data, 0);
	struct element element;

	while (packed_next(&rest, &element)) {
		size_t size = (size_t)(rest.elements.data - taken.data);

		if (taken.size > 0 && cut->head.size + size > bytes_max)
			break;
		taken.size = size;
		cut->rest = rest;
	}
	buffer_append_slice(mutation, cut->head);
	buffer_append_slice(mutation, taken);
	return taken.size > 0;
}

/* Returns true if the increment is a valid number. */
static bool
adds_number(const struct order *order, const struct element *element)
{
	struct extended real;
	int64_t number;

	return order->op == ELEMENTS_ADD
	    ? decimal_parse(element->value, &number)
	    : extended_parse(element->value, &real);
}

bool
elements_check(struct slice mutation)
{
	struct ordered_change change;
	struct element element;
	struct order order;
	uint32_t count = 0;

	if (value_type_is_ordered(elements_list_type(mutation)))
		return elements_fit(mutation) &&
		    ordered_open(mutation, &change);
	if (!elements_fit(mutation) || !order_take(mutation, &order) ||
	    mutation_op_of(mutation)->command.name == NULL)
		return false;
	if (UNLIKELY(
		order.type == VALUE_TIMED_HASH || order.op >= ELEMENTS_COLLECT))
		return !elements_are_internal(mutation) &&
		    field_change_is_valid(mutation);
	if (order.op == ELEMENTS_POP)
		return order.elements.size ==
		    sizeof(uint32_t) + sizeof(uint64_t);
	for (; order.elements.size > 0; count++)
		if (!element_take(&order.elements, order.form, &element))
			return false;
	switch (order.op) {
	case ELEMENTS_ADD:
	case ELEMENTS_ADD_FLOAT:
		return count == 1 && adds_number(&order, &element);
	case ELEMENTS_PUT_NEW:
	case ELEMENTS_TAKE:
		return count == 1;
	default:
		return true;
	}
}

bool
elements_are_internal(struct slice mutation)
{
	return mutation_op_of(mutation)->is_internal;
}

bool
elements_add_bytes(struct slice mutation)
{
	enum elements_op op = elements_mutation_op(mutation);
	struct ordered_change change;

	if (value_type_is_ordered(elements_list_type(mutation)))
		return ordered_open(mutation, &change) && ordered_adds(&change);
	if (UNLIKELY(op >= ELEMENTS_SET_FIELDS))
		return field_change_adds(mutation);
	return op != ELEMENTS_REMOVE && op != ELEMENTS_TAKE &&
	    op != ELEMENTS_POP && op != ELEMENTS_READ && op != ELEMENTS_COLLECT;
}

bool
elements_drain(struct slice mutation)
{
	return mutation_op_of(mutation)->drains;
}

enum elements_op
elements_mutation_op(struct slice mutation)
{
	return (enum elements_op)(
	    mutation.size > 0 ? mutation.data[0] & HEAD_OP : 0);
}

enum value_type
elements_list_type(struct slice mutation)
{
	return (enum value_type)(
	    mutation.size > 0 ? mutation.data[0] >> HEAD_TYPE_SHIFT : 0);
}

uint8_t
elements_list_flags(struct slice mutation)
{
	struct slice rest = mutation;
	uint64_t flags = 0;
	uint8_t head;

	_Static_assert(ORDERED_FLAGS_MAX <= UINT8_MAX, "they are a byte");
	if (value_type_is_ordered(elements_list_type(mutation)) &&
	    u8_take(&rest, &head))
		(void)varint_take(&rest, &flags);
	else if (elements_mutation_op(mutation) >= ELEMENTS_SET_FIELDS &&
	    mutation.size > 1)
		flags = mutation.data[1];
	return (uint8_t)flags;
}

const struct mutation_command *
mutation_command_find(enum value_type type, unsigned op, uint8_t flags)
{
	const struct mutation_op *found =
	    &type_encoding(type)->ops[op % MUTATION_OPS];

	if (found->command.name == NULL)
		found = &hash_encoding
			     .ops[op > ELEMENTS_COLLECT ? ELEMENTS_PUT : op];
	for (unsigned i = 0; i < MUTATION_VARIANTS; i++)
		if ((flags & found->variants[i].flags) != 0)
			return &found->variants[i].command;
	return &found->command;
}

const struct mutation_command *
mutation_command_of(struct slice mutation)
{
	struct order order = {0};

	return order_take(mutation, &order)
	    ? mutation_command_find(
		  order.type, order.op, elements_list_flags(mutation))
	    : mutation_command_find(VALUE_HASH, ELEMENTS_PUT, 0);
}

const char *
elements_word(struct slice mutation)
{
	return mutation_command_of(mutation)->name;
}

struct packed
elements_named(struct slice mutation)
{
	struct order order = {0};
	struct ordered_change change;

	if (value_type_is_ordered(elements_list_type(mutation)))
		return ordered_open(mutation, &change)
		    ? (struct packed){change.type, UINT32_MAX, change.elements}
		    : (struct packed){0};
	if (!order_take(mutation, &order) || order.op == ELEMENTS_POP ||
	    order.op == ELEMENTS_COLLECT || order.op == ELEMENTS_RECLAIM)
		return (struct packed){0};
	return (struct packed){order.form, UINT32_MAX, order.elements};
}

size_t
elements_result_bytes_max(struct slice mutation, size_t old_bytes)
{
	size_t size = old_bytes + mutation.size + 2 * PACKED_HEAD_BYTES_MAX;
	struct order order;

	CHECK(order_take(mutation, &order));
	return order.op == ELEMENTS_ADD || order.op == ELEMENTS_ADD_FLOAT
	    ? size + 2 * NUMBER_BYTES_MAX
	    : size;
}

/* Applying */

static enum elements_result
refuse(struct work *work, enum elements_reason reason)
{
	work->out->reason = (uint8_t)reason;
	return ELEMENTS_REFUSED;
}

static void
reply_count(struct work *work, uint32_t count)
{
	uint8_t bytes[VARINT_BYTES_MAX];

	work->out->reply = arena_dup(
	    work->memory, slice_of(bytes, varint_store(bytes, count)));
}

/* A buffer of encoded elements that becomes an inline value. */
struct row {
	uint8_t *bytes;
	size_t size;
	uint32_t count;
};

static struct row
row_begin(struct work *work, size_t size_max)
{
	uint8_t *bytes =
	    arena_new(work->memory, PACKED_HEAD_BYTES_MAX + size_max);

	return (struct row){.bytes = bytes + PACKED_HEAD_BYTES_MAX};
}

static void
row_add(struct row *row, enum value_type type, const struct element *element)
{
	row->size += element_store(row->bytes + row->size, type, element);
	row->count++;
}

/* Copies the encoded elements from `start` to `end`. */
static void
row_copy(struct row *row, const uint8_t *start, const uint8_t *end)
{
	if (start == end)
		return;
	memcpy(row->bytes + row->size, start, (size_t)(end - start));
	row->size += (size_t)(end - start);
}

static struct slice
row_finish(const struct row *row, enum value_type type)
{
	return packed_finish(row->bytes, row->size, type, row->count);
}

/* Makes the row the new value. */
static enum elements_result
write_row(struct work *work, const struct row *row)
{
	struct elements_edit *out = work->out;

	out->value = row_finish(row, work->order.type);
	out->change = (struct row_edit){work->old.elements, 0,
	    work->old.elements.size, slice_of(row->bytes, row->size)};
	out->count = row->count;
	out->is_change = true;
	return ELEMENTS_APPLIED;
}

/* The distinct members of a mutation, each with its last value. */
struct named {
	struct members members;
	struct slice *values;
	bool *are_old; /* the member was in the old value */
	bool has_duplicates;
};

static void
named_take(struct named *named, struct work *work)
{
	struct slice rest = work->order.elements;
	struct element element;
	uint32_t count = 0;
	bool is_new;

	while (element_take(&rest, work->order.form, &element))
		count++;
	members_init(&named->members, &work->scratch, count);
	named->values =
	    arena_new(&work->scratch, (count + 1) * sizeof(*named->values));
	named->are_old = arena_new(&work->scratch, count + 1);
	rest = work->order.elements;
	while (element_take(&rest, work->order.form, &element)) {
		uint32_t number =
		    members_add(&named->members, element.member, &is_new);

		named->values[number] = element.value;
		named->are_old[number] = false;
	}
	named->has_duplicates = named->members.count < count;
}

/*
 * Copies the old elements to `row`, updating or removing those that the
 * mutation names, and appends the new ones. Returns how many it found.
 */
static uint32_t
pass_old(const struct work *work, const struct named *named, bool removes,
    struct row *row)
{
	struct packed rest = work->old;
	const uint8_t *copied = rest.elements.data;
	const uint8_t *start = copied;
	struct element element;
	uint32_t found = 0;

	for (; found < named->members.count && packed_next(&rest, &element);
	     start = rest.elements.data) {
		uint32_t number = members_find(&named->members, element.member);

		if (number == MEMBER_NONE)
			continue;
		found++;
		named->are_old[number] = true;
		row_copy(row, copied, start);
		copied = rest.elements.data;
		if (removes)
			continue;
		element.value = named->values[number];
		row->size += element_store(
		    row->bytes + row->size, work->order.type, &element);
	}
	row_copy(row, copied, rest.elements.data + rest.elements.size);
	row->count = work->old.count - (removes ? found : 0);
	if (removes)
		return found;
	if (found == 0 && !named->has_duplicates) {
		struct slice all = work->order.elements;

		row_copy(row, all.data, all.data + all.size);
		row->count += named->members.count;
		return 0;
	}
	for (uint32_t i = 0; i < named->members.count; i++)
		if (!named->are_old[i])
			row_add(row, work->order.type,
			    &(struct element){
				named->members.list[i], named->values[i]});
	return found;
}

/* Puts or removes the only member of a mutation. Returns 1 if it was there. */
static uint32_t
edit_one(const struct work *work, struct slice member, bool removes)
{
	const struct packed *old = &work->old;
	struct row_edit *change = &work->out->change;
	struct element found;
	bool is_found = packed_find(old, member, &found);

	*change = (struct row_edit){old->elements, old->elements.size, 0,
	    removes ? SLICE_EMPTY : work->order.elements};
	work->out->count = old->count - is_found + !removes;
	if (is_found) {
		change->removed = element_size(old->type, &found);
		change->offset =
		    (size_t)(found.value.data - old->elements.data) +
		    found.value.size - change->removed;
	}
	return is_found;
}

/* Puts or removes elements. A PUT rewrites a hash even if nothing changes. */
static enum elements_result
merge_named(struct work *work, bool removes)
{
	struct slice rest = work->order.elements;
	struct row row = {0};
	struct element element;
	struct named named;
	uint32_t count = 1;
	uint32_t found;
	uint32_t changed;

	if (element_take(&rest, work->order.form, &element) && rest.size == 0) {
		found = edit_one(work, element.member, removes);
	} else {
		row = row_begin(work,
		    work->old.elements.size +
			(removes ? 0 : work->order.elements.size));
		named_take(&named, work);
		count = named.members.count;
		found = pass_old(work, &named, removes, &row);
	}
	changed = removes ? found : count - found;
	reply_count(work, changed);
	if (!removes && element_has_value(work->order.type))
		changed = count;
	work->out->is_change =
	    changed > 0 || work->order.op == ELEMENTS_REPLACE;
	return work->out->is_change && row.bytes != NULL ? write_row(work, &row)
							 : ELEMENTS_APPLIED;
}

/* Stores the sum, as a string, in the field. */
static enum elements_result
put_sum(struct work *work, struct slice member, struct slice text)
{
	struct element element = {member, arena_dup(work->memory, text)};
	uint8_t *bytes =
	    arena_new(work->memory, element_size(VALUE_HASH, &element));
	enum elements_result result;

	work->order.elements =
	    slice_of(bytes, element_store(bytes, VALUE_HASH, &element));
	result = merge_named(work, false);
	work->out->reply = element.value;
	return result;
}

static enum elements_result
add_integer(
    struct work *work, const struct element *delta, const struct element *old)
{
	char text[DECIMAL_BYTES_MAX];
	int64_t number = 0;
	int64_t more;

	CHECK(decimal_parse(delta->value, &more));
	if (old != NULL && !decimal_parse(old->value, &number))
		return refuse(work, ELEMENTS_NOT_INTEGER);
	if (__builtin_add_overflow(number, more, &number))
		return refuse(work, ELEMENTS_OVERFLOW);
	return put_sum(
	    work, delta->member, slice_of(text, decimal_format(number, text)));
}

static enum elements_result
add_float(
    struct work *work, const struct element *delta, const struct element *old)
{
	char text[EXTENDED_BYTES_MAX];
	struct extended number = {0};
	struct extended more;

	CHECK(extended_parse(delta->value, &more));
	if (old != NULL && !extended_parse(old->value, &number))
		return refuse(work, ELEMENTS_NOT_FLOAT);
	number = extended_add(&number, &more);
	if (number.is_infinite)
		return refuse(work, ELEMENTS_OVERFLOW);
	return put_sum(work, delta->member,
	    slice_of(text, extended_format(&number, text)));
}

/* Applies an operation that depends on whether its one element exists. */
static enum elements_result
apply_to_one(struct work *work)
{
	struct slice rest = work->order.elements;
	struct element named;
	struct element old;
	bool found;

	CHECK(element_take(&rest, work->order.form, &named));
	found = packed_find(&work->old, named.member, &old);
	switch (work->order.op) {
	case ELEMENTS_ADD:
		return add_integer(work, &named, found ? &old : NULL);
	case ELEMENTS_ADD_FLOAT:
		return add_float(work, &named, found ? &old : NULL);
	case ELEMENTS_TAKE:
		return found ? merge_named(work, true)
			     : refuse(work, ELEMENTS_ABSENT);
	default:
		reply_count(work, 0);
		return found ? ELEMENTS_APPLIED : merge_named(work, false);
	}
}

/*
 * Selection sampling: each element is popped with the probability wanted /
 * left, so all subsets are equally likely.
 */
static enum elements_result
pop(struct work *work)
{
	struct packed rest = work->old;
	struct row kept = row_begin(work, rest.elements.size);
	struct row popped = row_begin(work, rest.elements.size);
	const uint8_t *copied = rest.elements.data;
	const uint8_t *start = copied;
	struct element element;
	struct rng rng;
	uint32_t wanted = elements_popped(work->mutation, &rng.state);

	for (; packed_next(&rest, &element); start = rest.elements.data) {
		if (wanted == 0 || rng_below(&rng, rest.count + 1) >= wanted)
			continue;
		wanted--;
		row_add(&popped, work->old.type, &element);
		row_copy(&kept, copied, start);
		copied = rest.elements.data;
	}
	row_copy(&kept, copied, start);
	kept.count = work->old.count - rest.count - popped.count;
	work->out->reply = row_finish(&popped, work->old.type);
	return popped.count > 0 ? write_row(work, &kept) : ELEMENTS_APPLIED;
}

static enum elements_result
read_named(struct work *work)
{
	struct packed rest = work->old;
	struct row row = row_begin(work, rest.elements.size);
	struct named named;
	struct element element;

	named_take(&named, work);
	while (packed_next(&rest, &element))
		if (named.members.count == 0 ||
		    members_find(&named.members, element.member) != MEMBER_NONE)
			row_add(&row, work->old.type, &element);
	work->out->reply = row_finish(&row, work->old.type);
	return ELEMENTS_APPLIED;
}

static enum elements_result
apply(struct work *work)
{
	switch (work->order.op) {
	case ELEMENTS_PUT:
	case ELEMENTS_REPLACE:
		return merge_named(work, false);
	case ELEMENTS_REMOVE:
		return merge_named(work, true);
	case ELEMENTS_POP:
		return pop(work);
	case ELEMENTS_READ:
		return read_named(work);
	default:
		return apply_to_one(work);
	}
}

enum elements_result
elements_plan(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out)
{
	struct work work = {.mutation = mutation, .memory = memory, .out = out};
	enum elements_result result;

	CHECK(order_take(mutation, &work.order));
	*out = (struct elements_edit){.type = work.order.type};
	work.old.type = work.order.type;
	if (old != NULL && work.order.op != ELEMENTS_REPLACE) {
		if (type != work.order.type)
			return ELEMENTS_WRONG_TYPE;
		if (!packed_open(*old, &work.old) || work.old.type != type)
			return refuse(&work, ELEMENTS_UNKNOWN_FORM);
	}
	result = apply(&work);
	arena_deinit(&work.scratch);
	return result;
}

enum elements_result
elements_apply_any(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out)
{
	enum elements_result result =
	    elements_plan(mutation, type, old, memory, out);

	if (out->is_change && out->value.size == 0)
		out->value =
		    row_edit_pack(&out->change, out->type, out->count, memory);
	return result;
}

enum elements_result
elements_apply(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out)
{
	enum elements_result result =
	    elements_apply_any(mutation, type, old, memory, out);

	if (out->value.size <= PACKED_BYTES_MAX)
		return result;
	*out = (struct elements_edit){
	    .type = out->type, .reason = ELEMENTS_TOO_LARGE};
	return ELEMENTS_REFUSED;
}
