#include "common/protocols/access/command_set.h"

#include <string.h>

#include "common/base/text.h"

struct row {
	const char *name;
	const char *categories; /* with blanks between */
};

static const struct row served[] = {
#define RESP_COMMAND(                                               \
    name, handler, arity, class, operation, flags, categories, ...) \
	{name, categories},
#include "common/protocols/commands/redis_commands.def"
#define RESP_SUBCOMMAND(                                            \
    container, name, handler, arity, class, flags, categories, ...) \
	{container "|" name, categories},
#include "common/protocols/commands/redis_commands.def"
};
#define SERVED (sizeof(served) / sizeof(served[0]))

static const struct row others[] = {
#define OTHER_COMMAND(name, categories) {name, categories},
#include "common/protocols/commands/other_commands.def"
};
#define ALL (SERVED + sizeof(others) / sizeof(others[0]))

_Static_assert(ALL <= COMMAND_SET_MAX, "a set has a bit for each");

const char *const command_categories[] = {"keyspace", "read", "write", "set",
    "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo",
    "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous",
    "connection", "transaction", "scripting", "json", "search", NULL};

static const struct row *
row_at(unsigned number)
{
	return number < SERVED ? &served[number] : &others[number - SERVED];
}

const char *
command_set_name(unsigned number)
{
	return number < ALL ? row_at(number)->name : NULL;
}

unsigned
command_set_served(void)
{
	return SERVED;
}

int
command_set_find(struct slice name)
{
	for (unsigned i = 0; i < ALL; i++)
		if (slice_equal(slice_of_string(row_at(i)->name), name))
			return (int)i;
	return -1;
}

bool
command_is_in(unsigned number, struct slice category)
{
	const char *words = row_at(number)->categories;

	while (words[0] != '\0') {
		size_t size = strcspn(words, " ");

		if (slice_equal(slice_of(words + 1, size - 1), category))
			return true;
		words += size;
		words += strspn(words, " ");
	}
	return false;
}

bool
command_is_category(struct slice name)
{
	return text_is_any(name, command_categories);
}

static void
change(struct command_set *set, unsigned number, bool adds)
{
	uint64_t bit = (uint64_t)1 << number % 64;

	if (adds)
		set->bits[number / 64] |= bit;
	else
		set->bits[number / 64] &= ~bit;
}

static bool
change_category(struct command_set *set, struct slice category, bool adds)
{
	bool is_all = slice_equal(category, slice_of_string("all"));
	bool is_known = is_all || command_is_category(category);

	for (unsigned i = 0; is_known && i < ALL; i++)
		if (is_all || command_is_in(i, category))
			change(set, i, adds);
	return is_known;
}

bool
command_set_change(struct command_set *set, struct slice name, bool adds)
{
	int number;

	if (name.size > 0 && name.data[0] == '@')
		return change_category(
		    set, slice_of(name.data + 1, name.size - 1), adds);
	number = command_set_find(name);
	if (number < 0)
		return false;
	change(set, (unsigned)number, adds);
	/* With a command go its subcommands. */
	for (unsigned i = 0; i < ALL; i++) {
		const char *full = row_at(i)->name;

		if (slice_starts_with(slice_of_string(full), name) &&
		    full[name.size] == '|')
			change(set, i, adds);
	}
	return true;
}
