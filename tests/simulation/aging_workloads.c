#include "tests/simulation/aging_workloads.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/key_query.h"
#include "common/engine/types/ordered_change.h"
#include "tests/support/suite.h"

#define KEY_BYTES 24
#define NOISE_BYTES (1u << 20)
#define HUGE_BYTES (24u << 10)
#define TINY_BYTES 16

/* The bytes of a table entry, excluding its value. */
#define ENTRY_OVERHEAD_BYTES 72

struct workload_value {
	uint32_t offset; /* in the noise */
	uint32_t size; /* 0: the key is absent */
	uint64_t deadline_ms;
};

static uint8_t noise[NOISE_BYTES + HUGE_BYTES];

const char *
workload_name(enum workload_kind kind)
{
	static const char *const names[WORKLOAD_KIND_COUNT] = {"uniform",
	    "skewed", "expiring", "shrinking", "rising", "falling",
	    "expiring-log", "queue", "scattered", "list", "stream", "hash",
	    "sorted-set"};

	return names[kind];
}

static bool
overwrites(const struct workload *workload)
{
	return workload->kind <= WORKLOAD_SHRINKING;
}

static bool
is_collection(const struct workload *workload)
{
	return workload->kind >= WORKLOAD_LIST;
}

void
workload_init(struct workload *workload, struct aging_world *world,
    enum workload_kind kind, uint64_t capacity_bytes)
{
	struct rng fixed = rng_seeded(1);
	uint64_t item_bytes;

	for (size_t i = 0; i < sizeof(noise); i += 8)
		u64_store(noise + i, rng_next(&fixed));
	*workload = (struct workload){.kind = kind,
	    .prefix = (char)('a' + kind),
	    .value_bytes = 100u << rng_below(&world->rng, 6)};
	if (kind == WORKLOAD_EXPIRING || kind == WORKLOAD_EXPIRING_LOG)
		workload->ttl_ms = MINUTE_MS << rng_below(&world->rng, 18);
	if (kind >= WORKLOAD_RISING && kind <= WORKLOAD_QUEUE)
		workload->value_bytes /= 4;
	if (kind == WORKLOAD_SHRINKING)
		workload->value_bytes = HUGE_BYTES / 16;
	item_bytes = workload->value_bytes + ENTRY_OVERHEAD_BYTES;
	/* Parts may be half empty, and a sorted set has each member twice. */
	if (is_collection(workload))
		item_bytes *= kind == WORKLOAD_SORTED_SET ? 3 : 2;
	workload->capacity = u64_max(capacity_bytes / item_bytes, 4);
	if (!is_collection(workload))
		workload->values = mem_new_array(
		    workload->capacity, sizeof(*workload->values));
}

void
workload_deinit(struct workload *workload)
{
	mem_free(workload->values);
}

static struct slice
format_key(
    const struct workload *workload, uint64_t number, char key[KEY_BYTES])
{
	if (workload->kind == WORKLOAD_FALLING)
		number = ~number;
	else if (workload->kind == WORKLOAD_SCATTERED || overwrites(workload))
		number *= UINT64_C(0x9e3779b97f4a7c15);
	snprintf(key, KEY_BYTES, "%c:%016" PRIx64, workload->prefix, number);
	return slice_of_string(key);
}

static uint32_t
draw_size(struct workload *workload, uint32_t old_size, struct rng *rng)
{
	if (workload->kind == WORKLOAD_SHRINKING) {
		workload->huge_count -= old_size == HUGE_BYTES;
		/* Chance must not take the data above its capacity. */
		if (rng_below(rng, 18) != 0 ||
		    workload->huge_count > workload->capacity / 16)
			return TINY_BYTES;
		workload->huge_count++;
		return HUGE_BYTES;
	}
	return workload->value_bytes / 2 +
	    (uint32_t)rng_below(rng, workload->value_bytes);
}

static uint64_t
add_put(struct workload *workload, struct aging_world *world, uint64_t number)
{
	struct workload_value *value =
	    &workload->values[number % workload->capacity];
	char key[KEY_BYTES];
	struct command put = {
	    .op = COMMAND_PUT, .key = format_key(workload, number, key)};

	value->offset = (uint32_t)rng_below(&world->rng, NOISE_BYTES);
	value->size = draw_size(workload, value->size, &world->rng);
	put.value = slice_of(noise + value->offset, value->size);
	if (workload->ttl_ms > 0) {
		value->deadline_ms = world->clock.now_ms + 1 +
		    (overwrites(workload)
			    ? rng_below(&world->rng, workload->ttl_ms)
			    : workload->ttl_ms);
		put.flags = COMMAND_EXPIRY_ABSOLUTE;
		put.expiry_ms = (int64_t)value->deadline_ms;
	}
	aging_world_add(world, &put);
	return value->size + ENTRY_OVERHEAD_BYTES;
}

/* Each key is written once, and then they are drawn. */
static uint64_t
draw_number(struct workload *workload, struct rng *rng)
{
	uint64_t limit = workload->capacity;

	if (workload->tail < limit)
		return workload->tail++;
	for (int i = 0; i < 4 && workload->kind == WORKLOAD_SKEWED; i++)
		limit = 1 + rng_below(rng, limit);
	return rng_below(rng, limit);
}

static void
delete_oldest(struct workload *workload, struct aging_world *world)
{
	uint64_t head = workload->head;
	char start[KEY_BYTES];
	char end[KEY_BYTES];
	struct command delete = {
	    .op = COMMAND_DELETE, .key = format_key(workload, head, start)};

	workload->head +=
	    workload->kind >= WORKLOAD_QUEUE ? 1 : workload->capacity / 4;
	if (workload->kind == WORKLOAD_FALLING) {
		delete.op = COMMAND_DELETE_RANGE;
		delete.key = format_key(workload, workload->head - 1, start);
		snprintf(end, sizeof(end), "%c;", workload->prefix);
		delete.value = slice_of_string(end);
	} else if (workload->kind < WORKLOAD_QUEUE) {
		delete.op = COMMAND_DELETE_RANGE;
		delete.value = format_key(workload, workload->head, end);
	}
	aging_world_add(world, &delete);
}

static void
add_mutation(const struct workload *workload, struct aging_world *world,
    struct buffer *mutation)
{
	aging_world_add(world,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.key = slice_of(&workload->prefix, 1),
		.value = buffer_slice(mutation),
		.delta = elements_rules(buffer_slice(mutation))});
	buffer_deinit(mutation);
}

static struct slice
element_value(const struct workload *workload, uint64_t number)
{
	return slice_of(
	    noise + number * 4099 % NOISE_BYTES, workload->value_bytes);
}

static void
add_element(
    const struct workload *workload, struct aging_world *world, uint64_t number)
{
	struct slice value = element_value(workload, number);
	struct ordered_change change = {.op = ORDERED_PUT};
	uint8_t fixed[STREAM_ID_BYTES] = {0};
	struct buffer mutation = {0};
	struct buffer fields = {0};
	char name[KEY_BYTES];

	if (workload->kind == WORKLOAD_HASH) {
		elements_begin(&mutation, ELEMENTS_PUT, VALUE_HASH);
		elements_add(
		    &mutation, format_key(workload, number, name), value);
	} else if (workload->kind == WORKLOAD_LIST) {
		change.type = VALUE_LIST;
		change.flags = LIST_RIGHT;
		ordered_begin(&mutation, &change);
		ordered_add(&mutation, VALUE_LIST, value, SLICE_EMPTY);
	} else if (workload->kind == WORKLOAD_SORTED_SET) {
		change.type = VALUE_SORTED_SET;
		score_store(fixed, (double)rng_below(&world->rng, 1000000));
		ordered_begin(&mutation, &change);
		ordered_add(&mutation, change.type, value,
		    slice_of(fixed, SCORE_BYTES));
	} else {
		change.type = VALUE_STREAM;
		change.flags = STREAM_ANY_ID | STREAM_BY_COUNT;
		change.first = (int64_t)workload->capacity;
		varint_sized_append(&fields, slice_of_string("f"));
		varint_sized_append(&fields, value);
		ordered_begin(&mutation, &change);
		ordered_add(&mutation, VALUE_STREAM,
		    slice_of(fixed, sizeof(fixed)), buffer_slice(&fields));
	}
	add_mutation(workload, world, &mutation);
	buffer_deinit(&fields);
}

/* A stream trims itself. */
static void
remove_element(struct workload *workload, struct aging_world *world)
{
	uint64_t number = workload->head++;
	struct buffer mutation = {0};
	char name[KEY_BYTES];

	if (workload->kind == WORKLOAD_STREAM)
		return;
	if (workload->kind == WORKLOAD_HASH) {
		elements_begin(&mutation, ELEMENTS_REMOVE, VALUE_HASH);
		elements_add(
		    &mutation, format_key(workload, number, name), SLICE_EMPTY);
	} else {
		ordered_begin(&mutation,
		    &(struct ordered_change){.op = ORDERED_TAKE,
			.type = workload->kind == WORKLOAD_LIST
			    ? VALUE_LIST
			    : VALUE_SORTED_SET,
			.first = 1});
	}
	add_mutation(workload, world, &mutation);
}

/* With the longer members it gets no answer, and the store keeps versions. */
static void
add_query(const struct workload *workload, struct aging_world *world)
{
	static const struct key_query first_ten = {
	    .kind = KEY_QUERY_RANGE, .range.last = 9};
	uint8_t bytes[KEY_QUERY_BYTES_MAX];

	aging_world_add(world,
	    &(struct command){.op = COMMAND_CHECK,
		.key = slice_of(&workload->prefix, 1),
		.value = key_query_encode(&first_ten, bytes)});
}

uint64_t
workload_add_write(struct workload *workload, struct aging_world *world)
{
	bool is_full = workload->tail - workload->head == workload->capacity;

	if (overwrites(workload))
		return add_put(
		    workload, world, draw_number(workload, &world->rng));
	if (!is_collection(workload)) {
		if (is_full)
			delete_oldest(workload, world);
		return add_put(workload, world, workload->tail++);
	}
	if (is_full)
		remove_element(workload, world);
	add_element(workload, world, workload->tail++);
	if (workload->kind == WORKLOAD_SORTED_SET && workload->tail % 64 == 0)
		add_query(workload, world);
	/* A write to a hash or a sorted set rewrites whole parts. */
	return (workload->value_bytes + ENTRY_OVERHEAD_BYTES) *
	    (workload->kind >= WORKLOAD_HASH ? 8 : 2);
}

void
workload_clear(struct workload *workload, struct aging_world *world)
{
	char end = (char)(workload->prefix + 1);
	struct command delete = {
	    .op = COMMAND_DELETE, .key = slice_of(&workload->prefix, 1)};

	if (!is_collection(workload)) {
		delete.op = COMMAND_DELETE_RANGE;
		delete.value = slice_of(&end, 1);
	}
	aging_world_add(world, &delete);
	aging_world_send(world);
	aging_world_collect(world);
	if (overwrites(workload))
		workload->tail = 0;
	workload->head = workload->tail;
}

static bool
has_value(struct view_reader *reader, struct slice key, struct slice expected)
{
	enum lookup found;
	struct entry entry;
	struct error err;

	ASSERT_OK(view_reader_get(reader, key, &entry, &found, &err), &err);
	return found == LOOKUP_FOUND ? slice_equal(entry.value, expected)
				     : expected.size == 0;
}

/* Deleted keys are read too, since a purge must not let them reappear. */
void
workload_verify(const struct workload *workload, struct aging_world *world)
{
	struct view_reader *reader = aging_world_open_reader(world);
	uint64_t now_ms = view_reader_now_ms(reader);
	uint64_t end = u64_max(workload->tail, workload->capacity);
	uint64_t wrong_count = 0;
	char key[KEY_BYTES];

	for (uint64_t number = u64_excess(workload->head, workload->capacity);
	     number < end && !is_collection(workload); number++) {
		const struct workload_value *value =
		    &workload->values[number % workload->capacity];
		bool is_live = number >= workload->head &&
		    number < workload->tail &&
		    (value->deadline_ms == 0 || value->deadline_ms > now_ms);

		wrong_count += !has_value(reader,
		    format_key(workload, number, key),
		    slice_of(noise + value->offset, is_live ? value->size : 0));
	}
	view_reader_close(reader);
	CU_ASSERT_EQUAL_FATAL(wrong_count, 0);
}
