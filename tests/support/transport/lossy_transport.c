#include "tests/support/transport/lossy_transport.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"

/* Something that will be sent later. */
struct delayed {
	LIST_ENTRY(delayed) link;
	struct lossy_transport *lossy;
	struct transport *transport;
	struct loop_timer *timer;
	size_t peer;
	enum transport_way way;
	enum envelope_kind kind;
	size_t size;
	uint8_t *body;
};

static bool
chance(struct lossy_transport *lossy, unsigned percent)
{
	return rng_below(&lossy->rng, 100) < percent;
}

static void
delayed_free(struct delayed *delayed)
{
	LIST_REMOVE(delayed, link);
	loop_timer_close(delayed->timer);
	mem_free(delayed->body);
	mem_free(delayed);
}

static void
forget(struct transport_filter *filter, size_t peer)
{
	struct lossy_transport *lossy = (struct lossy_transport *)filter;
	struct delayed *delayed = LIST_FIRST(&lossy->delayed);

	while (delayed != NULL) {
		struct delayed *next = LIST_NEXT(delayed, link);

		if (delayed->peer == peer)
			delayed_free(delayed);
		delayed = next;
	}
	lossy->is_cut[peer] = false;
}

static void
on_due(void *context)
{
	struct delayed *delayed = context;

	delayed->lossy->is_sending = true;
	(delayed->way == TRANSPORT_BEHIND ? transport_send_behind
					  : transport_send)(delayed->transport,
	    delayed->peer, delayed->kind,
	    slice_of(delayed->body, delayed->size));
	delayed->lossy->is_sending = false;
	delayed_free(delayed);
}

/* An answer goes at once, anything else after a while. */
static void
pass(struct lossy_transport *lossy, struct transport *transport, size_t peer,
    enum transport_way way, enum envelope_kind kind, struct slice body)
{
	struct delayed *delayed;

	if (way == TRANSPORT_ANSWER) {
		lossy->is_sending = true;
		transport_answer(transport, kind, body);
		lossy->is_sending = false;
		return;
	}
	delayed = mem_new(sizeof(*delayed));
	delayed->lossy = lossy;
	delayed->transport = transport;
	delayed->timer = loop_timer_create(lossy->loop, on_due, delayed);
	delayed->peer = peer;
	delayed->way = way;
	delayed->kind = kind;
	delayed->size = body.size;
	delayed->body = mem_dup(body.data, body.size);
	LIST_INSERT_HEAD(&lossy->delayed, delayed, link);
	loop_timer_start(delayed->timer,
	    rng_below(&lossy->rng, lossy->options.delay_max_ms + 1));
}

static bool
takes(struct transport_filter *filter, struct transport *transport, size_t peer,
    enum transport_way way, enum envelope_kind kind, struct slice body)
{
	struct lossy_transport *lossy = (struct lossy_transport *)filter;

	if (lossy->is_sending)
		return false;
	CHECK(way == TRANSPORT_ANSWER || peer < TRANSPORT_PEERS_MAX);
	if ((way != TRANSPORT_ANSWER && lossy->is_cut[peer]) ||
	    chance(lossy, lossy->options.loss_percent)) {
		lossy->lost++;
		return true;
	}
	pass(lossy, transport, peer, way, kind, body);
	if (chance(lossy, lossy->options.double_percent))
		pass(lossy, transport, peer, way, kind, body);
	return true;
}

struct transport_filter *
lossy_transport_init(struct lossy_transport *lossy, struct loop *loop,
    const struct lossy_transport_options *options)
{
	*lossy = (struct lossy_transport){
	    .filter = {takes, forget},
	    .options = *options,
	    .loop = loop,
	    .rng = rng_seeded(options->seed),
	};
	LIST_INIT(&lossy->delayed);
	return &lossy->filter;
}
