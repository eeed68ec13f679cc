/*
 * test_large_values - random commands on hashes that are small, large, or
 * alternate, compared with a table of plain values. Replies, elements, heads
 * and buckets must match, and nothing may remain after garbage collection.
 *
 * TEST_SEED picks the run, TEST_ROUNDS its length.
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define KEYS 4
#define FIELDS 600
#define DAY_MS (24u * 60 * 60 * 1000)

/* A key's contents: for each field, a number that determines its value. */
struct model {
	bool is_string;
	uint64_t deadline_ms;
	uint32_t count;
	uint32_t numbers[FIELDS]; /* 0: it has no such field */
};

static struct apply_fixture fixture;
static struct model models[KEYS];
static struct rng rng;
static struct buffer list;
static uint32_t last_number;
static size_t large_count; /* checks that met a large value */

static struct slice
key_of(unsigned key)
{
	static const char names[] = "abcd";

	return slice_of(names + key, 1);
}

static struct slice
field_of(uint32_t field)
{
	static char text[8][16];
	static unsigned next;
	char *out = text[next++ % 8];

	return slice_of(out, (size_t)snprintf(out, 16, "field-%u", field));
}

/* Most are short, some as long as a bucket, few much longer. */
static struct slice
value_of(uint32_t number)
{
	static char bytes[4096];
	size_t size = number % 97 == 0 ? 3000 + number % 999
	    : number % 7 == 0          ? 100 + number % 300
				       : number % 24;

	memset(bytes, 'a' + (int)(number % 26), size);
	return slice_of(bytes, size);
}

static void
forget(struct model *model)
{
	*model = (struct model){0};
}

static void
set(struct model *model, uint32_t field, uint32_t number)
{
	model->count += (number != 0) - (uint32_t)(model->numbers[field] != 0);
	model->numbers[field] = number;
	if (model->count == 0)
		forget(model);
}

/* Time has passed. */
static void
expire(void)
{
	for (unsigned i = 0; i < KEYS; i++)
		if (models[i].deadline_ms != 0 &&
		    models[i].deadline_ms <= fixture.now_ms)
			forget(&models[i]);
}

static struct command
elements(unsigned key, enum elements_op op)
{
	buffer_clear(&list, SIZE_MAX);
	elements_begin(&list, op, VALUE_HASH);
	return (struct command){.op = COMMAND_ELEMENTS,
	    .key = key_of(key),
	    .delta = ELEMENTS_RULES};
}

static enum group_result
run(struct command command, struct reply_command *reply)
{
	if (command.op == COMMAND_ELEMENTS)
		command.value = buffer_slice(&list);
	return apply_fixture_one(&fixture, &command, reply);
}

static uint64_t
count_of(const struct reply_command *reply)
{
	struct slice bytes = reply->old;
	uint64_t count = UINT64_MAX;

	CU_ASSERT_TRUE_FATAL(varint_take(&bytes, &count) && bytes.size == 0);
	return count;
}

/* How a command ends that is for a hash. */
static bool
is_refused(const struct model *model, enum group_result result)
{
	CU_ASSERT_EQUAL_FATAL(
	    result, model->is_string ? GROUP_WRONG_TYPE : GROUP_APPLIED);
	return model->is_string;
}

static void
put(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_PUT);
	uint32_t fields =
	    1 + (uint32_t)rng_below(&rng, rng_below(&rng, 8) == 0 ? 200 : 4);
	struct model after = *model;
	struct reply_command reply;
	uint32_t before = model->count;

	for (uint32_t i = 0; i < fields; i++) {
		uint32_t field = (uint32_t)rng_below(&rng, FIELDS);

		elements_add(&list, field_of(field), value_of(++last_number));
		set(&after, field, last_number);
	}
	if (is_refused(model, run(command, &reply)))
		return;
	CU_ASSERT_EQUAL_FATAL(count_of(&reply), after.count - before);
	*model = after;
}

static void
put_new(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_PUT_NEW);
	uint32_t field = (uint32_t)rng_below(&rng, FIELDS);
	bool is_new = model->numbers[field] == 0;
	struct reply_command reply;

	elements_add(&list, field_of(field), value_of(++last_number));
	if (is_refused(model, run(command, &reply)))
		return;
	CU_ASSERT_EQUAL_FATAL(count_of(&reply), is_new);
	if (is_new)
		set(model, field, last_number);
}

static void
remove_some(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_REMOVE);
	struct model after = *model;
	uint32_t before = model->count;
	struct reply_command reply;
	/* Now and then nearly all. */
	uint32_t fields =
	    1 + (uint32_t)rng_below(&rng, rng_below(&rng, 20) == 0 ? 3000 : 40);

	for (uint32_t i = 0; i < fields; i++) {
		uint32_t field = (uint32_t)rng_below(&rng, FIELDS);

		elements_add(&list, field_of(field), SLICE_EMPTY);
		if (after.numbers[field] != 0)
			set(&after, field, 0);
	}
	if (is_refused(model, run(command, &reply)))
		return;
	CU_ASSERT_EQUAL_FATAL(count_of(&reply), before - after.count);
	*model = after;
}

static void
take(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_TAKE);
	uint32_t field = (uint32_t)rng_below(&rng, FIELDS);
	bool is_there = model->numbers[field] != 0;
	struct reply_command reply;
	enum group_result result;

	elements_add(&list, field_of(field), SLICE_EMPTY);
	result = run(command, &reply);
	if (model->is_string) {
		CU_ASSERT_EQUAL_FATAL(result, GROUP_WRONG_TYPE);
		return;
	}
	CU_ASSERT_EQUAL_FATAL(result, is_there ? GROUP_APPLIED : GROUP_REFUSED);
	if (is_there)
		set(model, field, 0);
}

/* Takes the field out of what was replied; it must have been there. */
static void
assert_element(
    const struct model *model, const struct element *element, uint32_t *out)
{
	char text[16] = "";

	CU_ASSERT_TRUE_FATAL(element->member.size < sizeof(text));
	memcpy(text, element->member.data, element->member.size);
	CU_ASSERT_EQUAL_FATAL(sscanf(text, "field-%u", out), 1);
	CU_ASSERT_TRUE_FATAL(*out < FIELDS && model->numbers[*out] != 0);
	CU_ASSERT_TRUE_FATAL(
	    slice_equal(element->value, value_of(model->numbers[*out])));
}

static void
pop(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_POP);
	uint32_t wanted = (uint32_t)rng_below(&rng, 30);
	struct packed popped = {0};
	struct reply_command reply;
	struct element element;

	buffer_clear(&list, SIZE_MAX);
	elements_pop(&list, VALUE_HASH, wanted, rng_next(&rng));
	if (is_refused(model, run(command, &reply)))
		return;
	(void)packed_open(reply.old, &popped);
	CU_ASSERT_EQUAL_FATAL(
	    popped.count, wanted < model->count ? wanted : model->count);
	while (packed_next(&popped, &element)) {
		uint32_t field;

		assert_element(model, &element, &field);
		set(model, field, 0);
	}
}

static void
read_some(unsigned key)
{
	const struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_READ);
	struct packed found = {0};
	struct reply_command reply;
	struct element element;
	uint32_t expected = 0;
	uint32_t first = (uint32_t)rng_below(&rng, FIELDS - 50);

	for (uint32_t field = first; field < first + 50; field++) {
		elements_add(&list, field_of(field), SLICE_EMPTY);
		expected += model->numbers[field] != 0;
	}
	if (is_refused(model, run(command, &reply)))
		return;
	(void)packed_open(reply.old, &found);
	CU_ASSERT_EQUAL_FATAL(found.count, expected);
	while (packed_next(&found, &element)) {
		uint32_t field;

		assert_element(model, &element, &field);
		CU_ASSERT_TRUE_FATAL(field >= first && field < first + 50);
	}
}

static void
replace(unsigned key)
{
	struct model *model = &models[key];
	struct command command = elements(key, ELEMENTS_REPLACE);
	uint32_t fields = (uint32_t)rng_below(&rng, 300);
	struct reply_command reply;

	forget(model);
	if (rng_below(&rng, 2) == 0) {
		command.flags = COMMAND_EXPIRY_RELATIVE;
		command.expiry_ms = 1 + (int64_t)rng_below(&rng, DAY_MS);
	}
	for (uint32_t i = 0; i < fields; i++) {
		elements_add(&list, field_of(i), value_of(++last_number));
		set(model, i, last_number);
	}
	if (model->count > 0 && command.flags != 0)
		model->deadline_ms =
		    fixture.now_ms + (uint64_t)command.expiry_ms;
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(count_of(&reply), fields);
}

static void
set_string(unsigned key)
{
	struct command command = {.op = COMMAND_PUT, .key = key_of(key)};
	struct reply_command reply;

	if (rng_below(&rng, 2) == 0)
		command.flags = COMMAND_KEEP_DEADLINE;
	if (command.flags == 0)
		models[key].deadline_ms = 0;
	models[key] = (struct model){
	    .is_string = true, .deadline_ms = models[key].deadline_ms};
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
}

static void delete (unsigned key)
{
	struct command command = {.op = COMMAND_DELETE, .key = key_of(key)};
	struct reply_command reply;
	bool is_there = models[key].is_string || models[key].count > 0;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(reply.affected, is_there);
	forget(&models[key]);
}

/* As FLUSHALL does it: at once nothing is left but the last key of all. */
static void
clear(void)
{
	const struct command command = {.op = COMMAND_DELETE_RANGE};
	struct reply_command reply;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(fixture.map.record_count, 1);
	for (unsigned key = 0; key < KEYS; key++)
		forget(&models[key]);
}

static void
set_deadline(unsigned key)
{
	struct model *model = &models[key];
	struct command command = {.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = key_of(key),
	    .expiry_ms = (int64_t)rng_below(&rng, DAY_MS)};
	struct reply_command reply;

	if (rng_below(&rng, 2) == 0)
		command =
		    (struct command){.op = COMMAND_PERSIST, .key = key_of(key)};
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	if (!model->is_string && model->count == 0)
		return;
	model->deadline_ms = command.op == COMMAND_PERSIST
	    ? 0
	    : fixture.now_ms + (uint64_t)command.expiry_ms;
	if (command.op == COMMAND_EXPIRE && command.expiry_ms == 0)
		forget(model);
}

/* As RENAME does it. A copy alone would make two of one. */
static void
rename_key(unsigned key)
{
	unsigned target =
	    (key + 1 + (unsigned)rng_below(&rng, KEYS - 1)) % KEYS;
	const struct command commands[] = {
	    {.op = COMMAND_CHECK,
		.flags = COMMAND_IF_PRESENT,
		.key = key_of(key)},
	    {.op = COMMAND_COPY, .key = key_of(target), .value = key_of(key)},
	    {.op = COMMAND_DELETE, .key = key_of(key)},
	};
	bool is_there = models[key].is_string || models[key].count > 0;
	struct reply_command reply;

	for (size_t i = 0; i < 3; i++)
		apply_fixture_add(&fixture, &commands[i]);
	apply_fixture_end_group(&fixture);
	apply_fixture_send(&fixture);
	CU_ASSERT_EQUAL_FATAL(apply_fixture_next(&fixture, &reply),
	    is_there ? GROUP_APPLIED : GROUP_CONDITION_FAILED);
	if (!is_there)
		return;
	models[target] = models[key];
	forget(&models[key]);
}

static bool
find(unsigned key, struct entry *out)
{
	return map_store_find(&fixture.map, key_of(key), fixture.now_ms, out);
}

static void
copy(unsigned key)
{
	unsigned target = (key + 1) % KEYS;
	const struct command command = {
	    .op = COMMAND_COPY, .key = key_of(target), .value = key_of(key)};
	struct reply_command reply;
	struct large large;
	struct entry entry;
	bool is_large = find(key, &entry) && entry.type != VALUE_STRING &&
	    large_open(entry.value, &large);
	bool is_there = models[key].is_string || models[key].count > 0;

	CU_ASSERT_EQUAL_FATAL(run(command, &reply),
	    !is_there      ? GROUP_CONDITION_FAILED
		: is_large ? GROUP_REFUSED
			   : GROUP_APPLIED);
	if (is_there && !is_large)
		models[target] = models[key];
}

/* Checking */

static struct slice
stored(const struct large_key *key)
{
	static uint8_t bytes[64];

	bytes[0] = 0xff;
	bytes[1] = 2;
	memcpy(bytes + 2, key->bytes, key->size);
	return slice_of(bytes, key->size + 2u);
}

/* Goes over the elements of a packed value; returns how many. */
static uint32_t
assert_elements(const struct model *model, struct slice value,
    const struct large *large, uint32_t bucket, uint64_t *bytes)
{
	struct packed packed = {0};
	struct element element;
	uint32_t count;
	uint32_t field;

	CU_ASSERT_TRUE_FATAL(packed_open(value, &packed));
	*bytes += packed.elements.size;
	for (count = 0; packed_next(&packed, &element); count++) {
		assert_element(model, &element, &field);
		if (large != NULL)
			CU_ASSERT_EQUAL_FATAL(
			    large_bucket(large->buckets,
				large_hash(large->seed, element.member)),
			    bucket);
	}
	CU_ASSERT_EQUAL_FATAL(packed.count, 0);
	return count;
}

static void
assert_large(const struct model *model, const struct large *large)
{
	uint32_t wanted = large_buckets(large->count, large->bytes);
	uint64_t bytes = 0;
	uint32_t count = 0;

	for (uint64_t at = 0; at < (uint64_t)1 << 32;
	     at = large_bucket_end(large->buckets, (uint32_t)at)) {
		struct large_key key =
		    large_bucket_key(large->version, (uint32_t)at);
		struct entry entry;

		if (map_store_find(&fixture.map, stored(&key), 0, &entry))
			count += assert_elements(
			    model, entry.value, large, (uint32_t)at, &bytes);
	}
	CU_ASSERT_EQUAL_FATAL(count, model->count);
	CU_ASSERT_EQUAL_FATAL(large->count, model->count);
	CU_ASSERT_EQUAL_FATAL(large->bytes, bytes);
	CU_ASSERT_TRUE_FATAL(
	    large->buckets >= wanted && large->buckets / 4 <= wanted);
	large_count++;
}

static void
assert_key(unsigned key)
{
	const struct model *model = &models[key];
	struct large large;
	struct entry entry;
	uint64_t bytes = 0;

	if (!find(key, &entry)) {
		CU_ASSERT_FALSE_FATAL(model->is_string || model->count > 0);
		return;
	}
	CU_ASSERT_EQUAL_FATAL(entry.deadline_ms, model->deadline_ms);
	CU_ASSERT_EQUAL_FATAL(entry.type == VALUE_STRING, model->is_string);
	if (model->is_string)
		return;
	if (large_open(entry.value, &large)) {
		assert_large(model, &large);
		return;
	}
	CU_ASSERT_TRUE_FATAL(entry.value.size <= SMALL_BYTES_MAX);
	CU_ASSERT_EQUAL_FATAL(
	    assert_elements(model, entry.value, NULL, 0, &bytes), model->count);
}

/* The collector */

/* Lists the buckets of the version, up to a few; false if there are more. */
static bool
list_buckets(uint64_t version, struct buffer *out)
{
	struct large_key first = large_bucket_key(version, 0);
	struct slice start = stored(&first);
	uint8_t bytes[64];
	bool is_last = true;

	memcpy(bytes, start.data, start.size);
	for (size_t i = 0; i < fixture.map.record_count; i++) {
		struct slice key = map_store_key(&fixture.map, i);
		uint32_t bucket;

		/*
		 * All but the number of the bucket, whose first byte is
		 * highest.
		 */
		if (key.size != start.size ||
		    memcmp(key.data, bytes, start.size - 4) != 0)
			continue;
		if (buffer_size(out) == 40) {
			is_last = false;
			break;
		}
		memcpy(&bucket, key.data + key.size - 4, 4);
		bucket = be32toh(bucket);
		u32_store(buffer_reserve(out, 4), bucket);
		buffer_commit(out, 4);
	}
	return is_last;
}

/* Sends a COLLECT for one of the versions that are due; false if none is. */
static bool
collect(void)
{
	struct collection collection = {0};
	struct buffer buckets = {0};
	struct command command = elements(0, ELEMENTS_READ);
	struct reply_command reply;
	bool is_due = false;

	for (size_t i = 0; i < fixture.map.record_count && !is_due; i++) {
		struct slice key = map_store_key(&fixture.map, i);

		is_due = key.size > 2 && key.data[0] == 0xff &&
		    key.data[1] == 2 &&
		    large_due_take(slice_of(key.data + 2, key.size - 2),
			&collection.due_ms, &collection.version) &&
		    collection.due_ms <= fixture.now_ms;
	}
	if (!is_due)
		return false;
	collection.has_all = rng_below(&rng, 3) == 0;
	collection.is_last =
	    collection.has_all || list_buckets(collection.version, &buckets);
	collection.buckets = buffer_slice(&buckets);
	buffer_clear(&list, SIZE_MAX);
	elements_collect(&list, &collection);
	command.delta = LARGE_RULES;
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	buffer_deinit(&buckets);
	return true;
}

/* A writer that is idle for a day is forgotten. */
static void
pass_time(uint64_t ms)
{
	const struct command nothing = {
	    .op = COMMAND_DELETE, .key = slice_of_string("nothing")};
	struct reply_command reply;

	fixture.now_ms += ms;
	expire();
	(void)run(nothing, &reply);
}

static void
step(void)
{
	static void (*const steps[])(unsigned key) = {put, put, put, put_new,
	    put_new, remove_some, remove_some, take, pop, read_some, read_some,
	    set_deadline, rename_key, copy};
	unsigned key = (unsigned)rng_below(&rng, KEYS);

	if (rng_below(&rng, 2000) == 0)
		clear();
	switch (rng_below(&rng, 60)) {
	case 0:
		replace(key);
		break;
	case 1:
		set_string(key);
		break;
	case 2:
		delete (key);
		break;
	case 3:
		pass_time(rng_below(&rng, DAY_MS / 8));
		break;
	case 4:
		for (unsigned i = 0; i < 5 && collect(); i++)
			continue;
		break;
	default:
		steps[rng_below(&rng, SUITE_COUNT(steps))](key);
	}
	assert_key(key);
}

static void
start(void)
{
	struct command command;
	struct reply_command reply;

	apply_fixture_init(&fixture, 7);
	memset(models, 0, sizeof(models));
	/* From now on values may become large. */
	command = elements(0, ELEMENTS_READ);
	command.delta = LARGE_RULES;
	CU_ASSERT_EQUAL_FATAL(run(command, &reply), GROUP_APPLIED);
	CU_ASSERT_EQUAL_FATAL(
	    features_version(apply_features(fixture.apply)), 4);
}

/* All keys were deleted. */
static void
assert_nothing_stays(void)
{
	/* The latest look is a day away, by when writers are forgotten. */
	for (unsigned i = 0; i < 4; i++) {
		pass_time(DAY_MS / 2);
		while (collect())
			continue;
	}
	map_store_purge(&fixture.map, fixture.now_ms);
	CU_ASSERT_EQUAL_FATAL(fixture.map.record_count, 1);
}

/* A staged value is stored outside the clients' key space. */
static void
what_is_staged_fails_when_all_is_deleted(void)
{
	struct command command;
	struct reply_command reply;

	start();
	for (unsigned part = 0; part < 3; part++) {
		command =
		    elements(0, part == 0 ? ELEMENTS_REPLACE : ELEMENTS_PUT);
		command.database = SYSTEM_DATABASE;
		for (uint32_t i = 0; i < 500; i++)
			elements_add(
			    &list, field_of(part * 500 + i), value_of(1));
		CU_ASSERT_EQUAL(run(command, &reply),
		    part < 2 ? GROUP_APPLIED : GROUP_CONDITION_FAILED);
		command = (struct command){.op = COMMAND_DELETE_RANGE};
		if (part == 1)
			CU_ASSERT_EQUAL(run(command, &reply), GROUP_APPLIED);
	}
	command = (struct command){.op = COMMAND_DELETE,
	    .key = key_of(0),
	    .database = SYSTEM_DATABASE};
	CU_ASSERT_EQUAL(run(command, &reply), GROUP_APPLIED);
	assert_nothing_stays();
	apply_fixture_deinit(&fixture);
}

static void
values_are_what_was_written(void)
{
	const char *rounds = getenv("TEST_ROUNDS");
	unsigned long count = rounds == NULL ? 20 : strtoul(rounds, NULL, 10);

	rng = rng_seeded(suite_seed());
	for (unsigned long round = 0; round < count; round++) {
		start();
		for (unsigned i = 0; i < 1000; i++)
			step();
		for (unsigned key = 0; key < KEYS; key++) {
			assert_key(key);
			delete (key);
		}
		assert_nothing_stays();
		apply_fixture_deinit(&fixture);
	}
	CU_ASSERT_TRUE(large_count > count);
	suite_count(count * 1000, "commands on hashes, none wrong");
	buffer_deinit(&list);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_staged_fails_when_all_is_deleted),
	    SUITE_CASE(values_are_what_was_written),
	};

	return suite_run("large_values", cases, SUITE_COUNT(cases), argc, argv);
}
