/*
 * look_ahead - decodes the next commands of a batch, and prefetches what they
 * will look up. A lookup mostly waits for cache misses, and these can overlap.
 * No result depends on the prefetching.
 */
#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/read.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/deferred_edits.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/collections/part_prefetch.h"
#include "common/engine/apply/write_set.h"

/* Converts a client's key to its stored form. Returns false for other keys. */
static bool
place_key(const struct evaluation *evaluation, const struct command *command,
    struct arena *memory, struct slice *out)
{
	*out = command->key;
	return key_is_plain(command->database, command->key) ||
	    (command->database < SYSTEM_DATABASE && command->key.size > 0 &&
		key_space_place(evaluation->spaces, command->database,
		    command->key, memory, out));
}

/* Returns the metadata if this batch has written it: that needs no lookup. */
static const struct large *
find_large(const struct evaluation *evaluation, const struct apply_key *key)
{
	struct open_value open = {0};
	struct entry entry;

	(void)write_set_find_open(
	    evaluation->writes, key->key, key->hash, &entry, &open);
	return open.head != NULL ? &open.head->large : NULL;
}

static void
prefetch(const struct look_ahead *ahead, const struct evaluation *evaluation,
    struct arena *memory)
{
	const struct apply_store *store = evaluation->store;
	struct prefetched_mutation mutations[COMMANDS_AHEAD];
	struct apply_key keys[COMMANDS_AHEAD];
	const struct large *large = NULL;
	struct apply_key last = {0};
	size_t mutation_count = 0;
	size_t key_count = 0;

	for (uint32_t i = 0; i < ahead->count; i++) {
		const struct command *command = &ahead->commands[i].command;
		bool is_mutation = command->op == COMMAND_ELEMENTS;
		struct slice key;

		if (!command_reads(command) ||
		    !place_key(evaluation, command, memory, &key))
			continue;
		/* Pipelines to a queue or a leaderboard name one key. */
		if (!slice_equal(key, last.key)) {
			last =
			    (struct apply_key){.key = key, .hash = hash64(key)};
			large = is_mutation || command_is_query(command)
			    ? find_large(evaluation, &last)
			    : NULL;
			if (large == NULL)
				keys[key_count++] = last;
		}
		if (is_mutation && large != NULL && part_prefetch_pays(large))
			mutations[mutation_count++] =
			    (struct prefetched_mutation){large, command->value,
				large->version == ahead->deferred->version &&
				    deferred_edits_accept(command)};
	}
	if (key_count > 1)
		store->look_ahead(store->context, keys, key_count);
	if (mutation_count > 1)
		part_prefetch(evaluation, mutations, mutation_count);
}

/*
 * Parts are prefetched only for a collection that the batch has opened. So if
 * a batch begins with commands on one collection, the first goes alone.
 */
static bool
opens_collection(const struct look_ahead *ahead)
{
	const struct command *first = &ahead->commands[0].command;

	return ahead->count == 2 && first->op == COMMAND_ELEMENTS &&
	    slice_equal(first->key, ahead->commands[1].command.key);
}

void
look_ahead_fill(struct look_ahead *ahead, const struct evaluation *evaluation,
    struct batch_cursor cursor, struct arena *memory)
{
	bool is_first = ahead->count == 0;

	look_ahead_forget(ahead);
	do {
		struct decoded_command *next = &ahead->commands[ahead->count++];

		CHECK(batch_cursor_next(
		    &cursor, &next->command, &next->is_group_end));
		next->end = cursor.next;
		if (is_first && opens_collection(ahead)) {
			ahead->count = 1;
			return;
		}
	} while (ahead->count < COMMANDS_AHEAD && cursor.next < cursor.end);
	if (evaluation->store->look_ahead != NULL)
		prefetch(ahead, evaluation, memory);
}
