#include "common/protocols/commands/key_spec.h"

#include "common/base/word.h"
#include "common/codec/decimal.h"

static void
find_counted(const struct key_spec *spec, const struct slice *arguments,
    uint32_t count, struct resp_keys *keys)
{
	int64_t number;

	/* A key before the number is the destination. */
	if (keys->first < keys->end && keys->first < count)
		keys->other = keys->first;
	keys->first = keys->end = spec->index + 1u;
	keys->step = spec->step;
	if (count > keys->first &&
	    decimal_parse(arguments[spec->index], &number) && number > 0 &&
	    number <= (count - keys->first) / keys->step)
		keys->end += (uint32_t)number * keys->step;
}

static void
find_streams(
    const struct slice *arguments, uint32_t count, struct resp_keys *keys)
{
	uint32_t i = 1;

	while (i < count && !slice_is_word(arguments[i], "streams"))
		i += slice_is_word(arguments[i], "group")  ? 3
		    : slice_is_word(arguments[i], "noack") ? 1
							   : 2;
	if (i + 1 < count && (count - i - 1) % 2 == 0) {
		keys->first = i + 1;
		keys->end = keys->first + (count - keys->first) / 2;
	}
}

/* Returns the index of the destination of SORT or GEORADIUS, or 0. */
static uint32_t
find_store(bool is_sort, const struct slice *arguments, uint32_t count)
{
	uint32_t found = 0;

	for (uint32_t i = is_sort ? 2 : 5; i + 1 < count; i++) {
		struct slice word = arguments[i];

		if (slice_is_word(word, "store") ||
		    (!is_sort && slice_is_word(word, "storedist")))
			found = ++i;
		else if (is_sort && slice_is_word(word, "limit"))
			i += 2;
		else if (is_sort &&
		    (slice_is_word(word, "by") || slice_is_word(word, "get")))
			i++;
	}
	return found;
}

struct resp_keys
key_specs_find(
    const struct key_spec *specs, const struct slice *arguments, uint32_t count)
{
	struct resp_keys keys = {1, 1, .step = 1};

	for (int i = 0; i < KEY_SPECS_MAX && specs[i].form != SPEC_NONE; i++) {
		const struct key_spec *spec = &specs[i];

		if (spec->form == SPEC_RANGE) {
			/* A second range continues the first. */
			keys.first = specs[0].index;
			keys.end = (uint32_t)spec->last + 1 +
			    (spec->last < 0 ? count : 0);
			keys.step = spec->step;
		} else if (spec->form == SPEC_COUNTED) {
			find_counted(spec, arguments, count, &keys);
		} else if (spec->form == SPEC_STREAMS) {
			find_streams(arguments, count, &keys);
		} else if (spec->form == SPEC_GEO_STORE ||
		    spec->form == SPEC_SORT_STORE) {
			keys.other = find_store(
			    spec->form == SPEC_SORT_STORE, arguments, count);
		}
	}
	if (keys.end > count)
		keys.end = count;
	return keys;
}

/* Returns true if a BITFIELD only reads. */
static bool
only_gets(const struct slice *arguments, uint32_t count)
{
	uint32_t i = 2;

	while (i < count)
		if (slice_is_word(arguments[i], "get") && i + 2 < count)
			i += 3;
		else if (slice_is_word(arguments[i], "overflow") &&
		    i + 1 < count)
			i += 2;
		else
			return false;
	return true;
}

bool
resp_is_comparison(struct slice word)
{
	return slice_is_word(word, "ifeq") || slice_is_word(word, "ifne");
}

bool
resp_has_comparison(const struct slice *arguments, uint32_t count)
{
	for (uint32_t i = 3; i + 1 < count; i++)
		if (resp_is_comparison(arguments[i]))
			return true;
	return false;
}

unsigned
key_specs_uses(const struct key_spec *specs, const struct slice *arguments,
    uint32_t count, uint32_t index)
{
	unsigned uses = specs[0].uses;

	/* The last specification describes all keys but the first. */
	if (specs[1].form != SPEC_NONE && index != specs[0].index)
		return specs[specs[2].form != SPEC_NONE ? 2 : 1].uses;
	if ((uses & USE_VARIABLE) == 0)
		return uses;
	if ((uses & USE_BIT_FIELDS) != 0)
		return only_gets(arguments, count)
		    ? USE_RO | USE_ACCESS
		    : USE_RW | USE_ACCESS | USE_UPDATE;
	/* DELEX looks at the value only if it has a condition. */
	if ((uses & USE_DELETE) != 0)
		return (count > 2 ? USE_RW : USE_RM) | USE_DELETE |
		    USE_NO_CREATE;
	/* SET reveals the old value only with GET. */
	for (uint32_t i = 3; i < count; i++)
		if (slice_is_word(arguments[i], "get"))
			return USE_RW | USE_ACCESS | USE_UPDATE;
	return (resp_has_comparison(arguments, count) ? USE_RW : USE_OW) |
	    USE_UPDATE;
}
