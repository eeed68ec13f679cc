/* slot_text - sets of hash slots as text, such as "0-4095,5000". */
#ifndef KVCTL_SHARD_SLOT_TEXT_H
#define KVCTL_SHARD_SLOT_TEXT_H

#include "common/engine/shard/shard_report.h"
#include "common/engine/shard/slot_set.h"

/*
 * Adds the slots to *out. Blanks and brackets also separate ranges, as in the
 * output of CLUSTER NODES and redis-cli. Returns false if the text is malformed
 * or has no slot.
 */
bool slot_text_parse(struct slice text, struct slot_set *out);

/* Replaces the contents of `memory`, from which the result borrows. */
const char *slot_text_format(const struct slot_set *set, struct buffer *memory);

/* Returns false unless the text is the number of a shard. */
bool slot_text_parse_shard(struct slice text, unsigned *out);

/* Adds numbers such as "3,4" to `out`. `text` may be NULL for none. */
bool slot_text_parse_shards(const char *text, struct shard_set *out);

#endif
