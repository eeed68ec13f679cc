#include "frontend/redis/commands/resp_commands.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/command/key_space.h"
#include "common/os/random.h"
#include "common/engine/shard/slot.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

#define NAME_BYTES_MAX 24
#define RANDOM_NAME_BYTES 16
#define EMPTY_KEY_TAG "{06S}" /* has the slot of the empty key: 0 */
#define ERROR_ARGUMENT_BYTES_MAX 128
#define EXEC_ABORTED "EXECABORT Transaction discarded because of:"

bool
resp_is_word(struct slice argument, const char *word)
{
	size_t i;

	for (i = 0; i < argument.size && word[i] != '\0'; i++) {
		uint8_t byte = argument.data[i];

		if (byte >= 'A' && byte <= 'Z')
			byte |= 0x20;
		if (byte != (uint8_t)word[i])
			return false;
	}
	return i == argument.size && word[i] == '\0';
}

void
resp_lower(struct slice text, char *out, size_t size)
{
	size_t i;

	for (i = 0; i < text.size && i + 1 < size; i++)
		out[i] = (char)tolower(text.data[i]);
	out[i] = '\0';
}

void
resp_write_number(struct buffer *out, const char *name, int64_t number)
{
	resp_write_bulk_string(out, name);
	resp_write_integer(out, number);
}

enum answer
resp_reply_items(struct resp_call *call, size_t count, struct buffer *items)
{
	resp_write_array(call->out, count);
	buffer_append_slice(call->out, buffer_slice(items));
	buffer_deinit(items);
	return ANSWER_REPLIED;
}

enum answer
resp_reply_text(struct resp_call *call, struct buffer *text)
{
	resp_write_verbatim(call->out, resp_protocol(call), buffer_slice(text));
	buffer_deinit(text);
	return ANSWER_REPLIED;
}

enum answer
resp_reply_failure(struct resp_call *call, const struct error *err)
{
	call->hit_limit = true;
	resp_read_fail(err, call->out);
	return ANSWER_REPLIED;
}

static PRINTF_LIKE(2, 0) void write_refusal(
    struct resp_call *call, const char *format, va_list arguments)
{
	char text[512];

	vsnprintf(text, sizeof(text), format, arguments);
	/* Those at its end Redis leaves out; of others it makes blanks. */
	for (size_t size = strlen(text);
	     size > 0 && (text[size - 1] == '\r' || text[size - 1] == '\n');)
		text[--size] = '\0';
	resp_write_error(call->out, "%s", text);
}

enum answer
resp_refuse(struct resp_call *call, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(call, format, arguments);
	va_end(arguments);
	return ANSWER_REPLIED;
}

bool
resp_reject(struct resp_call *call, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(call, format, arguments);
	va_end(arguments);
	return false;
}

enum answer
resp_refuse_limit(struct resp_call *call, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(call, format, arguments);
	va_end(arguments);
	call->hit_limit = true;
	return ANSWER_REPLIED;
}

bool
resp_reject_limit(struct resp_call *call, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	write_refusal(call, format, arguments);
	va_end(arguments);
	call->hit_limit = true;
	return false;
}

enum status
resp_check_collected(size_t bytes, struct error *err)
{
	if (bytes <= RESP_COLLECTED_BYTES_MAX)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the result would have over %u bytes; ask for fewer elements",
	    RESP_COLLECTED_BYTES_MAX);
}

bool
resp_take_integer(struct resp_call *call, uint32_t index, int64_t *value)
{
	if (decimal_parse(call->arguments[index], value))
		return true;
	return resp_reject(call, RESP_ERROR_INTEGER);
}

bool
resp_take_timeout(struct resp_call *call, uint32_t index, int64_t *ms)
{
	if (!decimal_parse(call->arguments[index], ms))
		return resp_reject(
		    call, "ERR timeout is not an integer or out of range");
	return *ms >= 0 || resp_reject(call, "ERR timeout is negative");
}

bool
resp_take_database(struct resp_call *call, uint32_t index, uint8_t *database)
{
	int64_t number;

	if (!resp_take_integer(call, index, &number))
		return false;
	if (number >= 0 && number < call->server->databases) {
		*database = (uint8_t)number;
		return true;
	}
	return resp_reject(call, "ERR DB index is out of range");
}

bool
resp_check_key(struct resp_call *call, uint32_t index)
{
	size_t size = call->arguments[index].size;

	if (LIKELY(size >= 1 && size <= call->server->key_bytes_max))
		return true;
	return resp_reject_limit(call,
	    "ERR the key has %zu bytes; a key must have 1 to %zu", size,
	    call->server->key_bytes_max);
}

enum answer
resp_refuse_unknown(struct resp_call *call)
{
	struct buffer list = {0};
	struct slice name = call->arguments[0];

	if (name.size > 3 && resp_is_word(slice_of(name.data, 3), "ft."))
		return resp_refuse(call, "ERR %.*s is not supported",
		    TEXT_SHOWN(name, ERROR_ARGUMENT_BYTES_MAX));
	for (uint32_t i = 1; i < call->count; i++) {
		size_t left = ERROR_ARGUMENT_BYTES_MAX - buffer_size(&list);
		struct slice argument = call->arguments[i];

		if (buffer_size(&list) >= ERROR_ARGUMENT_BYTES_MAX)
			break;
		buffer_printf(&list, "'%.*s' ", TEXT_SHOWN(argument, left));
	}
	buffer_append_byte(&list, '\0');
	resp_refuse(call,
	    "ERR unknown command '%.*s', with args beginning with: %s",
	    TEXT_SHOWN(name, ERROR_ARGUMENT_BYTES_MAX),
	    (const char *)list.data);
	buffer_deinit(&list);
	return ANSWER_REPLIED;
}

/* True if the number of arguments is right; else the error is written. */
static bool
check_arity(struct resp_call *call)
{
	const struct resp_command *command = call->command;

	if (resp_command_takes(command, call->count))
		return true;
	/* Such an EXEC discards, even where there is nothing. */
	if (command->kind == KIND_EXEC)
		call->session->is_watching = false;
	return resp_reject(call,
	    "%s wrong number of arguments for '%s' command",
	    command->kind == KIND_EXEC ? EXEC_ABORTED : "ERR",
	    command_set_name(resp_number(command)));
}

static const char *
upper(const char *name, char out[NAME_BYTES_MAX])
{
	size_t i;

	for (i = 0; name[i] != '\0'; i++)
		out[i] = (char)toupper(name[i]);
	out[i] = '\0';
	return out;
}

enum answer
resp_refuse_count(struct resp_call *call)
{
	const struct resp_command *command = call->command;
	char container[NAME_BYTES_MAX];

	if (command->container == NULL)
		return resp_refuse(call,
		    "ERR wrong number of arguments for '%s' command",
		    command->name);
	return resp_refuse(call,
	    "ERR unknown subcommand or wrong number of arguments for '%.*s'. "
	    "Try %s HELP.",
	    (int)call->arguments[1].size, (const char *)call->arguments[1].data,
	    upper(command->container, container));
}

/* It has no such subcommand. */
enum answer
resp_run_container(struct resp_call *call)
{
	struct slice name = call->arguments[1];
	char container[NAME_BYTES_MAX];

	return resp_refuse(call, "ERR unknown subcommand '%.*s'. Try %s HELP.",
	    TEXT_SHOWN(name, ERROR_ARGUMENT_BYTES_MAX),
	    upper(call->command->name, container));
}

enum answer
resp_call_find(struct resp_call *call, enum request_class *class)
{
	call->command = resp_command_of(call->arguments, call->count);
	if (call->command == NULL) {
		/*
		 * An HTTP request that some web page was made to send here
		 * must not get as far as its body.
		 */
		if (resp_is_word(call->arguments[0], "post") ||
		    resp_is_word(call->arguments[0], "host:"))
			return ANSWER_CLOSE;
		return resp_refuse_unknown(call);
	}
	if (UNLIKELY(resp_is_sentinel_only(call->command)) &&
	    !call->session->is_sentinel) {
		call->command = NULL;
		return resp_refuse_unknown(call);
	}
	if (!check_arity(call))
		return ANSWER_REPLIED;
	if (UNLIKELY(resp_is_unnamed(call->command, call->count)))
		return resp_run_container(call);
	*class = call->command->class;
	return ANSWER_AGAIN;
}

/* Returns the index of the next empty key to replace, or 0. */
static uint32_t
find_empty_key(
    const struct resp_call *call, const struct resp_keys *keys, uint32_t last)
{
	for (uint32_t i = last; (i = resp_keys_next(keys, i)) != 0;)
		if (call->arguments[i].size == 0 &&
		    (key_specs_uses(
			 call->command->keys, call->arguments, call->count, i) &
			USE_NO_CREATE) != 0)
			return i;
	return 0;
}

/*
 * Redis accepts the empty key, but this store cannot hold it, and a batch must
 * not name it. A command that would create it is refused. One that only removes
 * or changes an existing key, such as DEL, EXPIRE or LPOP, runs on a random
 * name instead. That key is certain to be absent, so the command has the reply
 * and the effect on its other keys that it has in Redis.
 */
static __attribute__((noinline)) enum answer
run_without_empty_keys(struct resp_call *call)
{
	const struct slice *original = call->arguments;
	struct resp_keys keys =
	    resp_keys_find(call->command, original, call->count);
	uint32_t index = find_empty_key(call, &keys, 0);
	uint8_t name[RANDOM_NAME_BYTES];
	struct slice *replaced;
	enum answer answer;

	if (LIKELY(index == 0))
		return call->command->run(call);
	random_fill(name, sizeof(name));
	memcpy(name, EMPTY_KEY_TAG, sizeof(EMPTY_KEY_TAG) - 1);
	replaced = mem_new_array(call->count, sizeof(*replaced));
	memcpy(replaced, original, call->count * sizeof(*replaced));
	for (; index != 0; index = find_empty_key(call, &keys, index))
		replaced[index] = slice_of(name, sizeof(name));
	call->arguments = replaced;
	answer = call->command->run(call);
	call->arguments = original;
	mem_free(replaced);
	return answer;
}

enum answer
resp_call_run(struct resp_call *call)
{
	call->form = call->command->form;
	if (UNLIKELY(
		((call->command->keys[0].uses | call->command->keys[1].uses) &
		    USE_NO_CREATE) != 0))
		return run_without_empty_keys(call);
	return call->command->run(call);
}

enum status
resp_limit_error(
    const struct resp_call *call, struct slice reply, struct error *err)
{
	struct slice reason = slice_of_string("it exceeds a limit");
	struct slice code;

	if (reply.size > 0 && text_cut(&reply, ' ', &code)) {
		(void)text_take(&reply, "not applied: ");
		(void)text_cut(&reply, '\r', &reason);
	}
	return error_set(err, STATUS_INVALID, "'%s' failed: %.*s",
	    command_set_name(resp_number(call->command)), (int)reason.size,
	    (const char *)reason.data);
}

/* Client libraries match this text, so it is exactly that of Redis. */
#define ERROR_OOM "OOM command not allowed when used memory > 'maxmemory'."

/* The code word under which clients of Redis know such a failure. */
static const char *
code_word(enum status status)
{
	switch (status) {
	case STATUS_UNAVAILABLE:
	case STATUS_TIMEOUT:
	case STATUS_SHUTDOWN:
		/* Clients try again when they see this word. */
		return "LOADING";
	case STATUS_NOT_LEADER:
		return "CLUSTERDOWN";
	case STATUS_BUSY:
	case STATUS_LIMITED:
		return "TRYAGAIN";
	case STATUS_NO_SPACE:
		return "MISCONF";
	case STATUS_READ_ONLY:
		return "READONLY";
	default:
		return "ERR";
	}
}

/*
 * Writes a redirect without its address, which shard_route_complete() adds. A
 * client would follow it into database 0, so the other databases get none.
 */
static void
write_moved(const struct error *err, struct buffer *out)
{
	int slot = slot_parse_moved(err->text);

	if (slot >= 0 && slot < KEY_SLOTS)
		resp_write_error(out, "MOVED %d", slot);
	else
		resp_write_error(out, "ERR %s", err->text);
}

void
resp_pending_fail(const struct error *err, bool is_unknown, struct buffer *out)
{
	/* No word that makes a client send the write once more by itself. */
	if (is_unknown)
		resp_write_error(out,
		    "UNKNOWN the write may or may not have been applied: %s",
		    err->text);
	else if (err->code == STATUS_MOVED)
		write_moved(err, out);
	else if (err->code == STATUS_OVER_QUOTA)
		resp_write_error(out, ERROR_OOM);
	else
		resp_write_error(
		    out, "%s not applied: %s", code_word(err->code), err->text);
}

void
resp_exec_fail(const struct error *err, bool is_unknown, struct buffer *out)
{
	if (is_unknown)
		resp_write_error(out,
		    "UNKNOWN the transaction may or may not have been applied, "
		    "as a whole: %s",
		    err->text);
	else if (err->code == STATUS_MOVED)
		write_moved(err, out);
	else if (err->code == STATUS_OVER_QUOTA)
		resp_write_error(out, EXEC_ABORTED " " ERROR_OOM);
	else
		resp_write_error(out, EXEC_ABORTED " %s not applied: %s",
		    code_word(err->code), err->text);
}

void
resp_read_fail(const struct error *err, struct buffer *out)
{
	if (err->code == STATUS_MOVED)
		write_moved(err, out);
	else
		resp_write_error(out, "%s %s", code_word(err->code), err->text);
}
