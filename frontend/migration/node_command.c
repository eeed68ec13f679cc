#include "frontend/migration/node_command.h"

#include <string.h>
#include <strings.h>

#include "common/base/mem.h"
#include "common/base/word.h"
#include "frontend/migration/trim_command.h"

/* Words that may be added to a command. */
#define MORE_WORDS 3

void
node_command_deinit(struct node_command *command)
{
	mem_free(command->room);
	*command = (struct node_command){0};
}

static void
make_room(struct node_command *out, size_t count)
{
	if (count + MORE_WORDS <= out->capacity)
		return;
	out->capacity = 2 * (count + MORE_WORDS);
	out->room = mem_resize(out->room, out->capacity * sizeof(out->room[0]));
}

static enum command_use
set(struct node_command *out, const struct slice *words, size_t count)
{
	out->words = words;
	out->count = count;
	return COMMAND_WRITTEN;
}

/* Whether it takes a key from one database to another. */
static bool
parts_databases(const struct stream_command *command)
{
	if (slice_is_word(command->words[0], "COPY"))
		for (size_t i = 3; i < command->count; i++)
			if (slice_is_word(command->words[i], "DB"))
				return true;
	return slice_is_word(command->words[0], "MOVE") ||
	    slice_is_word(command->words[0], "SWAPDB");
}

static enum command_use
make_flush(struct node_command *out, const struct import_scope *scope,
    const struct stream_command *command)
{
	if (!key_range_is_all(&scope->keys))
		return COMMAND_CLEARS;
	if (scope->database < 0)
		return set(out, command->words, command->count);
	make_room(out, 1);
	out->room[0] = slice_of_string("FLUSHDB");
	return set(out, out->room, 1);
}

/* XADD and XTRIM without the LIMIT that stands at this place. */
static enum command_use
make_trim(struct node_command *out, size_t place)
{
	make_room(out, out->count);
	for (size_t i = 0; i < out->count - 2; i++)
		out->room[i] = out->words[i < place ? i : i + 2];
	return set(out, out->room, out->count - 2);
}

/*
 * A node does not copy a large value where a SELECT is in the same transaction,
 * and tells that when the rest is done. Of a script it tells before.
 */
static enum command_use
make_copy(struct node_command *out)
{
	make_room(out, out->count);
	memmove(out->room + 3, out->words, out->count * sizeof(out->room[0]));
	out->room[0] = slice_of_string("EVAL");
	out->room[1] = slice_of_string("return redis.call(unpack(ARGV))");
	out->room[2] = slice_of_string("0");
	return set(out, out->room, out->count + 3);
}

enum command_use
node_command_make(struct node_command *out, const struct import_scope *scope,
    int database, uint64_t horizon_ms, const struct stream_command *command)
{
	bool is_here = scope->database < 0 || scope->database == database;
	enum key_share share = KEYS_ALL;
	size_t limit;

	if (slice_is_word(command->words[0], "FLUSHALL") ||
	    (is_here && slice_is_word(command->words[0], "FLUSHDB")))
		return make_flush(out, scope, command);
	if (scope->database >= 0 && parts_databases(command))
		return COMMAND_MIXED;
	if (!is_here)
		return COMMAND_OUTSIDE;
	(void)set(out, command->words, command->count);
	if (!key_range_is_all(&scope->keys)) {
		make_room(out, command->count);
		share = key_range_share(&scope->keys, command->words,
		    command->count, out->room, &out->count);
	}
	if (share == KEYS_NONE)
		return COMMAND_OUTSIDE;
	if (share == KEYS_MIXED)
		return COMMAND_MIXED;
	if (share == KEYS_SOME)
		return set(out, out->room, out->count);
	limit = trim_command_limit(command->words, command->count);
	if (limit > 0)
		return make_trim(out, limit);
	if (slice_is_word(command->words[0], "COPY"))
		return make_copy(out);
	if (timed_command_of(command->words, command->count,
		command->received_ms, horizon_ms, &out->timed))
		return set(out, out->timed.words, out->timed.count);
	return COMMAND_WRITTEN;
}

bool
command_names_have(const char *names, struct slice name)
{
	while (names != NULL && *names != '\0') {
		size_t size = strcspn(names, ", ");

		if (size == name.size &&
		    strncasecmp(names, (const char *)name.data, size) == 0)
			return true;
		names += size;
		names += strspn(names, ", ");
	}
	return false;
}

bool
command_expires_fields(const struct slice *words, size_t count)
{
	if (slice_is_word(words[0], "HSETEX") ||
	    slice_is_word(words[0], "HGETEX"))
		for (size_t i = 2; i < count; i++)
			if (command_names_have("EX PX EXAT PXAT", words[i]))
				return true;
	return command_names_have(
	    "HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT", words[0]);
}

bool
command_adds_functions(const struct slice *words, size_t count)
{
	return count > 1 && slice_is_word(words[0], "FUNCTION") &&
	    (slice_is_word(words[1], "LOAD") ||
		slice_is_word(words[1], "RESTORE"));
}
