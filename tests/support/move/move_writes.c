#include "tests/support/move/move_writes.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/stream_groups.h"
#include "tests/support/values/plain_opaque.h"

#define STRING_BYTES 20000u
#define NAME_BYTES 40

static const enum value_type types[KIND_COUNT] = {[KIND_HASH] = VALUE_HASH,
    [KIND_TIMED_HASH] = VALUE_HASH,
    [KIND_SET] = VALUE_SET,
    [KIND_SORTED_SET] = VALUE_SORTED_SET,
    [KIND_LIST] = VALUE_LIST,
    [KIND_STREAM] = VALUE_STREAM};

void
write_group_deinit(struct write_group *group)
{
	arena_deinit(&group->memory);
	*group = (struct write_group){0};
}

static uint8_t
database_of(const char *key)
{
	return slice_starts_with(
		   slice_of_string(key), slice_of_string(STAGED_KEY_PREFIX))
	    ? SYSTEM_DATABASE
	    : 0;
}

struct command *
write_add(struct write_group *group, enum command_op op, const char *key)
{
	CHECK(group->count < WRITE_COMMANDS_MAX);
	group->commands[group->count] = (struct command){.op = op,
	    .database = database_of(key),
	    .key = slice_of_string(key)};
	return &group->commands[group->count++];
}

void
write_mutation(struct write_group *group, const char *key, struct slice bytes)
{
	struct command *command = write_add(group, COMMAND_ELEMENTS, key);

	command->value = arena_dup(&group->memory, bytes);
	command->delta = elements_rules(bytes);
}

/* Frees the mutation. */
static void
add_mutation(struct write_group *group, const char *key, struct buffer *bytes)
{
	write_mutation(group, key, buffer_slice(bytes));
	buffer_deinit(bytes);
}

void
write_features(struct write_group *group)
{
	group->commands[group->count++] = command_enable_apply_v2();
	group->commands[group->count++] = command_enable_chunks();
}

void
write_rename(struct write_group *group, const char *from, const char *to)
{
	struct command *copy = write_add(group, COMMAND_COPY, to);

	copy->source_database = database_of(from);
	copy->value = slice_of_string(from);
	(void)write_add(group, COMMAND_DELETE, from);
}

void
write_expire(struct write_group *group, const char *key, int64_t after_ms)
{
	struct command *command = write_add(group, COMMAND_EXPIRE, key);

	command->flags = COMMAND_EXPIRY_RELATIVE;
	command->expiry_ms = after_ms;
}

static struct slice
text_of(struct write_group *group, size_t size, unsigned number)
{
	uint8_t *bytes = arena_new(&group->memory, size);

	memset(bytes, 'a' + (int)(number % 26), size);
	return slice_of(bytes, size);
}

/* Values of the same size leave the metadata of a collection unchanged. */
static void
append_elements(
    struct buffer *bytes, enum value_type type, unsigned first, unsigned count)
{
	for (unsigned i = first; i < first + count; i++) {
		uint8_t id[STREAM_ID_BYTES] = {0};
		uint8_t score[SCORE_BYTES];
		char name[NAME_BYTES];
		struct slice member = slice_of(
		    name, (size_t)snprintf(name, sizeof(name), "%030u", i));

		score_store(score, (i + count) % 17);
		if (type == VALUE_STREAM)
			ordered_add(bytes, type, slice_of(id, sizeof(id)),
			    slice_of_string("\1f\17a value of this"));
		else if (value_type_is_ordered(type))
			ordered_add(bytes, type, member,
			    slice_of(score, type == VALUE_LIST ? 0 : 8));
		else
			elements_add(bytes, member, slice_of(score, 8));
	}
}

static void
add_group_change(
    struct write_group *group, const char *key, struct group_change *change)
{
	struct buffer bytes = {0};

	change->group = slice_of_string("group");
	group_change_encode(change, &bytes);
	add_mutation(group, key, &bytes);
}

static void
deliver(struct write_group *group, const char *key, unsigned count)
{
	add_group_change(group, key,
	    &(struct group_change){.op = ORDERED_DELIVER,
		.consumer = slice_of_string("consumer"),
		.count = count});
}

static void
fill_string(struct write_group *group, enum sample_kind kind, const char *key,
    unsigned number)
{
	struct command *command = write_add(
	    group, kind == KIND_CHUNKED ? COMMAND_OVERWRITE : COMMAND_PUT, key);

	command->value = text_of(
	    group, kind == KIND_STRING ? 1 + number : STRING_BYTES, number);
	/* The second deadline detaches the string. */
	if (kind == KIND_DETACHED) {
		write_expire(group, key, 3000000);
		write_expire(group, key, 4000000);
	}
}

static void
put_opaque(
    struct write_group *group, const char *key, size_t size, unsigned number)
{
	struct command *command = write_add(group, COMMAND_EXTENSION, key);
	uint8_t *bytes = arena_new(&group->memory, size);

	memset(bytes, (int)number, size);
	bytes[0] = PLAIN_OPAQUE;
	command->value = slice_of(bytes, size);
	command->delta = EXTENSION_PUT_SAME_TYPE;
	write_expire(group, key, 3000000);
	write_expire(group, key, 4000000);
}

void
write_fill(struct write_group *group, enum sample_kind kind, const char *key,
    unsigned first, unsigned count)
{
	enum value_type type = types[kind];
	struct buffer bytes = {0};

	if (kind == KIND_OPAQUE) {
		put_opaque(group, key, STRING_BYTES, first);
		return;
	}
	if (type == VALUE_STRING) {
		fill_string(group, kind, key, first);
		return;
	}
	if (kind == KIND_TIMED_HASH)
		field_change_begin(&bytes,
		    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
			.flags = FIELD_RELATIVE,
			.time_ms = FIELD_LIFETIME_MS});
	else if (value_type_is_ordered(type))
		ordered_begin(&bytes,
		    &(struct ordered_change){.type = type,
			.op = ORDERED_PUT,
			.flags = type == VALUE_STREAM ? STREAM_ANY_ID : 0});
	else
		elements_begin(&bytes, ELEMENTS_PUT, type);
	append_elements(&bytes, type, first, count);
	add_mutation(group, key, &bytes);
	if (kind != KIND_STREAM)
		return;
	add_group_change(group, key,
	    &(struct group_change){
		.op = ORDERED_GROUP, .count = ENTRIES_READ_UNKNOWN});
	deliver(group, key, 1 + count / 2);
}

static void
remove_elements(struct write_group *group, enum value_type type,
    const char *key, unsigned first, unsigned count)
{
	struct ordered_change change = {.type = type,
	    .op = ORDERED_TAKE,
	    .flags = first % 2,
	    .first = count};
	struct buffer bytes = {0};

	if (type == VALUE_STREAM)
		change = (struct ordered_change){.type = type,
		    .op = ORDERED_CUT,
		    .flags = STREAM_BY_COUNT,
		    .first = first};
	if (value_type_is_ordered(type)) {
		ordered_begin(&bytes, &change);
	} else {
		elements_begin(&bytes, ELEMENTS_REMOVE, type);
		append_elements(&bytes, type, first, count);
	}
	add_mutation(group, key, &bytes);
}

void
write_change(struct write_group *group, enum sample_kind kind, const char *key,
    struct rng *rng)
{
	unsigned first = (unsigned)rng_below(rng, LARGE_ELEMENT_COUNT);
	unsigned count = 1 + (unsigned)rng_below(rng, first % 3 == 0 ? 80 : 3);
	uint64_t choice = rng_below(rng, 5);
	struct buffer bytes = {0};

	if (kind == KIND_OPAQUE && choice < 2) {
		/* The copy reads a detached value, and is inline. */
		struct command *copy = write_add(group, COMMAND_COPY, key);

		copy->source_database = copy->database;
		copy->value = copy->key;
	} else if (kind == KIND_OPAQUE) {
		put_opaque(
		    group, key, choice == 2 ? count : STRING_BYTES, first);
	} else if (types[kind] == VALUE_STRING) {
		struct command *command =
		    write_add(group, COMMAND_OVERWRITE, key);

		command->value = text_of(group, count, first);
		command->delta = kind == KIND_STRING ? 0 : first * 200;
	} else if (choice < 2) {
		remove_elements(group, types[kind], key, first, count);
	} else if (choice == 2 && kind == KIND_STREAM) {
		deliver(group, key, count);
	} else if (choice == 2 && kind == KIND_LIST) {
		ordered_begin(&bytes,
		    &(struct ordered_change){
			.type = VALUE_LIST, .op = ORDERED_SET, .first = first});
		append_elements(&bytes, VALUE_LIST, count, 1);
		add_mutation(group, key, &bytes);
	} else {
		/* A field without a deadline revives an expired hash. */
		write_fill(group,
		    choice == 2 && kind == KIND_TIMED_HASH ? KIND_HASH : kind,
		    key, first, count);
	}
}
