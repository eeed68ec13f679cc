/*
 * restore_record - the plan from which a shard's store was restored
 * (../backup/shards/FORMAT.md).
 *
 * The record is a file in the data directory, so no backup has it. It lapses
 * when the slot table is next written, as by a rejoin.
 */
#ifndef KVCTL_SHARD_RESTORE_RECORD_H
#define KVCTL_SHARD_RESTORE_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define RESTORE_PLAN_BYTES 128

struct restore_record {
	uint64_t sequence; /* the last one that was restored */
	char plan[RESTORE_PLAN_BYTES];
};

/*
 * `directory` has the restored tables and journal. `plan` is short, printable
 * ASCII, and the same on every host that restores a shard of that plan.
 */
enum status restore_record_write(
    const char *directory, const char *plan, struct error *err) MUST_CHECK;

/* Returns false, and leaves *out unchanged, unless the text is a record. */
bool restore_record_decode(struct slice text, struct restore_record *out);

/* `table_sequence` is that of the store's slot table. */
static inline bool
restore_record_applies(
    const struct restore_record *record, uint64_t table_sequence)
{
	return record->plan[0] != '\0' && table_sequence <= record->sequence;
}

#endif
