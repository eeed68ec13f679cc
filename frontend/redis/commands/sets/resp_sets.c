/* The commands on single sets, except those in resp_hashes.c. */
#include "common/base/buffer.h"
#include "common/codec/decimal.h"
#include "common/os/random.h"
#include "frontend/redis/commands/collections/resp_bulk_pop.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

/* Replies whether the member of an argument is in the set. */
static enum answer
write_membership(struct resp_call *call, uint32_t index)
{
	struct value_view set;
	struct element element;
	bool found;

	if (!resp_open_value(call, 1, VALUE_SET, &set) ||
	    !resp_find(call, 1, &set, call->arguments[index], &element, &found))
		return resp_unread(call);
	resp_write_integer(call->out, found);
	return ANSWER_REPLIED;
}

static void
write_presence(struct buffer *out, unsigned protocol, const struct slice *value)
{
	resp_write_integer(out, value != NULL);
}

enum answer
resp_run_smismember(struct resp_call *call)
{
	return resp_run_each(call, VALUE_SET, write_presence);
}

enum answer
resp_run_smembers(struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	struct value_view set;

	if (!resp_open_value(call, 1, VALUE_SET, &set))
		return resp_unread(call);
	resp_write_set(call->out, resp_protocol(call), set.count);
	return resp_reply_all(call, &set, mark, resp_write_member);
}

enum answer
resp_run_sscan(struct resp_call *call)
{
	return resp_scan_elements(call, VALUE_SET, PART_MEMBER);
}

enum answer
resp_run_sadd(struct resp_call *call)
{
	return resp_queue_named(call, ELEMENTS_PUT, 1);
}

/*
 * The random seed is drawn here and sent with the command, so that every node
 * pops the same members.
 */
enum answer
resp_run_spop(struct resp_call *call)
{
	struct buffer list = {0};
	int64_t count = 1;
	enum answer answer;
	uint64_t random;

	if (call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 3 &&
	    (!decimal_parse(call->arguments[2], &count) || count < 0))
		return resp_refuse(
		    call, "ERR value is out of range, must be positive");
	if (resp_bulk_pop(call, (uint64_t)count, &answer))
		return answer;
	random_fill(&random, sizeof(random));
	elements_pop(&list, VALUE_SET,
	    count < UINT32_MAX ? (uint32_t)count : UINT32_MAX, random);
	if (call->count > 2)
		call->form = PENDING_POPPED_SOME;
	return resp_queue_elements(call, &list);
}

/*
 * The source has to be there, and both have to be sets if there, before
 * anything else is asked: so the first two commands do nothing.
 */
enum answer
resp_run_smove(struct resp_call *call)
{
	struct slice source = call->arguments[1];
	struct slice target = call->arguments[2];
	struct buffer nothing = {0};
	struct buffer taken = {0};
	struct buffer put = {0};
	enum answer answer = ANSWER_REPLIED;

	if (slice_equal(source, target))
		return resp_may_write(call) ? ANSWER_READS
					    : write_membership(call, 3);
	elements_begin(&nothing, ELEMENTS_PUT, VALUE_SET);
	elements_begin(&taken, ELEMENTS_TAKE, VALUE_SET);
	elements_add(&taken, call->arguments[3], SLICE_EMPTY);
	elements_begin(&put, ELEMENTS_PUT, VALUE_SET);
	elements_add(&put, call->arguments[3], SLICE_EMPTY);
	if (resp_check_key(call, 1) && resp_check_key(call, 2) &&
	    resp_check_list(call, buffer_slice(&put))) {
		struct command commands[] = {
		    resp_elements_command(call, source, buffer_slice(&nothing)),
		    resp_elements_command(call, target, buffer_slice(&nothing)),
		    resp_elements_command(call, source, buffer_slice(&taken)),
		    resp_elements_command(call, target, buffer_slice(&put)),
		};

		commands[0].flags = COMMAND_IF_PRESENT;
		answer = resp_queue(call, commands, 4);
	}
	buffer_deinit(&nothing);
	buffer_deinit(&taken);
	buffer_deinit(&put);
	return answer;
}

static bool
is_integer(const struct element *element)
{
	int64_t number;

	return decimal_parse(element->member, &number);
}

const struct type_resp set_resp = {
    .read_all = {"smembers"},
    .encoding = "hashtable",
    .compact = {{.name = "intset", .count_max = 512, .accepts = is_integer},
	{.name = "listpack",
	    .count_max = 128,
	    .accepts = type_resp_fits_listpack}},
};
