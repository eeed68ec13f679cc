/*
 * stream_commands - the commands on streams that a source propagates in a form
 * that the node lacks.
 */
#ifndef FRONTEND_MIGRATION_STREAM_COMMANDS_H
#define FRONTEND_MIGRATION_STREAM_COMMANDS_H

#include <stddef.h>

#include "common/base/slice.h"

/*
 * Removes the options of XADD or XTRIM that no longer affect the result, and
 * returns the new number of words. A source propagates an approximate trim as
 * an exact one but keeps its LIMIT, and an XADD with IDMP only if it has added
 * the entry. KEEPREF is the default.
 */
size_t stream_commands_reduce(struct slice *words, size_t count);

/*
 * A script that applies the XNACK in its ARGV. The entries go to the consumer
 * with the empty name, as they do in a snapshot (dump_groups.h).
 */
extern const char stream_commands_xnack[];

#endif
