#include "tests/compare/random_mutation.h"

#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"

#define NOISE_BYTES (1u << 20)
#define MEMBER_BYTES_MAX 70000u
/* No element is added to a mutation of this size. */
#define FULL_BYTES (ELEMENTS_BYTES_MAX / 2)
#define IDS_PER_MS 3u
#define LONG_VALUE_BYTES 300u

#define PICK(...)                                     \
	((const int64_t[]){__VA_ARGS__}[random_below( \
	    sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))])

/* The mutation that is being built. */
struct draft {
	struct random_key *key;
	enum value_type type;
	uint64_t now_ms;
	struct buffer *out;
};

static struct rng rng;
static uint8_t noise[2 * NOISE_BYTES];

void
random_seed(uint64_t seed)
{
	rng = rng_seeded(seed);
	for (size_t i = 0; i < sizeof(noise); i += sizeof(uint64_t))
		u64_store(noise + i, rng_next(&rng));
}

uint32_t
random_below(uint64_t limit)
{
	return (uint32_t)rng_below(&rng, limit);
}

bool
random_one_in(uint64_t count)
{
	return random_below(count) == 0;
}

/* Returns a number up to `max`. Each order of magnitude is equally likely. */
static uint32_t
random_magnitude(uint64_t max)
{
	unsigned bits = 64u - (unsigned)__builtin_clzll(max | 1);

	return random_below((max >> random_below(bits)) + 1);
}

struct slice
random_bytes(size_t size_max)
{
	size_t size = random_magnitude(size_max);

	return slice_of(noise + random_below(NOISE_BYTES), size);
}

/* Elements */

/* A few members exceed a node, an inline value, or a memory chunk. */
static struct slice
member_of(uint32_t number)
{
	static uint8_t bytes[MEMBER_BYTES_MAX];
	size_t size =
	    (size_t)snprintf((char *)bytes, sizeof(bytes), "m%u", number);
	size_t padding = number % 5003 == 2500 ? MEMBER_BYTES_MAX - size
	    : number % 401 == 200              ? 2500
	    : number % 29 == 13                ? 40 + number % 500
					       : number % 13;

	memset(bytes + size, '.', padding);
	return slice_of(bytes, number == 1 ? 0 : size + padding);
}

static struct slice
random_value(void)
{
	if (random_one_in(3))
		return slice_of("-1234567" + random_below(4), 4);
	return random_bytes(random_one_in(3000) ? 100000
		: random_one_in(20)             ? 3000
						: 60);
}

static double
random_score(const struct draft *draft)
{
	static const double special[] = {
	    0.0, -0.0, __builtin_inf(), -__builtin_inf(), 0.1, -1e308};

	if (random_one_in(40))
		return special[random_below(6)];
	/* Equal, ascending and scattered scores. */
	if (random_one_in(4))
		return random_below(3);
	if (random_one_in(4))
		return (double)(draft->key->capacity + draft->key->next_id++);
	return random_below(draft->key->capacity);
}

static uint32_t
random_element_count(const struct draft *draft)
{
	if (draft->key->capacity < 1000 && random_one_in(10))
		return 1 + random_below(draft->key->capacity);
	if (random_one_in(25))
		return 1 + random_magnitude(draft->key->capacity / 2);
	return random_one_in(4) ? 1 + random_below(8) : 1;
}

static int64_t
random_rank(const struct draft *draft)
{
	int64_t rank = random_one_in(2) ? random_below(draft->key->count + 2)
					: random_below(20);

	return random_one_in(3) ? -1 - rank : rank;
}

/* Deadlines are past, near or distant. */
static uint64_t
random_ttl_ms(void)
{
	return random_magnitude(random_one_in(2) ? 1000 : 10000000);
}

static void
add_member(const struct draft *draft, uint32_t number)
{
	struct slice member = member_of(number % draft->key->capacity);
	struct buffer timed = {0};
	uint8_t score[SCORE_BYTES];

	if (draft->type == VALUE_LIST) {
		ordered_add(draft->out, draft->type, member, SLICE_EMPTY);
	} else if (value_type_is_ordered(draft->type)) {
		score_store(score, random_score(draft));
		ordered_add(draft->out, draft->type, member,
		    slice_of(score, sizeof(score)));
	} else if (draft->type == VALUE_TIMED_HASH) {
		varint_append(&timed,
		    random_one_in(2) ? 0 : draft->now_ms + random_ttl_ms() - 3);
		buffer_append_slice(&timed, random_value());
		elements_add(draft->out, member, buffer_slice(&timed));
		buffer_deinit(&timed);
	} else {
		elements_add(draft->out, member, random_value());
	}
}

/* Adds consecutive members, scattered ones, or a few repeatedly. */
static void
add_members(const struct draft *draft, uint32_t count)
{
	uint32_t capacity = draft->key->capacity;
	uint32_t first = random_below(random_one_in(4) ? 6 : capacity);
	int64_t spread = count == 1 ? 0 : PICK(0, 0, capacity, count);

	for (uint32_t i = 0; i < count && buffer_size(draft->out) < FULL_BYTES;
	     i++)
		add_member(draft,
		    first + (spread == 0 ? i : random_below((uint64_t)spread)));
}

static void
begin_ordered(const struct draft *draft, enum ordered_op op, int64_t flags,
    int64_t first, int64_t second)
{
	ordered_begin(draft->out,
	    &(struct ordered_change){.type = draft->type,
		.op = op,
		.flags = (uint32_t)flags,
		.first = first,
		.second = second});
}

static bool
should_add(const struct draft *draft)
{
	return random_below(10) < (draft->key->is_growing ? 8 : 3);
}

/* Larger values are destroyed less often, so that they reach their size. */
static bool
should_destroy(const struct draft *draft)
{
	return random_one_in(40 + draft->key->capacity / 4);
}

/* Hashes and sets */

static void
mutate_fields(struct draft *draft)
{
	struct field_change change = {
	    .op = (enum elements_op)PICK(ELEMENTS_SET_FIELDS,
		ELEMENTS_SET_FIELDS, ELEMENTS_EXPIRE_FIELDS,
		ELEMENTS_EXPIRE_FIELDS, ELEMENTS_GET_FIELDS)};

	change.flags = (uint8_t)PICK(
	    0, FIELD_RELATIVE, FIELD_RELATIVE, FIELD_ABSOLUTE, FIELD_PERSIST);
	if ((change.flags & FIELD_HAS_TIME) != 0)
		change.time_ms = random_ttl_ms() +
		    (change.flags == FIELD_ABSOLUTE ? draft->now_ms - 3 : 0);
	if (change.op == ELEMENTS_EXPIRE_FIELDS && random_one_in(3))
		change.flags |= (uint8_t)(FIELD_IF_NONE << random_below(4));
	if (random_one_in(15))
		change = (struct field_change){.op = ELEMENTS_REQUIRE_FIELDS,
		    .flags = (uint8_t)PICK(FIELD_IF_NONE, FIELD_IF_SOME)};
	if (random_one_in(30)) {
		field_change_begin(draft->out,
		    &(struct field_change){.op = ELEMENTS_FIELD_CLOCK,
			.flags = FIELD_ABSOLUTE,
			.time_ms = draft->now_ms - random_ttl_ms()});
		return;
	}
	if (random_one_in(15)) {
		draft->type = VALUE_TIMED_HASH;
		elements_begin(draft->out,
		    should_destroy(draft) ? ELEMENTS_REPLACE : ELEMENTS_PUT,
		    draft->type);
	} else {
		field_change_begin(draft->out, &change);
	}
	add_members(draft, random_element_count(draft));
}

static void
mutate_unordered(struct draft *draft)
{
	uint32_t count = random_element_count(draft);
	int64_t op = should_add(draft) ? ELEMENTS_PUT
				       : PICK(ELEMENTS_REMOVE, ELEMENTS_POP);

	/* The larger hashes of database 0 have no deadlines. */
	if (draft->type == VALUE_HASH && random_one_in(2) &&
	    (draft->key->database != 0 || draft->key->capacity < 100)) {
		mutate_fields(draft);
		return;
	}
	if (random_one_in(4)) {
		op = PICK(ELEMENTS_PUT_NEW, ELEMENTS_TAKE, ELEMENTS_ADD,
		    ELEMENTS_ADD, ELEMENTS_ADD_FLOAT, ELEMENTS_READ);
		count = op == ELEMENTS_READ ? random_below(4) : 1;
	}
	if (should_destroy(draft))
		op = ELEMENTS_REPLACE;
	if (op == ELEMENTS_POP) {
		elements_pop(draft->out, draft->type, count, rng_next(&rng));
		return;
	}
	elements_begin(draft->out, (enum elements_op)op, draft->type);
	add_members(draft, count);
}

/* Lists and sorted sets */

/* Appends one of the mutations that both types have, or returns false. */
static bool
mutate_either(const struct draft *draft, bool adds)
{
	uint32_t count = random_element_count(draft);
	int64_t flags;

	if (should_destroy(draft)) {
		begin_ordered(draft, ORDERED_REPLACE, 0, 0, 0);
		add_members(draft, random_magnitude(draft->key->capacity));
	} else if (random_one_in(30)) {
		begin_ordered(draft, ORDERED_READ, 0, 0, 0);
	} else if (!adds && random_one_in(2)) {
		flags = random_below(2) * TAKE_LAST;
		flags |= PICK(0, 0, 0, 0, TAKE_SOME, TAKE_ONCE,
		    TAKE_ONCE | TAKE_FIRST, TAKE_TO_LEFT, TAKE_TO_RIGHT);
		begin_ordered(draft, ORDERED_TAKE, flags, count, 0);
	} else {
		return false;
	}
	return true;
}

/* The hints are usually wrong, but every build must treat them alike. */
static void
add_hints(const struct draft *draft)
{
	struct list_hints hints = draft->key->hints;
	uint8_t rank = (uint8_t)random_below(20);
	struct buffer bytes = {0};

	if (hints.version == 0 || random_one_in(2))
		return;
	hints.ranks = slice_of(&rank, random_below(2));
	list_hints_append(&bytes, &hints);
	ordered_add(draft->out, VALUE_LIST, buffer_slice(&bytes), SLICE_EMPTY);
	buffer_deinit(&bytes);
}

static void
mutate_list(const struct draft *draft)
{
	bool adds = should_add(draft);
	int64_t count = random_element_count(draft);
	int64_t side = random_below(2) * LIST_RIGHT;

	if (mutate_either(draft, adds))
		return;
	if (random_one_in(8)) {
		begin_ordered(draft, ORDERED_SET, 0, random_rank(draft), 0);
		add_members(draft, 1);
	} else if (adds && random_one_in(8)) {
		begin_ordered(draft, ORDERED_INSERT, side, 0, 0);
		add_members(draft, 1);
		add_members(draft, 1);
		add_hints(draft);
	} else if (adds) {
		begin_ordered(draft, ORDERED_PUT,
		    side | (random_one_in(10) ? LIST_IF_PRESENT : 0), 0, 0);
		add_members(draft, (uint32_t)count);
	} else if (random_one_in(2)) {
		begin_ordered(draft, ORDERED_REMOVE, 0, PICK(0, 1, -1, 3), 0);
		add_members(draft, 1);
		add_hints(draft);
	} else {
		begin_ordered(draft, ORDERED_CUT, 0, side * count,
		    -1 - (int64_t)random_below((uint64_t)count + 1));
	}
}

static void
cut_sorted_set(const struct draft *draft)
{
	uint32_t count = random_element_count(draft);
	int64_t rank = random_rank(draft);
	int64_t flags = PICK(ZSET_BY_SCORE, ZSET_BY_SCORE, ZSET_BY_MEMBER);
	double from = random_score(draft);
	uint8_t score[SCORE_BYTES];

	/* A range by member may remove anything, since the scores differ. */
	if (random_one_in(2) ||
	    (flags == ZSET_BY_MEMBER && draft->key->capacity > 1000 &&
		!should_destroy(draft))) {
		begin_ordered(draft, ORDERED_CUT, 0, rank, rank + count - 1);
		return;
	}
	if (flags == ZSET_BY_MEMBER)
		flags |= PICK(0, 0, 0, ZSET_FROM_START, ZSET_TO_END);
	flags |= random_below(4) * ZSET_WITHOUT_FIRST;
	begin_ordered(draft, ORDERED_CUT, flags, 0, 0);
	for (uint32_t i = 0; i < 2; i++) {
		score_store(score, from + i * count);
		ordered_add(draft->out, draft->type,
		    member_of(random_below(draft->key->capacity)),
		    slice_of(score, sizeof(score)));
	}
}

static void
mutate_sorted_set(const struct draft *draft)
{
	bool adds = should_add(draft);
	uint32_t count = random_element_count(draft);
	int64_t flags = PICK(0, 0, 0, 0, ZSET_IF_ABSENT, ZSET_IF_PRESENT,
	    ZSET_IF_GREATER, ZSET_IF_LESS, ZSET_COUNT_CHANGED);

	if (mutate_either(draft, adds))
		return;
	if (adds && count == 1 && random_one_in(2)) {
		begin_ordered(draft, ORDERED_PUT, flags | ZSET_ADD, 0, 0);
	} else if (adds) {
		begin_ordered(draft, ORDERED_PUT, flags, 0, 0);
	} else if (random_one_in(3)) {
		cut_sorted_set(draft);
		return;
	} else {
		begin_ordered(draft, ORDERED_REMOVE, 0, 0, 0);
	}
	add_members(draft, count);
}

/* Streams */

static struct stream_id
id_of(uint64_t number)
{
	return (struct stream_id){1 + number / IDS_PER_MS, number % IDS_PER_MS};
}

/* Returns the number of an entry that the stream may still have. */
static uint64_t
random_entry(const struct random_key *key)
{
	uint64_t age = random_one_in(3) ? random_below(10)
					: random_below(key->count * 5 / 4 + 1);

	return age < key->next_id ? key->next_id - age : 0;
}

static void
append_ids(const struct draft *draft, uint32_t count, struct buffer *out)
{
	uint64_t first = random_entry(draft->key);
	bool is_scattered = random_one_in(3);

	for (uint32_t i = 0; i < count && buffer_size(out) < FULL_BYTES; i++)
		stream_entry_append(out,
		    id_of(is_scattered ? random_entry(draft->key) : first + i),
		    SLICE_EMPTY);
}

static void
append_entries(const struct draft *draft, uint32_t count)
{
	struct buffer fields = {0};

	for (; count > 0 && buffer_size(draft->out) < FULL_BYTES; count--) {
		struct stream_id id = id_of(draft->key->next_id++);

		buffer_clear(&fields, SIZE_MAX);
		varint_sized_append(&fields, slice_of_string("field"));
		varint_sized_append(&fields, random_value());
		/* XADD *, which makes the explicit ids too small. */
		if (draft->key->capacity < 100 && random_one_in(100))
			id.ms = 0;
		stream_entry_append(draft->out, id, buffer_slice(&fields));
	}
	buffer_deinit(&fields);
}

/* Chooses the operation, its variant, and the options that Redis allows. */
static void
choose_group_operation(const struct draft *draft, struct group_change *change)
{
	uint32_t dice = random_below(100);

	if (dice < 10) {
		change->op = ORDERED_GROUP;
		change->variant = should_destroy(draft) || random_one_in(30)
		    ? GROUP_DESTROY
		    : (enum group_variant)random_below(2);
		change->options =
		    (uint32_t)PICK(0, 0, GROUP_MAKE_STREAM, GROUP_AT_END);
	} else if (dice < 15) {
		change->op = ORDERED_CONSUMER;
		change->variant =
		    random_one_in(4) ? CONSUMER_DELETE : CONSUMER_CREATE;
	} else if (dice < 50) {
		change->op = ORDERED_DELIVER;
		change->options = (uint32_t)PICK(0, 0, 0, 0, GROUP_HISTORY,
		    GROUP_NO_ACK, GROUP_CONTINUES, GROUP_CHECK_ONLY);
	} else if (dice < 70) {
		change->op = ORDERED_DELIVER;
		change->variant = dice < 62 ? DELIVER_CLAIM : DELIVER_AUTOCLAIM;
		change->options = (uint32_t)PICK(
		    0, GROUP_FORCE, GROUP_JUST_ID, GROUP_IDLE_TIME);
		change->min_idle_ms = (uint64_t)PICK(0, 0, 50, 5000);
		change->delivered_ms = PICK(-1, -1, 10);
	} else {
		change->op = ORDERED_ACK;
		change->variant = (enum group_variant)PICK(
		    ACK_ONLY, ACK_ONLY, ACK_AND_DELETE, ACK_DELETE_ONLY);
		if (change->variant != ACK_ONLY)
			change->options = (uint32_t)PICK(
			    0, GROUP_DELETE_REFERENCES, GROUP_IF_ACKED);
	}
}

static void
mutate_groups(const struct draft *draft)
{
	struct group_change change = {.delivered_ms = -1};
	struct buffer ids = {0};

	change.group = slice_of("group-with-a-name-of-some-length",
	    3 + random_below(draft->key->group_count_max));
	change.consumer = slice_of("consumer", 5 + random_below(4));
	change.id = id_of(random_entry(draft->key));
	choose_group_operation(draft, &change);
	change.count = random_element_count(draft);
	if (change.op == ORDERED_ACK ||
	    (change.op == ORDERED_DELIVER && change.variant == DELIVER_CLAIM)) {
		append_ids(draft, (uint32_t)change.count, &ids);
		change.count = -1;
	} else if (change.op != ORDERED_DELIVER && !random_one_in(4)) {
		change.count = -1;
	}
	change.ids = buffer_slice(&ids);
	group_change_encode(&change, draft->out);
	buffer_deinit(&ids);
}

static void
mutate_stream(const struct draft *draft)
{
	struct random_key *key = draft->key;
	uint32_t count = random_element_count(draft);
	uint64_t kept = key->count > count && !should_destroy(draft)
	    ? key->count - count
	    : random_below(20);
	int64_t flags = PICK(STREAM_BY_COUNT, STREAM_BY_ID);

	/* Such a trim moves the remaining entries to a new value. */
	if (key->count > 20000 && random_one_in(50))
		kept = random_below(200);
	flags |= random_one_in(4) ? STREAM_ROUGHLY : 0;
	if ((key->database != 0 || key->capacity < 100) && random_one_in(2)) {
		mutate_groups(draft);
		return;
	}
	if (should_destroy(draft)) {
		begin_ordered(draft, ORDERED_REPLACE, 0, 0, 0);
		append_entries(draft, count);
		stream_state_append(draft->out,
		    &(struct stream_state){
			.last = id_of(key->next_id++), .added = count});
		return;
	}
	if (random_one_in(60)) {
		begin_ordered(draft, ORDERED_SET, 0, PICK(-1, 0, 1000000), 0);
		append_ids(draft, 1, draft->out);
		return;
	}
	if (should_add(draft)) {
		flags = random_one_in(8) ? flags : 0;
		flags |= PICK(0, STREAM_ANY_ID, STREAM_ANY_ID,
		    STREAM_ANY_NUMBER, STREAM_IF_PRESENT);
		begin_ordered(draft, ORDERED_PUT, flags, (int64_t)kept, 0);
		append_entries(draft, count);
	} else if (random_one_in(2)) {
		begin_ordered(draft, ORDERED_REMOVE, 0, 0, 0);
		append_ids(draft, count, draft->out);
		return;
	} else {
		begin_ordered(
		    draft, ORDERED_CUT, flags, (int64_t)kept, PICK(0, 0, 150));
	}
	if ((flags & STREAM_BY_ID) != 0)
		stream_entry_append(draft->out,
		    id_of(kept < key->next_id ? key->next_id - kept : 0),
		    SLICE_EMPTY);
}

void
random_long_fields(uint32_t first, uint32_t count, struct buffer *out)
{
	elements_begin(out, ELEMENTS_PUT, VALUE_HASH);
	for (uint32_t i = first; i < first + count; i++)
		elements_add(out, member_of(i),
		    slice_of(
			noise + random_below(NOISE_BYTES), LONG_VALUE_BYTES));
}

void
random_mutation(struct random_key *key, enum value_type type, uint64_t now_ms,
    struct buffer *out)
{
	struct draft draft = {key, type, now_ms, out};

	if (type == VALUE_STREAM)
		mutate_stream(&draft);
	else if (type == VALUE_LIST)
		mutate_list(&draft);
	else if (value_type_is_ordered(type))
		mutate_sorted_set(&draft);
	else
		mutate_unordered(&draft);
}
