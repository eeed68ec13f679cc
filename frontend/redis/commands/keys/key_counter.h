/*
 * key_counter - counts the keys of a database, for INFO and a small DBSIZE.
 *
 * An LSM store does not know whether a write adds a key, and finding out would
 * slow down every SET. So keys are counted when a client asks. Each run counts
 * some keys exactly and, in a large database, also draws some samples
 * (common/engine/lsm/view/view_sample.h), at about the same cost. Whichever
 * finishes first gives the result: the count in a small database, and the
 * sample in a large one. Sampling continues until its standard error is 1.25 %,
 * so it takes longer the more of the entries are dead.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_KEY_COUNTER_H
#define FRONTEND_REDIS_COMMANDS_KEYS_KEY_COUNTER_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"
#include "common/engine/lsm/record/key_count.h"

struct tcp_store;
struct tcp_task;

/*
 * Counts the keys of a database: exactly if there are at most `exact_max`.
 * Returns STATUS_BUSY if it needs another run with the same task. After any
 * other result the task can count another database.
 */
enum status key_counter_run(const struct tcp_store *store, unsigned database,
    struct tcp_task *task, uint64_t exact_max, struct key_count *count,
    struct error *err) MUST_CHECK;

#endif
