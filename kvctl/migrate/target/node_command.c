#include "kvctl/migrate/target/node_command.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/base/word.h"

/* Words that may be added to a command. */
#define MORE_WORDS 3
_Static_assert(MORE_WORDS >= TIMED_WORDS_ADDED_MAX, "room for a deadline");

void
node_command_deinit(struct node_command *command)
{
	mem_free(command->words);
	buffer_deinit(&command->timed.dump);
	*command = (struct node_command){0};
}

/* Copies the command, with room for MORE_WORDS. */
static void
copy_words(struct node_command *out, const struct stream_command *command)
{
	if (command->count + MORE_WORDS > out->capacity) {
		out->capacity = 2 * (command->count + MORE_WORDS);
		out->words = mem_resize(
		    out->words, out->capacity * sizeof(out->words[0]));
	}
	memcpy(
	    out->words, command->words, command->count * sizeof(out->words[0]));
	out->count = command->count;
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
check_function(
    const struct import_scope *scope, const struct stream_command *command)
{
	const struct slice *words = command->words;
	bool flushes = command->count > 1 &&
	    (slice_is_word(words[1], "FLUSH") ||
		(slice_is_word(words[1], "RESTORE") &&
		    slice_is_word(words[command->count - 1], "FLUSH")));

	return flushes && scope->database >= 0 ? COMMAND_MIXED
					       : COMMAND_WRITTEN;
}

static enum command_use
make_flush(struct node_command *out, const struct import_scope *scope)
{
	if (scope->database >= 0) {
		out->words[0] = slice_of_string("FLUSHDB");
		out->count = 1;
	}
	return key_range_is_all(&scope->keys) ? COMMAND_WRITTEN
					      : COMMAND_CLEARS;
}

/* Makes the command the ARGV of a script. */
static void
make_script(struct node_command *out, const char *script)
{
	memmove(out->words + 3, out->words, out->count * sizeof(out->words[0]));
	out->count += 3;
	out->words[0] = slice_of_string("EVAL");
	out->words[1] = slice_of_string(script);
	out->words[2] = slice_of_string("0");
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
		    command_names_have("IFEQ IFNE IFDEQ IFDNE", out->words[i]))
			i++;
		else
			out->words[kept++] = out->words[i];
	out->count = kept;
}

static void
hold_deadline(
    struct node_command *out, uint64_t received_ms, uint64_t horizon_ms)
{
	struct timed_command *timed = &out->timed;

	*timed = (struct timed_command){.words = out->words,
	    .count = out->count,
	    .received_ms = received_ms,
	    .horizon_ms = horizon_ms,
	    .holds_fields = timed->holds_fields,
	    .dump = timed->dump};
	timed_command_hold(timed);
	out->count = timed->count;
}

/*
 * Reduces MSETEX to the keys of the range. It is propagated only if it has
 * written, so NX and XX stay true.
 */
static enum key_share
keep_msetex_keys(struct node_command *out, const struct import_range *range)
{
	struct slice *words = out->words;
	size_t end = command_find_keys(words, out->count).end;
	size_t kept;

	if (end <= 2)
		return KEYS_ALL;
	kept = key_range_keep(range, words + 2, end - 2, 2);
	words[1] = slice_of(
	    out->key_count, decimal_format((int64_t)kept / 2, out->key_count));
	memmove(words + 2 + kept, words + end,
	    (out->count - end) * sizeof(words[0]));
	out->count -= end - 2 - kept;
	return kept > 0 ? KEYS_SOME : KEYS_NONE;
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
 * Redis up to 7.0 accepts an XSETID below the id of a deleted entry. The node
 * does so if MAXDELETEDID 0-0, which changes nothing, is the first option.
 */
static void
ignore_deleted_id(struct node_command *out)
{
	memmove(out->words + 5, out->words + 3,
	    (out->count - 3) * sizeof(out->words[0]));
	out->words[3] = slice_of_string("MAXDELETEDID");
	out->words[4] = slice_of_string("0-0");
	out->count += 2;
}

/*
 * ARGV: XNACK key group mode IDS count id... [RETRYCOUNT n] [FORCE]. As in a
 * snapshot (dump_groups.h), the entries go to the consumer with the empty name.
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

	copy_words(out, command);
	out->next_count = 0;
	/* The state of idempotent producers is dropped. */
	if (command_names_have("XCFGSET XIDMPRECORD", name))
		return COMMAND_OUTSIDE;
	if (slice_is_word(name, "FUNCTION"))
		return check_function(scope, command);
	if (slice_is_word(name, "FLUSHALL") ||
	    (is_here && slice_is_word(name, "FLUSHDB")))
		return make_flush(out, scope);
	if (scope->database >= 0 && parts_databases(command))
		return COMMAND_MIXED;
	if (!is_here)
		return COMMAND_OUTSIDE;
	if (!key_range_is_all(&scope->keys))
		share = slice_is_word(name, "MSETEX")
		    ? keep_msetex_keys(out, &scope->keys)
		    : key_range_share(&scope->keys, out->words, &out->count);
	if (share == KEYS_NONE || share == KEYS_MIXED)
		return share == KEYS_NONE ? COMMAND_OUTSIDE : COMMAND_MIXED;
	if (slice_is_word(name, "XADD") || slice_is_word(name, "XTRIM"))
		out->count = reduce_options(out->words, out->count);
	if (slice_is_word(name, "SET") && out->count > 3)
		drop_comparison(out);
	if (slice_is_word(name, "XSETID") && out->count >= 3)
		ignore_deleted_id(out);
	if (slice_is_word(name, "XNACK"))
		make_script(out, xnack_script);
	/*
	 * Beside a SELECT, the COPY of a large value would fail only after the
	 * rest of its transaction is applied. A script is refused before that.
	 */
	if (slice_is_word(name, "COPY"))
		make_script(out, "return redis.call(unpack(ARGV))");
	if (slice_is_word(name, "XCLAIM"))
		reset_entries_read(out);
	hold_deadline(out, command->received_ms, horizon_ms);
	return COMMAND_WRITTEN;
}

bool
command_split_init(
    struct command_split *split, const struct node_command *whole)
{
	const struct resp_keys *keys = &split->keys;

	*split = (struct command_split){.whole = whole,
	    .keys = command_find_keys(whole->words, whole->count)};
	/* An AOF can have a command with any arguments. */
	return command_names_have(
		   "DEL UNLINK MSET MSETNX MSETEX", whole->words[0]) &&
	    keys->step > 0 && (keys->end - keys->first) % keys->step == 0 &&
	    keys->first + keys->step + whole->count - keys->end <=
	    sizeof(split->words) / sizeof(split->words[0]);
}

/* A source propagates MSETNX, and MSETEX with NX, only if they have written. */
bool
command_split_next(struct command_split *split)
{
	const struct slice *words = split->whole->words;
	struct resp_keys *keys = &split->keys;

	if (keys->first >= keys->end)
		return false;
	split->key = words[keys->first];
	split->count = 0;
	split->words[split->count++] = slice_is_word(words[0], "MSETNX")
	    ? slice_of_string("MSET")
	    : words[0];
	if (slice_is_word(words[0], "MSETEX"))
		split->words[split->count++] = slice_of_string("1");
	for (uint32_t i = 0; i < keys->step; i++)
		split->words[split->count++] = words[keys->first++];
	for (size_t i = keys->end; i < split->whole->count; i++)
		if (!slice_is_word(words[i], "NX"))
			split->words[split->count++] = words[i];
	return true;
}
