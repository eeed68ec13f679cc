/*
 * The commands of the Redis protocol on hashes, and with them those that do the
 * same on sets.
 */

#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

/* Finds the field of argument 2; false as resp_open_value(). */
static bool
look_at(struct resp_call *call, struct element *field, bool *found)
{
	struct value_view hash;

	return resp_open_value(
		   call, 1, resp_value_type(call->command), &hash) &&
	    resp_find(call, 1, &hash, call->arguments[2], field, found);
}

static void
write_value(struct buffer *out, unsigned protocol, const struct slice *value)
{
	if (value != NULL)
		resp_write_bulk(out, *value);
	else
		resp_write_null(out, protocol);
}

enum answer
resp_run_hget(struct resp_call *call)
{
	struct element field;
	bool found;

	if (!look_at(call, &field, &found))
		return resp_unread(call);
	write_value(
	    call->out, resp_protocol(call), found ? &field.value : NULL);
	return ANSWER_REPLIED;
}

/* HEXISTS, SISMEMBER */
enum answer
resp_run_hexists(struct resp_call *call)
{
	struct element field;
	bool found;

	if (!look_at(call, &field, &found))
		return resp_unread(call);
	resp_write_integer(call->out, found);
	return ANSWER_REPLIED;
}

enum answer
resp_run_hstrlen(struct resp_call *call)
{
	struct element field;
	bool found;

	if (!look_at(call, &field, &found))
		return resp_unread(call);
	resp_write_integer(call->out, found ? (int64_t)field.value.size : 0);
	return ANSWER_REPLIED;
}

enum answer
resp_run_hmget(struct resp_call *call)
{
	return resp_run_each(call, VALUE_HASH, write_value);
}

/* HLEN, SCARD */
enum answer
resp_run_hlen(struct resp_call *call)
{
	struct value_view value;

	if (!resp_open_value(call, 1, resp_value_type(call->command), &value))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)value.count);
	return ANSWER_REPLIED;
}

enum answer
resp_run_hgetall(struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	struct value_view hash;

	if (!resp_open_value(call, 1, VALUE_HASH, &hash))
		return resp_unread(call);
	resp_write_map(call->out, resp_protocol(call), hash.count);
	return resp_reply_all(call, &hash, mark, resp_write_field);
}

/* HKEYS, HVALS */
enum answer
resp_run_hkeys(struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	struct value_view hash;

	if (!resp_open_value(call, 1, VALUE_HASH, &hash))
		return resp_unread(call);
	resp_write_array(call->out, hash.count);
	return resp_reply_all(call, &hash, mark,
	    resp_is_called(call, "hkeys") ? resp_write_member
					  : resp_write_value);
}

enum answer
resp_run_hscan(struct resp_call *call)
{
	return resp_scan_elements(call, VALUE_HASH, PART_MEMBER | PART_VALUE);
}

/* HRANDFIELD, SRANDMEMBER */
enum answer
resp_run_hrandfield(struct resp_call *call)
{
	enum value_type type = resp_value_type(call->command);

	if (type == VALUE_SET && call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	return call->count == 2 ? resp_run_random(call, type)
				: resp_run_randoms(call, type, PART_MEMBER);
}

/* HSET, HMSET */
enum answer
resp_run_hset(struct resp_call *call)
{
	if (call->count % 2 != 0)
		return resp_refuse_count(call);
	return resp_queue_named(call, ELEMENTS_PUT, 2);
}

enum answer
resp_run_hsetnx(struct resp_call *call)
{
	return resp_queue_named(call, ELEMENTS_PUT_NEW, 2);
}

/* HDEL, SREM */
enum answer
resp_run_hdel(struct resp_call *call)
{
	return resp_queue_named(call, ELEMENTS_REMOVE, 1);
}

enum answer
resp_run_hincrby(struct resp_call *call)
{
	int64_t number;

	return resp_take_integer(call, 3, &number)
	    ? resp_queue_named(call, ELEMENTS_ADD, 2)
	    : ANSWER_REPLIED;
}

enum answer
resp_run_hincrbyfloat(struct resp_call *call)
{
	struct extended number;

	if (!extended_parse(call->arguments[3], &number))
		return resp_refuse(call, RESP_ERROR_FLOAT);
	if (number.is_infinite)
		return resp_refuse(call, "ERR value is NaN or Infinity");
	return resp_queue_named(call, ELEMENTS_ADD_FLOAT, 2);
}

const struct type_resp hash_resp = {
    .read_all = {"hgetall"},
    .encoding = "hashtable",
    .compact = {{.name = "listpack",
	.count_max = 512,
	.accepts = type_resp_fits_listpack}},
};

const struct type_resp timed_hash_resp = {
    .encoding = "hashtable",
    .compact = {{.name = "listpackex",
	.count_max = 512,
	.accepts = type_resp_fits_listpack}},
};
