#include "workers/script/script_pubsub.h"

#include "common/os/clock.h"
#include "common/pubsub/subscription_reader.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/subscriber_counts.h"
#include "common/protocols/resp/resp_writer.h"

static uint64_t
count_subscribers(void *reader, enum subscription kind, struct slice name)
{
	return subscription_reader_count(reader, kind, name);
}

static bool
next_name(
    void *reader, enum subscription kind, size_t *position, struct slice *name)
{
	return subscription_reader_next(reader, kind, position, name);
}

void
script_pubsub_reply(struct subscription_reader *reader, struct resp_call *call)
{
	const struct subscriber_counts counts = {
	    count_subscribers, next_name, reader};
	bool is_complete = subscription_reader_refresh(
	    reader, clock_monotonic_ms(&clock_system));

	if (call->command->kind == KIND_PUBLISH) {
		uint64_t count = subscriber_counts_receivers(&counts, call);

		/*
		 * A full runtime directory must not fail the scripts that
		 * ignore the count, nor silence those that stop at 0.
		 */
		resp_write_integer(
		    call->out, count == 0 && !is_complete ? 1 : (int64_t)count);
	} else if (is_complete) {
		(void)subscriber_counts_reply(&counts, call);
	} else {
		(void)resp_refuse_limit(call,
		    "ERR the subscribers cannot be counted: the runtime "
		    "directory is full or was removed, or a TCP worker is "
		    "starting");
	}
}
