#include "frontend/core/call/tcp_shared.h"

#include "frontend/core/worker/front.h"

void
tcp_update(struct tcp_shared *tcp)
{
	const struct front *front = tcp->front;

	tcp->server.uptime_ms = loop_now_ms(front->loop) - front->started_ms;
}

enum metric_reason
tcp_take_reason(struct tcp_shared *tcp)
{
	enum status failure = tcp->reader.failure;

	tcp_forget_failure(tcp);
	return failure == STATUS_OK ? METRIC_REASON_INVALID
				    : tally_reason(failure);
}

void
tcp_set_error(struct tcp_shared *tcp, struct request *request)
{
	request_set_error(request, tcp_take_reason(tcp));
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

struct tcp_copies
tcp_estimate(struct tcp_shared *tcp, const struct request *request)
{
	struct tcp_copies copies;
	struct error ignored;

	if (front_refresh(tcp->front, &ignored) == STATUS_OK &&
	    tcp_copies_estimate(
		batch_builder_since(request->batch, &request->begun),
		&tcp->store, &copies, &ignored) == STATUS_OK)
		return copies;
	/*
	 * The session waits for values on the disk, and then retries the
	 * request. The store reports any other failure.
	 */
	tcp_forget_failure(tcp);
	return (struct tcp_copies){0};
}
