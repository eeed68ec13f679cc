#include "frontend/redis/commands/resp_results.h"

#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

static resp_result_writer *const writers[] = {
#define WRITE_REPLY(form, function) resp_result_##function,
#include "common/protocols/commands/write_replies.def"
};

static struct reply_command
first_result(struct reply_cursor *results)
{
	struct reply_command first = {0};

	(void)reply_cursor_next_command(results, &first);
	return first;
}

static struct reply_command
last_result(struct reply_cursor *results)
{
	struct reply_command last = {0};

	while (reply_cursor_next_command(results, &last))
		continue;
	return last;
}

struct reply_command
resp_result_with_bytes(struct reply_cursor *results)
{
	struct reply_command result = {0};

	while (
	    result.old.size == 0 && reply_cursor_next_command(results, &result))
		continue;
	return result;
}

int64_t
resp_count_of(const struct reply_command *result)
{
	struct slice reply = result->old;
	uint64_t count = 0;

	if (result->has_integer)
		return result->integer;
	(void)varint_take(&reply, &count);
	return (int64_t)count;
}

/* Writes that were applied */

void
resp_result_nothing(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	(void)pending;
	(void)results;
	(void)out;
}

void
resp_result_ok(const struct resp_pending *pending, struct reply_cursor *results,
    struct buffer *out)
{
	(void)pending;
	(void)results;
	resp_write_simple(out, "OK");
}

void
resp_result_one(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	(void)pending;
	(void)results;
	resp_write_integer(out, 1);
}

void
resp_result_first_value(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_command first = first_result(results);

	if (first.has_old)
		resp_write_bulk(out, first.old);
	else
		resp_write_null(out, resp_pending_protocol(pending));
}

/* The number of commands that changed a key. */
void
resp_result_affected(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_command result;
	int64_t sum = 0;

	(void)pending;
	while (reply_cursor_next_command(results, &result))
		sum += result.affected;
	resp_write_integer(out, sum);
}

void
resp_result_integer_sum(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_command result;
	int64_t sum = 0;

	(void)pending;
	while (reply_cursor_next_command(results, &result))
		sum += result.integer;
	resp_write_integer(out, sum);
}

void
resp_result_element_count(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_command result;
	int64_t sum = 0;

	(void)pending;
	while (reply_cursor_next_command(results, &result))
		sum += resp_count_of(&result);
	resp_write_integer(out, sum);
}

void
resp_result_last_integer(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	(void)pending;
	resp_write_integer(out, last_result(results).integer);
}

/* The value of a field after an increment, which the store returns as text. */
void
resp_result_new_integer(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	int64_t number = 0;

	(void)pending;
	(void)decimal_parse(last_result(results).old, &number);
	resp_write_integer(out, number);
}

void
resp_result_new_float(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	(void)pending;
	resp_write_bulk(out, last_result(results).old);
}

void
resp_result_bit(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct slice rest = first_result(results).old;
	bool has_number;
	int64_t number = 0;

	(void)pending;
	(void)bit_result_take(&rest, &has_number, &number);
	resp_write_integer(out, number);
}

void
resp_result_bits(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct slice all = first_result(results).old;
	struct slice rest = all;
	bool has_number;
	int64_t number;
	size_t count = 0;

	while (bit_result_take(&rest, &has_number, &number))
		count++;
	resp_write_array(out, count);
	while (bit_result_take(&all, &has_number, &number)) {
		if (has_number)
			resp_write_integer(out, number);
		else
			resp_write_null(out, resp_pending_protocol(pending));
	}
}

void
resp_result_popped(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	unsigned protocol = resp_pending_protocol(pending);
	struct packed popped = value_result_elements(last_result(results).old);
	struct element element;

	if (pending->form == PENDING_POPPED_SOME)
		resp_write_set(out, protocol, popped.count);
	else if (popped.count == 0)
		resp_write_null(out, protocol);
	while (packed_next(&popped, &element))
		resp_write_bulk(out, element.member);
}

/* Writes that were not applied */

static void
write_condition_failed(const struct resp_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out)
{
	bool is_rename = pending->form == PENDING_RENAMED ||
	    pending->form == PENDING_RENAMED_NEW;
	struct reply_command failed;
	bool has_old =
	    reply_cursor_next_command(cursor, &failed) && failed.has_old;

	if (is_rename && group->failed == 0)
		resp_write_error(out, "ERR no such key");
	else if (pending->form == PENDING_RESTORED)
		resp_write_error(out, RESP_ERROR_BUSY_KEY);
	else if (pending->form == PENDING_APPLIED || is_rename)
		resp_write_integer(out, 0);
	else if (pending->form == PENDING_UNCHANGED)
		resp_write_error(out,
		    "TRYAGAIN not applied: another client changed it "
		    "concurrently");
	else if (pending->form == PENDING_OLD && has_old)
		resp_write_bulk(out, failed.old);
	else
		resp_write_null(out, resp_pending_protocol(pending));
}

/* Writes why a group was refused: enum elements_reason. */
static void
write_reason(
    const struct resp_pending *pending, uint8_t reason, struct buffer *out)
{
	if (resp_write_stream_reason(pending, reason, out))
		return;
	switch ((enum elements_reason)reason) {
	case ELEMENTS_ABSENT:
		if (pending->form == PENDING_MOVED)
			resp_write_null(out, resp_pending_protocol(pending));
		else if (pending->form == PENDING_OK)
			resp_write_error(out, "ERR no such key");
		else
			resp_write_integer(out, 0);
		return;
	case ELEMENTS_NO_INDEX:
		resp_write_error(out, "ERR index out of range");
		return;
	case ELEMENTS_NOT_A_NUMBER:
		resp_write_error(
		    out, "ERR resulting score is not a number (NaN)");
		return;
	case ELEMENTS_NOT_INTEGER:
		resp_write_error(out, "ERR hash value is not an integer");
		return;
	case ELEMENTS_NOT_FLOAT:
		resp_write_error(out, "ERR hash value is not a float");
		return;
	case ELEMENTS_OVERFLOW:
		resp_write_error(out, "%s",
		    pending->form == PENDING_SUM_FLOAT
			? "ERR increment would produce NaN or Infinity"
			: "ERR increment or decrement would overflow");
		return;
	case ELEMENTS_TOO_LARGE:
		resp_write_error(out, "ERR not applied: " LARGE_REFUSED_TEXT);
		return;
	case ELEMENTS_TOO_MANY:
		resp_write_error(out,
		    "ERR not applied: at most %u bytes can be popped from a "
		    "set at once; use a smaller count",
		    ELEMENTS_BYTES_MAX);
		return;
	case ELEMENTS_LARGE:
		resp_write_error(out,
		    "ERR not applied: a hash or set of over %u bytes cannot be "
		    "copied in MULTI; use COPY alone, or a script",
		    SMALL_BYTES_MAX);
		return;
	default:
		break;
	}
	resp_write_error(out,
	    "ERR not applied: the value is damaged, or written by a later "
	    "release");
}

void
resp_pending_reply(const struct resp_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out)
{
	switch (group->result) {
	case GROUP_APPLIED:
		writers[pending->form](pending, cursor, out);
		break;
	case GROUP_CONDITION_FAILED:
		write_condition_failed(pending, group, cursor, out);
		break;
	case GROUP_NOT_INTEGER:
		resp_write_error(out, "%s",
		    pending->form == PENDING_FLOAT ? RESP_ERROR_FLOAT
						   : RESP_ERROR_INTEGER);
		break;
	case GROUP_OVERFLOW:
		resp_write_error(out, "%s",
		    pending->form == PENDING_FLOAT
			? "ERR increment would produce NaN or Infinity"
			: pending->form == PENDING_SIZE
			? RESP_ERROR_SIZE
			: "ERR increment or decrement would overflow");
		break;
	case GROUP_NO_PLACE:
		resp_write_error(out, "ERR not applied: " GROUP_NO_PLACE_TEXT);
		break;
	case GROUP_WRONG_TYPE:
		resp_write_error(out, RESP_ERROR_TYPE);
		break;
	case GROUP_REFUSED:
		write_reason(pending, group->reason, out);
		break;
	case GROUP_TOO_LARGE:
	case GROUP_REPLY_FULL:
		resp_write_error(out,
		    "ERR not applied: the data to return or rewrite exceeds "
		    "the batch size limit of 64 MiB");
		break;
	}
}

bool
resp_pending_hit_limit(
    const struct resp_pending *pending, const struct reply_group *group)
{
	return group_hit_limit(
	    group->result, group->reason, pending->form == PENDING_SIZE);
}
