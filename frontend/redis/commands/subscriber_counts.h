/*
 * subscriber_counts - the replies of PUBLISH and PUBSUB. A frontend and a
 * script worker each have their own source of the counts.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SUBSCRIBER_COUNTS_H
#define FRONTEND_REDIS_COMMANDS_SUBSCRIBER_COUNTS_H

#include "common/pubsub/subscriptions.h"
#include "frontend/core/worker/request.h"

struct resp_call;

struct subscriber_counts {
	uint64_t (*count)(
	    void *context, enum subscription kind, struct slice name);
	/* Iterates over the names with subscribers, from *position 0 on. */
	bool (*next)(void *context, enum subscription kind, size_t *position,
	    struct slice *name);
	void *context;
};

/* Returns the number of subscriptions that a PUBLISH or SPUBLISH matches. */
uint64_t subscriber_counts_receivers(
    const struct subscriber_counts *counts, const struct resp_call *call);

/* Runs a subcommand of PUBSUB, other than HELP. */
enum answer subscriber_counts_reply(
    const struct subscriber_counts *counts, struct resp_call *call);

#endif
