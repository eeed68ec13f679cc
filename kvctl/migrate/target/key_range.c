#include "kvctl/migrate/target/key_range.h"

#include <stdint.h>

#include "common/base/word.h"

static const struct row {
	const char *name;
	const char *subcommand; /* or NULL */
	struct key_spec keys[KEY_SPECS_MAX];
} rows[] = {
#define RESP_KEY_SUBCOMMAND(                                             \
    container, name, handler, arity, flags, categories, tips, keys, ...) \
	{container, name, {keys}},
#define RESP_WRITE_SUBCOMMAND(                                \
    container, name, handler, arity, reply, flags, keys, ...) \
	{container, name, {keys}},
#include "common/protocols/commands/redis_commands.def"
#define RESP_COMMAND(name, handler, arity, route, operation, flags, \
    categories, tips, keys, ...)                                    \
	{name, NULL, {keys}},
#include "common/protocols/commands/redis_commands.def"
    /* The node lacks these commands. */
    {"json.numpowby", NULL, {{USE_RW, SPEC_RANGE, 1, 1, 1}}},
    {"xnack", NULL, {{USE_RW, SPEC_RANGE, 1, 1, 1}}},
    {"restore-asking", NULL, {{USE_OW, SPEC_RANGE, 1, 1, 1}}},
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

struct resp_keys
command_find_keys(const struct slice *words, size_t count)
{
	/* Subcommands come before their containers. */
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (slice_is_word(words[0], rows[i].name) &&
		    (rows[i].subcommand == NULL ||
			(count > 1 &&
			    slice_is_word(words[1], rows[i].subcommand))))
			return key_specs_find(
			    rows[i].keys, words, (uint32_t)count);
	return (struct resp_keys){0};
}

bool
command_writes_keys(struct slice name)
{
	const unsigned changes =
	    USE_OW | USE_RM | USE_UPDATE | USE_INSERT | USE_DELETE;

	/* A script writes only through the commands that it calls. */
	if (command_names_have("EVAL,EVALSHA,FCALL", name))
		return false;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (!slice_is_word(name, rows[i].name))
			continue;
		for (size_t k = 0; k < KEY_SPECS_MAX; k++)
			if ((rows[i].keys[k].uses & changes) != 0)
				return true;
	}
	return false;
}

bool
command_has_one_slot(const struct slice *words, size_t count, struct slice *key)
{
	struct resp_keys keys = command_find_keys(words, count);
	uint32_t i = resp_keys_next(&keys, 0);

	if (i == 0)
		return true;
	*key = words[i];
	while ((i = resp_keys_next(&keys, i)) != 0)
		if (key_slot(words[i]) != key_slot(*key))
			return false;
	return true;
}

size_t
key_range_keep(const struct import_range *range, struct slice *words,
    size_t count, size_t step)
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
    const struct import_range *range, struct slice *words, size_t *word_count)
{
	size_t count = *word_count;
	struct resp_keys keys = command_find_keys(words, count);
	bool has_inside = false;
	bool has_outside = false;

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (key_range_has(range, words[i]))
			has_inside = true;
		else
			has_outside = true;
	if (!has_outside)
		return KEYS_ALL;
	if (!has_inside)
		return KEYS_NONE;
	if (!command_names_have("DEL UNLINK MSET JSON.MSET", words[0]))
		return KEYS_MIXED;
	*word_count =
	    1 + key_range_keep(range, words + 1, count - 1, keys.step);
	return KEYS_SOME;
}
