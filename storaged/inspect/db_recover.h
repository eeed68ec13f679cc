/*
 * db_recover - the store's part in `kvctl cluster recover`.
 *
 * The store applies its whole log, and its sequence then jumps past the writes
 * that only lost members had. The jump takes an index of its own, after which
 * the caller begins the log, so that new members get it with a snapshot.
 *
 * Durability  On disk when it returns. After a crash, call it again.
 * Failure     The store may then have applied a part of the log.
 * Threads     Runs an engine, with its threads.
 */
#ifndef STORAGED_INSPECT_DB_RECOVER_H
#define STORAGED_INSPECT_DB_RECOVER_H

#include <stdint.h>

#include "common/base/status.h"

struct data_folder;

/*
 * `folder` has its log, which ends at `last_index`. The jump is an entry of
 * `term`; *out is its index.
 */
enum status
db_recover_run(const struct data_folder *folder, uint64_t last_index,
    uint64_t term, uint64_t *out, struct error *err) MUST_CHECK;

#endif
