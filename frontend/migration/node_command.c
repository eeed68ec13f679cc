#include "frontend/migration/node_command.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/word.h"

/* Words that may be added to a command. */
#define MORE_WORDS 3
_Static_assert(MORE_WORDS >= TIMED_WORDS_ADDED_MAX, "room for a deadline");

void
node_command_deinit(struct node_command *command)
{
	mem_free(command->room);
	buffer_deinit(&command->timed.dump);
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

/*
 * Libraries belong to no database. The import of one database takes them, but
 * must not delete those that other databases of the node use.
 */
static enum command_use
make_function(struct node_command *out, const struct import_scope *scope,
    const struct stream_command *command)
{
	const struct slice *words = command->words;
	bool flushes = command->count > 1 &&
	    (slice_is_word(words[1], "FLUSH") ||
		(slice_is_word(words[1], "RESTORE") &&
		    slice_is_word(words[command->count - 1], "FLUSH")));

	if (flushes && scope->database >= 0)
		return COMMAND_MIXED;
	return set(out, words, command->count);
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

/* Moves the command into out->room, after `gap` free words. */
static void
make_writable(struct node_command *out, size_t gap)
{
	if (out->words != out->room)
		make_room(out, out->count);
	memmove(out->room + gap, out->words, out->count * sizeof(out->room[0]));
	(void)set(out, out->room, out->count + gap);
}

/* Makes the command the ARGV of a script. */
static enum command_use
make_script(struct node_command *out, const char *script)
{
	make_writable(out, 3);
	out->room[0] = slice_of_string("EVAL");
	out->room[1] = slice_of_string(script);
	out->room[2] = slice_of_string("0");
	return COMMAND_WRITTEN;
}

/*
 * Removes IFEQ and its like from a SET. A source propagates them only if they
 * were true, and the node lacks those that compare digests.
 */
static void
drop_comparison(struct node_command *out)
{
	size_t kept = 3;

	for (size_t i = kept; i < out->count; i++)
		if (i + 1 < out->count &&
		    command_names_have("IFEQ IFNE IFDEQ IFDNE", out->room[i]))
			i++;
		else
			out->room[kept++] = out->room[i];
	out->count = kept;
}

/* Rewrites the deadline of the command in out->words. */
static enum command_use
make_timed(struct node_command *out, uint64_t received_ms, uint64_t horizon_ms)
{
	struct timed_command *timed = &out->timed;

	make_writable(out, 0);
	if (out->count > 3 && slice_is_word(out->room[0], "SET"))
		drop_comparison(out);
	*timed = (struct timed_command){.words = out->room,
	    .count = out->count,
	    .received_ms = received_ms,
	    .horizon_ms = horizon_ms,
	    .dump = timed->dump};
	timed_command_hold(timed);
	out->holds_fields = timed->holds_fields;
	return set(out, timed->words, timed->count);
}

/*
 * Reduces MSETEX to the keys of the range, and returns false if none is left.
 * It is propagated only if it has written, so NX and XX stay true.
 */
static bool
keep_msetex_keys(struct node_command *out, const struct key_range *range)
{
	const struct slice *words = out->words;
	size_t kept = 2;
	int64_t keys;
	size_t end;

	if (out->count < 2 || !decimal_parse(words[1], &keys) || keys < 1 ||
	    (uint64_t)keys > (out->count - 2) / 2)
		return true;
	end = 2 + 2 * (size_t)keys;
	for (size_t i = 2; i < end; i += 2)
		if (key_range_has(range, words[i])) {
			out->room[kept++] = words[i];
			out->room[kept++] = words[i + 1];
		}
	keys = (int64_t)(kept - 2) / 2;
	out->room[0] = words[0];
	out->room[1] =
	    slice_of(out->key_count, decimal_format(keys, out->key_count));
	for (size_t i = end; i < out->count; i++)
		out->room[kept++] = words[i];
	(void)set(out, out->room, kept);
	return keys > 0;
}

/*
 * A source propagates a delivery of XREADGROUP as
 *
 *     XCLAIM key group consumer 0 ID TIME t RETRYCOUNT 1 FORCE JUSTID LASTID ID
 *
 * That does not advance entries-read, so the group's lag would stay too high.
 * XGROUP SETID makes the counter unknown until the group has caught up. Newer
 * sources than Redis 7.0 then send the true counter.
 */
static void
reset_entries_read(struct node_command *out)
{
	const struct slice *words = out->words;

	if (out->count != 14 || !slice_is_word(words[9], "1") ||
	    !slice_is_word(words[12], "LASTID") ||
	    !slice_equal(words[5], words[13]))
		return;
	out->next[0] = slice_of_string("XGROUP");
	out->next[1] = slice_of_string("SETID");
	out->next[2] = words[1];
	out->next[3] = words[2];
	out->next[4] = words[13];
	out->next_count = 5;
}

/*
 * ARGV: XNACK key group mode IDS count id... [RETRYCOUNT n] [FORCE]. The entries
 * go to the consumer with the empty name, as in a snapshot (dump_groups.h).
 */
static const char xnack_script[] =
    "local key, group, mode = ARGV[2], ARGV[3], ARGV[4]:upper() "
    "local fixed = mode == 'FATAL' and '9223372036854775807' "
    "local at, first, last, forces = 5 "
    "while at <= #ARGV do "
    "local word = ARGV[at]:upper() "
    "if word == 'IDS' then "
    "first, last = at + 2, at + 1 + ARGV[at + 1] at = last "
    "elseif word == 'RETRYCOUNT' then at = at + 1 fixed = ARGV[at] "
    "elseif word == 'FORCE' then forces = true "
    "else return redis.error_reply('ERR unknown option ' .. word) end "
    "at = at + 1 end "
    "for i = first, last do "
    "local id = ARGV[i]:find('-', 1, true) and ARGV[i] or ARGV[i] .. '-0' "
    "local old = redis.call('XPENDING', key, group, id, id, 1)[1] "
    "local count = fixed or not old and 0 "
    "if not count and mode == 'SILENT' and old[4] > 0 and old[4] < 2^53 then "
    "count = string.format('%.0f', old[4] - 1) end "
    "if old or forces then "
    "redis.call('XCLAIM', key, group, '', 0, id, 'TIME', 0, 'FORCE', "
    "'JUSTID', unpack(count and {'RETRYCOUNT', count} or {})) end end";

/*
 * Removes the options of XADD or XTRIM that no longer affect the result. A
 * source propagates an approximate trim as an exact one but keeps its LIMIT,
 * and IDMP only if it has added the entry. KEEPREF is the default.
 */
static size_t
reduce_options(struct slice *words, size_t count)
{
	bool is_exact = true;
	size_t at = 2;

	/* The options end at the id of XADD, or with the command. */
	while (at < count) {
		struct slice word = words[at];
		size_t kept = 0;
		size_t dropped = 0;

		if (slice_is_word(word, "MAXLEN") ||
		    slice_is_word(word, "MINID")) {
			word = at + 1 < count ? words[at + 1] : word;
			is_exact = !slice_is_word(word, "~");
			kept = !is_exact || slice_is_word(word, "=") ? 3 : 2;
		} else if (slice_is_word(word, "NOMKSTREAM")) {
			kept = 1;
		} else if (slice_is_word(word, "KEEPREF")) {
			dropped = 1;
		} else if (slice_is_word(word, "IDMPAUTO") ||
		    (is_exact && slice_is_word(word, "LIMIT"))) {
			dropped = 2;
		} else if (slice_is_word(word, "IDMP")) {
			dropped = 3;
		}
		if (kept + dropped == 0 || at + dropped > count)
			break;
		count -= dropped;
		memmove(words + at, words + at + dropped,
		    (count - at) * sizeof(words[0]));
		at += kept;
	}
	return count;
}

enum command_use
node_command_make(struct node_command *out, const struct import_scope *scope,
    int database, uint64_t horizon_ms, const struct stream_command *command)
{
	bool is_here = scope->database < 0 || scope->database == database;
	enum key_share share = KEYS_ALL;
	struct slice name = command->words[0];

	out->holds_fields = false;
	out->next_count = 0;
	/* The state of idempotent producers is dropped. */
	if (command_names_have("XCFGSET XIDMPRECORD", name))
		return COMMAND_OUTSIDE;
	if (slice_is_word(name, "FUNCTION"))
		return make_function(out, scope, command);
	if (slice_is_word(name, "FLUSHALL") ||
	    (is_here && slice_is_word(name, "FLUSHDB")))
		return make_flush(out, scope, command);
	if (scope->database >= 0 && parts_databases(command))
		return COMMAND_MIXED;
	if (!is_here)
		return COMMAND_OUTSIDE;
	(void)set(out, command->words, command->count);
	if (!key_range_is_all(&scope->keys)) {
		make_room(out, command->count);
		if (!slice_is_word(name, "MSETEX"))
			share = key_range_share(&scope->keys, command->words,
			    command->count, out->room, &out->count);
		else if (!keep_msetex_keys(out, &scope->keys))
			share = KEYS_NONE;
	}
	if (share == KEYS_NONE)
		return COMMAND_OUTSIDE;
	if (share == KEYS_MIXED)
		return COMMAND_MIXED;
	if (share == KEYS_SOME)
		return set(out, out->room, out->count);
	if (slice_is_word(name, "XADD") || slice_is_word(name, "XTRIM")) {
		make_writable(out, 0);
		out->count = reduce_options(out->room, out->count);
	}
	if (slice_is_word(name, "XNACK"))
		return make_script(out, xnack_script);
	/*
	 * Beside a SELECT, the COPY of a large value would fail only after the
	 * rest of its transaction is applied. A script is refused before that.
	 */
	if (slice_is_word(name, "COPY"))
		return make_script(out, "return redis.call(unpack(ARGV))");
	if (slice_is_word(name, "XCLAIM"))
		reset_entries_read(out);
	if (timed_command_is(command->words[0]))
		return make_timed(out, command->received_ms, horizon_ms);
	return COMMAND_WRITTEN;
}
