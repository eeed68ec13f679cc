/*
 * outcome - turns a script worker's reply into the batch that replaces a script
 * batch. README.md describes its groups.
 *
 * The worker runs clients' code, so its reply is not trusted. A set may write
 * only the databases of clients, within their size limits.
 */
#ifndef COMMON_SEQUENCER_OUTCOME_H
#define COMMON_SEQUENCER_OUTCOME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/sequencer/round_quota.h"

struct batch_builder;

/* The state shared by the outcomes of one round. */
struct outcomes {
	uint64_t round;
	unsigned databases;
	struct round_quota quota;
	/* The ids of the sets that later ones depend on, uint32_t each. */
	struct buffer needed;
};

struct outcome_source {
	uint32_t place; /* of the batch in its round */
	uint32_t group_count; /* of the batch */
	uint32_t script_count;
	struct slice reply; /* it has passed script_reply_check() */
};

void outcomes_init(struct outcomes *outcomes, const char *runtime_directory);
void outcomes_deinit(struct outcomes *outcomes);

/* `round` makes the keys of the marks unique. */
void
outcomes_begin(struct outcomes *outcomes, uint64_t round, unsigned databases);

/*
 * Adds an outcome's groups to an empty builder. Call it for the last batch of
 * the round first. Returns false if the batch has no outcome.
 */
bool outcomes_build(struct outcomes *outcomes,
    const struct outcome_source *source, struct batch_builder *out) MUST_CHECK;

#endif
