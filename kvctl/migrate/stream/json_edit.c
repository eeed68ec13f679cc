#include "kvctl/migrate/stream/json_edit.h"

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"
#include "common/codec/name_table.h"
#include "kvctl/migrate/target/key_range.h"

#define MSET_ITEM_WORDS 3

/* The spaces of a table of locations. */
enum {
	LOCATION_SET,
	LOCATION_PASSED
};

static bool
is_root(struct slice path)
{
	return slice_is_word(path, "$") || slice_is_word(path, ".");
}

bool
json_command_edits(const struct slice *words, size_t count)
{
	const size_t prefix = strlen("JSON.");

	if (count < 2 || words[0].size <= prefix ||
	    !slice_is_word(slice_of(words[0].data, prefix), "JSON."))
		return false;
	if (slice_is_word(words[0], "JSON.MSET"))
		return (count - 1) % MSET_ITEM_WORDS == 0;
	return !command_names_have("JSON.DEL JSON.FORGET", words[0]) ||
	    (count > 2 && !is_root(words[2]));
}

static bool
is_index(struct slice text)
{
	int64_t index;

	return decimal_parse(text, &index) && index >= 0;
}

/* Consumes a step such as .name, ["name"] or [3]. Returns false for others. */
static bool
next_step(struct slice *path, struct slice *step)
{
	size_t size = 0;

	if (text_take(path, "[\"") || text_take(path, "['"))
		return text_cut(path, (char)path->data[-1], step) &&
		    memchr(step->data, '\\', step->size) == NULL &&
		    text_take(path, "]");
	if (text_take(path, "["))
		return text_cut(path, ']', step) && is_index(*step);
	(void)text_take(path, ".");
	while (size < path->size &&
	    (isalnum(path->data[size]) || path->data[size] == '_' ||
		path->data[size] == '-' || path->data[size] >= 0x80))
		size++;
	*step = slice_of(path->data, size);
	*path = text_behind(*path, size);
	return size > 0;
}

static struct slice
steps_of(const struct json_edit *edit)
{
	struct slice path;

	if (edit->count < 2 || is_root(edit->arguments[1]))
		return SLICE_EMPTY;
	path = edit->arguments[1];
	/* "$name" is a legacy path in Redis, and invalid in Valkey. */
	return slice_starts_with(path, slice_of_string("$.")) ||
		slice_starts_with(path, slice_of_string("$["))
	    ? text_behind(path, 1)
	    : path;
}

static bool
is_plain(struct slice name, const struct json_edit *edit)
{
	const struct slice *arguments = edit->arguments;
	struct slice step;

	/* Without a path, the second argument is the string. */
	if (slice_is_word(name, "JSON.STRAPPEND") && edit->count == 2)
		return true;
	for (struct slice path = steps_of(edit); path.size > 0;)
		if (!next_step(&path, &step))
			return false;
	if (command_names_have("JSON.SET JSON.MSET JSON.MERGE", name))
		return edit->count == 3 ||
		    (edit->count == 4 &&
			command_names_have("NX XX", arguments[3]));
	/* Valkey does not count a negative bound from the end. */
	if (slice_is_word(name, "JSON.ARRTRIM"))
		return edit->count == 4 && is_index(arguments[2]) &&
		    is_index(arguments[3]);
	return command_names_have(
	    "JSON.DEL JSON.FORGET JSON.CLEAR JSON.TOGGLE JSON.NUMINCRBY "
	    "JSON.NUMMULTBY JSON.STRAPPEND JSON.ARRAPPEND JSON.ARRINSERT "
	    "JSON.ARRPOP",
	    name);
}

static bool
has_location(const struct name_table *table, unsigned space, uint64_t hash)
{
	return name_table_find(table, space, slice_of(&hash, sizeof(hash))) !=
	    NULL;
}

static void
add_location(struct name_table *table, unsigned space, uint64_t hash)
{
	if (!has_location(table, space, hash))
		(void)name_table_add(table, space,
		    slice_of(&hash, sizeof(hash)), sizeof(struct named));
}

/*
 * Redis resolves all paths of a JSON.MSET before its first write, and Valkey
 * each after the earlier writes. That matters if one value contains another.
 */
static bool
overlaps_earlier_item(struct name_table *earlier, const struct json_edit *item)
{
	uint64_t hash = hash64(item->arguments[0]);
	struct slice path = steps_of(item);
	bool overlaps = has_location(earlier, LOCATION_SET, hash);
	struct slice step;

	while (path.size > 0 && next_step(&path, &step)) {
		add_location(earlier, LOCATION_PASSED, hash);
		hash = checksum64(step, hash);
		overlaps |= has_location(earlier, LOCATION_SET, hash);
	}
	add_location(earlier, LOCATION_SET, hash);
	return overlaps || has_location(earlier, LOCATION_PASSED, hash);
}

struct json_edit *
json_command_split(const struct slice *words, size_t count, size_t *edit_count)
{
	size_t step =
	    slice_is_word(words[0], "JSON.MSET") ? MSET_ITEM_WORDS : count - 1;
	bool sets = command_names_have("JSON.SET JSON.MSET", words[0]);
	struct name_table locations = {0};
	struct json_edit *edits;

	*edit_count = (count - 1) / step;
	edits = mem_new_array(*edit_count, sizeof(*edits));
	for (size_t i = 0; i < *edit_count; i++) {
		struct json_edit *edit = &edits[i];

		edit->arguments = words + 1 + i * step;
		edit->count = step;
		edit->sets_root =
		    sets && step > 2 && is_root(edit->arguments[1]);
		edit->is_ambiguous = !is_plain(words[0], edit) ||
		    (*edit_count > 1 &&
			overlaps_earlier_item(&locations, edit));
	}
	name_table_deinit(&locations);
	return edits;
}
