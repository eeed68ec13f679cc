#include "common/protocols/search/index_list.h"

#include "common/codec/append.h"
#include "common/protocols/search/arguments.h"
#include "common/protocols/search/catalog_key.h"
#include "common/protocols/search/search_message.h"
#include "common/protocols/search/index_script.h"

void
index_list_deinit(struct index_list *list)
{
	buffer_deinit(&list->bytes);
	buffer_deinit(&list->aliases);
	list->count = 0;
}

static void
append_index(struct buffer *out, const struct listed_index *index)
{
	buffer_append_byte(out, index->database);
	buffer_append_byte(out, index->is_module_data);
	sized_append(out, index->name);
	sized_append(out, index->script);
}

void
index_list_add(struct index_list *list, const struct listed_index *index)
{
	append_index(&list->bytes, index);
	list->count++;
}

void
index_list_add_script(
    struct index_list *list, uint8_t database, struct slice script)
{
	struct listed_index index = {.database = database, .script = script};
	struct index_script parsed;
	struct arena memory = {0};
	struct error ignored;

	if (index_script_parse(script, &memory, &parsed, &ignored) == STATUS_OK)
		index.name = parsed.name;
	index_list_add(list, &index);
	arena_deinit(&memory);
}

/* The words are not parsed, so a definition of a later release passes too. */
static bool
write_definition(struct slice name, struct slice stored, struct buffer *script)
{
	struct arena memory = {0};
	const struct slice *words;
	uint8_t version;
	size_t count;

	(void)u8_take(&stored, &version);
	while (search_words_take(&stored, &memory, &words, &count)) {
		struct command_words command = {0};

		if (buffer_size(script) > 0) {
			command_words_begin_alter(&command, name);
		} else {
			command_words_add_string(&command, "FT.CREATE");
			command_words_add(&command, name);
		}
		for (size_t i = 0; i < count; i++)
			command_words_add(&command, words[i]);
		command_words_finish(&command, script);
	}
	arena_deinit(&memory);
	return stored.size == 0 && buffer_size(script) > 0;
}

static void
write_aliases(const struct index_list *list, const struct catalog_key *index,
    struct buffer *script)
{
	struct slice rest = buffer_slice(&list->aliases);
	struct listed_index alias;

	while (index_list_next(&rest, &alias))
		if (alias.database == index->database &&
		    slice_equal(alias.name, index->name))
			buffer_append_slice(script, alias.script);
}

enum status
index_list_add_stored(struct index_list *list, struct slice key,
    struct slice value, struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer script = {0};
	struct catalog_key entry;

	if (!catalog_key_decode(key, &entry))
		return STATUS_OK;
	/* In each database, the keys of aliases precede those of indexes. */
	if (entry.kind == CATALOG_ALIAS) {
		index_script_add_alias(&script, entry.name, value);
		append_index(&list->aliases,
		    &(struct listed_index){.database = entry.database,
			.name = value,
			.script = buffer_slice(&script)});
	} else if (write_definition(entry.name, value, &script)) {
		write_aliases(list, &entry, &script);
		index_list_add(list,
		    &(struct listed_index){.database = entry.database,
			.name = entry.name,
			.script = buffer_slice(&script)});
	} else {
		status = error_set(err, STATUS_CORRUPT,
		    "the definition of the index %.*s is corrupt",
		    TEXT_SHOWN(entry.name, ARGUMENT_SHOWN_BYTES));
	}
	buffer_deinit(&script);
	return status;
}

bool
index_list_next(struct slice *bytes, struct listed_index *out)
{
	return u8_take(bytes, &out->database) &&
	    u8_take(bytes, &out->is_module_data) &&
	    sized_take(bytes, &out->name) && sized_take(bytes, &out->script);
}

struct slice
index_list_find(const struct index_list *list, const struct listed_index *like)
{
	struct slice rest = buffer_slice(&list->bytes);
	struct listed_index index;

	while (index_list_next(&rest, &index))
		if (index.database == like->database &&
		    slice_equal(index.name, like->name))
			return index.script;
	return SLICE_EMPTY;
}
