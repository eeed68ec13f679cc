/*
 * random_log - writes a log of random batches, for replay_log.
 *
 *     random_log FILE SEED COMMANDS [apply-v2|apply-v3|apply-v4]
 *
 * The log has each batch after its size in 4 bytes. Without an option, release
 * 0.4.0 can apply it. The program applies each batch itself, so that the next
 * one can depend on the data. It prints how often each situation has occurred.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/reply.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/large.h"
#include "tests/compare/random_mutation.h"
#include "tests/support/apply/digest_store.h"

/* Each type has a key of each capacity in two databases. */
#define TYPES 6u
#define CAPACITIES 4u
#define KEYS (TYPES * 2 * CAPACITIES)
#define LONG_FIELDS 2500u
#define LONG_FIELDS_PER_PUT 500u
#define OTHER_DATABASE 3u
/* The ballast is one string for each power of two up to 1 MiB. */
#define BALLAST_BITS 20u
#define DUE_ENTRIES 32u
#define LEVELS 4u
#define RESULTS (GROUP_REPLY_FULL + 1)

/* An entry that schedules a COLLECT of a version, or a RECLAIM of a key. */
struct due_entry {
	uint64_t due_ms;
	uint64_t version;
	const struct random_key *key;
};

static const uint32_t capacities[CAPACITIES] = {12, 160, 2500, 50000};

static FILE *file;
static bool is_apply_v2;
static struct digest_store store;
static struct apply *apply;
static struct batch_builder builder;
static struct batch_origin origin;
static struct buffer value;
static uint64_t sequence = 1;
static uint64_t now_ms = 1700000000000u;
static uint64_t command_count; /* without the ballast */
static struct random_key keys[KEYS];
static struct due_entry due_entries[DUE_ENTRIES];

static struct {
	uint64_t results[RESULTS];
	uint64_t grown[TYPES]; /* from inline or absent to large */
	uint64_t shrunk[TYPES]; /* from large to inline */
	uint64_t levels[TYPES][LEVELS]; /* batches that end with such a root */
	uint64_t sparse; /* batches that end with a sparse hash */
} seen;

/* Observing the store */

static const struct random_key *
find_key(struct slice stored)
{
	int database = key_space_database(apply_spaces(apply), stored);

	for (size_t i = 0; i < KEYS; i++)
		if (keys[i].database == database &&
		    slice_equal(slice_of_string(keys[i].name),
			key_space_strip(
			    apply_spaces(apply), keys[i].database, stored)))
			return &keys[i];
	return NULL;
}

static void
on_put(void *context, const struct entry *entry, uint64_t hash)
{
	const struct key_spaces *spaces = apply_spaces(apply);
	struct due_entry due = {0};
	struct slice key;

	store.store.put(context, entry, hash);
	if (entry->kind != ENTRY_PUT || key_is_plain(0, entry->key))
		return;
	key = key_space_strip(spaces, ELEMENTS_DATABASE, entry->key);
	if (large_field_due_decode(key, &due.due_ms))
		due.key = find_key(entry->value);
	else if (!large_due_take(key, &due.due_ms, &due.version))
		return;
	due_entries[random_below(DUE_ENTRIES)] = due;
}

static void
observe_key(struct random_key *key)
{
	struct apply_key lookup = {.now_ms = now_ms};
	bool was_large = key->is_large;
	struct arena memory = {0};
	struct entry entry = {0};
	struct large large = {0};
	struct error err;
	bool found = false;

	if (key_space_place(apply_spaces(apply), key->database,
		slice_of_string(key->name), &memory, &lookup.key)) {
		lookup.hash = hash64(lookup.key);
		CHECK(store.store.get(&store, &lookup, &entry, &found, &err) ==
		    STATUS_OK);
	}
	arena_deinit(&memory);
	key->type = found ? value_type_visible(entry.type) : key->usual_type;
	key->sequence = entry.sequence;
	key->is_large =
	    entry.type != VALUE_STRING && large_open(entry.value, &large);
	key->hints =
	    (struct list_hints){.version = large.version, .past = large.past};
	key->count = large.count - large.record_count;
	if (!key->is_large && entry.type != VALUE_STRING) {
		struct slice count =
		    slice_of(entry.value.data + 1, entry.value.size - 1);

		CHECK(varint_take(&count, &key->count));
	}
	seen.grown[key->type] += key->is_large && !was_large;
	seen.shrunk[key->type] += found && was_large && !key->is_large;
	seen.levels[key->type][MIN(large.level, LEVELS - 1)] += key->is_large;
	seen.sparse += large.sparse_buckets > 0;
	if (key->count <= 1 || key->count > key->capacity / 2 ||
	    random_one_in(key->capacity))
		key->is_growing = key->count <= key->capacity / 4;
}

static void
count_results(struct slice bytes)
{
	struct reply_cursor cursor;
	struct reply_group group;
	struct reply reply;
	struct error err;

	CHECK(reply_decode(bytes, &reply, &err) == STATUS_OK);
	cursor = reply_cursor_at_start(&reply);
	while (reply_cursor_next_group(&cursor, &group))
		seen.results[group.result]++;
}

static void
print_seen(void)
{
	printf("hash-sparse %" PRIu64 "\n", seen.sparse);
	for (unsigned result = 0; result < RESULTS; result++)
		printf("result-%u %" PRIu64 "\n", result, seen.results[result]);
	for (unsigned type = 0; type < TYPES; type++) {
		const char *name = value_type_name((enum value_type)type);

		printf("%s-grown %" PRIu64 "\n%s-shrunk %" PRIu64 "\n", name,
		    seen.grown[type], name, seen.shrunk[type]);
		for (unsigned level = 1; level < LEVELS; level++)
			printf("%s-level-%u %" PRIu64 "\n", name, level,
			    seen.levels[type][level]);
	}
}

/* Batches */

static void
send_batch(void)
{
	struct slice bytes = batch_builder_finish(&builder, &origin, now_ms);
	struct apply_store observed = store.store;
	struct apply_result result;
	struct batch batch;
	struct error err;
	uint8_t size[4];

	u32_store(size, (uint32_t)bytes.size);
	CHECK(fwrite(size, sizeof(size), 1, file) == 1 &&
	    fwrite(bytes.data, bytes.size, 1, file) == 1);
	observed.put = on_put;
	CHECK(batch_decode(bytes, &batch, &err) == STATUS_OK);
	CHECK(apply_batch(apply, &batch, sequence, &observed, &result, &err) ==
		STATUS_OK &&
	    result.verdict == WRITERS_NEW);
	count_results(result.reply);
	sequence += 1 + batch.command_count;
	origin.answered = origin.number++;
	batch_builder_reset(&builder);
}

static void
register_writer(void)
{
	origin = (struct batch_origin){0};
	u64_store(origin.writer, sequence + random_below(UINT32_MAX));
	send_batch();
}

/* Skips an invalid command, as a frontend refuses it. */
static void
add_command(const struct command *command)
{
	struct error err;

	if (command_check(command, &err) == STATUS_OK)
		(void)!batch_builder_add(&builder, command);
}

static void
end_group(void)
{
	if (builder.end.command_count > builder.group.command_count)
		batch_builder_end_group(&builder);
}

static void
fail_group(void)
{
	add_command(&(struct command){.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_PRESENT,
	    .key = slice_of_string("absent")});
	end_group();
}

/* Ballast */

static struct slice
ballast_key(unsigned bits)
{
	return slice_of("ballast-----------------------", 7 + bits);
}

static void
put_ballast(void)
{
	static const uint8_t zeroes[1u << BALLAST_BITS];

	for (unsigned bits = 0; bits <= BALLAST_BITS; bits++)
		add_command(&(struct command){.op = COMMAND_PUT,
		    .database = SYSTEM_DATABASE,
		    .key = ballast_key(bits),
		    .value = slice_of(zeroes, 1u << bits)});
	end_group();
	send_batch();
}

/*
 * Uses nearly all the room in the reply, or nearly all the bytes that the batch
 * may write without carrying them. So a later command hits that limit.
 */
static void
add_ballast(bool fills_reply)
{
	size_t size = fills_reply ? REPLY_BYTES_MAX : BATCH_EXPANSION_BYTES_MAX;

	size -= random_below(fills_reply ? 2000 : 1000u << random_below(10));
	for (unsigned bits = BALLAST_BITS; size > 0;) {
		struct command copy = {.op = COMMAND_COPY,
		    .source_database = SYSTEM_DATABASE,
		    .key = slice_of_string("copy"),
		    .value = ballast_key(bits)};
		struct command get = {.op = COMMAND_CHECK,
		    .flags = COMMAND_RETURN_OLD,
		    .database = SYSTEM_DATABASE,
		    .key = copy.value};

		if (size < 1u << bits) {
			bits--;
			continue;
		}
		size -= 1u << bits;
		add_command(fills_reply ? &get : &copy);
		if (fills_reply)
			end_group();
		else
			fail_group();
	}
}

/* Commands */

static struct command
command_on(const struct random_key *key, enum command_op op)
{
	struct command command = {.op = op,
	    .database = key->database,
	    .key = slice_of_string(key->name)};

	if (random_one_in(40))
		command.flags = COMMAND_IF_ABSENT << random_below(3);
	if (command.flags == COMMAND_IF_SEQUENCE)
		command.sequence = key->sequence;
	if (random_one_in(40))
		command.flags |= COMMAND_IF_CHECKED;
	return command;
}

static void
add_mutation(const struct random_key *key, struct slice mutation)
{
	struct command command = command_on(key, COMMAND_ELEMENTS);

	if (!elements_check(mutation) && !elements_are_internal(mutation))
		return;
	command.value = mutation;
	command.delta = MAX(elements_rules(mutation), ELEMENTS_RULES_MAX);
	add_command(&command);
}

/* Returns a key of the same capacity, so a value keeps its range of sizes. */
static struct random_key *
random_sibling(const struct random_key *key)
{
	size_t index = (size_t)(key - keys);

	if (random_one_in(4))
		return &keys[(index + CAPACITIES * random_below(TYPES * 2)) %
		    KEYS];
	return &keys[index ^ random_below(2) * CAPACITIES];
}

/* Some mutations have a second command in their group: XDELEX and LMOVE. */
static void
add_collection_command(struct random_key *key, enum value_type type)
{
	struct ordered_change push = {.type = VALUE_LIST, .op = ORDERED_PUT};
	struct buffer second = {0};
	struct slice mutation;

	random_mutation(key, type, now_ms, &value);
	mutation = buffer_slice(&value);
	add_mutation(key, mutation);
	if (group_change_encode_deletion(mutation, &second)) {
		add_mutation(key, buffer_slice(&second));
	} else if (type == VALUE_LIST && random_one_in(4) &&
	    (int)elements_mutation_op(mutation) == ORDERED_TAKE) {
		push.flags = LIST_TAKEN | random_below(2) * LIST_RIGHT;
		ordered_begin(&second, &push);
		add_mutation(random_sibling(key), buffer_slice(&second));
	}
	buffer_deinit(&second);
}

static void
add_string_command(const struct random_key *key)
{
	static const enum command_op ops[] = {COMMAND_PUT, COMMAND_INCREMENT,
	    COMMAND_ADD, COMMAND_CHECK, COMMAND_COMBINE, COMMAND_OVERWRITE,
	    COMMAND_OVERWRITE, COMMAND_OVERWRITE, COMMAND_BITS, COMMAND_BITS};
	struct command command = command_on(key, ops[random_below(10)]);
	struct bit_field field = {.op = BIT_FIELD_ADD, .width = 13};

	if (command.op == COMMAND_PUT) {
		command.flags |= random_below(4) * COMMAND_RETURN_OLD;
		command.value = random_one_in(3) ? slice_of_string("41")
						 : random_bytes(key->capacity);
	} else if (command.op == COMMAND_INCREMENT) {
		command.delta = random_one_in(4) ? INT64_MAX : 1;
	} else if (command.op == COMMAND_ADD) {
		command.value = slice_of_string("0.5");
	} else if (command.op == COMMAND_CHECK) {
		command.flags |= COMMAND_RETURN_OLD;
	} else if (command.op == COMMAND_COMBINE) {
		command.delta = random_below(COMBINE_NOT);
		varint_sized_append(&value, command.key);
		varint_sized_append(
		    &value, slice_of_string(random_sibling(key)->name));
		command.value = buffer_slice(&value);
	} else if (command.op == COMMAND_OVERWRITE) {
		command.delta = random_below(key->capacity);
		command.delta =
		    random_one_in(4) ? COMMAND_AT_END : command.delta;
		command.value = random_bytes(key->capacity / 8);
	} else {
		field.offset = random_below(key->capacity * 8);
		field.number = random_below(100);
		bit_field_append(&value, &field);
		command.value = buffer_slice(&value);
	}
	add_command(&command);
}

static void
add_copy(const struct random_key *key, bool is_rename)
{
	struct random_key *target = random_sibling(key);
	struct command copy = command_on(target, COMMAND_COPY);

	copy.source_database = key->database;
	copy.value = slice_of_string(key->name);
	add_command(&copy);
	if (is_rename)
		add_command(&(struct command){.op = COMMAND_DELETE,
		    .database = key->database,
		    .key = copy.value});
	target->next_id = MAX(target->next_id, key->next_id);
}

/* Adds a command for keys of any type; `may_destroy` allows losing a value. */
static void
add_key_command(const struct random_key *key, bool may_destroy)
{
	struct command command = command_on(key, COMMAND_EXPIRE);
	uint32_t dice = random_below(may_destroy ? 8 : 3);

	if (dice == 0 || dice == 3) {
		command.flags |= COMMAND_EXPIRY_RELATIVE;
		command.expiry_ms =
		    dice == 0 ? 1000000000 : (int64_t)random_below(60) - 20;
	} else if (dice == 1) {
		command.op = COMMAND_PERSIST;
	} else if (dice == 2 && !key->is_large) {
		command.op = COMMAND_CHECK;
	} else if (dice == 4) {
		command.op = COMMAND_DELETE;
	} else if (dice == 5) {
		command.op = COMMAND_PUT;
	} else {
		/* A copy of a large value fails, and aborts a transaction. */
		add_copy(key, dice == 6 || (dice == 7 && key->is_large));
		return;
	}
	add_command(&command);
}

/* Adds a command of the collector, for an entry that may be stale. */
static void
add_collector_command(void)
{
	const struct due_entry *due = &due_entries[random_below(DUE_ENTRIES)];
	struct collection collection = {.version = due->version,
	    .due_ms = due->due_ms,
	    .buckets = slice_of("\0\0\0\0\1\0\0\0\3\0\0\0", 12)};

	if (due->key != NULL) {
		field_change_begin(&value,
		    &(struct field_change){.op = ELEMENTS_RECLAIM,
			.flags = FIELD_ABSOLUTE,
			.time_ms = now_ms,
			.due_ms = due->due_ms});
	} else {
		collection.has_all = collection.is_last = random_one_in(4);
		if (collection.has_all)
			collection.buckets = SLICE_EMPTY;
		elements_collect(&value, &collection);
	}
	add_mutation(due->key != NULL ? due->key : keys, buffer_slice(&value));
}

/* FLUSHALL, or a range of the keys of one type. */
static void
add_range_deletion(const struct random_key *key)
{
	struct command command = {.op = COMMAND_DELETE_RANGE};
	char end[] = {key->name[0], '2'};

	if (!random_one_in(30)) {
		command.database = key->database;
		command.key = slice_of(key->name, 1);
		command.value = slice_of(end, sizeof(end));
	}
	add_command(&command);
}

static void
add_random_command(struct random_key *key, bool will_fail)
{
	enum value_type type = key->type;

	buffer_clear(&value, SIZE_MAX);
	command_count++;
	if (random_one_in(100))
		type = (enum value_type)(1 + random_below(TYPES - 1));
	if (random_one_in(will_fail ? 50 : 3000))
		add_range_deletion(key);
	else if (random_one_in(150))
		add_collector_command();
	else if (random_one_in(
		     key->type != key->usual_type || will_fail ? 5 : 25))
		add_key_command(key,
		    key->type != key->usual_type || will_fail ||
			random_one_in(1 + key->capacity / 100));
	else if (type == VALUE_STRING)
		add_string_command(key);
	else
		add_collection_command(key, type);
}

static void
add_random_group(struct random_key **batch_keys, uint32_t key_count)
{
	uint32_t count = random_one_in(6) ? 2 + random_below(6) : 1;
	bool will_fail = random_one_in(count > 1 ? 4 : 30);

	for (; count > 0; count--)
		add_random_command(
		    batch_keys[random_below(key_count)], will_fail);
	if (will_fail)
		fail_group();
	end_group();
}

/* A batch uses few keys, so that each gets many commands. */
static void
send_random_batch(void)
{
	struct random_key *batch_keys[8];
	uint32_t key_count = 1u << random_below(4);
	uint32_t count = 1 + random_below(2u << random_below(8));
	uint32_t ballast_at = random_below(count * 12);
	struct batch_mark transaction = batch_builder_mark(&builder);

	for (uint32_t i = 0; i < key_count; i++)
		batch_keys[i] = i > 0 && random_one_in(3)
		    ? random_sibling(batch_keys[0])
		    : &keys[random_below(KEYS)];
	for (uint32_t i = 0; i < count || builder.end.group_count == 0; i++) {
		if (i == ballast_at)
			add_ballast(i == 0 && random_one_in(8));
		add_random_group(batch_keys, key_count);
		if (!random_one_in(8))
			continue;
		if (is_apply_v2 && random_one_in(2) &&
		    builder.end.group_count > transaction.group_count + 1)
			CHECK(batch_builder_join(&builder, &transaction));
		transaction = batch_builder_mark(&builder);
	}
	send_batch();
}

static void
send_alone(struct command command)
{
	add_command(&command);
	end_group();
	send_batch();
}

static void
put_long_fields(const struct random_key *key)
{
	for (uint32_t first = 0; first < LONG_FIELDS;
	     first += LONG_FIELDS_PER_PUT) {
		struct buffer fields = {0};

		random_long_fields(first, LONG_FIELDS_PER_PUT, &fields);
		send_alone((struct command){.op = COMMAND_ELEMENTS,
		    .database = key->database,
		    .key = slice_of_string(key->name),
		    .value = buffer_slice(&fields),
		    .delta = ELEMENTS_RULES_MAX});
		buffer_deinit(&fields);
	}
}

/* Random fields are too short for a sparse hash, so it starts prefilled. */
static void
enable_apply_v3(void)
{
	for (size_t i = 0; i < KEYS; i++)
		if (keys[i].usual_type == VALUE_HASH &&
		    keys[i].capacity >= LONG_FIELDS)
			put_long_fields(&keys[i]);
	send_alone(command_enable_chunks());
	send_alone(command_enable_apply_v3());
}

static void
create_keys(void)
{
	for (unsigned i = 0; i < KEYS; i++) {
		struct random_key *key = &keys[i];

		key->usual_type = (enum value_type)(i / CAPACITIES / 2);
		key->database = i / CAPACITIES % 2 * OTHER_DATABASE;
		key->capacity = capacities[i % CAPACITIES];
		/*
		 * XDELEX filters the groups after the 16th. With APPLY_V2,
		 * revisions before 0.5.0 differ on the charge for those.
		 */
		key->group_count_max = is_apply_v2 ? 16 : 24;
		if (key->capacity >= 1000 || key->database == 0)
			key->group_count_max = 3;
		snprintf(key->name, sizeof(key->name), "%c%u",
		    "bhszlx"[key->usual_type], i % CAPACITIES);
	}
}

int
main(int argc, char **argv)
{
	uint64_t command_count_max;

	if (argc < 4 || (file = fopen(argv[1], "wb")) == NULL) {
		fputs("usage: random_log FILE SEED COMMANDS "
		      "[apply-v2|apply-v3|apply-v4]\n",
		    stderr);
		return 64;
	}
	random_seed(strtoull(argv[2], NULL, 10));
	command_count_max = strtoull(argv[3], NULL, 10);
	is_apply_v2 = argc > 4;
	digest_store_init(&store);
	apply = apply_create();
	create_keys();
	register_writer();
	put_ballast();
	/* Revisions before 0.5.0 differ on long strings with both features. */
	send_alone(
	    is_apply_v2 ? command_enable_apply_v2() : command_enable_chunks());
	if (is_apply_v2 && strcmp(argv[4], "apply-v2") != 0)
		enable_apply_v3();
	if (is_apply_v2 && strcmp(argv[4], "apply-v4") == 0)
		send_alone(command_enable_apply_v4());
	while (command_count < command_count_max) {
		now_ms += random_below(20);
		/* Distant deadlines pass, and so does the writer's. */
		if (random_one_in(400)) {
			now_ms += random_below(2000000);
			register_writer();
		}
		for (size_t i = 0; i < KEYS; i++)
			observe_key(&keys[i]);
		send_random_batch();
	}
	print_seen();
	batch_builder_deinit(&builder);
	buffer_deinit(&value);
	apply_close(apply);
	digest_store_deinit(&store);
	return fclose(file) != 0;
}
