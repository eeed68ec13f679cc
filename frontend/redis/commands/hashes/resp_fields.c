/*
 * The commands on the deadlines of hash fields: the HEXPIRE and HTTL families,
 * HPERSIST, HGETEX, HSETEX and HGETDEL.
 *
 * Each write is one mutation (common/engine/types/field_change.h), so it needs
 * no read in the frontend, and a relative time counts from the batch's stamp.
 */
#include "common/engine/command/batch.h"
#include "common/engine/command/reply.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/hashes/resp_field_options.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_results.h"
#include "common/protocols/resp/resp_writer.h"

typedef bool field_parser(struct resp_call *call, struct field_options *out);

/* Writes */

/* Adds the commands for all fields. Returns false if the batch has no room. */
static bool
add_mutations(struct resp_call *call, const struct field_options *options,
    const struct field_change *change, bool *fits)
{
	uint32_t step = options->change.op == ELEMENTS_SET_FIELDS ? 2 : 1;
	const struct slice *field = call->arguments + options->first;
	struct buffer whole = {0};
	struct buffer part = {0};
	struct elements_cut cut;
	bool has_room = true;

	field_change_begin(&whole, change);
	for (uint32_t i = 0; i < options->count; i++, field += step)
		elements_add(&whole, field[0], field[step - 1]);
	(void)elements_cut(buffer_slice(&whole), &cut);
	while (has_room && elements_cut_next(&cut, ELEMENTS_BYTES_MAX, &part)) {
		const struct command command = resp_elements_command(
		    call, call->arguments[1], buffer_slice(&part));

		*fits = elements_fit(command.value);
		has_room = *fits && batch_builder_add(call->batch, &command);
		buffer_clear(&part, ELEMENTS_BYTES_MAX);
	}
	buffer_deinit(&whole);
	buffer_deinit(&part);
	return has_room;
}

static enum answer
queue_fields(struct resp_call *call, const struct field_options *options)
{
	const struct field_change requirement = {
	    .op = ELEMENTS_REQUIRE_FIELDS, .flags = options->requirement};
	bool fits = true;
	bool has_room;

	if (!resp_check_key(call, 1))
		return ANSWER_REPLIED;
	has_room = (options->requirement == 0 ||
		       add_mutations(call, options, &requirement, &fits)) &&
	    add_mutations(call, options, &options->change, &fits);
	if (fits)
		return resp_queued(call, has_room);
	batch_builder_discard_group(call->batch);
	return resp_refuse_list(call);
}

/* Redis reports a wrong type before wrong arguments, which takes a read. */
static enum answer
run_write(
    struct resp_call *call, field_parser *parse, struct field_change change)
{
	struct field_options options = {.change = change};
	size_t mark = buffer_size(call->out);
	struct value_view hash;

	if (!resp_may_write(call)) {
		if (!resp_open_value(call, 1, VALUE_HASH, &hash))
			return resp_unread(call);
		/* A time that was just too late may have become valid. */
		return parse(call, &options)
		    ? resp_refuse(call, RESP_ERROR_SYNTAX)
		    : ANSWER_REPLIED;
	}
	if (parse(call, &options))
		return queue_fields(call, &options);
	call->out->end = call->out->start + mark;
	return ANSWER_READS;
}

/* HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT */
enum answer
resp_run_hexpire(struct resp_call *call)
{
	return run_write(call, resp_parse_hexpire,
	    (struct field_change){.op = ELEMENTS_EXPIRE_FIELDS});
}

enum answer
resp_run_hpersist(struct resp_call *call)
{
	return run_write(call, resp_parse_field_list,
	    (struct field_change){
		.op = ELEMENTS_EXPIRE_FIELDS, .flags = FIELD_PERSIST});
}

enum answer
resp_run_hgetex(struct resp_call *call)
{
	return run_write(call, resp_parse_hgetex,
	    (struct field_change){.op = ELEMENTS_GET_FIELDS});
}

/* HGETDEL is HGETEX with the deadline 0. */
enum answer
resp_run_hgetdel(struct resp_call *call)
{
	return run_write(call, resp_parse_field_list,
	    (struct field_change){
		.op = ELEMENTS_GET_FIELDS, .flags = FIELD_ABSOLUTE});
}

enum answer
resp_run_hsetex(struct resp_call *call)
{
	struct field_options options = {.change.op = ELEMENTS_SET_FIELDS};

	return resp_parse_hgetex(call, &options) ? queue_fields(call, &options)
						 : ANSWER_REPLIED;
}

void
resp_result_field_codes(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_cursor counted = *results;
	struct reply_command result;
	size_t count = 0;

	while (reply_cursor_next_command(&counted, &result))
		count += result.old.size;
	resp_write_array(out, count);
	while (reply_cursor_next_command(results, &result))
		for (size_t i = 0; i < result.old.size; i++)
			resp_write_integer(out, (int8_t)result.old.data[i]);
}

/* Decodes the next value of a GET_FIELDS; its data is NULL if it is absent. */
static bool
next_value(struct slice *reply, struct slice *out)
{
	uint64_t size;

	*out = (struct slice){0};
	return varint_take(reply, &size) &&
	    (size == 0 || bytes_take(reply, (size_t)size - 1, out));
}

void
resp_result_field_values(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_cursor counted = *results;
	struct reply_command result;
	struct slice value;
	size_t count = 0;

	while (reply_cursor_next_command(&counted, &result))
		while (next_value(&result.old, &value))
			count++;
	resp_write_array(out, count);
	while (reply_cursor_next_command(results, &result)) {
		while (next_value(&result.old, &value)) {
			if (value.data != NULL)
				resp_write_bulk(out, value);
			else
				resp_write_null(
				    out, resp_pending_protocol(pending));
		}
	}
}

/* Reads */

/* HTTL, HPTTL, HEXPIRETIME, HPEXPIRETIME. Seconds are rounded up. */
enum answer
resp_run_httl(struct resp_call *call)
{
	bool is_ttl = strstr(call->command->name, "ttl") != NULL;
	int64_t unit_ms = call->command->name[1] == 'p' ? 1 : 1000;
	size_t mark = buffer_size(call->out);
	struct field_options options = {0};
	struct value_view hash;
	struct error err;

	if (!resp_open_value(call, 1, VALUE_HASH, &hash) ||
	    !resp_parse_field_list(call, &options))
		return resp_unread(call);
	resp_write_array(call->out, options.count);
	for (uint32_t i = options.first; i < call->count; i++) {
		struct field_expiry expiry;
		int64_t time;
		bool found;

		if (value_view_find_expiry(&hash, call->arguments[i], &expiry,
			&found, &err) != STATUS_OK) {
			call->out->end = call->out->start + mark;
			(void)resp_ordered_fail(call, 1, &err);
			return resp_unread(call);
		}
		time = (int64_t)(is_ttl ? expiry.ttl_ms : expiry.deadline_ms);
		if (!found)
			time = FIELD_ABSENT;
		else if (time == 0)
			time = FIELD_HAS_NO_DEADLINE;
		else
			time = (time + unit_ms - 1) / unit_ms;
		resp_write_integer(call->out, time);
	}
	return ANSWER_REPLIED;
}
