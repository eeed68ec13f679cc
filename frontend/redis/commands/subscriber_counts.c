#include "frontend/redis/commands/subscriber_counts.h"

#include "common/codec/glob.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"

#define ERROR_SIZE "ERR the reply would have over 64 MiB"

uint64_t
subscriber_counts_receivers(
    const struct subscriber_counts *counts, const struct resp_call *call)
{
	struct slice channel = call->arguments[1];
	void *context = counts->context;
	struct slice pattern;
	size_t position = 0;
	uint64_t count;

	/* A client's message to a channel of the workers is dropped. */
	if (resp_names_keys(call->command))
		return slice_starts_with(
			   channel, slice_of_string(MESSAGES_OWN_PREFIX))
		    ? 0
		    : counts->count(context, SUBSCRIPTION_SHARDED, channel);
	count = counts->count(context, SUBSCRIPTION_CHANNEL, channel);
	while (counts->next(context, SUBSCRIPTION_PATTERN, &position, &pattern))
		if (glob_matches(pattern, channel))
			count += counts->count(
			    context, SUBSCRIPTION_PATTERN, pattern);
	return count;
}

static enum answer
reply_channels(const struct subscriber_counts *counts, struct resp_call *call,
    enum subscription kind)
{
	struct buffer names = {0};
	struct slice name;
	size_t position = 0;
	size_t count = 0;

	if (call->count > 3)
		return resp_refuse_count(call);
	if (call->count == 3 && !glob_is_allowed(call->arguments[2]))
		return resp_refuse(call, GLOB_ERROR_LIMIT);
	while (counts->next(counts->context, kind, &position, &name)) {
		if (call->count == 3 && !glob_matches(call->arguments[2], name))
			continue;
		/* limits.client_memory bounds the names only in a frontend. */
		if (call->is_script &&
		    buffer_size(&names) + name.size > RESP_REPLY_BYTES_MAX) {
			buffer_deinit(&names);
			return resp_refuse_limit(call, ERROR_SIZE);
		}
		resp_write_bulk(&names, name);
		count++;
	}
	return resp_reply_items(call, count, &names);
}

static enum answer
reply_numsub(const struct subscriber_counts *counts, struct resp_call *call,
    enum subscription kind)
{
	size_t bytes = 0;

	/* A script can pass one long string thousands of times. */
	for (uint32_t i = 2; i < call->count; i++)
		bytes += call->arguments[i].size;
	if (bytes > RESP_REPLY_BYTES_MAX)
		return resp_refuse_limit(call, ERROR_SIZE);
	resp_write_array(call->out, 2 * ((size_t)call->count - 2));
	for (uint32_t i = 2; i < call->count; i++) {
		resp_write_bulk(call->out, call->arguments[i]);
		resp_write_integer(call->out,
		    (int64_t)counts->count(
			counts->context, kind, call->arguments[i]));
	}
	return ANSWER_REPLIED;
}

static enum answer
reply_numpat(const struct subscriber_counts *counts, struct resp_call *call)
{
	struct slice name;
	size_t position = 0;
	int64_t count = 0;

	while (counts->next(
	    counts->context, SUBSCRIPTION_PATTERN, &position, &name))
		count++;
	resp_write_integer(call->out, count);
	return ANSWER_REPLIED;
}

enum answer
subscriber_counts_reply(
    const struct subscriber_counts *counts, struct resp_call *call)
{
	if (resp_is_called(call, "channels"))
		return reply_channels(counts, call, SUBSCRIPTION_CHANNEL);
	if (resp_is_called(call, "shardchannels"))
		return reply_channels(counts, call, SUBSCRIPTION_SHARDED);
	if (resp_is_called(call, "numsub"))
		return reply_numsub(counts, call, SUBSCRIPTION_CHANNEL);
	if (resp_is_called(call, "shardnumsub"))
		return reply_numsub(counts, call, SUBSCRIPTION_SHARDED);
	return reply_numpat(counts, call);
}
