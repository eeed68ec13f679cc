/*
 * replay_log - applies a log of random_log, and prints what each batch does.
 *
 *     replay_log FILE          a line of digests for each batch
 *     replay_log FILE BATCH    all details of that batch, counted from 0
 *
 * The program is also compiled with the headers and libraries of other
 * revisions, back to release 0.4.0. It is linked with --wrap=step_evaluate,
 * because no interface shows the bytes that each command is charged.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/evaluate_private.h"
#include "tests/support/apply/digest_store.h"

#define SHOWN_BYTES_MAX 600u
/* In one of this many batches a lookup fails, and the batch is retried. */
#define RETRY_INTERVAL 8u

enum aspect {
	ENTRIES,
	FEED,
	REPLY,
	CHARGES,
	ASPECTS
};

static const char *const aspect_names[ASPECTS] = {
    "entries", "feed", "reply", "charges"};

static struct digest_store store;
static struct apply *apply;
static uint64_t digests[ASPECTS];
static uint64_t charged_bytes;
static bool shows_details;
static size_t lookups_to_failure; /* 0: none fails */
static struct buffer lent; /* by the last lookup */

static void
show_bytes(struct slice bytes)
{
	printf(" %zu:", bytes.size);
	for (size_t i = 0; i < MIN(bytes.size, SHOWN_BYTES_MAX); i++)
		printf(bytes.data[i] > ' ' && bytes.data[i] < 127 ? "%c"
								  : "\\%02x",
		    bytes.data[i]);
	if (bytes.size > SHOWN_BYTES_MAX)
		printf("...%" PRIx64, hash64(bytes));
}

static void
record(
    enum aspect aspect, const char *text, struct slice key, struct slice value)
{
	uint64_t digest = checksum64(slice_of_string(text), digests[aspect]);

	digests[aspect] = checksum64(value, checksum64(key, digest));
	if (!shows_details)
		return;
	printf("%s: %s", aspect_names[aspect], text);
	show_bytes(key);
	show_bytes(value);
	putchar('\n');
}

static void
record_entry(enum aspect aspect, const struct entry *entry, struct slice value)
{
	char text[100];

	snprintf(text, sizeof(text),
	    "sequence %" PRIu64 " %s type %d deadline %" PRIu64,
	    entry->sequence, entry->kind == ENTRY_PUT ? "put" : "delete",
	    (int)entry->type, entry->deadline_ms);
	record(aspect, text, entry->key, value);
}

enum status __real_step_evaluate(/* NOLINT */
    struct step *step, enum group_result *result, struct error *err);
enum status __wrap_step_evaluate(/* NOLINT */
    struct step *step, enum group_result *result, struct error *err);

enum status
__wrap_step_evaluate(/* NOLINT */
    struct step *step, enum group_result *result, struct error *err)
{
	struct command command = step->command;
	size_t before = step->expansion->bytes;
	enum status status = __real_step_evaluate(step, result, err);
	char text[150];

	if (status != STATUS_OK || lookups_to_failure > 0)
		return status;
	charged_bytes += step->expansion->bytes - before;
	snprintf(text, sizeof(text),
	    "sequence %" PRIu64 " %s result %d charged %zu, group %zu",
	    step->sequence, command_word(command.op), (int)*result,
	    step->expansion->bytes - before, step->expansion->group_bytes);
	record(CHARGES, text, command.key,
	    shows_details ? command.value : SLICE_EMPTY);
	return status;
}

/* The store */

/* The next lookup overwrites the value, as it may in a compressed table. */
static enum status
on_get(void *context, const struct apply_key *key, struct entry *out,
    bool *found, struct error *err)
{
	if (lookups_to_failure == 1)
		return error_set(err, STATUS_IO, "injected failure");
	lookups_to_failure -= lookups_to_failure > 0;
	CHECK(store.store.get(context, key, out, found, err) == STATUS_OK);
	if (buffer_size(&lent) > 0)
		memset(
		    (void *)buffer_slice(&lent).data, 0xa5, buffer_size(&lent));
	buffer_clear(&lent, SIZE_MAX);
	buffer_append_slice(&lent, *found ? out->value : SLICE_EMPTY);
	if (*found)
		out->value = buffer_slice(&lent);
	return STATUS_OK;
}

/* Fails the attempt if it has made too few lookups to fail at one. */
static enum status
on_keep(void *context, const struct batch *batch, struct error *err)
{
	return lookups_to_failure > 0
	    ? error_set(err, STATUS_IO, "injected failure")
	    : STATUS_OK;
}

/* A store that accepts hints makes the build run its prefetching code. */
static void
on_look_ahead(void *context, const struct apply_key *keys, size_t count)
{
	for (size_t i = 0; i < count; i++)
		CHECK(keys[i].hash == hash64(keys[i].key));
}

static void
on_put(void *context, const struct entry *entry, uint64_t hash)
{
	CHECK(hash == hash64(entry->key));
	record_entry(ENTRIES, entry, entry->value);
	store.store.put(context, entry, hash);
}

/* The change feed shows neither internal entries nor metadata. */
static void
on_pass(void *context, const struct entry *entry)
{
	int database = key_space_database(apply_spaces(apply), entry->key);
	struct large large;

	if (database < 0 || database == ELEMENTS_DATABASE)
		return;
	record_entry(FEED, entry,
	    entry->type != VALUE_STRING && large_open(entry->value, &large)
		? SLICE_EMPTY
		: entry->value);
}

static void
on_delete_range(void *context, const struct range_tombstone *range)
{
	char text[50];

	snprintf(
	    text, sizeof(text), "sequence %" PRIu64 " range", range->sequence);
	record(ENTRIES, text, range->start, range->end);
	store.store.delete_range(context, range);
}

/* Returns the sequence of the next batch. */
static uint64_t
replay_batch(struct slice bytes, uint64_t number, uint64_t sequence)
{
	struct apply_store traced = store.store;
	struct apply_result result;
	struct buffer state = {0};
	struct batch batch;
	struct error err;

	traced.get = on_get;
	traced.keep = on_keep;
	traced.look_ahead = on_look_ahead;
	traced.put = on_put;
	/* Without the feed, inline values are edited in place. */
	traced.pass = number % 3 == 0 ? on_pass : NULL;
	traced.delete_range = on_delete_range;
	CHECK(batch_decode(bytes, &batch, &err) == STATUS_OK);
	if (number % RETRY_INTERVAL == 0) {
		lookups_to_failure = 1 + number / RETRY_INTERVAL % 50;
		CHECK(apply_batch(apply, &batch, sequence, &traced, &result,
			  &err) == STATUS_IO);
		lookups_to_failure = 0;
	}
	CHECK(apply_batch(apply, &batch, sequence, &traced, &result, &err) ==
	    STATUS_OK);
	record(REPLY, "bytes", SLICE_EMPTY, result.reply);
	apply_encode(apply, &state);
	record(REPLY, "applied state", SLICE_EMPTY, buffer_slice(&state));
	buffer_deinit(&state);
	return sequence + 1 + batch.command_count;
}

static void
print_digests(void)
{
	for (size_t i = 0; i < ASPECTS; i++)
		printf("%s=%016" PRIx64 "%c", aspect_names[i], digests[i],
		    i + 1 < ASPECTS ? ' ' : '\n');
	/* The lines before a crash show which batch has caused it. */
	fflush(stdout);
}

int
main(int argc, char **argv)
{
	FILE *file = argc > 1 ? fopen(argv[1], "rb") : NULL;
	uint64_t last = argc > 2 ? strtoull(argv[2], NULL, 10) : UINT64_MAX;
	uint64_t sequence = 1;
	uint8_t head[4];

	if (file == NULL) {
		fputs("usage: replay_log FILE [BATCH]\n", stderr);
		return 64;
	}
	digest_store_init(&store);
	apply = apply_create();
	for (uint64_t number = 0;
	     number <= last && fread(head, sizeof(head), 1, file) == 1;
	     number++) {
		size_t size = u32_load(head);
		uint8_t *bytes = mem_resize(NULL, size);

		CHECK(fread(bytes, size, 1, file) == 1);
		shows_details = number == last;
		sequence =
		    replay_batch(slice_of(bytes, size), number, sequence);
		mem_free(bytes);
		if (argc == 2)
			print_digests();
	}
	/* Otherwise the linker has not wrapped step_evaluate(). */
	CHECK(argc > 2 || charged_bytes > 0);
	buffer_deinit(&lent);
	apply_close(apply);
	digest_store_deinit(&store);
	return fclose(file) != 0;
}
