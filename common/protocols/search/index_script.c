#include "common/protocols/search/index_script.h"

#include "common/base/array.h"
#include "common/base/word.h"
#include "common/codec/real.h"
#include "common/protocols/resp/resp_parser.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/protocols/search/definition.h"

/* The words before a definition's own: FT.ALTER name SCHEMA ADD. */
#define CREATE_HEAD_WORDS 2
#define ALTER_HEAD_WORDS 4

static bool
take_command(struct resp_parser *parser, struct slice *bytes,
    struct arena *memory, struct index_command *out)
{
	struct slice *words;
	struct error ignored;
	size_t consumed;
	size_t wanted;

	if (resp_parser_next(parser, bytes->data, bytes->size, &consumed,
		&wanted, &ignored) != RESP_PARSED_COMMAND)
		return false;
	words = arena_new(memory, parser->count * sizeof(*words));
	for (uint32_t i = 0; i < parser->count; i++)
		words[i] = arena_dup(memory, parser->arguments[i]);
	*out = (struct index_command){words, parser->count};
	*bytes = slice_of(bytes->data + consumed, bytes->size - consumed);
	return true;
}

/* Returns false if the command cannot be the script's next one. */
static bool
admit_command(struct index_script *script, const struct index_command *command)
{
	const struct slice *words = command->words;

	if (command->count <= CREATE_HEAD_WORDS)
		return false;
	if (script->count == 0) {
		script->name = words[1];
		script->definition_count = 1;
		return slice_is_word(words[0], "FT.CREATE");
	}
	if (slice_is_word(words[0], "FT.ALIASADD"))
		return command->count == 3 &&
		    slice_equal(words[2], script->name);
	return script->definition_count++ == script->count &&
	    command->count > ALTER_HEAD_WORDS &&
	    slice_is_word(words[0], "FT.ALTER") &&
	    slice_equal(words[1], script->name) &&
	    slice_is_word(words[2], "SCHEMA") && slice_is_word(words[3], "ADD");
}

enum status
index_script_parse(struct slice bytes, struct arena *memory,
    struct index_script *out, struct error *err)
{
	struct index_command *commands = NULL;
	struct index_command command;
	struct resp_parser parser;
	bool is_valid = bytes.size > 0;

	*out = (struct index_script){0};
	resp_parser_init(&parser, DEFINITION_BYTES_MAX, bytes.size);
	while (is_valid && bytes.size > 0) {
		is_valid = take_command(&parser, &bytes, memory, &command) &&
		    admit_command(out, &command);
		if (!is_valid)
			break;
		commands = array_grow(commands, out->count, sizeof(command));
		commands[out->count++] = command;
	}
	if (is_valid)
		out->commands =
		    memcpy(arena_new(memory, out->count * sizeof(command)),
			commands, out->count * sizeof(command));
	resp_parser_deinit(&parser);
	mem_free(commands);
	return is_valid ? STATUS_OK
			: error_set(err, STATUS_CORRUPT,
			      "the definition of a search index is corrupt");
}

enum status
index_command_define(const struct index_command *command, struct buffer *stored,
    struct error *err)
{
	size_t head =
	    buffer_size(stored) == 0 ? CREATE_HEAD_WORDS : ALTER_HEAD_WORDS;

	return definition_append(
	    stored, command->words + head, command->count - head, err);
}

void
command_words_add(struct command_words *words, struct slice word)
{
	resp_write_bulk(&words->bytes, word);
	words->count++;
}

void
command_words_add_string(struct command_words *words, const char *word)
{
	command_words_add(words, slice_of_string(word));
}

void
command_words_add_number(struct command_words *words, double number)
{
	char text[REAL_BYTES_MAX];

	command_words_add(words, slice_of(text, real_format(number, text)));
}

void
command_words_begin_alter(struct command_words *words, struct slice index)
{
	command_words_add_string(words, "FT.ALTER");
	command_words_add(words, index);
	command_words_add_string(words, "SCHEMA");
	command_words_add_string(words, "ADD");
}

void
command_words_join(struct command_words *words, struct command_words *more)
{
	buffer_append_slice(&words->bytes, buffer_slice(&more->bytes));
	words->count += more->count;
	buffer_deinit(&more->bytes);
	more->count = 0;
}

void
command_words_finish(struct command_words *words, struct buffer *script)
{
	resp_write_array(script, words->count);
	buffer_append_slice(script, buffer_slice(&words->bytes));
	buffer_deinit(&words->bytes);
	words->count = 0;
}

void
index_script_add_alias(
    struct buffer *script, struct slice alias, struct slice index)
{
	const struct slice words[] = {
	    slice_of_string("FT.ALIASADD"), alias, index};

	resp_write_command(script, words, sizeof(words) / sizeof(words[0]));
}
