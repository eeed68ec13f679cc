/*
 * rewound - makes the sequence of a standalone store jump, if its data
 * directory has the mark STORE_REWOUND_NAME: after a restore, a salvage or a
 * repair, or in a checkpoint.
 *
 * The jump is in the manifest, and a new journal begins after it. So it needs
 * no format feature. bootstrap.h does the same for the founder of a cluster.
 *
 * Durability  The mark is removed last. After a crash, call this again.
 * Failure     Errors of opening and flushing are passed on; the data is intact.
 * Threads     Any; the store must not be open.
 */
#ifndef STORAGED_BOOTSTRAP_REWOUND_H
#define STORAGED_BOOTSTRAP_REWOUND_H

#include "common/base/status.h"

struct engine_options;

/* A member only loses the mark, since its sequences are its cluster's. */
enum status rewound_prepare(
    const struct engine_options *options, struct error *err) MUST_CHECK;

#endif
