#include "kvctl/migrate/formats/import_commands.h"

#include <ctype.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "common/base/limits.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "common/protocols/access/command_set.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_request.h"

#define MS_PER_S 1000
#define NAME_BYTES_MAX 32

/* A value that is too long is to be said with its size. */
#define BULK_BYTES_MAX (2 * VALUE_BYTES_MAX)
#define REQUEST_BYTES_MAX (64u << 20)

/* The unit of a time argument. */
enum unit {
	UNIT_S,
	UNIT_MS,
	UNIT_AT_S, /* since 1970 */
	UNIT_AT_MS,
};

enum shape {
	SHAPE_SET, /* key value [option]... */
	SHAPE_SET_FOR, /* key time value */
	SHAPE_SET_MANY, /* key value [key value]... */
	SHAPE_SET_DOCUMENT, /* key path document */
	SHAPE_DELETE, /* key... */
	SHAPE_EXPIRE, /* key time [condition] */
	SHAPE_PERSIST, /* key */
	SHAPE_SELECT, /* database */
	SHAPE_NOTHING,
};

static const struct command {
	const char *name;
	enum shape shape;
	enum unit unit;
	uint32_t least; /* arguments, with the name */
	uint32_t most;
	uint8_t flags;
} commands_known[] = {
    {"set", SHAPE_SET, UNIT_S, 3, 9, 0},
    {"setnx", SHAPE_SET, UNIT_S, 3, 3, FRAME_IF_ABSENT},
    {"getset", SHAPE_SET, UNIT_S, 3, 3, 0},
    {"setex", SHAPE_SET_FOR, UNIT_S, 4, 4, 0},
    {"psetex", SHAPE_SET_FOR, UNIT_MS, 4, 4, 0},
    {"mset", SHAPE_SET_MANY, UNIT_S, 3, RESP_ARGUMENTS_MAX, 0},
    {"json.set", SHAPE_SET_DOCUMENT, UNIT_S, 4, 4, FRAME_OPAQUE},
    {"del", SHAPE_DELETE, UNIT_S, 2, RESP_ARGUMENTS_MAX, 0},
    {"unlink", SHAPE_DELETE, UNIT_S, 2, RESP_ARGUMENTS_MAX, 0},
    {"expire", SHAPE_EXPIRE, UNIT_S, 3, 4, 0},
    {"pexpire", SHAPE_EXPIRE, UNIT_MS, 3, 4, 0},
    {"expireat", SHAPE_EXPIRE, UNIT_AT_S, 3, 4, 0},
    {"pexpireat", SHAPE_EXPIRE, UNIT_AT_MS, 3, 4, 0},
    {"persist", SHAPE_PERSIST, UNIT_S, 2, 2, 0},
    {"select", SHAPE_SELECT, UNIT_S, 2, 2, 0},
    {"multi", SHAPE_NOTHING, UNIT_S, 1, 1, 0},
    {"exec", SHAPE_NOTHING, UNIT_S, 1, 1, 0},
    {"ping", SHAPE_NOTHING, UNIT_S, 1, 2, 0},
    {"echo", SHAPE_NOTHING, UNIT_S, 2, 2, 0},
};

/* The options after the required arguments of SET or EXPIRE. */
static const struct option {
	const char *name;
	enum shape shape;
	uint8_t flag;
	bool has_time;
	enum unit unit;
} options_known[] = {
    {"nx", SHAPE_SET, FRAME_IF_ABSENT, false, UNIT_S},
    {"xx", SHAPE_SET, FRAME_IF_PRESENT, false, UNIT_S},
    {"keepttl", SHAPE_SET, FRAME_KEEP_TTL, false, UNIT_S},
    {"get", SHAPE_SET, 0, false, UNIT_S},
    {"ex", SHAPE_SET, 0, true, UNIT_S},
    {"px", SHAPE_SET, 0, true, UNIT_MS},
    {"exat", SHAPE_SET, 0, true, UNIT_AT_S},
    {"pxat", SHAPE_SET, 0, true, UNIT_AT_MS},
    {"nx", SHAPE_EXPIRE, FRAME_IF_NO_TTL, false, UNIT_S},
    {"xx", SHAPE_EXPIRE, FRAME_IF_TTL, false, UNIT_S},
    {"gt", SHAPE_EXPIRE, FRAME_IF_LATER, false, UNIT_S},
    {"lt", SHAPE_EXPIRE, FRAME_IF_SOONER, false, UNIT_S},
};

void
import_commands_init(struct import_commands *commands, uint64_t now_ms)
{
	*commands = (struct import_commands){.now_ms = now_ms};
	resp_parser_init(&commands->parser, BULK_BYTES_MAX, REQUEST_BYTES_MAX);
}

void
import_commands_deinit(struct import_commands *commands)
{
	resp_parser_deinit(&commands->parser);
	import_rows_deinit(&commands->rows);
	buffer_deinit(&commands->document);
	index_changes_deinit(&commands->index_change);
}

int
import_command_find(struct slice name)
{
	char lower[NAME_BYTES_MAX];

	if (name.size > sizeof(lower))
		return -1;
	for (size_t i = 0; i < name.size; i++)
		lower[i] = (char)tolower(name.data[i]);
	return command_set_find(slice_of(lower, name.size));
}

/* NULL, and what else may be done with it, if there is no such command. */
static const struct command *
find_command(struct slice name, struct error *err)
{
	int number = import_command_find(name);
	for (size_t i = 0;
	     i < sizeof(commands_known) / sizeof(commands_known[0]); i++)
		if (slice_is_word(name, commands_known[i].name))
			return &commands_known[i];
	if (number < 0)
		error_set(err, STATUS_INVALID, "unknown command %.*s",
		    TEXT_SHOWN(name, NAME_BYTES_MAX));
	else if ((unsigned)number >= command_set_served())
		error_set(err, STATUS_INVALID, "the node does not support %.*s",
		    TEXT_SHOWN(name, NAME_BYTES_MAX));
	else
		error_set(err, STATUS_INVALID,
		    "%.*s is not allowed: this format takes only repeatable "
		    "commands that set, delete and expire keys; --format aof "
		    "applies any command",
		    TEXT_SHOWN(name, NAME_BYTES_MAX));
	return NULL;
}

/* The moment that a time among the arguments means becomes the deadline. */
static enum status
take_time(const struct import_commands *commands, struct slice text,
    enum unit unit, struct frame_request *out, struct error *err)
{
	bool is_absolute_time = unit == UNIT_AT_S || unit == UNIT_AT_MS;
	int64_t limit =
	    (int64_t)(is_absolute_time ? TIME_MS_MAX : FRAME_TTL_MS_MAX);
	int64_t time;

	if (!decimal_parse(text, &time) ||
	    (time <= 0 && out->opcode == FRAME_OPCODE_PUT))
		return error_set(err, STATUS_INVALID,
		    "the time must be an integer%s",
		    out->opcode == FRAME_OPCODE_PUT ? " of at least 1" : "");
	if (time < -(int64_t)FRAME_TTL_MS_MAX)
		time = -(int64_t)FRAME_TTL_MS_MAX;
	else if (time > limit)
		time = limit;
	if (unit == UNIT_S || unit == UNIT_AT_S)
		time = time > limit / MS_PER_S ? limit : time * MS_PER_S;
	if (!is_absolute_time)
		time += (int64_t)commands->now_ms;
	/* One in the past deletes the key, as it does in Redis. */
	import_set_deadline(out, time > 0 ? (uint64_t)time : 1);
	return STATUS_OK;
}

/* Takes the arguments from number `at` on. */
static enum status
take_options(const struct import_commands *commands, enum shape shape,
    uint32_t at, struct frame_request *out, struct error *err)
{
	const struct resp_parser *parser = &commands->parser;

	while (at < parser->count) {
		struct slice word = parser->arguments[at++];
		const struct option *option = NULL;

		for (size_t i = 0;
		     i < sizeof(options_known) / sizeof(options_known[0]); i++)
			if (options_known[i].shape == shape &&
			    slice_is_word(word, options_known[i].name))
				option = &options_known[i];
		if (option == NULL || (option->has_time && at == parser->count))
			return error_set(err, STATUS_INVALID,
			    "%.*s is not a valid option, or lacks its time; "
			    "quote a value that contains spaces",
			    TEXT_SHOWN(word, 40));
		out->flags |= option->flag;
		if (option->has_time &&
		    take_time(commands, parser->arguments[at++], option->unit,
			out, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
take_document(struct import_commands *commands, struct frame_request *out,
    struct error *err)
{
	const struct slice *arguments = commands->parser.arguments;
	struct buffer *value = &commands->document;

	if (!slice_is_word(arguments[2], "$") &&
	    !slice_is_word(arguments[2], "."))
		return error_set(err, STATUS_INVALID,
		    "this format takes JSON.SET only with the path $; --format "
		    "aof applies any command");
	buffer_clear(value, SIZE_MAX);
	opaque_begin(value, (enum value_type)VALUE_JSON);
	if (document_compact(arguments[3], value, err) != STATUS_OK)
		return err->code;
	out->value = buffer_slice(value);
	return STATUS_OK;
}

/* The write of a command on one key, or of one key of several. */
static enum status
take_write(struct import_commands *commands, const struct command *command,
    struct frame_request *out, struct error *err)
{
	const struct slice *arguments = commands->parser.arguments;
	uint32_t at = commands->next;

	*out = (struct frame_request){.opcode = FRAME_OPCODE_PUT,
	    .flags = command->flags,
	    .database = commands->database,
	    .key = arguments[at]};
	switch (command->shape) {
	case SHAPE_SET:
		out->value = arguments[2];
		return take_options(commands, SHAPE_SET, 3, out, err);
	case SHAPE_SET_FOR:
		out->value = arguments[3];
		return take_time(
		    commands, arguments[2], command->unit, out, err);
	case SHAPE_SET_MANY:
		out->value = arguments[at + 1];
		return STATUS_OK;
	case SHAPE_SET_DOCUMENT:
		return take_document(commands, out, err);
	case SHAPE_EXPIRE:
		out->opcode = FRAME_OPCODE_EXPIRE;
		if (take_time(commands, arguments[2], command->unit, out,
			err) != STATUS_OK)
			return err->code;
		return take_options(commands, SHAPE_EXPIRE, 3, out, err);
	case SHAPE_PERSIST:
		out->opcode = FRAME_OPCODE_PERSIST;
		return STATUS_OK;
	default:
		out->opcode = FRAME_OPCODE_DELETE;
		return STATUS_OK;
	}
}

static void
finish(struct import_commands *commands, struct import_text *text)
{
	text->rest = text_behind(text->rest, commands->size);
	commands->next = 0;
}

/* Takes a command that adds elements to what its key gets as a whole. */
static enum import_found
take_row(struct import_commands *commands, struct import_text *text,
    struct error *err)
{
	enum status status =
	    import_rows_add(&commands->rows, commands->database,
		commands->parser.arguments, commands->parser.count, err);

	finish(commands, text);
	return status == STATUS_OK ? IMPORT_NOTHING : IMPORT_WRONG;
}

/* Takes the command that the parser has, or the next one of its keys. */
static enum import_found
take_single(struct import_commands *commands, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	const struct resp_parser *parser = &commands->parser;
	const struct command *command = find_command(parser->arguments[0], err);
	enum import_found found = IMPORT_WRONG;
	enum shape shape;
	uint32_t step;

	if (command == NULL) {
		finish(commands, text);
		return found;
	}
	shape = command->shape;
	step = shape == SHAPE_SET_MANY ? 2 : 1;
	if (parser->count < command->least || parser->count > command->most ||
	    (step == 2 && parser->count % 2 == 0)) {
		error_set(err, STATUS_INVALID,
		    "wrong number of arguments for %s; quote a value that "
		    "contains spaces",
		    command->name);
	} else if (shape == SHAPE_NOTHING) {
		found = IMPORT_NOTHING;
	} else if (shape == SHAPE_SELECT) {
		/* If it fails, what follows would go to another database. */
		found = import_set_database(out, parser->arguments[1], err) ==
			STATUS_OK
		    ? IMPORT_NOTHING
		    : IMPORT_BROKEN;
		if (found == IMPORT_NOTHING)
			commands->database = out->database;
	} else {
		if (take_write(commands, command, out, err) == STATUS_OK &&
		    import_check(out, err) == STATUS_OK)
			found = IMPORT_ITEM;
		commands->next += step;
		if ((step == 2 || shape == SHAPE_DELETE) &&
		    commands->next < parser->count)
			return found;
	}
	finish(commands, text);
	return found;
}

static enum import_found
take_index_change(struct import_commands *commands, struct import_text *text,
    struct frame_request *out)
{
	index_changes_add(&commands->index_change,
	    (struct index_change){commands->database,
		commands->parser.arguments, commands->parser.count});
	*out = (struct frame_request){.key = commands->parser.arguments[0],
	    .value = buffer_slice(&commands->index_change.queued)};
	finish(commands, text);
	return IMPORT_ITEM;
}

/* Writes the accumulated data before it consumes another command. */
static enum import_found
take_command(struct import_commands *commands, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	const struct resp_parser *parser = &commands->parser;

	if (!import_rows_continues(&commands->rows, commands->database,
		parser->arguments, parser->count) &&
	    import_rows_take(&commands->rows, out))
		return import_check(out, err) == STATUS_OK ? IMPORT_ITEM
							   : IMPORT_WRONG;
	if (index_change_only_adds(parser->arguments, parser->count))
		return take_index_change(commands, text, out);
	return value_type_is_collection(import_rows_type(parser->arguments[0]))
	    ? take_row(commands, text, err)
	    : take_single(commands, text, out, err);
}

/* Skips a line that is not a command, so that the next one is parsed. */
static enum import_found
pass_over_line(struct import_commands *commands, struct import_text *text)
{
	const uint8_t *end = memchr(text->rest.data, '\n', text->rest.size);

	if (text->rest.data[0] == '*' || end == NULL)
		return IMPORT_BROKEN;
	resp_parser_deinit(&commands->parser);
	resp_parser_init(&commands->parser, BULK_BYTES_MAX, REQUEST_BYTES_MAX);
	commands->size = (size_t)(end - text->rest.data) + 1;
	finish(commands, text);
	return IMPORT_WRONG;
}

/*
 * How much of the text the parser may see: a line by itself, or an array, whose
 * end only it finds. INVALID if it can be neither.
 */
static enum status
measure(struct slice text, size_t *size, struct error *err)
{
	const uint8_t *end = memchr(text.data, '\n', text.size);
	size_t ignored;

	*size = text.size;
	if (text.data[0] == '*')
		return text.size == 1 ||
			(text.data[1] >= '1' && text.data[1] <= '9')
		    ? STATUS_OK
		    : error_set(err, STATUS_INVALID, "this is not a command");
	if (end == NULL)
		return STATUS_OK;
	*size = (size_t)(end - text.data) + 1;
	return json_text_measure(slice_of(text.data, *size), &ignored)
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "the line" IMPORT_NOT_UTF8 ", or write bytes as \"\\xff\"");
}

/* As "#TS:1797847205", by which Redis can note the time in its AOF. */
static enum import_found
pass_over_remark(struct import_text *text)
{
	struct slice rest = text->rest;
	struct slice remark;

	(void)text_cut(&rest, '\n', &remark);
	if (rest.size == 0 && !text->is_whole)
		return IMPORT_MORE;
	text->rest = rest;
	return IMPORT_NOTHING;
}

enum import_found
import_commands_next(struct import_commands *commands, struct import_text *text,
    struct frame_request *out, struct error *err)
{
	size_t consumed = 0;
	size_t size;
	size_t wanted;
	enum resp_parsed parsed;

	index_changes_deinit(&commands->index_change);
	if (commands->next > 0)
		return take_command(commands, text, out, err);
	if (text->rest.size == 0)
		return IMPORT_MORE;
	if (text->rest.data[0] == '#')
		return pass_over_remark(text);
	if (measure(text->rest, &size, err) != STATUS_OK)
		return pass_over_line(commands, text);
	parsed = resp_parser_next(
	    &commands->parser, text->rest.data, size, &consumed, &wanted, err);
	if (parsed == RESP_PARSED_ERROR)
		return pass_over_line(commands, text);
	commands->size = consumed;
	if (parsed == RESP_PARSED_COMMAND) {
		commands->next = 1;
		return take_command(commands, text, out, err);
	}
	if (consumed == 0)
		return import_cut(text, err);
	finish(commands, text);
	return IMPORT_NOTHING;
}
