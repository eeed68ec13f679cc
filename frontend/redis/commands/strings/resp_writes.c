/*
 * The commands of the Redis protocol that write: each becomes one group. Those
 * that differ in little share a function, which goes by the name.
 */
#include <string.h>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/catalog_flush.h"
#include "common/engine/command/key_space.h"
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* Redis refuses longer strings too, by default. */
#define REDIS_STRING_BYTES_MAX (INT64_C(512) << 20)

bool
resp_check_value(struct resp_call *call, struct slice value)
{
	if (LIKELY(value.size <= call->server->value_bytes_max))
		return true;
	return resp_reject_limit(call,
	    "ERR string exceeds maximum allowed size (%zu bytes)",
	    call->server->value_bytes_max);
}

/* What is done to the key that the command names first. */
static inline struct command
on_key(const struct resp_call *call, enum command_op op, struct slice value)
{
	return (struct command){.op = op,
	    .database = call->database,
	    .key = call->arguments[1],
	    .value = value};
}

/* Queues that, if key and value are not too large. */
static enum answer
queue(struct resp_call *call, const struct command *command)
{
	if (!resp_check_key(call, 1) || !resp_check_value(call, command->value))
		return ANSWER_REPLIED;
	return resp_queue(call, command, 1);
}

/* The forms in which SET takes an expiry. */
static const struct expiry_form {
	const char *word;
	uint32_t kind;
	bool is_seconds;
} expiry_forms[] = {
    {"ex", COMMAND_EXPIRY_RELATIVE, true},
    {"px", COMMAND_EXPIRY_RELATIVE, false},
    {"exat", COMMAND_EXPIRY_ABSOLUTE, true},
    {"pxat", COMMAND_EXPIRY_ABSOLUTE, false},
};
#define EXPIRY_FORMS (sizeof(expiry_forms) / sizeof(expiry_forms[0]))

/* In which of them a command has its time: PSETEX, EXPIREAT and so on. */
static const struct expiry_form *
form_of(const struct resp_command *command)
{
	return &expiry_forms[(command->name[0] == 'p' ? 1 : 0) +
	    (strstr(command->name, "at") != NULL ? 2 : 0)];
}

/*
 * Sets the expiry of a PUT from argument `index`; false after it has written
 * the error.
 */
static bool
take_expiry(struct resp_call *call, uint32_t index,
    const struct expiry_form *form, struct command *command)
{
	/* Only the EXPIRE commands, which take no unit, accept a past time. */
	bool may_be_past = command->op == COMMAND_EXPIRE && index == 2;
	int64_t value;
	int64_t unit = form->is_seconds ? 1000 : 1;
	int64_t max = form->kind == COMMAND_EXPIRY_RELATIVE ? RESP_EXPIRY_MS_MAX
							    : INT64_MAX;

	if (!resp_take_integer(call, index, &value))
		return false;
	if (value > max / unit ||
	    (may_be_past ? value < INT64_MIN / unit : value <= 0))
		return resp_reject(call,
		    "ERR invalid expire time in '%s' command",
		    call->command->name);
	command->flags |= form->kind;
	command->expiry_ms = value * unit;
	return true;
}

struct set_options {
	uint32_t flags;
	uint32_t expiry; /* which argument says when; 0: none */
	size_t form; /* of expiry_forms */
};

/* Takes the option at `*index`, and moves over its argument if it has one. */
static bool
take_set_option(
    const struct resp_call *call, uint32_t *index, struct set_options *options)
{
	struct slice word = call->arguments[*index];

	if (resp_is_word(word, "nx")) {
		options->flags |= COMMAND_IF_ABSENT;
		return (options->flags & COMMAND_IF_PRESENT) == 0;
	}
	if (resp_is_word(word, "xx")) {
		options->flags |= COMMAND_IF_PRESENT;
		return (options->flags & COMMAND_IF_ABSENT) == 0;
	}
	if (resp_is_word(word, "get")) {
		options->flags |= COMMAND_RETURN_OLD;
		return true;
	}
	if (resp_is_word(word, "keepttl")) {
		options->flags |= COMMAND_KEEP_DEADLINE;
		return options->expiry == 0;
	}
	for (size_t i = 0; i < EXPIRY_FORMS; i++)
		if (resp_is_word(word, expiry_forms[i].word)) {
			bool fits = options->expiry == 0 || options->form == i;

			options->expiry = ++*index;
			options->form = i;
			return fits && *index < call->count &&
			    !(options->flags & COMMAND_KEEP_DEADLINE);
		}
	return false;
}

/* Completes a PUT from the options. Returns false after writing the error. */
static inline bool
apply_set_options(struct resp_call *call, const struct set_options *options,
    struct command *command)
{
	command->flags = options->flags;
	if (options->expiry != 0 &&
	    !take_expiry(
		call, options->expiry, &expiry_forms[options->form], command))
		return false;
	if (options->flags & COMMAND_RETURN_OLD)
		call->form = PENDING_OLD;
	return true;
}

/* Parses a SET again, whose options are invalid unless IFEQ or IFNE is one. */
static __attribute__((noinline, cold)) enum answer
set_with_comparison(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PUT, call->arguments[2]);
	struct set_options options = {0};
	uint32_t condition = 0;

	for (uint32_t i = 3; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (resp_is_comparison(word) && i + 1 < call->count &&
		    (condition == 0 ||
			resp_is_word(word, "ifeq") ==
			    resp_is_word(call->arguments[condition], "ifeq")))
			condition = i++;
		else if (!take_set_option(call, &i, &options))
			return resp_refuse(call, RESP_ERROR_SYNTAX);
	}
	if ((options.flags & (COMMAND_IF_ABSENT | COMMAND_IF_PRESENT)) != 0)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	return apply_set_options(call, &options, &command)
	    ? resp_set_if(call, &command, condition)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_set(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PUT, call->arguments[2]);
	struct set_options options = {0};

	for (uint32_t i = 3; i < call->count; i++)
		if (!take_set_option(call, &i, &options))
			return set_with_comparison(call);
	return apply_set_options(call, &options, &command)
	    ? queue(call, &command)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_setnx(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PUT, call->arguments[2]);

	command.flags = COMMAND_IF_ABSENT;
	return queue(call, &command);
}

/* SETEX, PSETEX */
enum answer
resp_run_setex(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PUT, call->arguments[3]);

	return take_expiry(call, 2, form_of(call->command), &command)
	    ? queue(call, &command)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_getset(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PUT, call->arguments[2]);

	command.flags = COMMAND_RETURN_OLD;
	return queue(call, &command);
}

/* Takes what GETEX does to the deadline: without an expiry it is PERSIST. */
static bool
take_getex_options(const struct resp_call *call, struct set_options *options)
{
	bool persists = false;

	for (uint32_t i = 2; i < call->count; i++)
		if (resp_is_word(call->arguments[i], "persist"))
			persists = true;
		else if (!take_set_option(call, &i, options))
			return false;
	/* The other options of SET are none here. */
	return options->flags == 0 && persists == (options->expiry == 0);
}

/* The value is read in the group that changes the deadline. */
enum answer
resp_run_getex(struct resp_call *call)
{
	struct command commands[] = {on_key(call, COMMAND_CHECK, SLICE_EMPTY),
	    on_key(call, COMMAND_EXPIRE, SLICE_EMPTY)};
	size_t mark = buffer_size(call->out);
	struct set_options options = {0};
	struct tcp_entry entry;
	bool found;

	if (call->count == 2)
		return resp_may_write(call) ? ANSWER_READS : resp_run_get(call);
	if (!take_getex_options(call, &options))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (!resp_check_key(call, 1))
		return ANSWER_REPLIED;
	commands[0].flags = COMMAND_RETURN_OLD;
	if (options.expiry == 0)
		commands[1].op = COMMAND_PERSIST;
	if (options.expiry == 0 ||
	    take_expiry(call, options.expiry, &expiry_forms[options.form],
		&commands[1]))
		return resp_queue(call, commands, 2);
	/* A wrong time is one only for a key that is there. */
	call->out->end = call->out->start + mark;
	if (resp_may_write(call))
		return ANSWER_READS;
	if (!resp_look_up_string(call, 1, &entry, &found))
		return resp_unread(call);
	if (found)
		(void)take_expiry(call, options.expiry,
		    &expiry_forms[options.form], &commands[1]);
	else
		resp_write_null(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

/* The value's type counts for more than what is wrong with the arguments. */
static enum answer
refuse_for_string(struct resp_call *call, const char *why)
{
	struct tcp_entry entry;
	bool found;

	if (!resp_check_key(call, 1))
		return ANSWER_REPLIED;
	if (resp_may_write(call))
		return ANSWER_READS;
	return resp_look_up_string(call, 1, &entry, &found)
	    ? resp_refuse(call, "%s", why)
	    : resp_unread(call);
}

enum answer
resp_run_append(struct resp_call *call)
{
	struct command command =
	    on_key(call, COMMAND_OVERWRITE, call->arguments[2]);

	command.delta = COMMAND_AT_END;
	return queue(call, &command);
}

enum answer
resp_run_setrange(struct resp_call *call)
{
	struct command command =
	    on_key(call, COMMAND_OVERWRITE, call->arguments[3]);
	size_t bytes_max = call->server->value_bytes_max;
	int64_t offset;

	if (!resp_take_integer(call, 2, &offset))
		return ANSWER_REPLIED;
	if (offset < 0)
		return resp_refuse(call, "ERR offset is out of range");
	/* Nothing may stand anywhere: that tells the size. */
	if (command.value.size > 0) {
		if (command.value.size > bytes_max ||
		    offset > (int64_t)(bytes_max - command.value.size)) {
			call->hit_limit = offset <= REDIS_STRING_BYTES_MAX -
				(int64_t)command.value.size;
			return refuse_for_string(call, RESP_ERROR_SIZE);
		}
		command.delta = offset;
	}
	return queue(call, &command);
}

enum answer
resp_run_incrbyfloat(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_ADD, call->arguments[2]);
	struct extended number;

	if (!extended_parse(command.value, &number))
		return refuse_for_string(call, RESP_ERROR_FLOAT);
	return queue(call, &command);
}

enum answer
resp_run_getdel(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_DELETE, SLICE_EMPTY);

	command.flags = COMMAND_RETURN_OLD;
	return queue(call, &command);
}

/* Adds a command for each `step` arguments, of which a PUT has two. */
static bool
add_each(struct resp_call *call, enum command_op op, uint32_t step)
{
	for (uint32_t i = 1; i < call->count; i += step) {
		struct command command = {.op = op,
		    .database = call->database,
		    .flags = op == COMMAND_CHECK ? COMMAND_IF_ABSENT : 0,
		    .key = call->arguments[i],
		    .value = op == COMMAND_PUT ? call->arguments[i + 1]
					       : SLICE_EMPTY};

		if (!batch_builder_add(call->batch, &command))
			return false;
	}
	return true;
}

/* Queues them as one group. */
static enum answer
queue_each(struct resp_call *call, enum command_op op, uint32_t step)
{
	for (uint32_t i = 1; i < call->count; i += step)
		if (!resp_check_key(call, i) ||
		    (step == 2 &&
			!resp_check_value(call, call->arguments[i + 1])))
			return ANSWER_REPLIED;
	/* MSETNX may name a key twice, so all checks precede all writes. */
	return resp_queued(call,
	    (call->form != PENDING_APPLIED ||
		add_each(call, COMMAND_CHECK, step)) &&
		add_each(call, op, step));
}

/* MSET, MSETNX */
enum answer
resp_run_mset(struct resp_call *call)
{
	if (call->count % 2 == 0)
		return resp_refuse_count(call);
	return queue_each(call, COMMAND_PUT, 2);
}

/* Adds a copy of `command` for each pair of MSETEX, before argument `end`. */
static bool
add_pairs(struct resp_call *call, struct command command, uint32_t end)
{
	for (uint32_t i = 2; i < end; i += 2) {
		command.key = call->arguments[i];
		if (command.op == COMMAND_PUT)
			command.value = call->arguments[i + 1];
		if (!batch_builder_add(call->batch, &command))
			return false;
	}
	return true;
}

enum answer
resp_run_msetex(struct resp_call *call)
{
	struct command put = {.op = COMMAND_PUT, .database = call->database};
	struct command check = {
	    .op = COMMAND_CHECK, .database = call->database};
	struct set_options options = {0};
	int64_t pairs;
	uint32_t end;

	if (!decimal_parse(call->arguments[1], &pairs) || pairs < 1 ||
	    pairs > INT32_MAX)
		return resp_refuse(call, "ERR invalid numkeys value");
	if (pairs > (call->count - 2) / 2)
		return resp_refuse(call, "ERR wrong number of key-value pairs");
	end = 2 + 2 * (uint32_t)pairs;
	for (uint32_t i = end; i < call->count; i++)
		if (!take_set_option(call, &i, &options) ||
		    (options.flags & COMMAND_RETURN_OLD) != 0)
			return resp_refuse(call, RESP_ERROR_SYNTAX);
	check.flags = options.flags & (COMMAND_IF_ABSENT | COMMAND_IF_PRESENT);
	options.flags &= ~check.flags;
	if (!apply_set_options(call, &options, &put))
		return ANSWER_REPLIED;
	for (uint32_t i = 2; i < end; i += 2)
		if (!resp_check_key(call, i) ||
		    !resp_check_value(call, call->arguments[i + 1]))
			return ANSWER_REPLIED;
	/* A key may be named twice, so all checks precede all writes. */
	return resp_queued(call,
	    (check.flags == 0 || add_pairs(call, check, end)) &&
		add_pairs(call, put, end));
}

enum answer
resp_run_del(struct resp_call *call)
{
	return queue_each(call, COMMAND_DELETE, 1);
}

/* INCR, DECR, INCRBY, DECRBY */
enum answer
resp_run_incr(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_INCREMENT, SLICE_EMPTY);

	command.delta = 1;
	if (call->count == 3 && !resp_take_integer(call, 2, &command.delta))
		return ANSWER_REPLIED;
	if (call->command->name[0] == 'd') {
		if (command.delta == INT64_MIN)
			return resp_refuse(
			    call, "ERR decrement would overflow");
		command.delta = -command.delta;
	}
	return queue(call, &command);
}

/* Takes the conditions of EXPIRE; false after it has written the error. */
static bool
take_expire_conditions(struct resp_call *call, uint32_t *flags)
{
	static const struct {
		const char *word;
		uint32_t flag;
	} conditions[] = {{"nx", COMMAND_EXPIRE_IF_NONE},
	    {"xx", COMMAND_EXPIRE_IF_SOME}, {"gt", COMMAND_EXPIRE_IF_GREATER},
	    {"lt", COMMAND_EXPIRE_IF_LESS}};

	for (uint32_t i = 3; i < call->count; i++) {
		struct slice word = call->arguments[i];
		unsigned k = 0;

		while (k < 4 && !resp_is_word(word, conditions[k].word))
			k++;
		if (k == 4)
			return resp_reject(call, "ERR Unsupported option %.*s",
			    TEXT_SHOWN(word, 128));
		*flags |= conditions[k].flag;
	}
	if ((*flags & COMMAND_EXPIRE_IF_NONE) &&
	    *flags != COMMAND_EXPIRE_IF_NONE)
		return resp_reject(call,
		    "ERR NX and XX, GT or LT options at the same time are not "
		    "compatible");
	if ((*flags & COMMAND_EXPIRE_IF_GREATER) &&
	    (*flags & COMMAND_EXPIRE_IF_LESS)) {
		return resp_reject(call,
		    "ERR GT and LT options at the same time are not "
		    "compatible");
	}
	return true;
}

/*
 * EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT: a time that is past deletes the key, as
 * it does in Redis.
 */
enum answer
resp_run_expire(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_EXPIRE, SLICE_EMPTY);

	return take_expire_conditions(call, &command.flags) &&
		take_expiry(call, 2, form_of(call->command), &command)
	    ? queue(call, &command)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_persist(struct resp_call *call)
{
	struct command command = on_key(call, COMMAND_PERSIST, SLICE_EMPTY);

	return queue(call, &command);
}

/* FLUSHDB, FLUSHALL: no bounds are those of all databases. */
enum answer
resp_run_flushdb(struct resp_call *call)
{
	struct command ranges[] = {
	    {.op = COMMAND_DELETE_RANGE}, catalog_flush_all()};
	bool may_have_indexes =
	    (tcp_store_features(call->store) & FEATURE_SEARCH) != 0;
	struct catalog_bounds bounds;

	if (call->count > 2 ||
	    (call->count == 2 && !resp_is_word(call->arguments[1], "async") &&
		!resp_is_word(call->arguments[1], "sync")))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (resp_is_called(call, "flushdb")) {
		ranges[0].database = call->database;
		ranges[0].key = key_space_start(call->database);
		ranges[1] = catalog_flush_database(call->database, &bounds);
	}
	return resp_queue(call, ranges, may_have_indexes ? 2 : 1);
}

/* Copies argument 1 to `key` of a database; the open group goes on. */
static struct command
copy_of(const struct resp_call *call, struct slice key, uint8_t database)
{
	return (struct command){.op = COMMAND_COPY,
	    .flags = COMMAND_IF_ABSENT,
	    .database = database,
	    .source_database = call->database,
	    .key = key,
	    .value = call->arguments[1]};
}

bool
resp_parse_copy(struct resp_call *call, struct command *copy)
{
	if (call->command->kind == KIND_MOVE) {
		*copy = copy_of(call, call->arguments[1], call->database);
		return resp_take_database(call, 2, &copy->database);
	}
	*copy = copy_of(call, call->arguments[2], call->database);
	for (uint32_t i = 3; i < call->count; i++) {
		if (resp_is_word(call->arguments[i], "replace"))
			copy->flags = 0;
		else if (i + 1 == call->count ||
		    !resp_is_word(call->arguments[i], "db"))
			return resp_reject(call, RESP_ERROR_SYNTAX);
		else if (!resp_take_database(call, ++i, &copy->database))
			return false;
	}
	return true;
}

enum answer
resp_run_move(struct resp_call *call)
{
	struct command gone = on_key(call, COMMAND_DELETE, SLICE_EMPTY);
	struct command copy;

	if (!resp_parse_copy(call, &copy) || !resp_check_key(call, 1))
		return ANSWER_REPLIED;
	if (copy.database == call->database)
		return resp_refuse(call, RESP_ERROR_SAME_KEY);
	return resp_queue(call, (struct command[]){copy, gone}, 2);
}

enum answer
resp_run_copy(struct resp_call *call)
{
	struct command copy;
	enum answer answer;

	if (!resp_parse_copy(call, &copy) || !resp_check_key(call, 2))
		return ANSWER_REPLIED;
	if (copy.database == copy.source_database &&
	    slice_equal(copy.key, copy.value))
		return resp_refuse(call, RESP_ERROR_SAME_KEY);
	if (resp_bulk_copy(call, &copy, &answer))
		return answer;
	return queue(call, &copy);
}

/*
 * RENAME, RENAMENX: the first command only tells whether there is such a key.
 * One that keeps its name stays as it is.
 */
enum answer
resp_run_rename(struct resp_call *call)
{
	struct slice key = call->arguments[1];
	bool is_same = slice_equal(key, call->arguments[2]);
	uint32_t condition =
	    call->form == PENDING_RENAMED_NEW ? COMMAND_IF_ABSENT : 0;
	struct command commands[] = {
	    on_key(call, COMMAND_CHECK, SLICE_EMPTY),
	    copy_of(call, call->arguments[2], call->database),
	    on_key(call, COMMAND_DELETE, SLICE_EMPTY),
	};

	if (!resp_check_key(call, 1) || !resp_check_key(call, 2))
		return ANSWER_REPLIED;
	commands[0].flags = COMMAND_IF_PRESENT;
	if (is_same)
		commands[1] = commands[0];
	commands[1].flags = condition;
	return resp_queue(call, commands, is_same ? 2 : 3);
}
