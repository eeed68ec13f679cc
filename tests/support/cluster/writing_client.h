/*
 * writing_client - writes as a frontend does: registers, numbers its batches,
 * has one under way, and sends it again until it is answered.
 *
 * Each batch adds one to the client's own counter and puts the number that it
 * hopes to reach into one of its keys; so what the counter says in the end
 * tells whether each took effect once. Some batches that have their answer are
 * sent once more, and must get the same.
 */
#ifndef TESTS_SUPPORT_CLUSTER_WRITING_CLIENT_H
#define TESTS_SUPPORT_CLUSTER_WRITING_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/ipc/ipc_client.h"
#include "common/loop/loop.h"

struct writing_client {
	const char *name; /* of its counter */
	struct loop *loop;
	struct ipc_client *ipc;
	struct loop_timer *hold;
	struct rng rng;
	struct batch_builder batch;
	struct batch_origin origin;
	struct buffer last_reply; /* what a repeated one must get */
	bool is_registered;
	bool is_repeating; /* the batch under way has its answer */
	bool is_prepared; /* the batch stands, and has no answer yet */
	bool is_paused; /* begins no further batch */
	uint64_t applied; /* told so */
	uint64_t repeated;
	uint64_t unknown;
	uint64_t refused; /* not applied, says the answer; it was sent again */
	enum status last_status;
};

void writing_client_init(struct writing_client *client, struct loop *loop,
    const char *name, const char *path, uint64_t seed);
void writing_client_deinit(struct writing_client *client);

/* Begins to write, or goes on. */
void writing_client_go(struct writing_client *client);

/* Begins no further batch; what is under way is finished. */
void writing_client_pause(struct writing_client *client);
bool writing_client_is_idle(const struct writing_client *client);

#endif
