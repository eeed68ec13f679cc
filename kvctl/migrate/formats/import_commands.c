#include "kvctl/migrate/formats/import_commands.h"

#include <ctype.h>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/codec/json_text.h"
#include "common/protocols/access/command_set.h"
#include "kvctl/migrate/indexes/index_changes.h"
#include "kvctl/migrate/target/key_range.h"

#define NAME_BYTES_MAX 32

/* The node names the size of a value that is too long. */
#define BULK_BYTES_MAX (2 * VALUE_BYTES_MAX)
#define REQUEST_BYTES_MAX (64u << 20)

/* In the order of command_set_find(). A negative one is a minimum. */
static const int arities[] = {
#define RESP_COMMAND(name, handler, arity, ...) arity,
#include "common/protocols/commands/redis_commands.def"
};

/* They would change the connection on which the import's own commands run. */
#define OF_CONNECTION                                                       \
	"AUTH HELLO RESET CLIENT MONITOR SYNC REPLCONF SHUTDOWN SUBSCRIBE " \
	"PSUBSCRIBE SSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE SUNSUBSCRIBE"

void
import_commands_init(struct import_commands *commands)
{
	*commands = (struct import_commands){0};
	resp_parser_init(&commands->parser, BULK_BYTES_MAX, REQUEST_BYTES_MAX);
}

void
import_commands_deinit(struct import_commands *commands)
{
	resp_parser_deinit(&commands->parser);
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

static bool
is_named(const struct import_command *command, const char *names)
{
	return command_names_have(names, command->words[0]);
}

static enum import_found
refuse(const struct import_command *command, enum import_found found,
    const char *reason, struct error *err)
{
	error_set(err, STATUS_INVALID, "%.*s %s",
	    TEXT_SHOWN(command->words[0], NAME_BYTES_MAX), reason);
	return found;
}

static enum import_found
check_syntax(const struct import_command *command, struct error *err)
{
	int number = import_command_find(command->words[0]);
	int count = (int)command->count;

	if (number < 0 ||
	    memchr(command->words[0].data, '|', command->words[0].size) != NULL)
		return refuse(
		    command, IMPORT_WRONG, "is an unknown command", err);
	if ((unsigned)number >= command_set_served())
		return refuse(
		    command, IMPORT_WRONG, "is not supported by the node", err);
	if (arities[number] >= 0 ? count != arities[number]
				 : count < -arities[number])
		return refuse(command, IMPORT_WRONG,
		    "has the wrong number of arguments; quote a value that "
		    "contains spaces",
		    err);
	return IMPORT_ITEM;
}

/*
 * Conditions, counters and appends depend on what the first run has left. So
 * does EXPIRE, whose key a later command may create.
 */
static bool
is_repeatable(const struct import_command *command)
{
	const struct slice *words = command->words;

	if (is_named(command, "SET"))
		return command->count == 3 ||
		    (command->count == 5 &&
			command_names_have("EX PX EXAT PXAT", words[3]));
	if (is_named(command, "ZADD"))
		return !command_names_have("NX XX GT LT CH INCR", words[2]);
	if (is_named(command, "JSON.SET"))
		return command->count == 4 &&
		    command_names_have("$ .", words[2]);
	return is_named(command,
		   "HSET HMSET SADD MSET SETEX PSETEX DEL UNLINK PERSIST") ||
	    index_change_only_adds(words, command->count);
}

static bool
has_no_effect(const struct import_command *command)
{
	return is_named(command, "PING ECHO UNWATCH ASKING READWRITE QUIT") ||
	    (is_named(command, "HELLO") && command->count <= 2) ||
	    (is_named(command, "CLIENT") &&
		command_names_have("REPLY SETNAME SETINFO", command->words[1]));
}

static enum import_found
take_select(struct import_command *command, struct error *err)
{
	int64_t number;

	if (!decimal_parse(command->words[1], &number) || number < 0 ||
	    number > DATABASE_MAX) {
		error_set(err, STATUS_INVALID,
		    "the database must be a number from 0 to %u", DATABASE_MAX);
		return IMPORT_BROKEN;
	}
	command->kind = IMPORT_COMMAND_SELECT;
	command->database = (uint8_t)number;
	return IMPORT_ITEM;
}

/* Classifies a command that names no key. */
static enum import_found
take_keyless(struct import_commands *commands, struct import_command *out,
    struct error *err)
{
	commands->has_quit = is_named(out, "QUIT");
	if (has_no_effect(out))
		return IMPORT_NOTHING;
	if (is_named(out, OF_CONNECTION))
		return refuse(out, IMPORT_WRONG,
		    "is not allowed in a file; kvctl makes the connection, and "
		    "logs in with --user",
		    err);
	if (is_named(out, "SELECT"))
		return take_select(out, err);
	if (is_named(out, "MULTI"))
		out->kind = IMPORT_COMMAND_MULTI;
	else if (is_named(out, "EXEC"))
		out->kind = IMPORT_COMMAND_EXEC;
	else if (is_named(out, "DISCARD"))
		out->kind = IMPORT_COMMAND_DISCARD;
	return IMPORT_ITEM;
}

/* Takes the command that the parser has. */
static enum import_found
take_command(struct import_commands *commands, struct import_command *out,
    struct error *err)
{
	*out = (struct import_command){.words = commands->parser.arguments,
	    .count = commands->parser.count};
	if (commands->has_quit)
		return refuse(out, IMPORT_BROKEN, "follows a QUIT", err);
	if (is_named(out, "WATCH SWAPDB"))
		return refuse(out, IMPORT_BROKEN,
		    "is not allowed in a file, and the later commands depend "
		    "on "
		    "it",
		    err);
	/* After a failed SELECT, commands would go to another database. */
	if (!index_change_is(out->words, out->count) &&
	    check_syntax(out, err) != IMPORT_ITEM)
		return is_named(out, "SELECT") ? IMPORT_BROKEN : IMPORT_WRONG;
	out->is_repeatable = is_repeatable(out);
	out->keys = command_find_keys(out->words, out->count);
	return resp_keys_next(&out->keys, 0) != 0
	    ? IMPORT_ITEM
	    : take_keyless(commands, out, err);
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
	text->rest =
	    text_behind(text->rest, (size_t)(end - text->rest.data) + 1);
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
    struct import_command *out, struct error *err)
{
	size_t consumed = 0;
	size_t size;
	size_t wanted;
	enum resp_parsed parsed;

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
	if (parsed == RESP_PARSED_MORE && consumed == 0)
		return import_cut(text, err);
	text->rest = text_behind(text->rest, consumed);
	return parsed == RESP_PARSED_COMMAND ? take_command(commands, out, err)
					     : IMPORT_NOTHING;
}
