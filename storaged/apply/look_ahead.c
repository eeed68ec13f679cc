#include "storaged/apply/look_ahead.h"

#include "common/codec/checksum.h"
#include "common/command/key_space.h"
#include "common/command/read.h"
#include "common/lsm/record/entry.h"
#include "common/types/elements.h"
#include "common/types/large.h"
#include "storaged/apply/apply.h"
#include "storaged/apply/evaluate.h"
#include "storaged/apply/write_set.h"

#define COMMANDS_AHEAD 32

/* The keys to tell, one for each command at most. */
struct wanted {
	const struct evaluation *evaluation;
	struct arena *memory;
	struct apply_key keys[COMMANDS_AHEAD];
	size_t count;
	struct slice last; /* the key of the command before */
	bool is_opened; /* `large` is of that key */
	struct large large; /* without buckets, if it is not known */
};

static void
want(struct wanted *wanted, struct slice key)
{
	wanted->keys[wanted->count++] =
	    (struct apply_key){.key = key, .hash = hash64(key)};
}

/* Only a head that the batch has written: that takes no lookup in the store. */
static void
open_large(struct wanted *wanted)
{
	struct entry head;

	wanted->is_opened = true;
	if (write_set_find(wanted->evaluation->writes, wanted->last,
		hash64(wanted->last), &head) != LOOKUP_FOUND ||
	    head.type == VALUE_STRING || !large_has_buckets(head.type) ||
	    !large_open(head.value, &wanted->large))
		wanted->large.buckets = 0;
}

/* The bucket of the first member that the command names. */
static void
want_bucket(struct wanted *wanted, const struct command *command)
{
	const struct large *large = &wanted->large;
	struct element element;
	struct large_key key;
	struct packed named;
	struct slice placed;

	if (!wanted->is_opened)
		open_large(wanted);
	if (large->buckets == 0)
		return;
	named = elements_named(command->value);
	if (!packed_next(&named, &element))
		return;
	key = large_bucket_key(large->version,
	    large_bucket(
		large->buckets, large_hash(large->seed, element.member)));
	if (key_space_place(wanted->evaluation->spaces, ELEMENTS_DATABASE,
		large_key_slice(&key), wanted->memory, &placed))
		want(wanted, placed);
}

uint32_t
look_ahead(const struct evaluation *evaluation, struct batch_cursor cursor,
    struct arena *memory)
{
	const struct apply_store *store = evaluation->store;
	struct wanted wanted = {.evaluation = evaluation, .memory = memory};
	struct command command;
	uint32_t count = 0;
	bool group_end;

	for (; count < COMMANDS_AHEAD &&
	     batch_cursor_next(&cursor, &command, &group_end);
	     count++) {
		if (!command_reads(&command) ||
		    !key_is_plain(command.database, command.key))
			continue;
		/* Pipelines to a queue or a leaderboard name one key. */
		if (!slice_equal(command.key, wanted.last)) {
			want(&wanted, command.key);
			wanted.last = command.key;
			wanted.is_opened = false;
		} else if (command.op == COMMAND_ELEMENTS) {
			want_bucket(&wanted, &command);
		}
	}
	if (wanted.count > 1 && store->look_ahead != NULL)
		store->look_ahead(store->context, wanted.keys, wanted.count);
	return count;
}
