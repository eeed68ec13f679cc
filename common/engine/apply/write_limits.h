/*
 * write_limits - keeps the writes of a batch within what a memtable can hold
 * (common/engine/command/FORMAT.md, "Strict evaluation").
 *
 * Private to common/engine/apply. Releases up to 0.6.0 let an entry exceed its
 * limit until the end of the batch, and those batches must keep their results.
 * So a batch is first evaluated without these checks. Only if its writes cannot
 * be stored is it evaluated again, strictly, with a check after each command.
 */
#ifndef COMMON_ENGINE_APPLY_WRITE_LIMITS_H
#define COMMON_ENGINE_APPLY_WRITE_LIMITS_H

#include "common/engine/command/reply.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/evaluation.h"

/* The writes of one batch, which must fit one memtable. Part of the format. */
#define WRITTEN_BYTES_MAX ((UINT64_C(15) << 30) - (1u << 20))
#define WRITTEN_BYTES_PER_ENTRY 128u

/* Returns true if the store can take the writes of a finished set. */
bool
write_limits_admit(const struct write_set *set, const struct apply_need *need);

/* Returns true if the last command has written an oversize entry. */
bool write_limits_find_oversize(const struct write_set *set, uint64_t sequence);

/* Returns the result of the last command in a strict evaluation. */
enum group_result
write_limits_check_command(const struct write_set *set, uint64_t sequence,
    struct expansion *expansion, struct reply_command *reply);

#endif
