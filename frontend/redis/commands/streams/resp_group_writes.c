/* XGROUP, XREADGROUP, XACK, XCLAIM, XAUTOCLAIM, XACKDEL and XDELEX. */
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/engine/command/batch.h"
#include "common/engine/types/elements.h"
#include "frontend/redis/commands/collections/resp_bulk.h"
#include "frontend/redis/commands/streams/resp_groups.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"

/* More ids are split among several mutations: ELEMENTS_BYTES_MAX. */
#define MUTATION_ID_BYTES_MAX (8192u * (1 + STREAM_ID_BYTES))

#define AUTOCLAIM_COUNT 100
#define AUTOCLAIM_COUNT_MAX (INT64_MAX / 16)

/* Queueing */

static bool
check_names(struct resp_call *call, const struct group_change *change)
{
	return (change->group.size <= GROUP_NAME_BYTES_MAX &&
		   change->consumer.size <= GROUP_NAME_BYTES_MAX) ||
	    resp_reject_limit(call,
		"ERR the name of a consumer group or a consumer has at most %u "
		"bytes",
		GROUP_NAME_BYTES_MAX);
}

/* Returns false if the batch has no room. */
static bool
add_mutation(struct resp_call *call, uint32_t key_index, struct slice mutation)
{
	const struct command command =
	    resp_elements_command(call, call->arguments[key_index], mutation);

	return batch_builder_add(call->batch, &command);
}

static bool
add_change(struct resp_call *call, uint32_t key_index,
    const struct group_change *change)
{
	struct buffer mutation = {0};
	bool has_room;

	group_change_encode(change, &mutation);
	has_room = add_mutation(call, key_index, buffer_slice(&mutation));
	buffer_deinit(&mutation);
	return has_room;
}

/* Adds the creation of the consumer, which has its own keyspace event. */
static bool
add_consumer(struct resp_call *call, uint32_t key_index,
    const struct group_change *change, uint32_t options)
{
	const struct group_change create = {.op = ORDERED_CONSUMER,
	    .options = options,
	    .group = change->group,
	    .consumer = change->consumer};

	return add_change(call, key_index, &create);
}

/* Adds a mutation, and the deletion that it prepares. */
static bool
add_part(struct resp_call *call, struct slice part)
{
	struct buffer deletion = {0};
	bool has_room = add_mutation(call, 1, part) &&
	    (!group_change_encode_deletion(part, &deletion) ||
		add_mutation(call, 1, buffer_slice(&deletion)));

	buffer_deinit(&deletion);
	return has_room;
}

static bool
add_parts(struct resp_call *call, struct slice mutation)
{
	struct buffer part = {0};
	struct elements_cut cut;
	bool has_room;

	if (LIKELY(mutation.size <= MUTATION_ID_BYTES_MAX))
		return add_part(call, mutation);
	CHECK(elements_cut(mutation, &cut));
	do {
		buffer_clear(&part, SIZE_MAX);
		(void)elements_cut_next(
		    &cut, cut.head.size + MUTATION_ID_BYTES_MAX, &part);
		has_room = add_part(call, buffer_slice(&part));
	} while (has_room && cut.rest.elements.size > 0);
	buffer_deinit(&part);
	return has_room;
}

/* Queues a change of the key at argument 1, with the ids in these arguments. */
static enum answer
queue_change(struct resp_call *call, struct group_change change, uint32_t first,
    uint32_t end)
{
	bool delivers = change.op == ORDERED_DELIVER;
	struct buffer mutation = {0};
	enum answer answer;

	if (!resp_check_key(call, 1) || !check_names(call, &change))
		return ANSWER_REPLIED;
	change.options |= delivers ? GROUP_CONTINUES : 0;
	group_change_encode(&change, &mutation);
	/* The order of the ids matters only where the reply lists them. */
	resp_append_stream_ids(
	    call, first, end, call->form == PENDING_INTEGER, &mutation);
	if (!resp_bulk_mutate(call, buffer_slice(&mutation), &answer))
		answer = resp_queued(call,
		    (!delivers || add_consumer(call, 1, &change, 0)) &&
			add_parts(call, buffer_slice(&mutation)));
	buffer_deinit(&mutation);
	return answer;
}

/* Ends a call whose syntax error begins at `mark`: see resp_groups.h. */
static enum answer
refuse_after_lookup(struct resp_call *call, size_t mark)
{
	if (!resp_may_write(call))
		return ANSWER_REPLIED;
	call->out->end = call->out->start + mark;
	return ANSWER_READS;
}

/* Parses an integer, for which Redis has a message of its own. */
static bool
parse_number(
    struct resp_call *call, uint32_t index, const char *what, int64_t *out)
{
	return decimal_parse(call->arguments[index], out) ||
	    resp_reject(call, "ERR Invalid %s argument for %s", what,
		resp_is_called(call, "xclaim") ? "XCLAIM" : "XAUTOCLAIM");
}

/* XGROUP */

/* Parses the options of CREATE and SETID. */
static bool
parse_group_options(struct resp_call *call, struct group_change *change)
{
	for (uint32_t i = 5; i < call->count; i++) {
		if (change->variant == GROUP_CREATE &&
		    resp_is_word(call->arguments[i], "mkstream")) {
			change->options |= GROUP_MAKE_STREAM;
			continue;
		}
		if (i + 1 == call->count ||
		    !resp_is_word(call->arguments[i], "entriesread"))
			return resp_refuse_count(call) != ANSWER_REPLIED;
		if (!resp_take_integer(call, ++i, &change->count))
			return false;
		if (change->count < ENTRIES_READ_UNKNOWN)
			return resp_reject(call,
			    "ERR value for ENTRIESREAD must be positive or -1");
	}
	return true;
}

static bool
parse_position(struct resp_call *call, struct group_change *change)
{
	struct slice text = call->arguments[4];
	bool is_set = change->variant == GROUP_SET_ID;

	if (call->count > (is_set ? 7 : 8))
		return resp_refuse_count(call) != ANSWER_REPLIED;
	if (resp_is_word(text, "$"))
		change->options |= GROUP_AT_END;
	else if (is_set && resp_is_word(text, "+"))
		change->id = STREAM_ID_LAST;
	else if (!is_set || !resp_is_word(text, "-"))
		return resp_take_stream_id(call, 4, 0, &change->id);
	return true;
}

static enum answer
queue_xgroup(struct resp_call *call, const struct group_change *change)
{
	if (!resp_check_key(call, 2) || !check_names(call, change))
		return ANSWER_REPLIED;
	return resp_queued(call, add_change(call, 2, change));
}

/* XGROUP CREATE and SETID */
enum answer
resp_run_xgroup_position(struct resp_call *call)
{
	bool is_set = resp_is_called(call, "setid");
	struct group_change change = {.op = ORDERED_GROUP,
	    .variant = is_set ? GROUP_SET_ID : GROUP_CREATE,
	    .group = call->arguments[3],
	    .count = ENTRIES_READ_UNKNOWN};
	size_t mark = buffer_size(call->out);
	struct resp_group group;

	if (!parse_group_options(call, &change))
		return ANSWER_REPLIED;
	if (!resp_may_write(call)) {
		if (!resp_find_group(call, 2, change.group, &group))
			return resp_unread(call);
		if ((is_set ||
			(group.status == GROUP_NO_KEY &&
			    (change.options & GROUP_MAKE_STREAM) == 0)) &&
		    !resp_require_group(call, &group, GROUP_ERROR_XGROUP))
			return ANSWER_REPLIED;
	}
	if (!parse_position(call, &change))
		return refuse_after_lookup(call, mark);
	return queue_xgroup(call, &change);
}

enum answer
resp_run_xgroup_destroy(struct resp_call *call)
{
	return queue_xgroup(call,
	    &(struct group_change){.op = ORDERED_GROUP,
		.variant = GROUP_DESTROY,
		.group = call->arguments[3]});
}

enum answer
resp_run_xgroup_createconsumer(struct resp_call *call)
{
	return queue_xgroup(call,
	    &(struct group_change){.op = ORDERED_CONSUMER,
		.variant = CONSUMER_CREATE,
		.group = call->arguments[3],
		.consumer = call->arguments[4]});
}

enum answer
resp_run_xgroup_delconsumer(struct resp_call *call)
{
	const struct group_change change = {.op = ORDERED_CONSUMER,
	    .variant = CONSUMER_DELETE,
	    .group = call->arguments[3],
	    .consumer = call->arguments[4]};
	struct buffer mutation = {0};
	enum answer answer;

	if (!resp_check_key(call, 2) || !check_names(call, &change))
		return ANSWER_REPLIED;
	group_change_encode(&change, &mutation);
	if (!resp_bulk_delete_consumer(call, buffer_slice(&mutation), &answer))
		answer = resp_queued(
		    call, add_mutation(call, 2, buffer_slice(&mutation)));
	buffer_deinit(&mutation);
	return answer;
}

/* XREADGROUP */

static bool
parse_streams(struct resp_call *call, bool has_group, struct group_read *read)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);

	read->first = keys.first;
	read->streams = keys.end - keys.first;
	if (read->streams == 0)
		return resp_reject(call,
		    "ERR Unbalanced 'xreadgroup' list of streams: for each "
		    "stream key an ID or '>' must be specified.");
	if (!has_group)
		return resp_reject(
		    call, "ERR Missing GROUP option for XREADGROUP");
	for (uint32_t i = keys.end; i < call->count; i++)
		read->has_history |= !resp_is_word(call->arguments[i], ">");
	return check_names(call, &read->change);
}

bool
resp_parse_group_read(struct resp_call *call, struct group_read *out)
{
	struct group_change *change = &out->change;
	bool has_group = false;

	*out =
	    (struct group_read){.change.op = ORDERED_DELIVER, .block_ms = -1};
	for (uint32_t i = 1; i < call->count; i++) {
		struct slice word = call->arguments[i];
		uint32_t left = call->count - i - 1;

		if (left > 0 && resp_is_word(word, "streams"))
			return parse_streams(call, has_group, out);
		if (left > 0 && resp_is_word(word, "block")) {
			if (!resp_take_timeout(call, ++i, &out->block_ms))
				return false;
		} else if (left > 0 && resp_is_word(word, "count")) {
			if (!resp_take_integer(call, ++i, &change->count))
				return false;
			change->count = change->count < 0 ? 0 : change->count;
		} else if (left > 1 && resp_is_word(word, "group")) {
			change->group = call->arguments[++i];
			change->consumer = call->arguments[++i];
			has_group = true;
		} else if (resp_is_word(word, "noack")) {
			change->options |= GROUP_NO_ACK;
		} else {
			break;
		}
	}
	return resp_reject(call, RESP_ERROR_SYNTAX);
}

/* Completes the change for one of the streams by its id. */
static bool
parse_read_id(struct resp_call *call, const struct group_read *read,
    uint32_t stream, struct group_change *out)
{
	uint32_t index = read->first + read->streams + stream;
	struct slice text = call->arguments[index];

	*out = read->change;
	if (resp_is_word(text, ">"))
		return true;
	if (resp_is_word(text, "$") || resp_is_word(text, "+"))
		return resp_reject(call,
		    "ERR The %c ID is meaningless in the context of "
		    "XREADGROUP: you want to read the history of this consumer "
		    "by specifying a proper ID, or use the > ID to get new "
		    "messages. The %c ID would just return an empty result "
		    "set.",
		    text.data[0], text.data[0]);
	if (!resp_take_stream_id(call, index, 0, &out->id))
		return false;
	/* Redis represents > by the greatest id. */
	if (stream_id_compare(out->id, STREAM_ID_LAST) != 0)
		out->options |= GROUP_HISTORY;
	return true;
}

/* Runs the command as a read. Returns WRITES if it would change anything. */
static enum answer
poll_streams(struct resp_call *call, const struct group_read *read)
{
	bool writes = read->has_history;

	for (uint32_t i = 0; i < read->streams; i++) {
		struct group_change change;
		struct resp_group group;
		struct group_poll poll;
		struct error err;

		if (!resp_find_group(
			call, read->first + i, read->change.group, &group) ||
		    !resp_require_group(call, &group, GROUP_ERROR_XREADGROUP) ||
		    !parse_read_id(call, read, i, &change))
			return resp_unread(call);
		if (resp_poll_group(&group.stream.tree, &change,
			resp_group_time(call), &poll, &err) != STATUS_OK) {
			(void)resp_ordered_fail(call, read->first + i, &err);
			return resp_unread(call);
		}
		writes |= poll.backlog > 0 || poll.touches_consumer;
	}
	if (writes)
		return ANSWER_WRITES;
	resp_write_null_array(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

bool
resp_group_read_is_empty(
    const struct resp_call *call, const struct group_read *read)
{
	struct resp_call trial = *call;
	struct tcp_task task = {0};
	struct buffer reply = {0};
	bool is_empty;

	trial.batch = NULL;
	trial.task = &task;
	trial.out = &reply;
	is_empty = !read->has_history &&
	    poll_streams(&trial, read) == ANSWER_REPLIED &&
	    buffer_size(&reply) > 0 && buffer_slice(&reply).data[0] != '-';
	buffer_deinit(&reply);
	tcp_task_deinit(&task);
	return is_empty;
}

enum answer
resp_read_group(struct resp_call *call, const struct group_read *read)
{
	size_t mark = buffer_size(call->out);
	struct group_change change;
	uint32_t continues = 0;
	bool has_room = true;

	if (!resp_may_write(call))
		return poll_streams(call, read);
	for (uint32_t i = 0; i < read->streams; i++)
		if (!parse_read_id(call, read, i, &change) ||
		    !resp_check_key(call, read->first + i))
			return refuse_after_lookup(call, mark);
	/* Nothing is delivered unless every stream has the group. */
	for (uint32_t i = 0; read->streams > 1 && i < read->streams && has_room;
	     i++) {
		change = read->change;
		change.options = GROUP_CHECK_ONLY | continues;
		continues = GROUP_CONTINUES;
		has_room = add_change(call, read->first + i, &change);
	}
	for (uint32_t i = 0; i < read->streams && has_room; i++) {
		(void)parse_read_id(call, read, i, &change);
		change.options |= GROUP_CONTINUES;
		has_room =
		    add_consumer(call, read->first + i, &change, continues) &&
		    add_change(call, read->first + i, &change);
	}
	return resp_queued(call, has_room);
}

/* Acknowledging */

enum answer
resp_run_xack(struct resp_call *call)
{
	const struct group_change change = {
	    .op = ORDERED_ACK, .group = call->arguments[2]};
	struct resp_group group;

	if (resp_skip_stream_ids(call, 3, call->count) == call->count)
		return queue_change(call, change, 3, call->count);
	if (resp_may_write(call))
		return ANSWER_READS;
	if (!resp_find_group(call, 1, change.group, &group))
		return resp_unread(call);
	if (group.status == GROUP_DONE)
		return resp_refuse(call, RESP_ERROR_STREAM_ID);
	resp_write_integer(call->out, 0);
	return ANSWER_REPLIED;
}

/* Parses "[KEEPREF|DELREF|ACKED] IDS numids id...", in any order. */
static bool
parse_deletion(struct resp_call *call, uint32_t i, struct group_change *change,
    uint32_t *first, uint32_t *end)
{
	bool has_policy = false;
	int64_t count;

	for (*first = 0; i < call->count; i++) {
		struct slice word = call->arguments[i];
		uint32_t option = resp_is_word(word, "delref")
		    ? GROUP_DELETE_REFERENCES
		    : resp_is_word(word, "acked") ? GROUP_IF_ACKED
						  : 0;

		if (!has_policy &&
		    (option != 0 || resp_is_word(word, "keepref"))) {
			has_policy = true;
			change->options |= option;
			continue;
		}
		if (i + 1 == call->count || !resp_is_word(word, "ids"))
			return resp_reject(call, RESP_ERROR_SYNTAX);
		if (!decimal_parse(call->arguments[i + 1], &count) || count < 1)
			return resp_reject(call,
			    "ERR Number of IDs must be a positive integer");
		*first = i + 2;
		if (count > call->count - *first)
			return resp_reject(call,
			    "ERR The `numids` parameter must match the number "
			    "of arguments");
		*end = *first + (uint32_t)count;
		i = *end - 1;
	}
	return *first > 0 || resp_reject(call, "ERR IDS option is required");
}

/* XACKDEL and XDELEX */
enum answer
resp_run_xdelex(struct resp_call *call)
{
	bool is_ack = resp_is_called(call, "xackdel");
	struct group_change change = {.op = ORDERED_ACK,
	    .variant = is_ack ? ACK_AND_DELETE : ACK_DELETE_ONLY,
	    .group = is_ack ? call->arguments[2] : SLICE_EMPTY};
	size_t mark = buffer_size(call->out);
	struct resp_group group = {0};
	uint32_t first;
	uint32_t end = 0;

	if (!resp_may_write(call) &&
	    !resp_find_group(call, 1, change.group, &group))
		return resp_unread(call);
	if (!parse_deletion(call, is_ack ? 3 : 2, &change, &first, &end))
		return refuse_after_lookup(call, mark);
	if (resp_skip_stream_ids(call, first, end) == end)
		return queue_change(call, change, first, end);
	if (resp_may_write(call))
		return ANSWER_READS;
	if (is_ack ? group.status == GROUP_DONE : group.status != GROUP_NO_KEY)
		return resp_refuse(call, RESP_ERROR_STREAM_ID);
	resp_write_array(call->out, end - first);
	for (; first < end; first++)
		resp_write_integer(call->out, -1);
	return ANSWER_REPLIED;
}

/* Claiming */

static bool
parse_claim(struct resp_call *call, enum group_variant variant,
    struct group_change *out)
{
	int64_t idle_ms;

	*out = (struct group_change){.op = ORDERED_DELIVER,
	    .variant = variant,
	    .group = call->arguments[2],
	    .consumer = call->arguments[3],
	    .count = -1,
	    .delivered_ms = -1};
	if (!parse_number(call, 4, "min-idle-time", &idle_ms))
		return false;
	out->min_idle_ms = idle_ms < 0 ? 0 : (uint64_t)idle_ms;
	return true;
}

/* Parses the option of XCLAIM at *index, and leaves that at its last word. */
static bool
parse_claim_option(
    struct resp_call *call, uint32_t *index, struct group_change *change)
{
	struct slice word = call->arguments[*index];
	bool has_more = *index + 1 < call->count;

	if (resp_is_word(word, "force")) {
		change->options |= GROUP_FORCE;
		return true;
	}
	if (resp_is_word(word, "justid")) {
		change->options |= GROUP_JUST_ID;
		return true;
	}
	++*index;
	if (has_more && resp_is_word(word, "idle")) {
		change->options |= GROUP_IDLE_TIME;
		return parse_number(
		    call, *index, "IDLE option", &change->delivered_ms);
	}
	if (has_more && resp_is_word(word, "time")) {
		change->options &= ~(uint32_t)GROUP_IDLE_TIME;
		return parse_number(
		    call, *index, "TIME option", &change->delivered_ms);
	}
	if (has_more && resp_is_word(word, "retrycount"))
		return parse_number(
		    call, *index, "RETRYCOUNT option", &change->count);
	if (has_more && resp_is_word(word, "lastid"))
		return resp_take_stream_id(call, *index, 0, &change->id);
	return resp_reject(call, "ERR Unrecognized XCLAIM option '%.*s'",
	    TEXT_SHOWN(word, 128));
}

enum answer
resp_run_xclaim(struct resp_call *call)
{
	uint32_t end = resp_skip_stream_ids(call, 5, call->count);
	size_t mark = buffer_size(call->out);
	struct group_change change;
	struct resp_group group;

	if (!resp_may_write(call) &&
	    (!resp_find_group(call, 1, call->arguments[2], &group) ||
		!resp_require_group(call, &group, GROUP_ERROR_KEY_OR_GROUP)))
		return resp_unread(call);
	if (!parse_claim(call, DELIVER_CLAIM, &change))
		return refuse_after_lookup(call, mark);
	for (uint32_t i = end; i < call->count; i++)
		if (!parse_claim_option(call, &i, &change))
			return refuse_after_lookup(call, mark);
	change.count = change.count < 0 ? -1 : change.count;
	return queue_change(call, change, 5, end);
}

enum answer
resp_run_xautoclaim(struct resp_call *call)
{
	struct group_change change;

	if (!parse_claim(call, DELIVER_AUTOCLAIM, &change) ||
	    !resp_take_stream_bound(call, 5, false, &change.id))
		return ANSWER_REPLIED;
	change.count = AUTOCLAIM_COUNT;
	for (uint32_t i = 6; i < call->count; i++) {
		if (resp_is_word(call->arguments[i], "justid"))
			change.options |= GROUP_JUST_ID;
		else if (i + 1 == call->count ||
		    !resp_is_word(call->arguments[i], "count"))
			return resp_refuse(call, RESP_ERROR_SYNTAX);
		else if (!decimal_parse(call->arguments[++i], &change.count) ||
		    change.count < 1 || change.count > AUTOCLAIM_COUNT_MAX)
			return resp_refuse(call, "ERR COUNT must be > 0");
	}
	return queue_change(call, change, 0, 0);
}
