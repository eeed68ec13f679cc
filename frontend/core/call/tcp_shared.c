#include "frontend/core/call/tcp_shared.h"

#include "common/lsm/view/view_reader.h"
#include "common/types/elements.h"
#include "common/types/ordered_change.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/store/value_view.h"
#include "frontend/core/call/tcp_ahead.h"

/* A pop that returns no more never waits for reply memory. */
#define POPPED_BYTES_SMALL 4096u

void
tcp_update(struct tcp_shared *tcp)
{
	const struct front *front = tcp->front;

	tcp->server.uptime_ms = loop_now_ms(front->loop) - front->started_ms;
}

void
tcp_set_error(struct tcp_shared *tcp, struct request *request)
{
	enum status failure = tcp->reader.failure;

	tcp->reader.failure = STATUS_OK;
	request_set_error(request,
	    failure == STATUS_OK ? METRIC_REASON_INVALID
				 : tally_reason(failure));
}

void
tcp_look_ahead(struct tcp_shared *tcp, unsigned database, uint32_t *ahead,
    const struct request *request,
    size_t (*find)(struct slice input, struct slice *keys))
{
	struct slice keys[TCP_PREFETCH_MAX];
	size_t count;

	if (*ahead > 0) {
		--*ahead;
		return;
	}
	if (request->input.size == request->size)
		return;
	count = find(request->input, keys);
	if (count < 2)
		return;
	tcp_store_prefetch(&tcp->store, database, keys, count);
	*ahead = (uint32_t)count - 1;
}

enum status
tcp_estimate(struct tcp_shared *tcp, const struct request *request,
    struct tcp_copies *out, struct error *err)
{
	if (front_refresh(tcp->front, err) != STATUS_OK)
		return err->code;
	return tcp_copies_estimate(
	    batch_builder_since(request->batch, &request->begun), &tcp->store,
	    out, err);
}

size_t
tcp_old_bytes(struct tcp_shared *tcp, const struct request *request)
{
	struct tcp_copies copies = {0};
	struct error err;

	if (tcp_estimate(tcp, request, &copies, &err) == STATUS_OK)
		return copies.returned;
	/*
	 * The session waits for values on the disk. The store reports any other
	 * failure.
	 */
	tcp->reader.failure = STATUS_OK;
	return 0;
}

/* Returns how many elements the command pops at most. */
static uint64_t
count_popped(const struct command *command)
{
	struct slice mutation = command->value;
	struct ordered_change change;
	uint64_t random;

	if (command->op != COMMAND_ELEMENTS)
		return 0;
	if (!value_type_is_ordered(elements_list_type(mutation)))
		return elements_mutation_op(mutation) == ELEMENTS_POP
		    ? elements_popped(mutation, &random)
		    : 0;
	return ordered_open(mutation, &change) && change.op == ORDERED_TAKE
	    ? (uint64_t)change.first
	    : 0;
}

size_t
tcp_popped_bytes(struct tcp_shared *tcp, struct batch_cursor commands)
{
	struct command command;
	struct error ignored;
	uint64_t most = 0;
	bool is_end;

	if (front_refresh(tcp->front, &ignored) != STATUS_OK)
		return 0;
	/* Of several keys only one is popped from. */
	while (batch_cursor_next(&commands, &command, &is_end)) {
		uint64_t count = count_popped(&command);
		struct tcp_entry entry;
		struct value_view view;
		uint64_t bytes;
		bool found;

		if (count == 0 ||
		    tcp->store.ask(&tcp->reader, command.database, command.key,
			&entry, &found, &ignored) != STATUS_OK ||
		    !found || !value_type_is_collection(entry.type))
			continue;
		(void)value_view_open(&tcp->store, &entry, &view);
		if (!view.is_large)
			bytes = entry.value.size;
		else
			bytes = count >= view.count
			    ? view.bytes
			    : view.bytes / view.count * count;
		most = bytes > most ? bytes : most;
	}
	if (most <= POPPED_BYTES_SMALL)
		return 0;
	return most < REPLY_BYTES_MAX ? most : REPLY_BYTES_MAX;
}
