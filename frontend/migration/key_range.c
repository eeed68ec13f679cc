#include "frontend/migration/key_range.h"

#include <stdint.h>

#include "common/base/word.h"
#include "common/codec/decimal.h"

/* The fixed positions of keys, as COMMAND reports them. */
static const struct row {
	const char *name;
	int first; /* 0: there are none */
	int last; /* below 0: counted from the end */
	int step;
} rows[] = {
#define RESP_COMMAND(name, handler, arity, class, operation, flags, \
    categories, tips, first, last, step, ...)                       \
	{name, first, last, step},
#include "frontend/redis/table/redis_commands.def"
};

/* In these commands, further keys follow their count in the third word ... */
#define COUNTING "zunionstore zinterstore zdiffstore eval evalsha"
/* ... and in these they follow STORE or STOREDIST. */
#define STORING "sort georadius georadiusbymember"
/* The node lacks these commands, whose first argument is their key. */
#define UNLISTED "xnack restore-asking"

struct tally {
	const struct key_range *range;
	size_t within;
	size_t outside;
};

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

static void
count_key(struct tally *tally, struct slice key)
{
	if (key_range_has(tally->range, key))
		tally->within++;
	else
		tally->outside++;
}

static void
count_others(struct tally *tally, const struct slice *words, size_t count)
{
	bool stores = command_names_have(STORING, words[0]);
	int64_t number;

	if (command_names_have(COUNTING, words[0]) && count > 3 &&
	    decimal_parse(words[2], &number))
		for (size_t i = 3; i < count && number > 0; i++, number--)
			count_key(tally, words[i]);
	for (size_t i = 2; stores && i + 1 < count; i++)
		if (command_names_have("STORE STOREDIST", words[i]))
			count_key(tally, words[i + 1]);
}

static const struct row *
find_row(struct slice name)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (slice_is_word(name, rows[i].name))
			return &rows[i];
	return NULL;
}

size_t
key_range_keep(const struct key_range *range, struct slice *words, size_t count,
    size_t step)
{
	size_t kept = 0;

	for (size_t i = 0; i + step <= count; i += step)
		if (key_range_has(range, words[i])) {
			memmove(words + kept, words + i, step * sizeof(*words));
			kept += step;
		}
	return kept;
}

enum key_share
key_range_share(
    const struct key_range *range, struct slice *words, size_t *word_count)
{
	size_t count = *word_count;
	const struct row *row = find_row(words[0]);
	struct tally tally = {.range = range};

	if (row != NULL && row->first > 0) {
		size_t end = row->last < 0 ? count - (size_t)-row->last + 1
					   : (size_t)row->last + 1;

		for (size_t i = (size_t)row->first; i < end && i < count;
		     i += (size_t)row->step)
			count_key(&tally, words[i]);
	}
	if (count > 2 && slice_is_word(words[0], "XGROUP"))
		count_key(&tally, words[2]);
	if (count > 1 && command_names_have(UNLISTED, words[0]))
		count_key(&tally, words[1]);
	count_others(&tally, words, count);
	if (tally.outside == 0)
		return KEYS_ALL;
	if (tally.within == 0)
		return KEYS_NONE;
	if (row == NULL || !command_names_have("DEL UNLINK MSET", words[0]))
		return KEYS_MIXED;
	*word_count =
	    1 + key_range_keep(range, words + 1, count - 1, (size_t)row->step);
	return KEYS_SOME;
}
